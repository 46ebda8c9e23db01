/**
 * The table that decides how a server starts (RECV-15). The first case that applies wins. The server logs its label,
 * and docs/data-directory.md shows the same table.
 */
import * as path from 'node:path'
import {
  hasDisjointQuorums,
  isAgreed,
  isAlone,
  isElsewhere,
  isUnsafeChange,
  type Listed,
  membersOf,
} from '../../configuration/membership.js'
import type { Configuration } from '../../core/configuration.js'
import { newest } from '../../core/known-configurations.js'
import { areSame, votersOf } from '../../core/quorum.js'
import * as Zxids from '../../core/zxid.js'
import { epochInId } from '../../server/identity.js'
import { configurationIn, configurationOf } from '../../service/configuration/data.js'
import { initializeCommandOf } from './names.js'
import type { Facts } from './recovery-facts.js'
import type { Superblock } from './superblock.js'

/** How a server starts. */
export type Outcome =
  /** It has every write that it has acknowledged, so it votes. */
  | 'Complete'
  /** It makes its readable history complete. */
  | 'Accepted'
  /** It has never adopted an epoch. It votes only in a first start (ELEC-10). */
  | 'Empty'
  /** It starts without its history, and waits for a leader's snapshot. */
  | 'Damaged'

type RecoveryCase<F> = {
  readonly label: string
  readonly situation: string
  readonly applies: (facts: F) => boolean
} & ({ readonly outcome: Outcome } | { readonly outcome: 'Refused'; readonly explain: (facts: F) => string })

// --- The directory

/** Data without an id adopts the listed one. So does a directory that has received nothing from any peer. */
const isOfOtherEnsemble = (superblock: Superblock, { ensembleId }: Listed): boolean => {
  const { acceptedEpoch, configuration, currentEpoch, identity, standing } = superblock
  if (standing === 'Empty' && acceptedEpoch === 0 && configuration === undefined) return false
  return identity.ensemble === undefined ? currentEpoch < epochInId(ensembleId) : identity.ensemble !== ensembleId
}

const isDeclared = ({ declarations }: Facts): boolean => declarations.length > 0

/** True if the superblock is valid and this server's. A standalone server may have any id. */
export const isOwn = ({ listed, superblock: { content, state } }: Facts): boolean =>
  state === 'valid' &&
  (listed === undefined || listed.standalone || [undefined, listed.self].includes(content.identity.server))

const isIntact = (facts: Facts): boolean =>
  isOwn(facts) && facts.superblock.content.standing === 'Complete' && facts.damage.length === 0

const isBlank = ({ damage, epochs, history, superblock }: Facts): boolean =>
  superblock.content.standing === 'Empty' &&
  damage.length === 0 &&
  epochs.currentEpoch === 0 &&
  Zxids.equals(history.last, Zxids.ZERO)

/** A superblock that is missing beside this implementation's snapshot counts as damage. */
const isFromZooKeeper = (facts: Facts): boolean =>
  facts.superblock.state === 'missing' && facts.damage.length === 0 && !isBlank(facts)

const isImported = (facts: Facts): boolean =>
  isFromZooKeeper(facts) && (facts.listed?.ensembleId === undefined || isDeclared(facts))

const usesHistory = (facts: Facts): boolean => isIntact(facts) || isImported(facts) || isDeclared(facts)

// --- The members

/** Returns the members with which this server last adopted an epoch. A declared copy has those of its original. */
const recordedMembers = (facts: Facts): Configuration | undefined =>
  isOwn(facts) || isDeclared(facts) ? facts.superblock.content.configuration : undefined

/** Returns the members for this start. Apache ZooKeeper keeps its newest ones in the dynamic file. */
export const startMembers = (facts: Facts, listed: Listed): Configuration => {
  const stored = isImported(facts) ? listed.ensemble : recordedMembers(facts)
  return membersOf(listed, newest(stored, usesHistory(facts) ? configurationIn(facts.history.database) : undefined))
}

/** Returns the newest members that the server would contact, including those of a reconfiguration in its log. */
const latestMembers = (facts: Facts, listed: Listed): Configuration => {
  const logged = facts.history.entries.findLast(({ transaction }) => transaction.record.type === 'reconfig')
  const proposed = logged !== undefined && usesHistory(facts) ? configurationOf(logged.transaction) : undefined
  return membersOf(listed, newest(startMembers(facts, listed), proposed))
}

