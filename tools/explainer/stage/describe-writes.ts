/** The sentences that name a write, tell its fate, and explain why it is dropped. */
import * as Zxids from '../../../src/core/zxid.js'
import type { ClientWrite } from '../run/frame.js'
import { conjunction, showServers } from '../run/vocabulary.js'
import type { Fate, Superseded } from './fates.js'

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

/** Tells what has happened to a write, and at which steps. */
export const describeFate = (fate: Fate): string => {
  if (fate.kind === 'sent') return 'no leader has proposed it'
  const proposed = `proposed at step ${fate.proposedAt}`
  switch (fate.kind) {
    case 'proposed':
      return `${proposed}, not committed yet`
    case 'committed':
      return `${proposed}, committed at step ${fate.committedAt}`
    case 'doomed':
      return `${proposed}, will be dropped`
    case 'dropped':
      return `${proposed}, dropped at step ${fate.droppedAt}`
  }
}

const OBSTACLES = { 'no-quorum': 'could not reach a majority', crash: 'crashed' } as const

/** Explains why a write can never commit, to a reader who knows no ZAB. */
export const explainDrop = ({ proposal, storedBy, obstacle, successor }: Superseded): string =>
  [
    'A write commits only when a majority has stored it and told the leader.',
    `Server ${proposal.leader} proposed ${Zxids.show(proposal.zxid)}, but ${obstacle === undefined ? 'stopped leading' : OBSTACLES[obstacle]},`,
    storedBy.length === 0 ? 'and no server stored it.' : `and only ${showServers(storedBy)} stored it.`,
    `Server ${successor.id} then became the leader of epoch ${successor.epoch} without it, and every server must copy the new leader’s log.`,
  ].join(' ')
