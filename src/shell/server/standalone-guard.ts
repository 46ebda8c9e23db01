/**
 * Protects the data of a standalone server that becomes an ensemble member.
 *
 * The other members must have no data. Otherwise there would be two histories with acknowledged writes, and
 * synchronization would delete one of them. In Apache ZooKeeper 3.8.0, the start order decides which history survives.
 */
import type { Durable } from '../../core/effect.js'
import type { ServerState } from '../../core/message.js'
import type { Peer } from '../../core/peer.js'
import { last } from '../../core/sequence.js'
import type { ServerId } from '../../core/configuration.js'
import type { Learner } from '../../core/state.js'
import * as Zxids from '../../core/zxid.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import type { LastEnsemble, Recovered } from '../storage/recovery.js'

type Directory = Pick<Recovered, 'durable' | 'found'>

/** True if the directory holds standalone data and the server is now configured as an ensemble member. */
export const isStandaloneDataInEnsemble = ({ durable, found }: Directory, belongsTo: LastEnsemble): boolean =>
  belongsTo.kind === 'Ensemble' &&
  found.lastEnsemble?.kind === 'Alone' &&
  Zxids.isAfter(last(durable.entries)?.zxid ?? durable.base, Zxids.ZERO)

/**
 * Stops the server unless it bootstraps the ensemble from its own data.
 *
 * The server must not follow, because a learner replaces its history with the leader's. It must not lead a server that
 * already has a history. If the ensemble has committed writes without this server, every quorum contains a server that
 * has them. Checking the quorum that promises the new epoch is therefore sufficient.
 */
export interface StandaloneGuard {
  /**
   * Returns an error message if the server must stop instead of connecting to the elected leader. `state` is the
   * sender's state. `before` and `after` are this server's states before and after the notification.
   *
   * A single notification can be forged, so the check waits until a quorum names the leader (ELEC-6). If this server
   * has promised a later epoch, connecting would make that leader step down (DISC-2).
   */
  readonly checkNotification: (state: ServerState, before: Peer<unknown>, after: Peer<unknown>) => string | undefined
  /** Returns an error message if the server must stop instead of persisting `durable`. */
  readonly checkPersist: (durable: Durable<unknown>, peer: Peer<unknown>) => string | undefined
}

/**
 * Creates the guard for the standalone data in `dataDir`. Each check returns the reason why the server must stop, or
 * undefined. The server may only lead, and only servers without data.
 */
export const makeStandaloneGuard = ({ dataDir }: Pick<StartConfiguration, 'dataDir'>): StandaloneGuard => {
  const remedy =
    `and ${dataDir} holds standalone data. Continuing would delete one of the two histories. Remedy: first save ` +
    "both with `zab backup`, because each may be the only copy of its writes. To keep this server's " +
    'data, stop the other servers, move their version-2 directories aside, and start all servers. To ' +
    "discard it, move this server's version-2 directory aside"
  const formedWithout = (leader: ServerId): string =>
    `server ${leader} leads an ensemble that formed without this server, ${remedy}`
  return {
    // This notification made the server join an existing leader, whose epoch is below this server's promise. Stop
    // before connecting, because the promise would make that leader step down.
    checkNotification: (state, before, { role, acceptedEpoch }) =>
      before.role.kind === 'Looking' &&
      state !== 'LOOKING' &&
      'leader' in role &&
      acceptedEpoch > role.finalVote.vote.peerEpoch
        ? formedWithout(role.leader)
        : undefined,
    checkPersist: ({ kind }, { role }) => {
      // A learner, the only role with a `leader`, is about to promise an epoch. It would then adopt the leader's
      // history. The offer is authentic, because this server dialled the leader's configured address.
      if (kind === 'AcceptedEpoch' && 'leader' in role) return formedWithout(role.leader)
      // A leader persists currentEpoch just before it replaces the histories of its learners.
      if (kind !== 'CurrentEpoch' || role.kind !== 'Leading') return undefined
      const other = role.learners.find(hasHistory)
      return other && `server ${other.id} already has data, ${remedy}`
    },
  }
}

/** True if the learner counts toward the new epoch's quorum and has reported a nonempty history. */
const hasHistory = ({ isCounted, stage }: Learner): boolean =>
  isCounted && stage.kind === 'AcknowledgedEpoch' && stage.counts && Zxids.isAfter(stage.lastZxid, Zxids.ZERO)
