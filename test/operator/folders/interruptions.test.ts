/** Interrupts each command at a file operation, and runs commands at once. A repetition must leave everything durable. */
import { appendFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isRight } from 'fp-ts/lib/Either.js'
import { expect, it, vi } from 'vitest'
import { keepSome, loseUnsynced, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import {
  issueApplication,
  issueServer,
  refreshFolders,
  renewCertificates,
  revokeClient,
} from '../../../src/operator/folders/commands.js'
import { createEnsemble, createPlaintextEnsemble } from '../../../src/operator/folders/create.js'
import type { OrRefusal } from '../../../src/operator/folders/refusal.js'
import { parseServerSpecs } from '../../../src/operator/folders/server-specs.js'
import { withoutRevocations } from '../../../src/configuration/revocations.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { StorageFailure } from '../../../src/storage/error.js'
import { sampled, thinned } from '../../support/campaign.js'
import { value } from '../../support/decoded.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { timed } from '../scripted-ensemble.js'
import { created, OUT, pem, recordedBy, Workstation } from './workstation.js'

const LAYOUT = { out: OUT, isForSystemd: true }
const SPECS = value(parseServerSpecs('h1,h2,h3'))

/** Returns a directory with edits of the source that no command has seen yet. */
const edited = async (): Promise<Workstation> => {
  const mine = await created()
  mine.append('source/settings.cfg', 'server.2.snapCount=7\n')
  mine.append('source/trusted.pem', pem('X509 CRL', 'stolen'))
  return mine
}

/** Returns a directory of an earlier build, with edits that only its migration reads. */
const unmigrated = (commit: string) => async (): Promise<Workstation> => {
  const mine = await recordedBy(commit)
  for (const id of [1, 2, 3]) mine.append(`server.${id}/zoo.cfg`, `maxClientCnxns=9\nsnapCount=${id}00\n`)
  mine.append('server.3/authority.pem', pem('X509 CRL', 'stolen'))
  mine.append('clients/authority.pem', pem('CERTIFICATE', 'other'))
  mine.write('clients/admin.password', 'changed\n')
  mine.write('last-server-id', '7\n')
  return mine
}

const refresh = (mine: Workstation) => refreshFolders(mine.host, OUT, mine.live([1, 2, 4]))

const empty = async (): Promise<Workstation> => new Workstation()

const filesOf = ({ disk }: Workstation) =>
  new Map(disk.paths().map((path) => [path, new TextDecoder().decode(disk.read(path))]))

/** Omits what is random, and the serial numbers and times of certificates. A repeated revocation adds a generation. */
const shapeOf = (mine: Workstation) =>
  new Map(
    [...filesOf(mine)].map(([path, text]) => [
      path,
      withoutRevocations(text).replaceAll(/[\w+/-]{16,}=?|(?<=written:).*|,\d{13},[\d,]+$|^\d+(?=\n-)/gm, '*'),
    ]),
  )

const RECOVERIES: readonly ((disk: SimulatedDisk, seed: number) => SimulatedDisk)[] = [
  (disk) => disk.nextProcess(),
  (disk) => disk.restart(loseUnsynced),
  (disk, seed) => disk.restart(keepSome(seed)),
]

type Command = (mine: Workstation) => Promise<OrRefusal<unknown>>

it.each<readonly [string, () => Promise<Workstation>, Command]>([
  ['the first zab init', empty, (mine) => mine.create()],
  [
    'a zab init without TLS',
    empty,
    ({ host }) => createPlaintextEnsemble(host, LAYOUT, SPECS, ({ id }) => `serverId=${id}\n`),
  ],
  ['a refresh', edited, refresh],
  ['the migration from before 0.1.0', unmigrated('40052a0f'), refresh],
  ['the migration from 0.1.0', unmigrated('a9353fb0'), refresh],
  ['the migration from 0.2.0', unmigrated('31dd8e13'), refresh],
  ['a renewal', edited, ({ host }) => renewCertificates(host, OUT)],
  ['a revocation', edited, ({ host }) => revokeClient(host, OUT, 'program', async () => undefined)],
  ['a restore on fewer hosts', edited, (mine) => mine.prepareRestore('h1,h2')],
  ['a new application', edited, ({ host }) => issueApplication(host, OUT, 'billing')],
])('completes %s durably when it is repeated', { tags: 'gate', timeout: 300_000 }, async (_, prepare, command) => {
  const { disk } = await prepare()
  const whole = new Workstation(disk.copy())
  value(await command(whole))
  const cases = [...Array(whole.disk.operations()).keys()].flatMap((last) =>
    RECOVERIES.map((recover) => ({ last, recover })),
  )
  for (const { last, recover } of thinned(151, 13, cases)) {
    const mine = new Workstation(disk.copy())
    mine.disk.crashAfter(last)
    expect(await command(mine), `operation ${last}`).toMatchObject({ left: { code: 'io' } })
    mine.disk = recover(mine.disk, last)
    value(await command(mine))
    expect(shapeOf(mine), `operation ${last}`).toEqual(shapeOf(whole))
    expect(filesOf(new Workstation(mine.disk.restart(loseUnsynced))), `operation ${last}`).toEqual(filesOf(mine))
  }
})

it('never gives the id of an interrupted command to another host', { tags: 'gate', timeout: 300_000 }, async () => {
  const { disk } = await created()
  const whole = new Workstation(disk.copy())
  value(await whole.issue('first'))
  for (const last of sampled(29, [...Array(whole.disk.operations()).keys()])) {
    const mine = new Workstation(disk.copy())
    mine.disk.crashAfter(last)
    await mine.issue('first')
    const hadKey = mine.read('server.4/server.pem') !== ''
    mine.disk = mine.disk.restart(loseUnsynced)
    await mine.remove('server.4')
    const { member } = value(await mine.issue('second'))
    expect(member.id, `operation ${last}`).toBeGreaterThan(hadKey ? 4 : 3)
  }
})

it('gives an id to only one of two commands on a file system without locks', async () => {
  const mine = await created()
  const outcomes = await Promise.all([mine.issue('first'), mine.issue('second')])
  expect(outcomes).toMatchObject([{ right: { member: { id: 4 } } }, { left: { code: 'busy' } }])
  expect(mine.linesOf(4).members).toContain('4@first')
})

it('runs commands in one real directory one after the other', { tags: 'gate' }, async () => {
  const [mine, out] = [await created(), temporaryDirectory()]
  const host = { ...nodeHost, certificates: mine.host.certificates }
  const outcomes = await Promise.all(
    ['h1,h2,h3', 'a,b,c'].map((hosts) => createEnsemble(host, { ...LAYOUT, out }, value(parseServerSpecs(hosts)))),
  )
  expect(outcomes.filter(isRight)).toHaveLength(1)
  const publicSecret = { ...mine.live([1, 2, 3]), sessionKeyIds: ['public'] }
  await appendFile(join(out, 'source/settings.cfg'), 'sessionSecrets=public\n')
  const entryOf = (name: string) => ({ host: name, client: 2281, quorum: undefined, election: undefined })
  const issued = await Promise.all(
    ['x', 'y'].map((name) => issueServer(host, out, entryOf(name), publicSecret, undefined)),
  )
  expect(issued.map((each) => value(each).member.id).toSorted()).toEqual([4, 5])
})

it('lets no other command use the directory of an interrupted zab init', async () => {
  const mine = new Workstation()
  const whole = await created()
  mine.disk.crashAfter(whole.disk.operations() - 3)
  await mine.create()
  mine.disk = mine.disk.nextProcess()
  expect(await renewCertificates(mine.host, OUT)).toMatchObject({ left: { code: 'unusable' } })
  value(await mine.create('a'))
  expect(mine.folderIds()).toEqual([1])
})

it('repeats zab init only for the same servers, keeps their keys, and refuses once they have started', async () => {
  const mine = await created()
  const before = filesOf(mine)
  value(await mine.create())
  expect(await mine.create('h1,h2,h4')).toMatchObject({ left: { code: 'not-empty' } })
  expect(filesOf(mine)).toEqual(before)
  await mine.refresh([1, 2, 3])
  expect(await mine.create()).toMatchObject({ left: { code: 'not-empty' } })
})

it.each([
  [2000, { _tag: 'Right' }, 2, 1],
  [Infinity, { left: { code: 'busy' } }, 30, 0],
])('waits a limited time for a lock that is held for %d ms', async (heldMs, outcome, seconds, releases) => {
  const [{ host }, release] = [await created(), vi.fn(() => Promise.resolve())]
  const lock = async (directories: readonly string[]) => {
    if (performance.now() < heldMs) throw new StorageFailure({ kind: 'Locked', path: directories.join() })
    return { ...(await host.lock(directories)), release }
  }
  expect(await timed(() => renewCertificates({ ...host, lock }, OUT))).toMatchObject([outcome, seconds])
  expect(release).toHaveBeenCalledTimes(releases)
})

it('repeats zab init without TLS only if no more than the random values differ', async () => {
  const mine = new Workstation()
  const create = (random: string, last = '') =>
    createPlaintextEnsemble(mine.host, { ...LAYOUT, isForSystemd: false }, SPECS, ({ id }) =>
      [`ensembleId=${random}`, `sessionSecrets=${random}`, id === 3 ? last : ''].join('\n'),
    )
  const outcomes = [await create('aa'), await create('bb'), await create('aa', 'tickTime=1')]
  expect(outcomes.map(isRight)).toEqual([true, true, false])
  expect(mine.valuesOf('ensembleId')).toEqual(['aa', 'aa', 'aa'])
  expect(await mine.disk.list(OUT)).toContain('data.3')
})
