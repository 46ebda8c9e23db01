/** The data directories and backups of earlier builds open whole, and a change of their format needs a new recording. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as t from 'io-ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { connect } from '../../src/client/node/index.js'
import type { Listed } from '../../src/configuration/membership.js'
import { toArray } from '../../src/core/sequence.js'
import { MAX_COUNTER, MAX_EPOCH, zxid } from '../../src/core/zxid.js'
import { configurationFrom } from '../../src/membership/configuration-text.js'
import { ID_PATH } from '../../src/service/path.js'
import { nodeFileSystem } from '../../src/storage/node/file-system.js'
import { snapshotChunks } from '../../src/storage/snapshots/snapshots.js'
import { currentLayout, decodeSuperblock, encodeSuperblock } from '../../src/storage/superblock/superblock.js'
import { treeAt } from '../../src/storage/recovery/verified-history.js'
import { encodeTransaction } from '../../src/wire/transaction.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { readBackup } from '../../src/operator/backup/backup-file.js'
import { addBackup } from '../../tools/cli/commands/backup.js'
import { addRestore } from '../../tools/cli/commands/restore.js'
import { errorOf, listing, open } from '../storage/support/harness.js'
import { value } from '../support/decoded.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { freePort } from '../support/ports.js'
import { runCommand } from '../support/run-command.js'
import { commitsWith, copyOf, filesBelow, recorded, recordedState } from './recordings.js'
import { readNodes, SETTINGS, type State, stateOf, SUPERUSER } from './state.js'

const COMMITS = commitsWith('servers')
const CONFIG = '/zookeeper/config'

const superblockIn = (dataDir: string): Readonly<Record<string, unknown>> => {
  const text = readFileSync(join(dataDir, 'version-2/superblock'), 'utf8')
  const json: Record<string, unknown> = JSON.parse(text.slice(text.indexOf('\n')))
  return json
}

const hasId = (commit: string): boolean => !['efb28a50', '15b19f4a'].includes(commit)

/** Returns the zoo.cfg of a recorded server. Its members are those that the old server has reported. */
const listedFor = (commit: string, run: string, self: number): Listed => {
  if (run === 'standalone') return listing([1], { standalone: true })
  const text = Buffer.from(recordedState(commit, run).nodes[CONFIG]?.data ?? '', 'base64').toString()
  const ensemble = configurationFrom(text) ?? expect.unreachable()
  const ensembleId = run === 'ensemble' && hasId(commit) ? 'recorded' : undefined
  return { self, ensemble, ensembleId, reconfigEnabled: run === 'reconfigured', standalone: false }
}

/** Starts and stops the storage of a server. */
const recover = async (dataDir: string, listed: Listed) => {
  const options = { dataDir, dataLogDir: dataDir, listed, decidesAlone: listed.standalone }
  const { recovered, storage } = await open(nodeFileSystem, options)
  await storage.close()
  const entries = toArray(recovered.durable.entries)
  const state = stateOf(treeAt({ database: recovered.database, entries }, zxid(MAX_EPOCH, MAX_COUNTER)))
  return { ...recovered, entries, state }
}

/** Without reconfiguration, a server fills this node from its zoo.cfg. */
const withoutMembers = ({ [CONFIG]: _config, ...nodes }: State['nodes']): State['nodes'] => nodes

const withoutListedMembers = ({ nodes, sessions }: State): State => ({ nodes: withoutMembers(nodes), sessions })

it('has a recording of every released format', () => {
  expect(COMMITS).toEqual(expect.arrayContaining(['efb28a50', '15b19f4a', 'a9353fb0']))
})

