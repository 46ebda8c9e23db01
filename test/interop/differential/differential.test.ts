/**
 * Sends the same random requests to zab, Apache ZooKeeper and the sequential model, and compares all responses, events
 * and disconnects. Each server then loads the other's data directory.
 * The first tests inject faults to show that the comparison detects them. Other tests use recorded responses, so they
 * do not need Apache ZooKeeper.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { CreateOperation, Request } from '../../../src/service/request.js'
import { RELEASE } from '../../support/apache.js'
import { startStandalone } from '../../support/standalone.js'
import { jsonOf } from '../../support/json.js'
import type { ServerProcess } from '../../support/server-process.js'
import { ROOT as ROOT_DIRECTORY } from '../../support/server-process.js'
import { compare, showDifference, shrink } from './compare.js'
import type { Difference, Pair } from './compare.js'
import { differences, treeFrom } from './disk.js'
import type { Tree } from './disk.js'
import { anyProgram } from './generate/any.js'
import { program } from './generate/program.js'
import { knownDifferences } from './known.js'
import type { Tamper } from './link.js'
import { checkDivergences, DIVERGENT_PREFIX, divergences } from './divergences.js'
import { Random } from './random.js'
import { recordingCodec, recordedDriver } from './recorded.js'
import { configurations, startBoth, startOne, witnessOf } from './servers.js'
import { Side } from './side.js'
import type { Step } from './step.js'
import { ROOT } from './step.js'
import { TreeReader } from './tree.js'
import { Witness } from './witness.js'
import { sharedDirectory } from '../../support/ensemble.js'
import { inFullRun, sized } from '../../support/campaign.js'

const SEED = Number(process.env['DIFFERENTIAL_SEED'] ?? 20)
const PROGRAMS = sized(2, 12)
const STEPS = 100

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

/** Shrinks and formats a difference. Returns an empty string if there is none. */
const describeDifference = async (pair: Pair, found: Difference | undefined): Promise<string> =>
  found === undefined ? '' : showDifference(await shrink(pair, found))

/** Responses from Apache ZooKeeper 3.9.6, recorded by test/vectors/record/answers.ts. */
const recording = jsonOf(
  recordingCodec,
  readFileSync(join(ROOT_DIRECTORY, 'test/vectors/apache-3.9.6/answers.json'), 'utf8'),
)

const run = async (pair: Pair, seed: number): Promise<string> => {
  for (let index = 0; index < PROGRAMS; index += 1) {
    const found = await compare(pair, anyProgram('extended', seed + index, STEPS))
    if (found !== undefined) return `seed ${seed + index}\n${await describeDifference(pair, found)}`
  }
  return ''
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
  ['two replies in the wrong order', (frames) => (frames.length === 2 ? frames.toReversed() : frames)],
  [
    'a flipped bit in a stat',
    (frames) =>
      frames.map((frame) => (frame.length === 84 ? frame.map((byte, at) => (at === 51 ? byte ^ 1 : byte)) : frame)),
  ],
]

const acl = [{ permissions: 31, id: { scheme: 'world', id: 'anyone' } }]
const a = `${ROOT}/a`
/** Triggers every fault above. It includes irrelevant steps for the shrinker to remove. */
const scenario: readonly Step[] = [
  { kind: 'requests', on: 0, requests: [{ op: 'create', path: `${ROOT}/b`, data: null, acl, flags: 0 }] },
  { kind: 'requests', on: 0, requests: [{ op: 'create', path: a, data: null, acl, flags: 0 }] },
  { kind: 'requests', on: 1, requests: [{ op: 'exists', path: a, watch: true }] },
  { kind: 'requests', on: 0, requests: [{ op: 'setData', path: a, data: null, version: 7 }] },
  {
    kind: 'requests',
    on: 0,
    requests: [
      { op: 'getData', path: `${ROOT}/c`, watch: false },
      { op: 'getData', path: `${ROOT}/d`, watch: false },
    ],
  },
  { kind: 'requests', on: 0, requests: [{ op: 'setData', path: a, data: null, version: 0 }] },
]

