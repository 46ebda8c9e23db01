/**
 * An operator who follows the runbooks, and sometimes makes a likely slip. Each runbook starts from an ensemble whose
 * members all serve, and ends with all of them running. The usual checks apply throughout, unless a runbook ends them.
 *
 * `acceptLoss`, `restore` and `skipSync` replace the history, which the checks inside the servers would report. They
 * therefore come last in a schedule, and only the checks of what users see continue after them.
 *
 * The operator calls the storage code directly, so these runs do not test the commands `zab init` and `zab restore`.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Database } from '../../../src/service/database.js'
import { errorCode } from '../../../src/service/error.js'
import type { Network } from '../../../src/host/host.js'
import { pick } from '../../world/random.js'
import { Client, create, EPHEMERAL } from '../clients/clients.js'
import { evidenceOf, replaceData, snapshotKeysOf, superblockOf } from '../ensemble/damage.js'
import {
  bestBackupOf,
  contentOf,
  convertToApache,
  emptySuperblock,
  idleUnderApache,
  raiseFormat,
  restoreBackup,
} from './directories.js'
import { Ensemble } from '../ensemble/ensemble.js'
import type { Membership } from '../ensemble/installation.js'
import { isDataFile, lockTimeoutsMsOf, membersOf, minSessionTimeoutMsOf } from '../ensemble/installation.js'
import { intervene, stop } from './operator.js'
import { recoveryLimitMs } from '../ensemble/promises.js'
import { SILENT } from '../ensemble/run-log.js'
import { OMISSIONS, type Operation, type RunbookStep } from '../schedule/schedule.js'
import type { Server } from '../ensemble/server.js'
import type { Workload } from '../clients/workload.js'

/** One use of a runbook. */
export interface Task extends Pick<Operation, 'hasSlip' | 'omits' | 'operations'> {
  readonly ensemble: Ensemble
  /** The view of the clients' machine. */
  readonly network: Network
  readonly workload: Workload
  /** The member that the runbook or its slip singles out. */
  readonly server: Server
}

/** A server that must not serve gets this long to do so. It suffices for an election. */
const ELECTION_WAIT_MS = 3000

// --- Steps

const idsOf = (servers: readonly Server[]) => servers.map(({ id }) => id)
const without = (server: Server, servers: readonly Server[]) => servers.filter((each) => each !== server)
const spareOf = (ensemble: Ensemble) => ensemble.servers.find((each) => !ensemble.members().includes(each))
const majorityOf = (ensemble: Ensemble): number => (ensemble.membership.voters.length >> 1) + 1
const stopAll = (ensemble: Ensemble) => stop(ensemble, { group: idsOf(ensemble.servers) })

/** Returns false for the one step that the operator omits on one server. */
const performs = ({ omits, server }: Task, step: RunbookStep, target: Server): boolean =>
  step !== omits || target !== server

const installAll = async (ensemble: Ensemble): Promise<void> => {
  for (const server of ensemble.servers) await ensemble.install(server)
}

/** Starts servers. If the task has a power cut, they start again after it. */
const start = async ({ ensemble, operations }: Task, servers: readonly Server[]): Promise<void> => {
  for (const server of servers) server.start()
  if (operations !== undefined) await stop(ensemble, { group: idsOf(servers), how: 'powerCut', operations })
  for (const server of servers) server.start()
}

const expectSilence = async ({ ensemble, workload }: Task, server: Server): Promise<void> => {
  if (await workload.read(server, ELECTION_WAIT_MS))
    ensemble.log.report('NO-GUESS', `server ${server.id} serves, although it must wait for the operator`)
}

/** Restarts the server with changed files, expects a refusal that writes nothing, and puts the files back. */
const expectRefusal = async ({ ensemble, server }: Task, change: () => unknown): Promise<void> => {
  await stop(ensemble, { group: [server.id] })
  const { disk } = server.machine
  for (const path of disk.paths()) server.lostConfiguration.set(path, disk.read(path))
  await change()
  const before = contentOf(disk)
  server.start()
  await ensemble.loop.waitFor(() => !server.isRunning || server.view !== undefined, recoveryLimitMs(ensemble))
  if (server.isRunning) ensemble.log.report('NO-GUESS', `server ${server.id} starts, although it must refuse`)
  if (contentOf(disk) !== before) ensemble.log.report('NO-GUESS', `server ${server.id} refuses, but changes its files`)
  await intervene(ensemble, server)
}

