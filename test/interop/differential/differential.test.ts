/**
 * Sends tables of unusual requests to zab, Apache ZooKeeper and the sequential model, and compares responses, zxids,
 * events and disconnects. Each server then loads the other's data directory. `zab conform` generates ordinary requests.
 * The first tests inject faults to show that the comparison detects them.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { ZERO } from '../../../src/core/zxid.js'
import { digestOf, empty } from '../../../src/service/database.js'
import { itemsOf } from '../../../src/service/snapshot.js'
import { encodeSnapshotFile } from '../../../src/wire/snapshot-file.js'
import { run } from '../../service/histories.js'
import { sized } from '../../support/campaign.js'
import { sharedDirectory } from '../../support/ensemble.js'
import type { ServerProcess } from '../../support/server-process.js'
import { startStandalone } from '../../support/standalone.js'
import { compare, showDifference } from './compare.js'
import type { Pair } from './compare.js'
import { differences, treeFrom } from './disk.js'
import type { Tree } from './disk.js'
import { checkDivergences, DIVERGENT_PREFIX, divergences } from './divergences.js'
import { knownDifferences } from './known.js'
import type { Tamper } from './link.js'
import { configurations, startBoth } from './servers.js'
import { Side } from './side.js'
import { ROOT, type DifferentialStep } from './step.js'
import { acls, logins, permissions } from './tables/access.js'
import { malformed } from './tables/frames.js'
import { reconfigurations } from './tables/members.js'
import { basics, conflicts, creations, paths } from './tables/nodes.js'
import { quotas, setQuota, statsOf } from './tables/quotas.js'
import { create, getData, NODE, send, setData, TTL_MS } from './tables/requests.js'
import { handshakes, missedEvents, watches } from './tables/sessions.js'
import { Witness } from './witness.js'

const directory = sharedDirectory()
const running: ServerProcess[] = []
const start = async (...of: Parameters<typeof startStandalone>): Promise<ServerProcess> => {
  const server = await startStandalone(...of)
  running.push(server)
  return server
}
afterAll(async () => {
  await Promise.all(running.map((server) => server.stop()))
})

type Tables = Readonly<Record<string, readonly DifferentialStep[]>>

const expectSame = async (pair: Pair, tables: Tables): Promise<void> => {
  for (const [name, steps] of Object.entries(tables)) {
    const found = await compare(pair, steps)
    expect(found && showDifference(found), name).toBeUndefined()
  }
}

const errorAt = 12
const isReply = (frame: Uint8Array, error: number): boolean =>
  new DataView(frame.buffer, frame.byteOffset).getInt32(errorAt) === error
const isEvent = (frame: Uint8Array): boolean => new DataView(frame.buffer, frame.byteOffset).getInt32(0) === -1

const faults: readonly (readonly [name: string, tamper: Tamper])[] = [
  [
    'a wrong error code',
    (frames) =>
      frames.map((frame) => {
        if (!isReply(frame, -103)) return frame
        const changed = frame.slice()
        new DataView(changed.buffer).setInt32(errorAt, -101)
        return changed
      }),
  ],
  ['a missing event', (frames) => frames.filter((frame) => !isEvent(frame))],
  ['a duplicate event', (frames) => frames.flatMap((frame) => (isEvent(frame) ? [frame, frame] : [frame]))],
  ['an event after the response', (frames) => frames.toSorted((a, b) => Number(isEvent(a)) - Number(isEvent(b)))],
  ['two replies in the wrong order', (frames) => (frames.length === 2 ? frames.toReversed() : frames)],
  [
    'a flipped bit in a stat',
    (frames) =>
      frames.map((frame) => (frame.length === 84 ? frame.map((byte, at) => (at === 51 ? byte ^ 1 : byte)) : frame)),
  ],
]

/** Triggers every fault above. */
const scenario: readonly DifferentialStep[] = [
  ...send([create(NODE), setData(NODE, '', 7)]),
  { kind: 'requests', on: 0, requests: [getData(NODE), getData(`${NODE}/b`)] },
  ...send([setData(NODE)]),
]