describe.each(COMMITS)('the files of %s', (commit) => {
  it.each([
    ['server.2', 'ensemble', 2],
    ['server.3', 'ensemble', 3],
    ['standalone', 'standalone', 1],
    ['reconfigured', 'reconfigured', 1],
  ])('open whole, at the first and the second start: %s', async (folder, run, self) => {
    const dataDir = copyOf(commit, 'servers', folder)
    const expected = recordedState(commit, run)
    const compared = run === 'reconfigured' ? (state: State) => state : withoutListedMembers
    expect(Object.keys(expected.sessions)).toHaveLength(2)
    for (const label of [commit === 'efb28a50' ? 'imported' : 'intact', 'intact']) {
      const recovered = await recover(dataDir, listedFor(commit, run, self))
      expect(recovered).toMatchObject({ label, damage: [], durable: { loss: undefined } })
      expect(compared(recovered.state)).toEqual(compared(expected))
      expect(currentLayout.is(superblockIn(dataDir))).toBe(true)
    }
  })

  it.each(
    [
      { folder: 'lost', standing: 'Damaged', loss: 'Unknown' },
      { folder: 'suspect', standing: 'Suspect', loss: 'Unknown' },
      { folder: 'empty', standing: 'Empty', loss: 'Empty' },
    ].filter(({ folder }) => commitsWith(`servers/${folder}`).includes(commit)),
  )('keep a server incomplete that was $folder, although its files verify', async ({ folder, loss, standing }) => {
    const dataDir = copyOf(commit, 'servers', folder)
    for (const start of [1, 2])
      expect(await recover(dataDir, listedFor(commit, 'ensemble', 1)), `start ${start}`).toMatchObject({
        superblock: { standing },
        durable: { loss: { kind: loss } },
        entries: [],
      })
  })

  it('give the same state as their backup, and as a new backup', async () => {
    const fresh = join(temporaryDirectory(), 'backup')
    const source = copyOf(commit, 'servers', 'server.3')
    expect(await runCommand(addBackup, ['backup', source, '--out', fresh])).toMatchObject({ status: 0 })
    for (const file of [recorded(commit, 'servers', 'backup.snapshot'), fresh])
      expect(withoutListedMembers(stateOf(value(await readBackup(nodeHost, file)).database))).toEqual(
        withoutListedMembers(recordedState(commit, 'ensemble')),
      )
  })

  it('restore from their backup, without sessions, ephemeral nodes and the id of the history', async () => {
    const dataDir = temporaryDirectory()
    const zooCfg = join(dataDir, 'zoo.cfg')
    writeFileSync(zooCfg, `dataDir=${dataDir}\nclientPortAddress=127.0.0.1\nclientPort=${await freePort()}\n`)
    const backup = recorded(commit, 'servers', 'backup.snapshot')
    const { stdout } = await runCommand(addRestore, ['restore', backup, '--config', zooCfg, '--clone', '--json'])
    const { ensembleId } = JSON.parse(stdout)
    const { state } = await recover(dataDir, listing([1], { standalone: true, ensembleId }))
    // The deletion of an ephemeral node changes these fields of its parent.
    const lasting = (nodes: State['nodes']) =>
      Object.entries(withoutMembers(nodes)).map(([path, { stat, ...node }]) => {
        const { childCount: _count, cversion: _cversion, pzxid: _pzxid, ...rest } = stat
        return [path, { ...node, stat: ['/log', '/snapshot'].includes(path) ? rest : stat }] as const
      })
    const isKept = (path: string): boolean => !path.includes('/lock-') && path !== ID_PATH
    const expected = lasting(recordedState(commit, 'ensemble').nodes).filter(([path]) => isKept(path))
    expect(Object.fromEntries(lasting(state.nodes))).toEqual(Object.fromEntries(expected))
    expect(state.sessions).toEqual({})
  })

  it('are served by real servers, which repair the incomplete one', { tags: 'gate' }, async () => {
    const settings = { ...SETTINGS, ...(hasId(commit) && { ensembleId: 'recorded' }) }
    const ensemble = await makeEnsemble({ settings, isInitialized: false })
    const incomplete = commitsWith('servers/suspect').includes(commit) ? 'suspect' : 'lost'
    for (const { dataDirectory, id } of ensemble.servers)
      cpSync(recorded(commit, 'servers', id === 1 ? incomplete : `server.${id}`), dataDirectory, { recursive: true })
    await ensemble.start()
    const clients = await Promise.all(
      ensemble.servers.map(({ address }) => connect(address, { credentials: [SUPERUSER] })),
    )
    for (const client of clients) {
      onTestFinished(() => client.close())
      const nodes = withoutMembers(await readNodes(client))
      // The leader adds an id to a history that has none.
      expect(nodes).toEqual({
        [ID_PATH]: expect.anything(),
        ...withoutMembers(recordedState(commit, 'ensemble').nodes),
      })
    }
    for (const [version, client] of clients.entries())
      expect(await client.set('/log/item-0000000003', 'upgraded')).toMatchObject({ version: version + 1 })
  })
})

it.each([
  ['efb28a50', 'committedZxid'],
  ['15b19f4a', 'superblock'],
])('notices that the files of %s have lost a commit that their %s records', async (commit) => {
  const dataDir = copyOf(commit, 'servers', 'standalone')
  for (const name of filesBelow(dataDir)) if (name.includes('/log.')) rmSync(join(dataDir, name))
  const opening = recover(dataDir, listedFor(commit, 'standalone', 1))
  expect(await errorOf(opening)).toMatchObject({ kind: 'Refused', reason: expect.stringMatching(/reached \d+:\d+/) })
})

it('keeps the session secret that bdbcf4cf has stored', async () => {
  const dataDir = copyOf('bdbcf4cf', 'servers', 'server.2')
  const { superblock } = await recover(dataDir, listedFor('bdbcf4cf', 'ensemble', 2))
  expect(superblockIn(recorded('bdbcf4cf', 'servers', 'server.2'))).toMatchObject({
    sessionSecret: { text: superblock.sessionSecret?.value.reveal(), isInUse: superblock.sessionSecret?.isInUse },
  })
})