/** Restarts a server with a new zoo.cfg, while a client writes. */
const restart = async (task: Task, server: Server, membership: Membership): Promise<void> => {
  void task.workload.write(3, 1, 1)
  await stop(task.ensemble, { group: [server.id] })
  await task.ensemble.install(server, { membership })
  await start(task, [server])
}

/** Waits until no client relies on a lock from before the servers stopped. */
const outlastLocks = ({ loop, schedule }: Ensemble): Promise<void> =>
  loop.sleep(Math.max(minSessionTimeoutMsOf(schedule), ...lockTimeoutsMsOf(schedule)))

const connect = ({ ensemble, network }: Task): Client =>
  new Client(network, { servers: ensemble.members(), sessionTimeoutMs: 40_000 })

// --- Runbooks

/**
 * Adds the id with a rolling restart. If there is one already, only a slip needs the restarts, and they change no id.
 * A server must then refuse a different id, and a missing one.
 */
const editId = async (task: Task): Promise<void> => {
  const { ensemble, omits, server, workload } = task
  if (ensemble.id === undefined || omits !== undefined) {
    ensemble.id ??= ensemble.domain
    // The voters will ignore a non-member that lacks the id (RECV-16.3).
    const nonMembers = ensemble.deployed().filter((each) => !ensemble.members().includes(each))
    await stop(ensemble, { group: idsOf(nonMembers) })
    for (const each of ensemble.members()) {
      void workload.write(3, 1, 1)
      if (performs(task, 'stop', each)) await stop(ensemble, { group: [each.id] })
      if (performs(task, 'setId', each)) await ensemble.install(each)
      if (performs(task, 'start', each)) await start(task, [each])
      if (each.isEnabled) await workload.expectService([each])
    }
    if (omits !== undefined) await restart(task, server, ensemble.membership)
    await workload.expectService([server])
    for (const each of nonMembers) await ensemble.install(each)
    if (nonMembers.length > 0) await start(task, nonMembers)
  }
  for (const ensembleId of ['mistyped', undefined])
    await expectRefusal(task, () => ensemble.install(server, { ensembleId }))
}

/** Swaps another voter for two new ones in one step. The slip lists the server alone. */
const unsafeEdit = (task: Task): Promise<void> => {
  const { ensemble, hasSlip, server } = task
  const last = ensemble.servers.length
  const voters = hasSlip
    ? [server.id]
    : [server.id, ...idsOf(without(server, ensemble.voters())).slice(1), last + 1, last + 2]
  return expectRefusal(task, () => ensemble.install(server, { membership: { voters, observers: [] } }))
}

const downgrade = (task: Task): Promise<void> => expectRefusal(task, () => raiseFormat(task.server.machine.disk))

/** Gives every voter up to this one a new host name. The slip leaves the data of this one behind. */
const moveHosts = async (task: Task): Promise<void> => {
  const { ensemble, hasSlip, server } = task
  await stopAll(ensemble)
  for (const { id, machine } of ensemble.voters()) if (id <= server.id) machine.node.name = `new.${machine.node.name}`
  if (hasSlip) await wipe(server)
  await installAll(ensemble)
  await start(task, ensemble.members())
}

const wipe = (server: Server): Promise<void> => {
  server.noteDamage()
  return replaceData(server)
}

/** Restarts the servers with these voters. They need not serve before the last restart is over. */
const changeVoters = async (task: Task, voters: readonly ServerId[], servers: readonly Server[]): Promise<void> => {
  const { ensemble } = task
  const wanted = { ...ensemble.membership, voters }
  ensemble.requested = [wanted]
  for (const server of servers) {
    await restart(task, server, wanted)
    await ensemble.loop.sleep(pick(ensemble.loop.random, [1, 300, ELECTION_WAIT_MS]))
  }
  await task.workload.expectService(servers)
  ensemble.adopt(wanted)
}

const removeVoter = async (task: Task): Promise<void> => {
  const { ensemble, server } = task
  await stop(ensemble, { group: [server.id] })
  await changeVoters(task, idsOf(without(server, ensemble.voters())), without(server, ensemble.members()))
}

