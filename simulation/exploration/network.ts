/**
 * The network is a set of FIFO channels, which hold the events that their receivers will get. A quorum connection is
 * two channels, one per direction. `Connected` and `Disconnected` queue up like messages, so a channel can hold the end
 * of one connection and the start of the next. Votes have their own channels.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Effect } from '../../src/core/effect.js'
import type { Event } from '../../src/core/event.js'
import type { ConnectionSide } from '../../src/core/message.js'

/** Transactions are numbered from 1 in the order of submission. */
export type Transaction = number

export type Arrival = Extract<Event<Transaction>, { kind: 'Connected' | 'Received' | 'Disconnected' | 'Notified' }>
export type Output = Extract<Effect<Transaction>, { kind: 'Connect' | 'Send' | 'Disconnect' | 'Notify' }>

/** The sender's role, the sender and the receiver. For example, `learner 2 1` leads from learner 2 to its leader, 1. */
export type Channel = `${ConnectionSide | 'voter'} ${ServerId} ${ServerId}`

/** The events in flight, oldest first. An empty channel is undefined. */
export type Network = Readonly<Partial<Record<Channel, readonly Arrival[] | undefined>>>

export const queueOf = (network: Network, channel: Channel): readonly Arrival[] => network[channel] ?? []

export const withQueue = (network: Network, channel: Channel, queue: readonly Arrival[]): Network => ({
  ...network,
  [channel]: queue.length === 0 ? undefined : queue,
})

const enqueue = (network: Network, channel: Channel, event: Arrival): Network =>
  withQueue(network, channel, [...queueOf(network, channel), event])

export const isEnd = ({ kind }: Arrival): boolean => kind === 'Disconnected'

/** Discards the events of the oldest connection in a channel, including its end. */
export const discardConnection = (network: Network, channel: Channel): Network => {
  const queue = queueOf(network, channel)
  return withQueue(network, channel, queue.some(isEnd) ? queue.slice(queue.findIndex(isEnd) + 1) : [])
}

/** Executes a network effect of server `from`. The `side` of an effect or an event is the role of the remote end. */
export const send = (network: Network, from: ServerId, output: Output): Network => {
  switch (output.kind) {
    case 'Notify':
      return enqueue(network, `voter ${from} ${output.to}`, {
        kind: 'Notified',
        from,
        notification: output.notification,
      })
    case 'Connect':
      return enqueue(network, `learner ${from} ${output.to}`, { kind: 'Connected', from, side: 'learner' })
    case 'Send': {
      const { to, message } = output
      const side = opposite(output.side)
      // The message is lost if the receiver has closed or replaced the connection, and the sender does not know yet.
      const isLost = queueOf(network, `${output.side} ${to} ${from}`).some(({ kind }) => kind !== 'Received')
      return isLost ? network : enqueue(network, `${side} ${from} ${to}`, { kind: 'Received', from, side, message })
    }
    case 'Disconnect':
      return close(network, from, output.from, output.side)
  }
}

/** Server `from` closes its connection to server `to`, whose role is `remote`. It discards its unread messages. */
export const close = (network: Network, from: ServerId, to: ServerId, remote: ConnectionSide): Network => {
  const [side, incoming] = [opposite(remote), `${remote} ${to} ${from}`] as const
  const isClosed = queueOf(network, incoming).some(isEnd)
  const told = isClosed ? network : enqueue(network, `${side} ${from} ${to}`, { kind: 'Disconnected', from, side })
  return discardConnection(told, incoming)
}

const opposite = (side: ConnectionSide): ConnectionSide => (side === 'leader' ? 'learner' : 'leader')

/**
 * Closes the connections between a crashed server and one peer. The messages to the crashed server are lost, but those
 * that it has sent may still arrive. `leaderOf` returns the leader to which a server has an open connection.
 */
export const closeAfterCrash = (
  network: Network,
  crashed: ServerId,
  peer: ServerId,
  leaderOf: (server: ServerId) => ServerId | undefined,
): Network => {
  const toLearner = `leader ${crashed} ${peer}` as const
  let after = leaderOf(crashed) === peer ? close(network, crashed, peer, 'leader') : network
  if (leaderOf(peer) === crashed && !queueOf(after, toLearner).some(isEnd))
    after = enqueue(after, toLearner, { kind: 'Disconnected', from: crashed, side: 'leader' })
  return { ...after, [`learner ${peer} ${crashed}`]: undefined, [`voter ${peer} ${crashed}`]: undefined }
}
