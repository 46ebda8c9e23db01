/**
 * Applies the network operations of servers to the channels of a state.
 *
 * A connection consists of two FIFO *channels*, one per direction. A state vector holds the id of each channel's
 * contents, and `outgoing` and `incoming` are positions in that vector. Opening or closing a connection appends a
 * marker, which the other end receives after the earlier messages.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Channels } from './channels.js'
import { EMPTY } from './channels.js'
import type { Layout } from './layout.js'
import type { EnabledActions } from './enabled.js'
import type { Output, TimerEffect } from './node-step.js'

/** An operation on one of a server's connections or timers. */
export interface NetworkOperation {
  readonly kind: 'Open' | 'FromLearner' | 'FromLeader' | 'LearnerCloses' | 'LeaderCloses' | 'Notify' | 'Timer'
  /** Index of the channel or timer to which the server writes. */
  readonly outgoing: number
  /** Index of the channel from which the server reads. Equals `outgoing` for a notification. */
  readonly incoming: number
  /** The item id of the message, or the new value of the timer. Unused when opening or closing. */
  readonly item: number
}

export interface Network {
  readonly send: (state: Int32Array, sent: NetworkOperation) => void
  readonly leaderCloses: (state: Int32Array, learner: ServerId, leader: ServerId) => void
  /** Closes the connections of a crashed server. Messages that it has sent may still arrive. */
  readonly closeAll: (state: Int32Array, server: ServerId) => void
}

/** Returns network operations that modify a state vector in place. */
export const makeNetwork = (
  servers: readonly ServerId[],
  channels: Channels,
  { toLeader, toLearner, toVoter }: Layout,
  enabledAt: (node: number) => EnabledActions,
  hasElections: boolean,
): Network => {
  const isLearnerOf = (state: Int32Array, learner: ServerId, leader: ServerId): boolean => {
    const enabled = enabledAt(state[learner - 1] ?? 0)
    return enabled.isLinked && enabled.leader === leader
  }
  /** Closes a crashed server's connections with one peer. Messages in flight to the crashed server are lost. */
  const closePeer = (state: Int32Array, crashed: ServerId, peer: ServerId): void => {
    if (isLearnerOf(state, crashed, peer))
      learnerCloses(channels, state, toLeader(crashed, peer), toLearner(crashed, peer))
    const toPeer = toLearner(peer, crashed)
    if (isLearnerOf(state, peer, crashed) && !channels.isClosed(state[toPeer] ?? EMPTY))
      append(channels, state, toPeer, channels.closed)
    state[toLeader(peer, crashed)] = EMPTY
    if (hasElections) state[toVoter(peer, crashed)] = EMPTY
  }
  return {
    send: (state, operation) => applyOperation(channels, state, operation),
    leaderCloses: (state, learner, leader) =>
      leaderCloses(channels, state, toLearner(learner, leader), toLeader(learner, leader)),
    closeAll: (state, crashed) => {
      for (const peer of servers) if (peer !== crashed) closePeer(state, crashed, peer)
    },
  }
}

/** Applies one network operation to the channels in `state`. */
const applyOperation = (channels: Channels, state: Int32Array, operation: NetworkOperation): void => {
  const { kind, outgoing, incoming, item } = operation
  switch (kind) {
    case 'Open':
      return append(channels, state, outgoing, channels.open)
    case 'FromLearner':
      // The message is lost if the leader has closed the connection.
      if (!channels.isClosed(state[incoming] ?? EMPTY)) append(channels, state, outgoing, item)
      return
    case 'FromLeader':
      // The message is lost if the learner has closed or replaced the connection.
      if (!channels.isStale(state[incoming] ?? EMPTY)) append(channels, state, outgoing, item)
      return
    case 'LearnerCloses':
      return learnerCloses(channels, state, outgoing, incoming)
    case 'LeaderCloses':
      return leaderCloses(channels, state, outgoing, incoming)
    case 'Notify':
      return append(channels, state, outgoing, item)
    case 'Timer':
      state[outgoing] = item
      return
  }
}

const append = (channels: Channels, state: Int32Array, channel: number, item: number): void => {
  state[channel] = channels.append(state[channel] ?? EMPTY, item)
}

/** Appends a close marker unless the leader has already closed the connection, and discards all unread items. */
const learnerCloses = (channels: Channels, state: Int32Array, outgoing: number, incoming: number): void => {
  if (!channels.isClosed(state[incoming] ?? EMPTY)) append(channels, state, outgoing, channels.closed)
  state[incoming] = EMPTY
}

/** Like `learnerCloses`, but keeps the items after the learner's close marker. They belong to a new connection. */
const leaderCloses = (channels: Channels, state: Int32Array, outgoing: number, incoming: number): void => {
  const unread = state[incoming] ?? EMPTY
  if (!channels.isClosed(unread)) append(channels, state, outgoing, channels.closed)
  state[incoming] = channels.afterClosed(unread)
}

/** Translates a timer effect of server `self` into an operation that overwrites the timer (layout.ts). */
export const timerOperationOf = (layout: Layout, self: ServerId, effect: TimerEffect): NetworkOperation => {
  const index = layout.timer(self, effect.timer)
  return { outgoing: index, incoming: index, kind: 'Timer', item: effect.kind === 'SetTimer' ? 1 + effect.afterMs : 0 }
}

/**
 * Translates an output of server `self` into a channel operation. `output.side` names the other end of the connection,
 * so `leader` means that `self` is the learner.
 */
export const operationOf = (channels: Channels, layout: Layout, self: ServerId, output: Output): NetworkOperation => {
  const { to } = output
  if (output.kind === 'Notify') {
    const index = layout.toVoter(self, to)
    const item = channels.internItem({ kind: 'Notification', notification: output.notification })
    return { outgoing: index, incoming: index, kind: 'Notify', item }
  }
  const { toLeader, toLearner } = layout
  const isLearner = output.kind === 'Open' || output.side === 'leader'
  const indices = isLearner
    ? { outgoing: toLeader(self, to), incoming: toLearner(self, to) }
    : { outgoing: toLearner(to, self), incoming: toLeader(to, self) }
  switch (output.kind) {
    case 'Open':
      return { ...indices, kind: 'Open', item: 0 }
    case 'Send': {
      const item = channels.internItem({ kind: 'Message', message: output.message })
      return { ...indices, kind: isLearner ? 'FromLearner' : 'FromLeader', item }
    }
    case 'Close':
      return { ...indices, kind: isLearner ? 'LearnerCloses' : 'LeaderCloses', item: 0 }
  }
}