/** The slip starts the new voter last. */
const addVoter = async (task: Task, spare: Server): Promise<void> => {
  const { ensemble, hasSlip } = task
  await wipe(spare)
  const order = hasSlip ? [...ensemble.members(), spare] : [spare, ...ensemble.members()]
  await changeVoters(task, [...ensemble.membership.voters, spare.id], order)
}

/** Adds an empty voter if a machine is spare, and otherwise removes one. */
const editVoters = (task: Task): Promise<void> => {
  const spare = spareOf(task.ensemble)
  return spare === undefined ? removeVoter(task) : addVoter(task, spare)
}

/** Removes a dead voter, and then adds its successor. */
const replaceVoter = async (task: Task): Promise<void> => {
  const spare = spareOf(task.ensemble)
  if (spare === undefined) return
  task.server.stop('powerCut')
  await removeVoter(task)
  await addVoter(task, spare)
}

/** Starts a staging ensemble from copies of all files, with edited addresses. The slip omits one voter's line. */
const clone = async ({ ensemble, hasSlip, server }: Task): Promise<void> => {
  const { log, loop, membership, network, schedule } = ensemble
  const staging = new Ensemble(network, schedule, SILENT, `staging${loop.steps}`, server.patch)
  staging.id = ensemble.id
  staging.adopt({ ...membership, voters: membership.voters.filter((id) => hasSlip !== true || id !== server.id) })
  for (const copy of staging.members()) {
    await staging.install(copy)
    await replaceData(copy, ensemble.servers[copy.id - 1]?.machine)
    copy.start()
  }
  await loop.sleep(ELECTION_WAIT_MS)
  for (const copy of staging.members()) {
    copy.stop('kill')
    for (const { id, machine } of ensemble.servers)
      if (copy.machine.node.linkTo(machine.node).accepted > 0)
        log.report('NO-GUESS', `the clone of server ${copy.id} connects to server ${id}, which its zoo.cfg omits`)
  }
}

/** Starts from Apache ZooKeeper's files. With an id, only one server does so, because a leader must repair it. */
const migrate = async (task: Task): Promise<void> => {
  const { ensemble } = task
  const servers = ensemble.id === undefined ? ensemble.members() : [task.server]
  await stop(ensemble, { group: idsOf(ensemble.id === undefined ? ensemble.servers : servers) })
  for (const server of servers) {
    server.noteDamage()
    server.isImported = ensemble.id === undefined
    await convertToApache(server.machine, ensemble.loop)
    server.importedSnapshots = snapshotKeysOf(server.machine.disk)
  }
  await start(task, servers)
}

/**
 * Makes just enough voters incomplete to leave no majority. One returns from an idle Apache ZooKeeper, and the others
 * have damaged superblocks. The slip wipes them, provided that another voter has the whole history. The ensemble must
 * wait, and a restore of the longest history must bring every write back.
 */
const acceptLoss = async (task: Task): Promise<void> => {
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
const restore = async (task: Task): Promise<void> => {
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
const skipSync = async (task: Task): Promise<void> => {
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

export const RUNBOOKS = {
  editId,
  unsafeEdit,
  downgrade,
  moveHosts,
  editVoters,
  replaceVoter,
  clone,
  migrate,
  acceptLoss,
  restore,
  skipSync,
} as const satisfies Record<Operation['runbook'], (task: Task) => Promise<void>>

/** Returns whether the runbook is meant for such an ensemble. */
export const isApplicable = (ensemble: Ensemble, { runbook, server }: Operation): boolean => {
  const { isStatic, membership, schedule } = ensemble
  const hasSpare = spareOf(ensemble) !== undefined
  const targets = runbook in OMISSIONS ? membersOf(membership) : membership.voters
  if (membership.voters.length < 3 || !targets.includes(server)) return false
  if (runbook === 'unsafeEdit') return isStatic
  if (runbook === 'editVoters') return isStatic && (hasSpare || membership.voters.length > 3)
  if (runbook === 'replaceVoter') return isStatic && hasSpare
  // A lock is a write that the power cut may lose.
  return runbook !== 'skipSync' || schedule.hasLocks !== true
}