/** Turns a test of the members into a test of the facts. It is false without a zoo.cfg. */
const ofMembers =
  (test: (listed: Listed, now: Configuration, facts: Facts) => boolean) =>
  (facts: Facts): boolean =>
    facts.listed !== undefined && test(facts.listed, startMembers(facts, facts.listed), facts)

const hasChangedVoters = ofMembers(({ self }, now, facts) => {
  const { identity, standing } = facts.superblock.content
  if (isDeclared(facts) || standing === 'Empty') return false
  if (identity.server === undefined) return !isAlone(self, now)
  const before = recordedMembers(facts)
  return before !== undefined && !isAgreed(now) && isUnsafeChange(self, before, now)
})

const hasOutdatedVoters = ofMembers((listed, _, facts) => {
  const before = recordedMembers(facts)
  const latest = latestMembers(facts, listed)
  return before !== undefined && !isAgreed(before) && isAgreed(latest) && !areSame([before.quorums], [latest.quorums])
})

const showVoters = (facts: Facts): string => {
  const [before, now] = [recordedMembers(facts), facts.listed && startMembers(facts, facts.listed)].map((members) =>
    members === undefined ? 'this server alone' : votersOf(members.quorums).join(', '),
  )
  return `The voters were ${before}, and would now be ${now}`
}

const showListing = (facts: Facts): string => {
  const members = facts.listed === undefined ? [] : latestMembers(facts, facts.listed).members
  return `Remedy: list the servers ${members.map(({ id }) => id).join(', ')} in zoo.cfg`
}

const showDeclaration = ({ dataDirectory }: Facts): string =>
  `run "${initializeCommandOf(path.dirname(dataDirectory))}" and restart`

// --- The table

/** These cases need only the superblock, so that the server touches no other file. */
export const SUPERBLOCK_CASES = [
  {
    label: 'newer-format',
    situation: 'A newer release has written the superblock.',
    applies: ({ superblock }) => superblock.state === 'newer',
    outcome: 'Refused',
    explain: () => 'Remedy: start that release again. The data is unchanged',
  },
  {
    // RECV-16.1
    label: 'other-ensemble',
    situation: 'The data has an ensemble id that zoo.cfg lacks. Or it has none, and is older than the last restore.',
    applies: ({ listed, superblock }) => listed !== undefined && isOfOtherEnsemble(superblock.content, listed),
    outcome: 'Refused',
    explain: ({ listed, superblock }) =>
      `The data has ${superblock.content.identity.ensemble ?? 'none'}, and zoo.cfg has ${listed?.ensembleId ?? 'none'}. ` +
      'Remedy: give ensembleId the value that the other servers have. If the data still differs, mount the right ' +
      'volume, or move version-2 aside. To start a new ensemble from this data, use "zab backup" and "zab restore"',
  },
] as const satisfies readonly RecoveryCase<Pick<Facts, 'listed' | 'superblock'>>[]

const MEMBERSHIP_CASES = [
  {
    label: 'changed-voters',
    situation: 'The quorums in zoo.cfg might not overlap the recorded ones, and the change is not declared.',
    applies: hasChangedVoters,
    outcome: 'Refused',
    explain: (facts) =>
      `${showVoters(facts)}. Remedy: restore the server lines, and follow docs/reconfiguration.md. To use the new ` +
      `lines anyway, ${showDeclaration(facts)}. That can lose any write that a quorum of the new voters lacks`,
  },
  {
    label: 'replicated-voters',
    situation: 'The directory is declared, but the quorums in zoo.cfg might not overlap the replicated ones.',
    applies: ofMembers(
      ({ ensemble }, now, facts) =>
        isDeclared(facts) && isAgreed(now) && hasDisjointQuorums(now.quorums, ensemble.quorums),
    ),
    outcome: 'Refused',
    explain: (facts) =>
      `${showListing(facts)}. To change the voters, delete "initialize", and use reconfig or "zab restore"`,
  },
  {
    label: 'outdated-voters',
    situation: 'Reconfiguration is enabled again, and the history still has the voters from before an edit of zoo.cfg.',
    applies: hasOutdatedVoters,
    outcome: 'Refused',
    explain: () => 'Remedy: keep reconfigEnabled=false until every server has written a new snapshot',
  },
  {
    label: 'unlisted-members',
    situation: 'zoo.cfg has none of the replicated addresses and omits a member, so a copy could dial its original.',
    applies: ofMembers(
      (listed, now, facts) => isElsewhere(listed, now) || isElsewhere(listed, latestMembers(facts, listed)),
    ),
    outcome: 'Refused',
    explain: (facts) =>
      `${showListing(facts)}. To start a new ensemble from this data, use "zab backup" and "zab restore"`,
  },
] as const satisfies readonly RecoveryCase<Facts>[]

