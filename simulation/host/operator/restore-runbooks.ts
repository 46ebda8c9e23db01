/**
 * The runbooks that replace the history, which the checks inside the servers would report. They therefore come last in a
 * schedule, and only the checks of what users see continue after them.
 */
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import { Client, create, EPHEMERAL } from '../clients/clients.js'
import { evidenceOf, replaceData } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { inject } from '../ensemble/inject.js'
import { longestLockTimeoutMsOf } from '../ensemble/installation.js'
import { recoveryLimitMs } from '../ensemble/promises.js'
import type { Server } from '../ensemble/server.js'
import type { Repetition } from '../schedule/schedule.js'
import type { SavedBackup } from './data-commands.js'
import { emptySuperblock, idleUnderApache } from './directories.js'
import type { MemberOperator } from './member-operator.js'
import { intervene, stop } from './operator.js'
import {
  ELECTION_WAIT_MS,
  expectNoService,
  idsOf,
  installAll,
  majorityOf,
  performs,
  start,
  stopAll,
  type Task,
  wipe,
  without,
} from './task.js'

/** The number of writes during a backup. */
const BUSY_WRITES = 12
/** The time within which a healthy server has logged what it has applied. */
const LOG_LAG_MS = 1000

/** Waits until no client relies on a lock from before the servers stopped. */
const outlastLocks = ({ loop, schedule }: Ensemble): Promise<void> => loop.sleep(longestLockTimeoutMsOf(schedule))

const connect = ({ ensemble, network }: Task): Client =>
  new Client(network, { servers: ensemble.members(), sessionTimeoutMs: 40_000 })

/**
 * Makes just enough voters incomplete to leave no majority. One returns from an idle Apache ZooKeeper, and the others
 * have damaged superblocks. The slip wipes them, provided that another voter has the whole history. The ensemble must
 * wait, and a restore of the longest history must bring every write back.
 */
export const acceptLoss = async (task: Task): Promise<void> => {
  const { ensemble, hasSlip, server } = task
  await stopAll(ensemble)
  const voters = ensemble.voters()
  const intact = without(server, voters).slice(0, majorityOf(ensemble) - 1)
  const endOf = (servers: readonly Server[]) => servers.map(({ machine }) => evidenceOf(machine.disk)).reduce(Zxids.max)
  const isWiped = hasSlip === true && Zxids.equals(endOf(intact), endOf(ensemble.servers))
  for (const victim of voters.filter((each) => !intact.includes(each))) {
    victim.noteDamage()
    if (isWiped) await replaceData(victim)
    else if (victim === server) await idleUnderApache(victim.machine.disk)
    else emptySuperblock(victim.machine.disk)
  }
  await start(task, ensemble.members())
  await expectNoService(task, server)
  await restoreAll(task, await saveSurvivingData(task, voters))
}

/** Stops all servers, and returns the longest history that `zab backup --allow-incomplete` finds on the sources. */
const saveSurvivingData = async (task: Task, sources: readonly Server[]): Promise<SavedBackup | undefined> => {
  await stopAll(task.ensemble)
  const saved: SavedBackup[] = []
  for (const server of sources) {
    const backup = await task.commands.backUp(server, true)
    if (isRight(backup)) saved.push(backup.right)
    else if (!Zxids.equals(evidenceOf(server.machine.disk), Zxids.ZERO)) reportBackup(task, server, backup.left)
  }
  return saved.toSorted((one, other) => Zxids.compare(other.zxid, one.zxid))[0]
}

const reportBackup = ({ ensemble }: Task, { id }: Server, problem: string): void =>
  ensemble.log.report('ZAB-BACKUP', `zab backup on server ${id} fails: ${problem}`)

/** Replaces the ensemble with a new one that starts from the backup. */
const restoreAll = async (task: Task, backup: SavedBackup | undefined): Promise<void> => {
  const { commands, ensemble, operator, repetition } = task
  if (backup === undefined) {
    ensemble.log.report('ZAB-BACKUP', 'no server yields a backup')
    return
  }
  ensemble.endInsideChecks()
  for (const each of ensemble.servers) if (performs(task, 'stop', each)) each.stop('kill')
  await outlastLocks(ensemble)
  const idOptions = await (operator ? restoreGenerated(task, operator, backup) : restoreHandWritten(task, backup))
  if (repetition !== undefined) await repeatRestore(task, repetition, backup, idOptions)
  for (const each of ensemble.servers) await commands.cleanUp(each)
}

