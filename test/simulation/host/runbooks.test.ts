/**
 * Follows each runbook of the fuzzer's operator, and shows each of its checks a fault.
 *
 * @module-tag gate
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { PROCEDURES, type Procedures } from '../../../simulation/host/operator/procedures.js'
import { HOME, INITIALIZE } from '../../../simulation/host/ensemble/installation.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { CommandFault, HostSchedule, Operation, Repetition } from '../../../simulation/host/schedule/schedule.js'
import { OMISSIONS } from '../../../simulation/host/schedule/schedule.js'
import { showHostCommand } from '../../../simulation/host/schedule/show.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { hostFaultGroups } from '../../../simulation/world/faults.js'
import { type Database, empty } from '../../../src/service/database.js'
import { writeSynced } from '../../../src/storage/files/file-operations.js'
import { sampled, sized } from '../../support/campaign.js'
import { below, withFiles } from './tampering.js'
import { FROM_OUTSIDE } from './selections.js'

type Runbook = Operation['runbook']

const slipOf = (runbook: Runbook): Partial<Operation> => (runbook in OMISSIONS ? { omits: 'stop' } : { hasSlip: true })

/** Follows the runbook with its slip, and then without. */
const verdictOf = async (runbook: Runbook, setup: Partial<HostSchedule> = {}, patch?: HostPatch): Promise<string> => {
  const write = { kind: 'write', count: 4, bytes: 600 } as const
  const operation = { kind: 'operate', runbook, server: 3 } as const
  const { commands = [write, { ...operation, server: 2, ...slipOf(runbook) }, write, operation] } = setup
  const base = {
    level: 'host',
    seed: 1,
    voters: 3,
    observers: 0,
    joiners: 1,
    settings: ['reconfigEnabled=false'],
  } as const
  const { report, violation } = await runHostSchedule({ ...base, commands, ...setup }, patch, patch ? FROM_OUTSIDE : {})
  // A runbook that was skipped has another description.
  if (violation === undefined) expect(report.commands).toEqual(commands.map(showHostCommand))
  return violation?.clause ?? 'held'
}

it.each(hostFaultGroups.runbooks)('accepts %s', async (runbook) => {
  expect(await verdictOf(runbook)).toBe('held')
})

it.each(sized<readonly Runbook[]>(['restore'], hostFaultGroups.runbooks))(
  'accepts %s with its slip and a late power cut',
  async (runbook) => {
    const commands = [{ kind: 'operate', runbook, server: 1, ...slipOf(runbook), operations: 200 }] as const
    expect(await verdictOf(runbook, { commands })).toBe('held')
  },
)

it.each<Runbook>(sampled(4, ['editId', 'moveHosts', 'clone', 'migrate', 'restore']))(
  'accepts %s with reconfiguration and without an id',
  async (runbook) => {
    expect(await verdictOf(runbook, { lacksId: true, settings: ['reconfigEnabled=true'] })).toBe('held')
  },
)

it('accepts editId beside a non-member that still looks for a leader when the last voter has the id', async () => {
  const commands = [{ kind: 'operate', runbook: 'editId', server: 1 }] as const
  const setup = { commands, lacksId: true, settings: ['reconfigEnabled=true'], observers: 2 } as const
  for (const seed of [1, 2, 3]) expect(await verdictOf('editId', { ...setup, seed })).toBe('held')
})

const omissions = hostFaultGroups.runbooks.flatMap(
  (runbook) => OMISSIONS[runbook]?.map((omits) => ({ runbook, omits })) ?? [],
)

it.each(omissions)('accepts $runbook without its step $omits on one server', async (slip) => {
  const commands = [3, 1].map((server) => ({ kind: 'operate', server, ...slip }) as const)
  expect(await verdictOf(slip.runbook, { commands, lacksId: true })).toBe('held')
})

it('reports ALARM if a server with forceSync=no refuses a leader that has lost none of its commits', async () => {
  const refuses = below(({ perform }) => ({
    perform: (effect) => {
      perform(effect)
      // The runbook sets forceSync=no before the second epoch.
      if (effect.kind === 'ServiceChanged' && effect.service.kind === 'Follower' && effect.service.epoch === 2)
        perform({ kind: 'HistoriesDiffer', reason: `leader ${effect.service.leader} is refused` })
    },
  }))
  expect(await verdictOf('skipSync', {}, refuses)).toBe('ALARM')
})

