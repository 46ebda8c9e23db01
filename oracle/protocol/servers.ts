/** The roles and connections that the checker tracks for each server, in addition to the specification's state. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { ProtocolEvent } from './event.js'

export interface ObservedServer {
  readonly id: ServerId
  leadership: ObservedLeadership | undefined
  /**
   * The server's most recent term as leader. It is kept after the term ends, because the log may contain unsent
   * proposals from that term.
   */
  formerLeadership: ObservedLeadership | undefined
  /** The highest epoch that the server has offered as a leader. */
  offered: Epoch
  connection: ObservedConnection | undefined
  /** The `acceptedEpoch` that the server last reported. */
  accepted: Epoch
  /**
   * The last zxid that was sent to this server or that this server proposed. The server's log cannot extend beyond this
   * zxid.
   */
  sentUpTo: Zxid
  /** True if the server's last synchronization started with TRUNC. */
  wasTruncated: boolean
  /** The last TRUNC or SNAP that a leader sent to the server. Both can remove an uncommitted tail. */
  lastReplacement: Replacement | undefined
  /** The server's last ACK or ACKEPOCH, which is cited if the server later loses state. */
  lastAck: ProtocolEvent | undefined
  /** The round in which the server voted for itself during the current election. */
  votedInRound: bigint | undefined
  /**
   * The last zxid sent to the server before COMMITANDACTIVATE. If Apache ZooKeeper appoints this server as leader,
   * there is no election, so no vote reports its last zxid (RECFG-5).
   */
  endAtActivation: Zxid | undefined
}

interface Replacement {
  readonly type: 'TRUNC' | 'SNAP'
  readonly epoch: Epoch
  /**
   * The server may have dropped the epoch's proposals after this zxid, even those that it had acknowledged. It starts at
   * the zxid of the message, and rises as the server shows again that it has stored them.
   */
  readonly kept: Zxid
}

/** Records that the server has stored its log up to `zxid`, after its last TRUNC or SNAP. */
export const confirmStored = (server: ObservedServer, zxid: Zxid): void => {
  const { lastReplacement: last } = server
  if (last !== undefined) server.lastReplacement = { ...last, kept: Zxids.max(last.kept, zxid) }
}

/** Returns whether a TRUNC or SNAP in the proposal's own epoch has told the server to drop it, and its ACK with it. */
export const mayHaveDropped = ({ lastReplacement }: ObservedServer, zxid: Zxid): boolean =>
  lastReplacement?.epoch === zxid.epoch && Zxids.isBefore(lastReplacement.kept, zxid)

/** A leader's progress and received acknowledgements, tracked from its first LEADERINFO in an epoch. */
export interface ObservedLeadership {
  readonly epoch: Epoch
  isStarted: boolean
  isEstablished: boolean
  readonly epochAcks: Set<ServerId>
  readonly newLeaderAcks: Set<ServerId>
  readonly acks: Map<ServerId, Zxid>
  /** For each learner, the connection on which the leader last sent LEADERINFO. */
  readonly connections: Map<ServerId, ObservedConnection>
}

/** A connection from a learner to a leader. */
export interface ObservedConnection {
  readonly leader: ServerId
  epoch: Epoch | undefined
  /** The learner's last zxid once it has processed all messages sent so far. Undefined before ACKEPOCH. */
  end: Zxid | undefined
  /** The value of `end` when NEWLEADER was sent. Undefined until then. */
  endAtNewLeader: Zxid | undefined
  /** True if the learner has acknowledged NEWLEADER. */
  hasJoined: boolean
  /** The zxid of the last COMMIT before NEWLEADER, which ends this learner's initial history (SYNC-10). */
  initialEnd: Zxid | undefined
}

/** Returns the state of a server that has had no events yet. */
export const makeServer = (id: ServerId): ObservedServer => ({
  id,
  leadership: undefined,
  formerLeadership: undefined,
  offered: 0,
  connection: undefined,
  accepted: 0,
  wasTruncated: false,
  lastReplacement: undefined,
  sentUpTo: Zxids.ZERO,
  lastAck: undefined,
  votedInRound: undefined,
  endAtActivation: undefined,
})

/** Returns the state of a leader that has just offered the epoch. */
export const makeLeadership = (epoch: Epoch): ObservedLeadership => ({
  epoch,
  isStarted: false,
  isEstablished: false,
  epochAcks: new Set(),
  newLeaderAcks: new Set(),
  acks: new Map(),
  connections: new Map(),
})

/** Returns the state of a connection before LEADERINFO. */
export const makeConnection = (leader: ServerId): ObservedConnection => ({
  leader,
  epoch: undefined,
  end: undefined,
  endAtNewLeader: undefined,
  hasJoined: false,
  initialEnd: undefined,
})