/** Follows docs/runbook.md, until all members serve and the folders have the new id. */
const restoreGenerated = async (task: Task, operator: MemberOperator, backup: SavedBackup): Promise<IdOptions> => {
  const { ensemble, interruptions, isMoved, server, workload } = task
  const pending = new Set(interruptions)
  await operator.prepareRestore(pending, isMoved && server)
  const idOptions = await restoreHosts(task, ensemble.members(), backup)
  await start(task, ensemble.members())
  await workload.expectService(ensemble.members())
  await operator.refresh([...pending])
  return idOptions
}

/** Follows docs/hand-written.md, until all members serve. A server with old data or the old id must wait for its repair. */
const restoreHandWritten = async (task: Task, backup: SavedBackup): Promise<IdOptions> => {
  const { ensemble, omits, server, workload } = task
  for (const each of ensemble.members()) if (!each.isRunning) await ensemble.install(each)
  const oldId = ensemble.id
  const isSkipped = omits === 'stop' || omits === 'moveFiles' || omits === 'restore'
  const hosts = isSkipped ? without(server, ensemble.members()) : ensemble.members()
  if (omits === 'stop') await hideRunningServer(task, hosts, backup)
  const idOptions = await restoreHosts(task, hosts, backup)
  inject(ensemble, { kind: 'heal' })
  // A non-member stays empty, because its zoo.cfg lists other voters.
  for (const each of ensemble.servers.filter((each) => !ensemble.members().includes(each))) {
    await wipe(each)
    await ensemble.install(each)
  }
  server.hasForeignData = omits === 'stop' || omits === 'moveFiles' || omits === 'setId'
  if (omits !== undefined) server.noteDamage()
  if (omits === 'restore') await replaceData(server)
  // With `setId`, a tool generates the old zoo.cfg again.
  if (isSkipped || omits === 'setId') await ensemble.install(server, omits === 'setId' ? { ensembleId: oldId } : {})
  await start(
    task,
    ensemble.members().filter((each) => performs(task, 'start', each) && !each.isRunning),
  )
  await workload.expectService(without(server, ensemble.members()))
  if (server.hasForeignData) await expectNoService(task, server)
  await rejoin(task, server)
  return idOptions
}

/** Checks that a restore refuses while the server runs, and then makes that server unreachable. */
const hideRunningServer = async (task: Task, [first]: readonly Server[], backup: SavedBackup): Promise<void> => {
  const { commands, ensemble, server } = task
  const result = first && (await commands.restore(first, backup, 'new'))
  if (result !== undefined && (isRight(result) || result.left.code !== 'running'))
    ensemble.log.report('ZAB-RESTORE', `zab restore overlooks that server ${server.id} runs`)
  inject(ensemble, { kind: 'isolate', server: server.id })
}

/** The value of `--ensemble-id` with which the operator has restored each server, if any. */
type IdOptions = ReadonlyMap<Server, string | undefined>

/** Restores the first host, and runs the command that it prints on the others. Sets the id of the ensemble. */
const restoreHosts = async (task: Task, hosts: readonly Server[], backup: SavedBackup): Promise<IdOptions> => {
  const { commands, ensemble } = task
  const options = new Map<Server, string | undefined>()
  let option = hosts[0] === ensemble.members()[0] ? undefined : 'new'
  for (const host of hosts) {
    options.set(host, option)
    const result = await commands.restore(host, backup, option)
    if (isLeft(result))
      ensemble.log.report('ZAB-RESTORE', `zab restore on server ${host.id} fails: ${result.left.text}`)
    else ensemble.id = option = result.right.ensembleId
  }
  return options
}

/** Starts a server, and waits until it serves. If it has foreign data, it first gets the id and an empty directory. */
const rejoin = async ({ ensemble, operator, workload }: Task, server: Server): Promise<void> => {
  if (server.hasForeignData) {
    server.stop('kill')
    await (operator ? operator.workstation.install(server) : ensemble.install(server))
  }
  await intervene(ensemble, server)
  server.start()
  await workload.expectService([server])
}

/**
 * Lets the smallest majority acknowledge writes, and repeats the restore on one of its servers. That server then starts
 * with the voters that have missed the writes. If it has forgotten them and still votes, a read finds the loss.
 */