it('accepts that a server refuses a leader which has lost unsynced commits', async () => {
  // The slow disk makes server 1 miss the election. In some runs, it has also kept the most commits.
  const setup = { level: 'host', voters: 3, observers: 1, settings: [], slowDiskOf: 1 } as const
  const commands = [{ kind: 'operate', runbook: 'skipSync', server: 2, operations: 280 }] as const
  let hasRefused = false
  for (let seed = 1; seed <= 30 && !hasRefused; seed += 1) {
    const { excused, violation } = await runHostSchedule({ ...setup, commands, seed }, undefined, FROM_OUTSIDE)
    expect(violation).toBeUndefined()
    hasRefused = excused.has('unsyncedCommit')
  }
  expect(hasRefused).toBe(true)
})

const overlookWrongId = withFiles(({ readFile }) => ({
  readFile: async (path) => Buffer.from(String(Buffer.from(await readFile(path))).replace('mistyped', 'example')),
}))

const createAtStart =
  (pathOf: () => string): HostPatch =>
  (host) => ({
    ...host,
    lock: async (directories) => {
      const lock = await host.lock(directories)
      await (await host.files.open(pathOf(), 'replace')).close()
      return lock
    },
  })

const ignoreLoss: HostPatch = (host) => ({
  ...host,
  wrapDriver: (driver) => ({
    ...driver,
    step: (config, server, event, now) => {
      const told = event.kind === 'Started' ? { ...event, durable: { ...event.durable, loss: undefined } } : event
      return driver.step(config, server, told, now)
    },
  }),
})

it.each([
  [undefined, 'a declared majority starts first', undefined],
  ['HOST-8', 'a declaration outlives the first start', createAtStart(() => INITIALIZE)],
])('reports %s if %s', async (clause, _, patch) => {
  const setup = { level: 'host', seed: 1, voters: 5, observers: 0, settings: [], isDeclared: true } as const
  const commands = [{ kind: 'operate', runbook: 'moveHosts', server: 3, hasSlip: true }] as const
  expect((await runHostSchedule({ ...setup, commands }, patch)).violation?.clause).toBe(clause)
})

const dialOriginal: HostPatch = (host) => ({
  ...host,
  dial: (to, ready) => host.dial({ ...to, host: to.host.replace(/staging\d+/, 'example') }, ready),
})

/** Restarts all servers with one part of the last state that any of them had before the first restart. */
const carryOver = (part: 'tree' | 'sessions'): HostPatch => {
  let last: Database = empty
  return (host) => ({
    ...host,
    wrapDriver: (driver) => ({
      ...driver,
      step: (config, server, event, now) => {
        const { database } = server
        if (database.lastProcessed.epoch === 1 && database.lastProcessed.counter > last.lastProcessed.counter)
          last = database
        if (event.kind !== 'Started' || last === empty) return driver.step(config, server, event, now)
        return driver.step(config, server, { ...event, database: { ...event.database, [part]: last[part] } }, now)
      },
    }),
  })
}

it.each<[string, string, Runbook, HostPatch]>([
  ['NO-GUESS', 'a server overlooks a wrong id', 'editId', overlookWrongId],
  ['NO-GUESS', 'a refusal leaves a file', 'downgrade', createAtStart(() => `${HOME}/start${performance.now()}`)],
  ['NO-GUESS', 'servers ignore their loss', 'acceptLoss', ignoreLoss],
  ['NO-GUESS', 'a clone dials the original', 'clone', dialOriginal],
  ['RESTORE', 'old nodes remain', 'restore', carryOver('tree')],
  ['RESTORE', 'old sessions remain', 'restore', carryOver('sessions')],
])('reports %s if %s', async (clause, _, runbook, patch) => {
  expect(await verdictOf(runbook, {}, patch)).toBe(clause)
})

const restoreWith = (operation: Partial<Operation>, procedures?: Partial<Procedures>) => {
  const commands = [{ kind: 'operate', runbook: 'restore', server: 3, ...operation }] as const
  const setup = { level: 'host', seed: 1, voters: 3, observers: 0, settings: ['dataLogDir=/log'] } as const
  return runHostSchedule({ ...setup, commands }, undefined, FROM_OUTSIDE, procedures)
}

