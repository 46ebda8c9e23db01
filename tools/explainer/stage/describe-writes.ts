/** The sentences that name a write, tell its fate, and give the reason. */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ClientWrite } from '../run/frame.js'
import { conjunction, showServers } from '../run/vocabulary.js'
import type { Committed, Fate, Proposed, Superseded, Unproposed, Unsent } from './fates.js'

/** Names a write by its zxid, if it has one, and by its request: `1:2 (create /a)`. */
export const nameWrite = ({ proposal, what }: ClientWrite): string =>
  proposal === undefined ? what : `${Zxids.show(proposal.zxid)} (${what})`

/** The number of names that fit in a headline. */
const MAX_NAMES = 3

/** Lists the names of writes after the noun: `write 1:2 (create /a)` or `writes 1:2, 1:3, 1:4 and 5 more`. */
export const listWrites = (names: readonly string[]): string => {
  const omitted = names.length - MAX_NAMES
  const shown = omitted > 0 ? [...names.slice(0, MAX_NAMES), `${omitted} more`] : names
  return `${names.length === 1 ? 'write' : 'writes'} ${conjunction.format(shown)}`
}

/** Names many writes by the first and the last: `50 acknowledged writes, from 2:1 (create /1) to 2:50 (create /50)`. */
export const listAcknowledged = (writes: readonly ClientWrite[]): string => {
  const names = writes.map(nameWrite)
  return names.length > MAX_NAMES
    ? `${names.length} acknowledged writes, from ${names[0]} to ${names.at(-1)}`
    : `the acknowledged ${listWrites(names)}`
}

/** Tells what has happened to a write, and at which steps. */
export const describeFate = (fate: Fate | Unsent): string => {
  if (!('proposal' in fate)) return fate.kind === 'unproposed' ? 'Never proposed' : 'Waiting'
  const proposed = `proposed at step ${fate.proposedAt}`
  switch (fate.kind) {
    case 'proposed':
      return `Waiting for a majority (${proposed})`
    case 'committed':
      return `Committed at step ${fate.committedAt} (${proposed})`
    case 'lost':
      return `Lost, although committed at step ${fate.committedAt}`
    case 'doomed':
      return `Will be dropped (${proposed})`
    case 'dropped':
      return `Dropped at step ${fate.droppedAt} (${proposed})`
    case 'stray':
      return fate.droppedAt === undefined
        ? `Never committed, but still on ${showServers(fate.heldBy)}`
        : `Dropped at step ${fate.droppedAt}, but back on ${showServers(fate.heldBy)}`
  }
}

/** Explains the fate of a write that is meant for `server`, to a reader who knows no ZAB. */
export const explainFate = (fate: Fate | Unsent, server: ServerId): string => {
  switch (fate.kind) {
    case 'waiting':
      return fate.for === 'leader'
        ? `Server ${server} has no working leader. The client sends the write as soon as it has one.`
        : `The client is connecting to server ${server}.`
    case 'sent':
      return fate.frozen === undefined
        ? 'The client has sent it, but no leader has proposed it yet.'
        : `It may be waiting at server ${fate.frozen}, which reads nothing until you resume it.`
    case 'unproposed':
      return `Server ${server} ${CAUSES[fate.cause]}`
    case 'proposed':
      return `${COMMIT_RULE} ${describeProposal(fate)}`
    case 'committed':
      return fate.proposal.leader === server
        ? explainCommit(fate)
        : `Server ${server} forwarded it to the leader. ${explainCommit(fate)}`
    case 'lost':
      return `Server ${fate.successor.id} became the leader of epoch ${fate.successor.epoch} without it. That is the effect of the bug.`
    case 'doomed':
    case 'dropped':
    case 'stray':
      return explainDrop(fate)
  }
}

const CAUSES: Readonly<Record<Unproposed['cause'], string>> = {
  down: 'had crashed, so the write reached no leader and no log.',
  frozen: 'was frozen, so the write reached no leader and no log.',
  minority: 'could not reach a majority, so it had no leader. Only a leader can propose a write.',
  'timed-out':
    'had been without a majority for too long, so it refused clients. ' +
    'An isolated leader takes writes only until that timeout.',
  unreachable: 'did not accept the client’s connection, so the write reached no leader and no log.',
  disconnected: 'lost its connection to the client or to its leader before the write reached a leader.',
  rejected: 'responded with an error, so the write reached no log.',
}

const COMMIT_RULE = 'A write commits only when a majority has stored it and told the leader.'

const OBSTACLES = { 'no-quorum': 'could not reach a majority', crash: 'crashed' } as const

const showHolders = (ids: readonly ServerId[]): string => (ids.length === 0 ? 'no server' : showServers(ids))

/** Tells how far a proposal that is still open has come. */
const describeProposal = ({ proposal, storedBy, obstacle }: Proposed): string => {
  const stored = `So far, it is on the disk of ${showHolders(storedBy)}.`
  return obstacle === undefined
    ? stored
    : `Server ${proposal.leader} proposed it, but ${OBSTACLES[obstacle]}. ${stored}`
}

const explainCommit = ({ proposal, storedBy, obstacle, heir }: Committed): string => {
  if (heir !== undefined)
    return `Server ${heir.id} had it when it became the leader of epoch ${heir.epoch}, and a new leader commits its whole log.`
  const stored = `A write needs a majority. Server ${proposal.leader} proposed this one, and ${showHolders(storedBy)} stored it.`
  return obstacle === undefined ? stored : `${stored} The leader regained its majority before another was elected.`
}

/** Explains why a write can never commit. */
export const explainDrop = ({ proposal, storedBy, obstacle, successor }: Superseded): string =>
  [
    COMMIT_RULE,
    `Server ${proposal.leader} proposed ${Zxids.show(proposal.zxid)}, but ${obstacle === undefined ? 'stopped leading' : OBSTACLES[obstacle]},`,
    storedBy.length === 0 ? 'and no server stored it.' : `and only ${showServers(storedBy)} stored it.`,
    `Server ${successor.id} became the leader of epoch ${successor.epoch} without it, and every server must copy the new leader’s log.`,
  ].join(' ')