const repeatRestore = async (
  task: Task,
  { isWiped, server: id, stops }: Repetition,
  backup: SavedBackup,
  idOptions: IdOptions,
): Promise<void> => {
  const { commands, ensemble, workload } = task
  const server = ensemble.members().find((each) => each.id === id)
  if (server === undefined) return
  await workload.expectService(ensemble.members())
  const stopped = without(server, ensemble.voters()).slice(majorityOf(ensemble) - ensemble.voters().length)
  await stop(ensemble, { group: idsOf(stopped) })
  await workload.expectService([server])
  await workload.write(3, 1, 1)
  if (stops !== undefined) await stop(ensemble, { group: stops === 'own' ? [id] : idsOf(ensemble.servers) })
  if (stops !== undefined && isWiped) await wipe(server)
  const result = await commands.restore(server, backup, idOptions.has(server) ? idOptions.get(server) : ensemble.id)
  // The first command cannot tell a repetition from a second restore. The other servers must ignore its new id.
  server.hasForeignData = isRight(result) && result.right.ensembleId !== ensemble.id
  if (server.hasForeignData) server.noteDamage()
  if (isLeft(result)) ensemble.log.reach('a repeated restore is refused')
  else if (server.hasForeignData) ensemble.log.reach('a repeated restore starts another ensemble')
  await stopAll(ensemble)
  for (const each of [server, ...stopped]) each.start()
  await workload.read(server, ELECTION_WAIT_MS)
  for (const each of ensemble.members()) each.start()
  await workload.expectService(without(server, ensemble.members()))
  await rejoin(task, server)
}

/** Saves the state of the running server, while a client makes it write logs and snapshots. */
const backUpBusyServer = async (task: Task): Promise<SavedBackup | undefined> => {
  const { commands, ensemble, server, workload } = task
  const { loop } = ensemble
  let writer: Client | undefined
  const write = async (client: Client): Promise<void> => {
    for (let count = 0; count < BUSY_WRITES; count += 1) await client.request(create(`/busy${loop.steps}`))
  }
  const backup = await commands.backUp(server, false, async () => {
    writer?.close()
    server.start()
    await workload.expectService([server])
    // A server may apply a commit before its own log has it.
    await loop.sleep(LOG_LAG_MS)
    writer = connect(task)
    await writer.request({ op: 'sync', path: '/' })
    void write(writer)
  })
  writer?.close()
  server.start()
  if (isLeft(backup)) reportBackup(task, server, backup.left)
  await workload.expectService([server])
  return isRight(backup) ? backup.right : undefined
}

/** Restores a backup that holds a lock, and lacks a later write. */
export const restore = async (task: Task): Promise<void> => {
  const { log, loop } = task.ensemble
  const [lock, later] = [`/held${loop.steps}`, `/later${loop.steps}`]
  const holder = connect(task)
  await holder.request(create(lock, undefined, EPHEMERAL))
  const backup = await backUpBusyServer(task)
  await holder.request(create(later))
  await restoreAll(task, backup)
  const reader = connect(task)
  for (const path of [lock, later])
    if ((await reader.request({ op: 'exists', path, watch: false }))?.error === errorCode.OK)
      log.report('RESTORE', `${path} exists after the restore`)
  if ((await holder.request({ op: 'sync', path: '/' }))?.error === errorCode.OK)
    log.report('RESTORE', 'a session continues after the restore')
  for (const client of [reader, holder]) client.close()
}

/** Runs with `forceSync=no` until all servers lose their power. Only the writes of that time may be lost. */
export const skipSync = async (task: Task): Promise<void> => {
  const { ensemble, operations = 20 } = task
  const members = ensemble.members()
  await stopAll(ensemble)
  ensemble.endInsideChecks()
  for (const server of members) {
    await ensemble.install(server, { settings: [...ensemble.schedule.settings, 'forceSync=no'] })
    server.machine.skipsSync = true
    server.start()
  }
  await task.workload.expectService(members)
  const writer = connect(task)
  const data = new Uint8Array(600).fill(1)
  const write = async (): Promise<void> => {
    while (await writer.request(create(`/unsynced${ensemble.loop.steps}`, data))) await ensemble.loop.sleep(50)
  }
  void write()
  await stop(ensemble, { group: idsOf(members), how: 'powerCut', operations })
  writer.close()
  for (const server of members) server.start()
  // A server refuses a leader that has lost one of its commits (SYNC-9). The operator then restores that server's data.
  const hasRefused = ({ id, startedAtMs }: Server): boolean =>
    ensemble.log.hasLogged(id, '[history.differs]', startedAtMs)
  if (
    !(await ensemble.loop.waitFor(
      () => members.every((each) => each.isServing || hasRefused(each)),
      recoveryLimitMs(ensemble),
    ))
  )
    ensemble.log.report('NO-RECOVERY', 'a server neither serves nor refuses its leader after the power cut')
  const refusing = members.filter((each) => !each.isServing)
  if (refusing.length === 0) await task.workload.expectService(members)
  else await restoreAll(task, await saveSurvivingData(task, refusing))
  await stopAll(ensemble)
  for (const { machine } of members) machine.skipsSync = false
  await installAll(ensemble)
  for (const server of members) server.start()
}
