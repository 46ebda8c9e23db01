/** Checks that state is durable before a server sends a message that depends on it (RECV-1…6, E1, Q1). */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import type { Context } from './context.js'
import { isQuorum, isVoter, votersWhere } from './context.js'
import { checkPrimary } from './primaries.js'
import { commitUpTo, isCommitted } from './sequence.js'

/** Checks that currentEpoch ≤ acceptedEpoch (E1), and that the initial history is durable before it (RECV-3). */
export const checkSynced = (context: Context, server: ServerId): void => {
  const { recordOf, report, initialEnds } = context
  const own = recordOf(server)
  const disk = context.disk(server)
  const epoch = disk.currentEpoch()
  if (epoch > disk.acceptedEpoch())
    report('E1', `server ${server}: currentEpoch ${epoch} > acceptedEpoch ${disk.acceptedEpoch()}`)
  // Check the initial history only once per epoch, when the new currentEpoch first appears on disk.
  if (epoch === own.durableEpoch) return
  own.durableEpoch = epoch
  const end = initialEnds.get(epoch)
  if (end !== undefined && isVoter(context, server) && !disk.has(end))
    report(
      'RECV-3',
      `server ${server} has currentEpoch ${epoch} on disk, ` +
        `but its disk lacks ${Zxids.show(end)} from that epoch's initial history`,
    )
}

/** Checks that the sender's disk already holds what the packet promises. */
export const checkSend = (context: Context, server: ServerId, packet: Packet): void => {
  switch (packet.type) {
    case 'LEADERINFO':
      return checkPromise(context, server, packet.epoch, 'offers')
    case 'ACKEPOCH':
      return checkPromise(context, server, context.recordOf(server).offered, 'accepts')
    case 'NEWLEADER':
      return recordInitialHistory(context, server, packet.epoch)
    case 'ACK':
      return checkAck(context, server, packet.zxid)
    case 'COMMIT':
    case 'COMMITANDACTIVATE':
      return checkCommit(context, server, packet.zxid)
    case 'INFORM':
    case 'INFORMANDACTIVATE':
      return checkCommit(context, server, packet.entry.zxid)
    default:
  }
}

/** Checks that an epoch is on disk before a leader offers it (RECV-1) or a learner accepts it (RECV-2). */
const checkPromise = ({ disk, report }: Context, server: ServerId, epoch: Epoch, verb: 'offers' | 'accepts'): void => {
  const persisted = disk(server).acceptedEpoch()
  if (persisted < epoch)
    report(
      verb === 'offers' ? 'RECV-1' : 'RECV-2',
      `server ${server} ${verb} epoch ${epoch} before persisting it; its disk has acceptedEpoch ${persisted}`,
    )
}

/** Checks that an acknowledged proposal is on disk (RECV-6). An ACK with counter 0 acknowledges NEWLEADER instead. */
const checkAck = (context: Context, server: ServerId, zxid: Zxid): void => {
  if (zxid.counter === 0) {
    // Only a voter's ACK counts toward the quorum that establishes the epoch.
    if (isVoter(context, server)) checkAdoption(context, server, zxid.epoch, 'RECV-4')
  } else if (!context.disk(server).has(zxid))
    context.report('RECV-6', `server ${server} acknowledges ${Zxids.show(zxid)}, which is not on its disk`)
}

/** Records the end of an epoch's initial history, which is the leader's last zxid before its first proposal. */
const recordInitialHistory = ({ recordOf, initialEnds }: Context, server: ServerId, epoch: Epoch): void => {
  if (initialEnds.has(epoch)) return
  // A zxid with counter 0 labels a snapshot from the start of an epoch. It is not a proposal.
  const initialHistory = recordOf(server).written.filter((zxid) => zxid.epoch < epoch || zxid.counter === 0)
  initialEnds.set(epoch, initialHistory.at(-1) ?? Zxids.ZERO)
}

/** Checks that the epoch and its initial history are durable on a follower (RECV-3, RECV-4) or leader (RECV-5). */
const checkAdoption = (context: Context, server: ServerId, epoch: Epoch, clause: string): void => {
  const { report, initialEnds } = context
  const disk = context.disk(server)
  const end = initialEnds.get(epoch) ?? Zxids.ZERO
  const prefix = `server ${server} acknowledges epoch ${epoch}`
  if (disk.currentEpoch() < epoch)
    report(clause, `${prefix} before persisting it; its disk has currentEpoch ${disk.currentEpoch()}`)
  else if (!disk.has(end))
    report(clause, `${prefix}, but its disk lacks ${Zxids.show(end)} from that epoch's initial history`)
}

/** Records a commit that a leader announces. A removed leader commits nothing after its removal (RECFG-5). */
const checkCommit = (context: Context, server: ServerId, zxid: Zxid): void => {
  const { recordOf, report, configurations } = context
  // Before the leader is established, its COMMITs only transfer history and take effect with NEWLEADER.
  if (recordOf(server).service.kind !== 'Leader') return
  const { isChange, votersAt } = configurations
  if (!isCommitted(context, zxid) && !isChange(zxid) && !votersAt(zxid).includes(server))
    report('RECFG-5', `server ${server} commits ${Zxids.show(zxid)} but is not a voter`)
  commitUpTo(context, server, zxid)
}

/**
 * Checks a newly established leader: it is the only leader of its epoch, it has every delivered transaction, and both
 * it and a quorum have persisted the epoch.
 */
export const checkLeader = (context: Context, server: ServerId, epoch: Epoch): void => {
  const { report, leaderships, initialEnds, configurations } = context
  const former = leaderships.findLast((each) => each.epoch === epoch)?.leader
  if (former !== undefined) report('LEADERSHIP', `servers ${former} and ${server} both lead epoch ${epoch}`)
  recordInitialHistory(context, server, epoch)
  checkAdoption(context, server, epoch, 'RECV-5')
  const end = initialEnds.get(epoch) ?? Zxids.ZERO
  checkPrimary(context, server, epoch, end)
  const adopters = votersWhere(context, (disk) => disk.currentEpoch() >= epoch)
  if (!isQuorum(context, adopters, configurations.votersAt(end)))
    report(
      'Q1',
      `server ${server} leads epoch ${epoch}, ` +
        `but only [${adopters.join(', ')}] have persisted it as currentEpoch, which is not a quorum`,
    )
}