const DAMAGED = {
  label: 'damaged',
  situation: 'A file fails its checks, or an earlier start was incomplete and no leader has repaired the server.',
  applies: () => true,
  outcome: 'Damaged',
} as const

export const RECOVERY_CASES = [
  ...SUPERBLOCK_CASES,
  ...MEMBERSHIP_CASES,
  {
    label: 'torn-write',
    situation: "The server's own files verify, except for a torn write after the recorded commit.",
    applies: (facts) => isIntact(facts) && facts.history.ends.some(({ end }) => end.kind === 'Torn'),
    outcome: 'Complete',
  },
  {
    label: 'intact',
    situation: "The server's own files verify.",
    applies: isIntact,
    outcome: 'Complete',
  },
  {
    label: 'imported',
    situation: "Apache ZooKeeper's files verify. They are declared, or zoo.cfg has no ensemble id.",
    applies: isImported,
    outcome: 'Complete',
  },
  {
    label: 'declared-new',
    situation: 'The directory has no transaction and no damage, and is declared.',
    applies: (facts) => isBlank(facts) && isDeclared(facts),
    outcome: 'Complete',
  },
  {
    label: 'declared-data',
    situation: 'The data is damaged or copied, and is declared.',
    applies: isDeclared,
    outcome: 'Accepted',
  },
  {
    label: 'empty',
    situation: 'The directory has no transaction and no damage, and db.autocreate is true.',
    applies: (facts) => isBlank(facts) && facts.autocreate,
    outcome: 'Empty',
  },
  {
    label: 'no-peer',
    situation: 'The server is incomplete, and has no other voter that could repair it.',
    applies: ofMembers(({ self }, now) => isAlone(self, now)),
    outcome: 'Refused',
    explain: (facts) =>
      `${facts.damage[0] ?? 'The directory is not declared complete'}. Remedy: check that dataDir and dataLogDir are ` +
      `mounted, and put back any missing files. To continue without any writes after ${Zxids.show(facts.history.last)}, ` +
      `${showDeclaration(facts)}. The server then keeps the damaged files aside`,
  },
  {
    label: 'not-created',
    situation: 'The directory has no transaction and no damage, and db.autocreate is false.',
    applies: isBlank,
    outcome: 'Damaged',
  },
  {
    label: 'interrupted-join',
    situation: 'An empty server has received a history, but stopped before it adopted an epoch.',
    applies: (facts) =>
      isOwn(facts) &&
      facts.superblock.content.standing === 'Empty' &&
      facts.history.damage.length === 0 &&
      Zxids.isAfter(facts.history.last, Zxids.ZERO),
    outcome: 'Empty',
  },
  {
    label: 'not-imported',
    situation: "Apache ZooKeeper's files verify, but zoo.cfg has an ensemble id.",
    applies: isFromZooKeeper,
    outcome: 'Damaged',
  },
  {
    label: 'other-server',
    situation: 'The superblock belongs to another server.',
    applies: (facts) => facts.superblock.state === 'valid' && !isOwn(facts),
    outcome: 'Damaged',
  },
  DAMAGED,
] as const satisfies readonly RecoveryCase<Facts>[]

export type RecoveryLabel = (typeof RECOVERY_CASES)[number]['label']

/** Returns the first case that applies. */
export const caseOf = (facts: Facts): (typeof RECOVERY_CASES)[number] =>
  RECOVERY_CASES.find(({ applies }) => applies(facts)) ?? DAMAGED

/** True if the case with this label refuses the members in zoo.cfg, and not the files. */
export const refusesMembers = (label: string): boolean => MEMBERSHIP_CASES.some((each) => each.label === label)
