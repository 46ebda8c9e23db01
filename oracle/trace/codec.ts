/** Decodes and validates trace lines. A test checks that this matches docs/schemas/trace.schema.json. */
import type { Either } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import type { Fields } from '../../src/wire/json.js'
import { oneOf, optional, readJson, record, taggedUnion, textUpTo, wholeNumber } from '../../src/wire/json.js'
import type {
  TracedEntry,
  TracedGroup,
  TracedMembers,
  TracedMessage,
  TraceLine,
  ZxidText,
} from '../../src/wire/trace/line.js'
import { levels } from '../../src/wire/trace/line.js'

/** Parses one trace line. Returns an error instead of throwing. */
export const readLine = (text: string): Either<string, TraceLine> => readJson(traceLine, text)

/** Large enough for a `content` field that holds a whole transaction instead of a digest. */
const MAX_TEXT_LENGTH = 2 ** 21

const server = wholeNumber(0, Number.MAX_SAFE_INTEGER)
const epoch = wholeNumber(0, 0x7fff_ffff)
const text = textUpTo(MAX_TEXT_LENGTH)
const isTrue = oneOf(true)

/** Returns a codec for strings that match the pattern. It does not check numeric ranges. */
const matching = (name: string, pattern: RegExp): t.Type<string> =>
  t.refinement(t.string, (value) => pattern.test(value), name)

const zxid: t.Type<ZxidText> = matching('a zxid as "epoch:counter"', /^-?\d{1,10}:\d{1,10}$/)
const epochAsZxid: t.Type<ZxidText> = matching('an epoch as "epoch:0"', /^\d{1,10}:0$/)

const group: t.Type<TracedGroup> = t.readonlyArray(
  record<TracedGroup[number]>('a voter', { id: server, weight: wholeNumber(0, Number.MAX_SAFE_INTEGER) }),
)

const members: Fields<TracedMembers> = {
  voters: t.readonlyArray(server, 'a list of servers'),
  observers: optional(t.readonlyArray(server, 'a list of servers')),
  groups: optional(t.readonlyArray(group, 'a list of groups')),
}

const entry: Fields<TracedEntry> = {
  zxid,
  content: text,
  reconfiguration: optional(
    t.union([isTrue, record<TracedMembers>('the new membership', members)], 'true or the new membership'),
  ),
}

const message = taggedUnion<TracedMessage, 'type'>('a message', 'type', {
  FOLLOWERINFO: { zxid: epochAsZxid },
  OBSERVERINFO: { zxid: epochAsZxid },
  LEADERINFO: { zxid: epochAsZxid },
  // With a negative currentEpoch, the learner is synchronized but does not count toward the discovery quorum.
  ACKEPOCH: { zxid, currentEpoch: wholeNumber(-(2 ** 31), 0x7fff_ffff) },
  DIFF: { zxid },
  TRUNC: { zxid },
  SNAP: { zxid },
  NEWLEADER: { zxid: epochAsZxid },
  UPTODATE: { zxid: optional(zxid) },
  PROPOSAL: entry,
  ACK: { zxid },
  COMMIT: { zxid },
  COMMITANDACTIVATE: { zxid },
  INFORM: entry,
  INFORMANDACTIVATE: entry,
  PING: { zxid: optional(zxid) },
  REQUEST: { zxid: optional(zxid) },
  REVALIDATE: { zxid: optional(zxid) },
  SYNC: { zxid: optional(zxid) },
})

/** A non-voter sends the minimum 64-bit or 32-bit integer in these fields. */
const candidate = wholeNumber(-(2 ** 63), Number.MAX_SAFE_INTEGER)
const peerEpoch = wholeNumber(-(2 ** 63), 0x7fff_ffff)

/** A 64-bit integer, which may be written as a string. */
const round = t.union(
  [wholeNumber(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER), matching('an integer as a string', /^-?\d{1,19}$/)],
  'an integer, as a number or a string',
)

const stamp = { server, seq: wholeNumber(1, Number.MAX_SAFE_INTEGER), time: optional(t.number) }
const connection = optional(wholeNumber(0, Number.MAX_SAFE_INTEGER))

const traceLine = taggedUnion<TraceLine, 'event'>('a trace line', 'event', {
  trace: {
    version: t.literal(1, '1, the only supported format version'),
    level: oneOf(...levels),
    ...members,
  },
  start: {
    ...stamp,
    acceptedEpoch: optional(epoch),
    currentEpoch: optional(epoch),
    lastZxid: optional(zxid),
  },
  stop: stamp,
  apply: { ...stamp, zxid, content: optional(text) },
  broadcast: { ...stamp, zxid, content: optional(text) },
  install: { ...stamp, zxid },
  gap: stamp,
  send: { ...stamp, to: server, connection, message },
  receive: { ...stamp, from: server, connection, message },
  notify: {
    ...stamp,
    to: server,
    state: oneOf('LOOKING', 'FOLLOWING', 'LEADING', 'OBSERVING'),
    leader: candidate,
    zxid,
    peerEpoch,
    round,
  },
  acceptedEpoch: { ...stamp, epoch },
  currentEpoch: { ...stamp, epoch },
  append: { ...stamp, ...entry },
  truncate: { ...stamp, zxid },
  snapshot: { ...stamp, zxid, entries: optional(t.readonlyArray(record<TracedEntry>('an entry', entry))) },
})
