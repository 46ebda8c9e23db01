/**
 * Checks that a server's background tasks succeed once the faults have ended (BACKGROUND). Clients notice none of their
 * failures, and the next restart would hide a task that has given up.
 *
 * DISK-USE covers purges, the removal of temporary files and the rewrite of deleted ones. SLOW-FAILOVER covers election
 * links. A log is preallocated within an append, so a failure ends the process. The simulated host has no certificates
 * and no audit log, so the tests of their modules check that a reload and a write succeed after a failure.
 */
import type { AdminView } from '../../../src/admin/view.js'
import { dynamicFileIn } from '../../../src/configuration/dynamic-file.js'
import { limits } from '../../../src/configuration/limits.js'
import { membersIn } from '../../../src/configuration/server-lines.js'
import * as Zxids from '../../../src/core/zxid.js'
import { EPOCH_FILES } from '../../../src/storage/superblock/epoch-files.js'
import { SUPERBLOCK } from '../../../src/storage/files/names.js'
import { decodeSuperblock, type Superblock } from '../../../src/storage/superblock/superblock.js'
import type { Workload } from '../clients/workload.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { dataFile, isListed, ZOO_CFG, zooCfgOf } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'

/** Twice the longest period of a task. */
const LIMIT_MS = 2 * limits.pathLogMs
const POLL_MS = 500
/** A client of the workload waits only a few seconds for its responses. */
const MAX_BURST = 50

/** A member after the end of all faults. */
interface Subject {
  readonly ensemble: Ensemble
  readonly server: Server
  readonly view: AdminView
  /** The end of the faults. */
  readonly sinceMs: number
}

const textOf = ({ machine }: Server, path: string): string => new TextDecoder().decode(machine.disk.read(path))

/** Returns whether the superblock passes the test. A server may not notice damage to its files before its next start. */
const isStored = (server: Server, test: (superblock: Superblock) => boolean): boolean => {
  if (server.isDamaged) return true
  const superblock = decodeSuperblock(server.machine.disk.read(dataFile(SUPERBLOCK)))
  return superblock !== undefined && test(superblock)
}

/** Returns whether the server lines list the members. For a hand-written file with an edit, a warning suffices. */
const hasCurrentLines = ({ ensemble, server, view }: Subject): boolean => {
  const { isWriting, problem } = view.lines()
  if (ensemble.isStatic || isWriting) return !isWriting
  if (problem !== undefined)
    return ensemble.schedule.isGenerated !== true && ensemble.log.hasLogged(server.id, '[configuration.outdated]', 0)
  const zooCfg = textOf(server, ZOO_CFG)
  return isListed(ensemble.membership, membersIn(textOf(server, dynamicFileIn(zooCfg) ?? ZOO_CFG)))
}

/**
 * Returns whether a voter has stored the last commit of each other voter. It skips links with a firewall: a sender
 * cannot notice that the firewall has forgotten its connection until TCP gives up, which outlasts this check.
 */
const hasCurrentFloors = ({ ensemble, server }: Subject): boolean => {
  const voters = ensemble.voters()
  const isReporting = (other: Server): boolean =>
    other !== server && other.machine.node.linkTo(server.machine.node).idleLimitMs === Infinity
  const isKnown = (other: Server): boolean =>
    isStored(other, ({ committed }) =>
      isStored(server, ({ floors }) => !Zxids.isBefore(floors?.get(other.id) ?? Zxids.ZERO, committed)),
    )
  return !voters.includes(server) || voters.filter(isReporting).every(isKnown)
}

const peersOf = ({ ensemble, view }: Subject): readonly Server[] =>
  ensemble.select(view.failoverPaths.map(({ server }) => server))

/** For each task, a test of whether it has succeeded. The name continues the words "server 1 does not". */
const TASKS: Readonly<Record<string, (subject: Subject) => boolean>> = {
  'record its last commit': ({ server, view }) => {
    const applied = view.state.database.lastProcessed
    return applied.counter === 0 || isStored(server, ({ committed }) => !Zxids.isBefore(committed, applied))
  },
  'store the last commits of the other voters': hasCurrentFloors,
  "copy its epochs to ZooKeeper's files": ({ server }) =>
    isStored(server, (stored) => EPOCH_FILES.every((name) => textOf(server, dataFile(name)) === `${stored[name]}`)),
  'bring its server lines up to date': hasCurrentLines,
  'notice that its disk responds': ({ view }) => !view.disk.isStalled,
  'resolve the names of its peers again': (subject) => {
    const { resolvedAtMs } = subject.server.machine.node
    return peersOf(subject).every(({ machine }) => (resolvedAtMs.get(machine.node) ?? 0) >= subject.sinceMs)
  },
  'test its failover paths again, with success': (subject) => {
    const { server, sinceMs, view } = subject
    const isTested = ({ machine }: Server): boolean => server.machine.node.linkTo(machine.node).acceptedAtMs >= sinceMs
    return view.failoverPaths.every(({ state }) => state === 'Works') && peersOf(subject).every(isTested)
  },
}

/** Waits until every task of every member has succeeded. Call it when all faults have ended, and all members serve. */
export const checkBackgroundTasks = async (ensemble: Ensemble): Promise<void> => {
  const { log, loop } = ensemble
  const sinceMs = loop.nowMs
  for (const server of ensemble.members())
    for (const [task, hasSucceeded] of Object.entries(TASKS))
      while (server.view === undefined || !hasSucceeded({ ensemble, server, view: server.view(), sinceMs })) {
        if (loop.nowMs > sinceMs + LIMIT_MS) {
          log.report('BACKGROUND', describeFailure(server, task))
          return
        }
        await loop.sleep(POLL_MS)
      }
}

/**
 * Checks that each of these servers, whose faults have ended, writes a snapshot if its last one has failed. It tries again
 * only after further writes, so this check supplies them.
 */
export const checkSnapshots = async (
  ensemble: Ensemble,
  workload: Workload,
  servers: readonly Server[],
): Promise<void> => {
  const { log, loop, schedule } = ensemble
  const { snapCount = Infinity } = zooCfgOf(schedule)
  const writes = Math.min(Number(snapCount), schedule.limits?.snapshotRetryRecords ?? limits.snapshotRetryRecords)
  for (const server of servers) {
    if (!server.hasFailedSnapshot) continue
    const [goal, deadlineMs] = [workload.acknowledged.size + writes, loop.nowMs + LIMIT_MS]
    while (server.hasFailedSnapshot && workload.acknowledged.size < goal && loop.nowMs < deadlineMs)
      await workload.write(Math.min(writes, MAX_BURST), 1, 1)
    if (await loop.waitFor(() => !server.hasFailedSnapshot, LIMIT_MS)) log.reach('a failed snapshot is written later')
    else log.report('BACKGROUND', describeFailure(server, `write a snapshot after a failed one and ${writes} writes`))
  }
}

const describeFailure = ({ id }: Server, task: string): string =>
  `server ${id} does not ${task}, although its faults ended ${LIMIT_MS / 1000} s ago`
