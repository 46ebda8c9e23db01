/**
 * FIFO channels. A channel holds the messages in flight in one direction of a connection, with markers for opening and
 * closing it. Election notifications use separate channels. Items and channel contents are interned, and id 0 is the
 * empty channel.
 *
 * As with TCP, messages sent before a close may either arrive or be lost.
 */
import type { Notification, QuorumMessage } from '../../../src/core/message.js'
import type { Interner } from '../engine/intern.js'
import { makeInterner, serialize } from '../engine/intern.js'
import { makePairMap } from '../engine/pair-map.js'
import type { Transaction } from './node-state.js'

export type Item =
  | { readonly kind: 'Open' }
  | { readonly kind: 'Closed' }
  | { readonly kind: 'Message'; readonly message: QuorumMessage<Transaction> }
  | { readonly kind: 'Notification'; readonly notification: Notification }

export interface Channels {
  /** The item id of the marker that opens a connection. */
  readonly open: number
  readonly closed: number
  readonly internItem: (item: Item) => number
  readonly itemOf: (number: number) => Item
  readonly append: (channel: number, item: number) => number
  /** Returns the id of the first item, or `NO_ITEM` if the channel is empty. */
  readonly head: (channel: number) => number
  readonly tail: (channel: number) => number
  /** Keeps only the notifications from LOOKING servers. Other notifications get no response. */
  readonly lookingOnly: (channel: number) => number
  readonly isClosed: (channel: number) => boolean
  /** Returns true if the sender has opened or closed the connection and the receiver has not yet noticed. */
  readonly isStale: (channel: number) => boolean
  /** Returns the suffix after the first close marker, or the empty channel if there is no such marker. */
  readonly afterClosed: (channel: number) => number
  /** Returns the channel that results from transforming each item. */
  readonly map: (channel: number, transform: (item: Item) => Item) => number
  readonly contents: Pick<Interner<readonly Item[]>, 'valueOf' | 'highOf' | 'lowOf' | 'size'>
}

interface ChannelInfo {
  readonly head: number
  readonly tail: number
  readonly lookingOnly: number
  readonly isClosed: boolean
  readonly isStale: boolean
  readonly afterClosed: number
}

export const EMPTY = 0
export const NO_ITEM = -1

/** Computes the results of all queries on the channel with this id. */
const inspect = (channel: number, items: Interner<Item>, contents: Interner<readonly Item[]>): ChannelInfo => {
  const list = contents.valueOf(channel)
  const [head] = list
  const closedAt = list.findIndex(({ kind }) => kind === 'Closed')
  const fromLooking = list.filter((item) => item.kind === 'Notification' && item.notification.state === 'LOOKING')
  return {
    head: head === undefined ? NO_ITEM : items.intern(head),
    tail: contents.intern(list.slice(1)),
    lookingOnly: fromLooking.length === list.length ? channel : contents.intern(fromLooking),
    isClosed: closedAt >= 0,
    // Any item other than a message is an open or close marker that the receiver has not yet read.
    isStale: list.some(({ kind }) => kind !== 'Message'),
    afterClosed: closedAt < 0 ? EMPTY : contents.intern(list.slice(closedAt + 1)),
  }
}

/** Creates the tables of interned items and channels, with memoized operations. */
export const makeChannels = (): Channels => {
  const items = makeInterner<Item>(serialize)
  const contents = makeInterner<readonly Item[]>(serialize)
  const cache: (ChannelInfo | undefined)[] = []
  const appended = makePairMap()
  // The first interned value gets id 0, which is `EMPTY`.
  contents.intern([])
  const infoOf = (channel: number): ChannelInfo => (cache[channel] ??= inspect(channel, items, contents))
  return {
    open: items.intern({ kind: 'Open' }),
    closed: items.intern({ kind: 'Closed' }),
    internItem: items.intern,
    itemOf: items.valueOf,
    append: (channel, item) => {
      const cached = appended.get(channel, item)
      if (cached >= 0) return cached
      const fresh = contents.intern([...contents.valueOf(channel), items.valueOf(item)])
      appended.set(channel, item, fresh)
      return fresh
    },
    head: (channel) => (channel === EMPTY ? NO_ITEM : infoOf(channel).head),
    tail: (channel) => infoOf(channel).tail,
    lookingOnly: (channel) => infoOf(channel).lookingOnly,
    isClosed: (channel) => channel !== EMPTY && infoOf(channel).isClosed,
    isStale: (channel) => channel !== EMPTY && infoOf(channel).isStale,
    afterClosed: (channel) => infoOf(channel).afterClosed,
    map: (channel, transform) => {
      const list = contents.valueOf(channel).map(transform)
      for (const item of list) items.intern(item)
      return contents.intern(list)
    },
    contents,
  }
}