describe('the differential comparison', () => {
  it('does not find any difference between two zab servers, but detects each injected fault', async () => {
    const [one, other] = await Promise.all([
      start('zab', join(directory, 'one')),
      start('zab', join(directory, 'other')),
    ])
    const theirs = new Side(other.clientPort)
    const honest = { ours: new Side(one.clientPort), theirs }
    await expectSame(honest, { scenario })
    // None of the expected divergences occurs between two zab servers.
    expect(await checkDivergences(honest)).toHaveLength(divergences.length)
    for (const [name, tamper] of faults) {
      const pair = { ours: new Side(one.clientPort, { tamper }), theirs }
      expect(await compare(pair, scenario), name).toBeDefined()
    }
  })

  it('detects a mismatch with the sequential model', async () => {
    const server = await start('zab', join(directory, 'wrong-model'), configurations.extended)
    // This model has TTL nodes disabled.
    const witness = new Witness({ hasExtendedTypes: false })
    const ours = new Side(server.clientPort, { witness })
    const theirs = new Side(server.clientPort)
    const steps = send([{ ...create(NODE, { flags: 5 }), op: 'createTTL', ttlMs: TTL_MS }])
    expect(await compare({ ours, theirs, witness }, steps)).toMatchObject({
      model: [expect.stringMatching(/UNIMPLEMENTED.*\bOK\b/)],
    })
  })

  it('detects a changed, extra or missing node', () => {
    const tree = new Map([
      ['/', 'root'],
      ['/a', 'stat'],
    ])
    expect(differences(tree, new Map(tree))).toEqual([])
    expect(differences(tree, new Map(tree).set('/a', 'other'))).toHaveLength(1)
    expect(differences(tree, new Map(tree).set('/b', 'stat'))).toHaveLength(1)
    expect(differences(tree, new Map([['/', 'root']]))).toHaveLength(1)
  })

  it('has a reason for every known difference', () => {
    for (const { reason } of knownDifferences) expect(reason).not.toBe('')
  })
})

const TABLES = {
  basics,
  creations,
  conflicts,
  paths,
  acls,
  permissions,
  logins,
  handshakes,
  watches,
  missedEvents,
  quotas,
  malformed,
}

describe('zab compared with a live Apache ZooKeeper server', () => {
  it.each([
    ['plain', sized<Tables>({ basics, watches }, TABLES)],
    ['ensemble', { basics, reconfigurations }],
  ] as const)('gives the same responses in the %s configuration', async (name, tables) => {
    const servers = await startBoth(join(directory, name), name)
    running.push(servers.own, servers.apache)
    await expectSame(servers, tables)
    await servers.stop()
  })

  it('reads the same quota usage from a snapshot of zab, even of a quota that it does not recount', async () => {
    const withoutLimits = setQuota(NODE, '').filter(({ path }) => !path.endsWith('_limits'))
    const requests = [create(ROOT), create(NODE), ...withoutLimits, create(`${NODE}/b`)]
    const database = run(requests.map((request) => ({ session: 1n, request }))).at(-1)?.after ?? empty
    const data = join(directory, 'quota')
    mkdirSync(join(data, 'version-2'), { recursive: true })
    const chunks = encodeSnapshotFile(itemsOf(database), { zxid: ZERO, digest: digestOf(database) }, ZERO)
    writeFileSync(join(data, 'version-2/snapshot.0'), Buffer.concat([...chunks]))
    for (const kind of ['apache', 'zab'] as const) {
      const tree = await treeFrom(kind, data, `${data}-${kind}`)
      expect(tree.get(statsOf(NODE))).toContain(Buffer.from('count=2,').toString('hex'))
    }
  })

  it("gives the same responses, and each server can load the other's data directory", { tags: 'full' }, async () => {
    const servers = await startBoth(directory, 'extended')
    const { own, apache } = servers
    running.push(own, apache)
    await expectSame(servers, TABLES)
    expect(await checkDivergences(servers)).toEqual([])
    // Zab does not support a check outside a multi.
    const refusal = await servers.ours.perform({ kind: 'frame', on: 0, opcode: 13, body: '' })
    expect(refusal.map(({ text }) => text.split(' ').at(-1))).toEqual(['err=-6', 'closed'])
    await Promise.all([own.stop(), apache.stop()])
    const ofOurs = await treeFrom('apache', own.dataDirectory, join(directory, 'apache-on-ours'))
    const ofTheirs = await treeFrom('apache', apache.dataDirectory, join(directory, 'apache-on-apache'))
    expect(contents(ofOurs)).toEqual(contents(ofTheirs))
    expect(ofOurs.size).toBeGreaterThan(100)
    expect([...ofOurs.values()].filter((node) => node.includes('err=-'))).toEqual([])
    const oursAgain = await treeFrom('zab', own.dataDirectory, join(directory, 'ours-on-ours'), [...ofOurs.keys()])
    const theirsHere = await treeFrom('zab', apache.dataDirectory, join(directory, 'ours-on-apache'), [
      ...ofTheirs.keys(),
    ])
    expect(differences(ofOurs, oursAgain)).toEqual([])
    expect(differences(ofTheirs, theirsHere)).toEqual([])
  })
})

const contents = (tree: Tree): readonly string[] =>
  [...tree].filter(([path]) => !path.includes(`${DIVERGENT_PREFIX}0`)).map(([path, node]) => `${path} ${content(node)}`)

/** Removes the server-specific zxids, times and owner id from a node description. */
const content = (node: string): string =>
  node.replace(/(czxid|mzxid|pzxid|ctime|mtime)=\S+/g, '').replace(/owner=(?!0\b)\S+/g, 'owner')