it.each(sized<readonly CommandFault['how'][]>(['powerCut'], ['powerCut', 'kill', 'fullDisk']))(
  'accepts a backup and a restore that meet the fault %s again and again, each time later',
  async (how) => {
    const step = sized(5, 1)
    const faultsOf = (command: CommandFault['command'], count: number): readonly CommandFault[] =>
      Array.from({ length: count / step }, (_, index) => ({ command, how, effects: 1 + step * index }))
    const { reached, violation } = await restoreWith({
      commandFaults: [...faultsOf('backup', 10), ...faultsOf('restore', 100)],
    })
    expect(violation).toBeUndefined()
    expect([...reached]).toEqual(
      expect.arrayContaining(['a fault strikes zab backup', 'a server starts after an interrupted restore']),
    )
  },
)

it.each<[Repetition, string]>([
  [{ server: 2, stops: 'all' }, 'a repeated restore is refused'],
  [{ server: 1, stops: 'all' }, 'a repeated restore starts another ensemble'],
])('loses no write if the operator repeats the restore with %j', async (repetition, probe) => {
  const { reached, violation } = await restoreWith({ repetition })
  expect([violation, reached.has(probe)]).toEqual([undefined, true])
})

const overlooksServers: Procedures['restore'] = (host, request) =>
  PROCEDURES.restore({ ...host, dial: (address) => host.dial({ ...address, port: 1 }) }, request)

const deletesBeforeRefusal: Procedures['restore'] = async (host, request) => {
  const result = await PROCEDURES.restore(host, request)
  const lock = await host.lock([HOME])
  if (isLeft(result)) await host.files.remove(`${HOME}/version-2/currentEpoch`)
  return lock.release().then(() => result)
}

const keepsNoLogs: Procedures['restore'] = (host, request) => {
  const link: typeof host.files.link = async (from, to) =>
    from.startsWith('/log/') ? undefined : host.files.link(from, to)
  return PROCEDURES.restore({ ...host, files: { ...host.files, link } }, request)
}

const truncatesBackup: Procedures['backUp'] = async (host, source, file) => {
  const result = await PROCEDURES.backUp(host, source, file)
  await writeSynced(host.files, file, new Uint8Array(0))
  return result
}

it.each<[string, string, Partial<Procedures>]>([
  ['ZAB-RESTORE', 'server 3', { restore: overlooksServers }],
  ['ZAB-RESTORE', 'currentEpoch', { restore: deletesBeforeRefusal }],
  ['ZAB-RESTORE', '/log/version-2/log.', { restore: keepsNoLogs }],
  ['ZAB-BACKUP', 'last.snapshot', { backUp: truncatesBackup }],
])('reports %s and names %s for a broken command', async (clause, detail, procedures) => {
  const { violation } = await restoreWith({ omits: 'stop' }, procedures)
  expect(violation).toMatchObject({ clause, what: expect.stringContaining(detail) })
})

const restoreGenerated = (procedures?: Partial<Procedures>) => {
  const operation: Operation = {
    ...{ kind: 'operate', runbook: 'restore', server: 1, isMoved: true },
    interruptions: [{ after: 'start', effects: 20, isPowerCut: true }],
    repetition: { server: 3, stops: 'all', isWiped: true },
  }
  const setup = {
    level: 'host',
    seed: 1,
    voters: 3,
    observers: 0,
    joiners: 2,
    settings: [],
    isGenerated: true,
  } as const
  return runHostSchedule({ ...setup, commands: [operation] }, undefined, FROM_OUTSIDE, procedures)
}

it('accepts the restore of an ensemble from zab init, with one new host', async () => {
  const { reached, violation } = await restoreGenerated()
  expect([violation, reached.has('a repeated restore is refused')]).toEqual([undefined, true])
})

it('reports ZAB-FOLDERS if zab init --for-restore omits a host', async () => {
  const prepareRestore: Procedures['prepareRestore'] = (host, out, { hosts }, findServing) =>
    PROCEDURES.prepareRestore(host, out, { hosts: hosts.slice(0, hosts.lastIndexOf(',')) }, findServing)
  expect((await restoreGenerated({ prepareRestore })).violation?.clause).toBe('ZAB-FOLDERS')
})