it('keeps the terms and the floors that eab417cd has stored, also when it writes the superblock', async () => {
  const dataDir = copyOf('eab417cd', 'servers', 'server.2')
  const terms = { leaseMs: 5500, tickMs: 500 }
  const floors = new Map([
    [1, zxid(1, 0x1e)],
    [3, zxid(1, 0x1f)],
  ])
  const { superblock } = await recover(dataDir, listedFor('eab417cd', 'ensemble', 2))
  for (const each of [superblock, decodeSuperblock(encodeSuperblock(superblock))])
    expect([each?.leaseTerms, each?.floors]).toEqual([{ current: terms, running: terms }, floors])
})

it.each(commitsWith('restored'))('opens a voter that %s has restored, but never started', async (commit) => {
  const dataDir = copyOf(commit, 'restored')
  for (const start of [1, 2]) {
    const { state, ...recovered } = await recover(dataDir, listedFor(commit, 'ensemble', 2))
    expect(recovered, `start ${start}`).toMatchObject({ label: 'intact', superblock: { identity: { server: 2 } } })
    expect(withoutListedMembers(state)).toEqual(withoutListedMembers(recordedState(commit, 'ensemble')))
  }
})

describe('the current format', () => {
  /** Lists the path and type of each field. An enumeration has one entry per value. */
  const fieldsOf = (codec: t.Mixed, path = ''): readonly string[] => {
    if (codec instanceof t.ExactType) return fieldsOf(codec.type as t.Mixed, path)
    if (codec instanceof t.IntersectionType || codec instanceof t.UnionType)
      return (codec.types as t.Mixed[]).flatMap((each) => fieldsOf(each, path))
    if (codec instanceof t.InterfaceType || codec instanceof t.PartialType)
      return Object.entries(codec.props as t.Props).flatMap(([key, each]) => fieldsOf(each, `${path}.${key}`))
    if (codec instanceof t.ArrayType) return fieldsOf(codec.type as t.Mixed, `${path}[]`)
    if (codec instanceof t.KeyofType) return Object.keys(codec.keys as object).map((key) => `${path}: "${key}"`)
    return [`${path}: ${codec.name}`]
  }

  /** Lists the entries of `fieldsOf` that a value is an example of. */
  const examplesIn = (value: unknown, path = ''): readonly string[] => {
    if (Array.isArray(value)) return value.flatMap((each) => examplesIn(each, `${path}[]`))
    if (t.UnknownRecord.is(value))
      return Object.entries(value).flatMap(([key, each]) => examplesIn(each, `${path}.${key}`))
    return [`${path}: ${typeof value}`, `${path}: ${JSON.stringify(value)}`]
  }

  const unrecordedIn = (layout: t.Mixed): readonly string[] => {
    const examples = COMMITS.flatMap((commit) =>
      filesBelow(recorded(commit, 'servers'))
        .filter((file) => file.endsWith('/superblock'))
        .map((file) => superblockIn(recorded(commit, 'servers', file, '../..')))
        .filter((json) => layout.is(json))
        .flatMap((json) => examplesIn(json)),
    )
    // Only a wrong digest of Apache ZooKeeper leaves `differsAt` on the disk.
    return fieldsOf(layout).filter((field) => !examples.includes(field) && !field.startsWith('.differsAt.'))
  }

  it('has a recording of every field and value of the superblock', () => {
    expect(unrecordedIn(currentLayout), 'see test/formats/README.md').toEqual([])
  })

  it.each([
    ['.extra: string', t.intersection([currentLayout, t.partial({ extra: t.string })])],
    ['.digest: number', t.union([currentLayout, t.type({ digest: t.number })])],
    ['.standing: "Retired"', t.union([currentLayout, t.type({ standing: t.keyof({ Retired: null }) })])],
    ['.format: 1000', t.type({ format: t.literal(1000) })],
  ])('lacks a recording after a change to %s', (field, layout) => {
    expect(unrecordedIn(layout)).toEqual([field])
  })

  it('writes the same snapshot and log records as one of the recorded builds', async () => {
    const isSame = async (commit: string): Promise<boolean> => {
      const file = recorded(commit, 'servers', 'backup.snapshot')
      const backup = value(await readBackup(nodeHost, file))
      const snapshot = Array.from(snapshotChunks(backup.zxid, backup.database), (chunk) => chunk.slice())
      const { entries } = await recover(copyOf(commit, 'servers', 'server.3'), listedFor(commit, 'ensemble', 3))
      expect(entries.length).toBeGreaterThan(10)
      return (
        Buffer.concat(snapshot).equals(readFileSync(file)) &&
        entries.every((each) =>
          Buffer.from(encodeTransaction(each.zxid, each.transaction)).equals(each.transaction.bytes),
        )
      )
    }
    expect(await Promise.all(COMMITS.map(isSame)), 'see test/formats/README.md').toContain(true)
  })
})