describe('the differential comparison', () => {
  it('does not find any difference between two zab servers, but detects each injected fault', async () => {
    const [one, other] = await Promise.all([
      start('zab', join(directory, 'one')),
      start('zab', join(directory, 'other')),
    ])
    const theirs = new Side('other', other.clientPort)
    const honest = { ours: new Side('one', one.clientPort), theirs }
    expect(await describeDifference(honest, await compare(honest, scenario))).toBe('')
    expect(await describeDifference(honest, await compare(honest, program(new Random(SEED), STEPS)))).toBe('')
    // None of the expected divergences occurs between two zab servers.
    expect(await checkDivergences(honest)).toHaveLength(divergences.length)
    for (const [name, tamper] of faults) {
      const pair = { ours: new Side('one', one.clientPort, { tamper }), theirs }
      const found = await compare(pair, scenario)
      expect(found, name).toBeDefined()
      if (found !== undefined) expect((await shrink(pair, found)).steps.length, name).toBeLessThan(found.steps.length)
    }
  })

  it('detects a mismatch with the sequential model', async () => {
    const server = await start('zab', join(directory, 'wrong-model'), configurations.extended)
    // This model has TTL nodes disabled.
    const witness = new Witness({ hasExtendedTypes: false })
    const ours = new Side('ours', server.clientPort, { witness })
    const theirs = new Side('the same', server.clientPort)
    const request: Request = { op: 'createTTL', path: a, data: null, acl, flags: 5, ttlMs: 36_000_000n }
    expect(await compare({ ours, theirs, witness }, [{ kind: 'requests', on: 0, requests: [request] }])).toMatchObject({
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

describe.each(['extended', 'plain', 'ensemble'] as const)(
  'recorded Apache ZooKeeper responses (%s configuration)',
  (name) => {
    it('match the responses of zab and of the sequential model', async () => {
      const { server, ...own } = await startOne('zab', join(directory, `recorded-${name}`), name)
      running.push(server)
      const witness = witnessOf(name)
      const ours = new Side('ours', server.clientPort, { ...own, ...witness })
      for (const recorded of recording[name]) {
        const theirs = recordedDriver(recorded)
        const steps = recorded.map(({ step }) => step)
        const found = await compare({ ours, theirs, ...witness }, steps)
        expect(found === undefined ? '' : showDifference(found)).toBe('')
      }
      // Negative control: remove all recorded responses.
      const silent = (recording[name][0] ?? []).map(({ step }) => ({ step, received: [] }))
      const steps = silent.map(({ step }) => step)
      expect(await compare({ ours, theirs: recordedDriver(silent) }, steps)).toMatchObject({ theirs: [] })
    })
  },
)

/** Inside a multi, ZooKeeper 3.8 ignores the opcode and reports an unknown mode differently. */
const formsOf = ({ op, flags }: CreateOperation): readonly string[] =>
  RELEASE === '3.9' || op === 'createTTL' || (op === 'create' && flags >= 0 && flags <= 6)
    ? ['alone', 'multi']
    : ['alone']

/**
 * Sends every create opcode with every flag value, both alone and in a multi. Then reads each node's stat and tries to
 * create a child, to reveal what kind of node was created.
 */
const everyCreation: readonly Step[] = [-1, 0, 1, 2, 3, 4, 5, 6, 7]
  .flatMap((flags): readonly CreateOperation[] => {
    const node = { path: '', data: null, acl, flags }
    return [
      ...(['create', 'create2', 'createContainer'] as const).map((op) => ({ op, ...node })),
      ...[0n, 36_000_000n].map((ttlMs) => ({ op: 'createTTL' as const, ...node, ttlMs })),
    ]
  })
  .flatMap((creation, index) =>
    formsOf(creation).flatMap((form): readonly Request[] => {
      const parent = `${ROOT}/${form}${index}`
      const operation = { ...creation, path: `${parent}/n` }
      const path = [2, 3, 6].includes(creation.flags) ? `${operation.path}0000000000` : operation.path
      return [
        { op: 'create', path: parent, data: null, acl, flags: 0 },
        form === 'alone' ? operation : { op: 'multi', operations: [operation] },
        { op: 'exists', path, watch: false },
        { op: 'create', path: `${path}/child`, data: null, acl, flags: 0 },
      ]
    }),
  )
  .map((request) => ({ kind: 'requests', on: 0, requests: [request] }))

describe('zab compared with a live Apache ZooKeeper server', () => {
  it.each(['extended', ...inFullRun('plain')] as const)(
    'behaves the same for every create opcode and flag (%s configuration)',
    async (name) => {
      const servers = await startBoth(join(directory, `flags-${name}`), name)
      running.push(servers.own, servers.apache)
      const found = await compare(servers, everyCreation)
      await servers.stop()
      expect(found && showDifference({ ...found, steps: found.steps.slice(-3) })).toBeUndefined()
    },
  )

  it("gives the same responses, and each server can load the other's data directory", async () => {
    const servers = await startBoth(directory, 'extended')
    const { own, apache } = servers
    running.push(own, apache)
    expect(await run(servers, SEED)).toBe('')
    expect(await checkDivergences(servers)).toEqual([])
    expect(await refusals(own.clientPort)).toEqual(['opcode 13: -6, closed'])
    await Promise.all([own.stop(), apache.stop()])
    const ofOurs = await treeFrom('apache', own.dataDirectory, join(directory, 'apache-on-ours'))
    const ofTheirs = await treeFrom('apache', apache.dataDirectory, join(directory, 'apache-on-apache'))
    expect(contents(ofOurs)).toEqual(contents(ofTheirs))
    expect(ofOurs.size).toBeGreaterThan(PROGRAMS)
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

/** Returns the server's responses to unsupported requests. */
const refusals = async (port: number): Promise<readonly string[]> => {
  const responses: string[] = []
  for (const opcode of [13]) {
    const reader = await TreeReader.start(port)
    const frame = await reader.call({ op: 'unimplemented', opcode })
    const error = frame === undefined ? 'none' : new DataView(frame.buffer, frame.byteOffset).getInt32(errorAt)
    responses.push(`opcode ${opcode}: ${error}, ${(await reader.ends()) ? 'closed' : 'open'}`)
    reader.close()
  }
  return responses
}
