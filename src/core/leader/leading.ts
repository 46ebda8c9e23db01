/** Enters LEADING, and dispatches a leader's events to the handlers of each phase. */
import { pipe } from 'fp-ts/lib/function.js'
import { onAck } from '../broadcast.js'
import type { CoreConfig } from '../config.js'
import type { ServerId } from '../configuration.js'
import { onAckEpoch, onFollowerInfo, register, tryChooseEpoch } from '../discovery.js'
import type { RoleEvent } from '../event.js'
import { lastZxid } from '../history.js'
import type { QuorumMessage } from '../message.js'
import type { FinalVote, Leading, Learner, Looking, Peer } from '../state.js'
import type { Outcome } from '../step.js'
import { andThen, become, forEach, outcome, stay } from '../step.js'
import { afterAck, onNewLeaderAck, sendSyncBatch } from '../synchronization.js'
import type { TimerName } from '../timer.js'
import { initLimitTimer } from '../timer.js'
import * as Zxids from '../zxid.js'
import type { Leader } from './learners.js'
import { learnerOf, withLearner, withoutLearner } from './learners.js'
import { onAdmissionProgress, onAdmissionTimer, onLivenessTimer, onPingTimer } from './liveness.js'
import { isWaitingFor } from './log-search.js'

/**
 * Starts discovery. The leader first registers all learners that connected during the election, so that the new epoch
 * exceeds all their promises.
 */
export const startLeading = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  finalVote: FinalVote,
  waiting: Looking['waiting'],
): Outcome<T> => {
  const role: Leading = {
    kind: 'Leading',
    finalVote,
    // Saved before discovery changes the epoch (DISC-5, ZOOKEEPER-790).
    summary: { currentEpoch: peer.currentEpoch, lastZxid: lastZxid(peer.history) },
    phase: { kind: 'CollectingEpochs' },
    learners: [],
    committedFloor: lastZxid(peer.history),
    // Placeholders. Synchronization sets the leader's own ACK and the mark for lagging followers.
    ownAck: Zxids.ZERO,
    lagMark: Zxids.ZERO,
    overdueMark: Zxids.ZERO,
    lagMarkAge: 0,
  }
  return pipe(
    outcome({ ...peer, role }, [initLimitTimer(config.timing)]),
    andThen(
      forEach([...waiting], (leader: Leader<T>, [id, info]) => {
        const connected = withLearner(leader, newLearner(id))
        return info === undefined ? stay(connected) : register(config, connected, newLearner(id), info)
      }),
    ),
    andThen((leader) => tryChooseEpoch(config, leader)),
  )
}

const newLearner = (id: ServerId): Learner => ({
  id,
  isObserver: false,
  isCounted: false,
  stage: { kind: 'Connected' },
  activity: 'active',
  isOverdue: false,
})

/** Handles an event at a prospective or established leader. */
export const onLeaderEvent = <T>(config: CoreConfig, peer: Leader<T>, event: RoleEvent<T>): Outcome<T> => {
  switch (event.kind) {
    // A new connection replaces any earlier one with the same id, and its ACKs (BCAST-3).
    case 'Connected':
      return stay(withLearner(peer, newLearner(event.from)))
    // The next quorum check decides whether the leader must step down.
    case 'Disconnected':
      return stay(withoutLearner(peer, event.from), ['BCAST-8'])
    case 'Received':
      return onMessage(config, markActive(peer, event.from), event.from, event.message)
    case 'Progressed':
      return onAdmissionProgress(config, peer, event.from)
    case 'TimerFired':
      return onTimer(config, peer, event.timer)
    case 'LogSought': {
      const learner = learnerOf(peer.role, event.learner)
      const { range, found } = event
      return learner !== undefined && isWaitingFor(learner, range)
        ? sendSyncBatch(config, peer, learner, { epoch: peer.acceptedEpoch, learnerZxid: range.after, log: found })
        : stay(peer)
    }
  }
}

/** Handles a message from a learner. Each handler ignores a message that is invalid in the learner's stage. */
const onMessage = <T>(config: CoreConfig, peer: Leader<T>, from: ServerId, message: QuorumMessage<T>): Outcome<T> => {
  const learner = learnerOf(peer.role, from)
  if (learner === undefined) return stay(peer)
  switch (message.type) {
    case 'FOLLOWERINFO':
      return onFollowerInfo(config, peer, learner, message)
    case 'ACKEPOCH':
      return onAckEpoch(config, peer, learner, message)
    case 'ACK': {
      const onThisAck = learner.stage.kind === 'Synchronizing' ? onNewLeaderAck : onAck
      return afterAck(config, onThisAck(config, peer, learner, message.zxid))
    }
    default:
      return stay(peer)
  }
}

/** Marks the learner as active. Every message counts as a heartbeat (BCAST-8). */
const markActive = <T>(peer: Leader<T>, from: ServerId): Leader<T> => {
  const learner = learnerOf(peer.role, from)
  return learner === undefined || learner.activity === 'active'
    ? peer
    : withLearner(peer, { ...learner, activity: 'active' })
}

/** Handles a timer at the leader. Ignores timers that belong to other roles. */
const onTimer = <T>(config: CoreConfig, peer: Leader<T>, timer: TimerName): Outcome<T, Leading> => {
  switch (timer) {
    case 'leader.ping':
      return onPingTimer(config, peer)
    case 'liveness':
      return onLivenessTimer(config, peer)
    case 'phase.limit':
      // LIVE-2: step down if discovery and synchronization do not finish within initLimit.
      return peer.role.phase.kind === 'Broadcasting'
        ? onAdmissionTimer(config, peer, peer.role.phase.epoch)
        : become(peer, { role: 'Looking' }, ['DISC-2', 'SYNC-3'])
    case 'election.resend':
    case 'election.finalize':
    case 'learner.reconnect':
      return stay(peer)
  }
}
