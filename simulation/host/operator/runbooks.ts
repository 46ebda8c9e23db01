/**
 * An operator who follows the runbooks, and sometimes makes a likely slip. Each runbook starts from an ensemble whose
 * members all serve, and ends with all of them running. The usual checks apply throughout, except in restore-runbooks.ts.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import { pick } from '../../world/random.js'
import { replaceData, snapshotKeysOf } from '../ensemble/damage.js'
import { Ensemble } from '../ensemble/ensemble.js'
import { type Membership, membersOf } from '../ensemble/installation.js'
import { recoveryLimitMs } from '../ensemble/promises.js'
import { SILENT } from '../ensemble/run-log.js'
import type { Server } from '../ensemble/server.js'
import { GENERATED_RUNBOOKS, OMISSIONS, type Operation } from '../schedule/schedule.js'
import { contentOf, convertToApache, raiseFormat } from './directories.js'
import { intervene, stop } from './operator.js'
import { acceptLoss, restore, skipSync } from './restore-runbooks.js'
import {
  ELECTION_WAIT_MS,
  idsOf,
  installAll,
  performs,
  spareOf,
  start,
  stopAll,
  type Task,
  wipe,
  without,
} from './task.js'

// --- Steps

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
export const isApplicable = (ensemble: Ensemble, { omits, runbook, server }: Operation): boolean => {
  const { isStatic, membership, schedule } = ensemble
  const hasSpare = spareOf(ensemble) !== undefined
  const targets = runbook in OMISSIONS ? membersOf(membership) : membership.voters
  if (schedule.isGenerated && (omits !== undefined || !GENERATED_RUNBOOKS.includes(runbook))) return false
  if (membership.voters.length < 3 || !targets.includes(server)) return false
  if (runbook === 'unsafeEdit') return isStatic
  if (runbook === 'editVoters') return isStatic && (hasSpare || membership.voters.length > 3)
  if (runbook === 'replaceVoter') return isStatic && hasSpare
  // Apache ZooKeeper stores no terms, so a later leader knows only its own timeouts (SESS-7.10).
  if (runbook === 'migrate') return !ensemble.hasChangedTimeouts
  // A lock is a write that the power cut may lose.
  return runbook !== 'skipSync' || schedule.hasLocks !== true
}
