/**
 * The runbooks that replace the history, which the checks inside the servers would report. They therefore come last in a
 * schedule, and only the checks of what users see continue after them.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { Database } from '../../../src/service/database.js'
import { errorCode } from '../../../src/service/error.js'
import { Client, create, EPHEMERAL } from '../clients/clients.js'
import { evidenceOf, replaceData, superblockOf } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { isDataFile, lockTimeoutsMsOf, minSessionTimeoutMsOf } from '../ensemble/installation.js'
import { recoveryLimitMs } from '../ensemble/promises.js'
import type { Server } from '../ensemble/server.js'
import { bestBackupOf, emptySuperblock, idleUnderApache, restoreBackup } from './directories.js'
import { intervene, stop } from './operator.js'
import { expectSilence, idsOf, installAll, majorityOf, performs, start, stopAll, type Task, without } from './task.js'

/** Waits until no client relies on a lock from before the servers stopped. */
const outlastLocks = ({ loop, schedule }: Ensemble): Promise<void> =>
  loop.sleep(Math.max(minSessionTimeoutMsOf(schedule), ...lockTimeoutsMsOf(schedule)))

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
  await expectSilence(task, server)
  await stopAll(ensemble)
  const machines = voters.map(({ machine }) => machine)
  await restoreAll(task, await bestBackupOf(machines, ensemble.loop))
}

/** Replaces the ensemble with a new one that starts from the backup. A server with old data or the old id must not serve. */
const restoreAll = async (task: Task, backup: Database): Promise<void> => {
  const { ensemble, omits, server, workload } = task
  const { loop, servers } = ensemble
  ensemble.endInsideChecks()
  for (const each of servers) if (performs(task, 'stop', each)) each.stop('kill')
  await outlastLocks(ensemble)
  // The epoch files may be one ahead of the superblock.
  const epoch = 2 + Math.max(...servers.map(({ machine }) => superblockOf(machine.disk)?.acceptedEpoch ?? 0))
  const id = (ensemble.id = `restored-${epoch}-00000000-00000000`)
  server.hasForeignData = omits === 'stop' || omits === 'moveFiles' || omits === 'setId'
  if (omits !== undefined) server.noteDamage()
  for (const each of servers) {
    if (performs(task, 'moveFiles', each)) await replaceData(each)
    // `zab restore` refuses a directory that is in use or has data.
    const isRefused = each.isRunning || each.machine.disk.paths().some(isDataFile)
    // A non-member stays empty, because its zoo.cfg lists other voters.
    if (!ensemble.members().includes(each)) each.noteDamage()
    else if (performs(task, 'restore', each) && !isRefused)
      await restoreBackup(each.machine, loop, backup, Zxids.zxid(epoch, 0), id)
    if (performs(task, 'setId', each)) await ensemble.install(each)
  }
  await start(
    task,
    ensemble.members().filter((each) => performs(task, 'start', each) && !each.isRunning),
  )
  await workload.expectService(without(server, ensemble.members()))
  if (server.hasForeignData) await expectSilence(task, server)
  await ensemble.install(server)
  await intervene(ensemble, server)
  server.start()
  await workload.expectService([server])
}

/** Restores a backup that holds a lock, and lacks a later write. */
export const restore = async (task: Task): Promise<void> => {
  const { ensemble, server, workload } = task
  const { log, loop } = ensemble
  const [lock, later] = [`/held${loop.steps}`, `/later${loop.steps}`]
  const holder = connect(task)
  await holder.request(create(lock, undefined, EPHEMERAL))
  await workload.expectService([server])
  const backup = server.state?.database
  await holder.request(create(later))
  if (backup === undefined) {
    holder.close()
    return
  }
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
  const backup = members.find((each) => !each.isServing)?.state?.database
  await (backup === undefined ? task.workload.expectService(members) : restoreAll(task, backup))
  await stopAll(ensemble)
  for (const { machine } of members) machine.skipsSync = false
  await installAll(ensemble)
  for (const server of members) server.start()
}
