/**
 * The table that decides how a server starts (RECV-15). The first case that applies wins. The server logs its label,
 * and docs/data-directory.md shows the same table.
 */
import {
  isReconfigurable,
  isAlone,
  isElsewhere,
  isUnsafeChange,
  type Listed,
  membersOf,
} from '../../configuration/membership.js'
import { type Configuration, isReplicated } from '../../core/configuration.js'
import { areSame, votersOf } from '../../core/quorum.js'
import * as Zxids from '../../core/zxid.js'
import { epochInId, isRestored } from '../../server/peers/identity.js'
import { AFTER_RESTORE, IF_NEW } from '../../server/reports/waiting.js'
import { configurationIn, configurationOf } from '../../service/configuration-node.js'
import { describeUnknownLayout, USE_ITS_RELEASE } from '../error.js'
import { SUPERBLOCK } from '../files/names.js'
import type { Facts } from './recovery-facts.js'
import type { Superblock } from '../superblock/superblock.js'

/** How a server starts. */
export type StartMode =
  /** It has every write that it has acknowledged, so it votes. */
  | 'Complete'
  /** It has never adopted an epoch. It votes only in a first start (ELEC-10). */
  | 'Empty'
  /** It starts without its history, and waits for a leader's snapshot. */
  | 'Damaged'

type RecoveryCase<F> = {
  readonly label: string
  /** The row of the table in the documentation. */
  readonly situation: string
  /** Returns what has happened to this directory. Without it, the log and `zab check data` show `situation`. */
  readonly describe?: (facts: F) => string
  readonly applies: (facts: F) => boolean
} & ({ readonly outcome: StartMode } | { readonly outcome: 'Refused'; readonly explain: (facts: F) => string })

// --- The directory

/**
 * True if the data must not take the id in zoo.cfg: it has another one, or it has none and predates a restore. A
 * directory that has received nothing from any peer may take any id.
 */
const isOfOtherEnsemble = (superblock: Superblock, { ensembleId }: Listed): boolean => {
  const { acceptedEpoch, configuration, currentEpoch, identity, standing } = superblock
  if (standing === 'Empty' && acceptedEpoch === 0 && configuration === undefined) return false
  return identity.ensemble === undefined ? currentEpoch < epochInId(ensembleId) : identity.ensemble !== ensembleId
}

/** True if the superblock is valid and this server's. A standalone server may have any id. */
export const isOwn = ({ listed, superblock: { content, state } }: Facts): boolean =>
  state === 'valid' &&
  (listed === undefined || listed.standalone || [undefined, listed.self].includes(content.identity.server))

const isIntact = (facts: Facts): boolean =>
  isOwn(facts) && facts.superblock.content.standing === 'Complete' && facts.damage.length === 0 && !facts.isContinued

/** True if the directory shows neither a transaction, nor an adopted epoch, nor damage. */
export const isBlank = ({ damage, epochs, history, superblock }: Facts): boolean =>
  superblock.content.standing === 'Empty' &&
  damage.length === 0 &&
  epochs.currentEpoch === 0 &&
  Zxids.equals(history.last, Zxids.ZERO)

/**
 * True if the directory may take part in a first start. A restored ensemble has none, because it has data (ELEC-10.3).
 */
export const canBeNew = (facts: Facts): boolean => isBlank(facts) && !isRestored(facts.listed?.ensembleId)

/** True if Apache ZooKeeper has last written the files, and they verify. A lost superblock of ours counts as damage. */
export const isFromZooKeeper = (facts: Facts): boolean =>
  (facts.superblock.state === 'missing' || (facts.isContinued && isOwn(facts))) &&
  facts.damage.length === 0 &&
  !isBlank(facts)

const isImported = (facts: Facts): boolean =>
  isFromZooKeeper(facts) && (facts.listed?.ensembleId ?? facts.superblock.content.identity.ensemble) === undefined

/** True if Apache ZooKeeper has either run without a write, or its log is lost. No file tells these apart. */
export const mayHaveBeenIdle = (facts: Facts): boolean =>
  isOwn(facts) && facts.hasUnloggedEpoch && facts.history.damage.length === 0

const usesHistory = (facts: Facts): boolean => isIntact(facts) || isImported(facts)

// --- The members

/** Returns the members of this server's last epoch, or of a later committed change. */
const recordedMembers = (facts: Facts): Configuration | undefined =>
  isOwn(facts) ? facts.superblock.content.configuration : undefined

/** Returns the members for this start: the last ones in the history, as in the core (RECFG-3), or else the listed ones. */
export const startMembers = (facts: Facts, listed: Listed): Configuration => {
  const { database, entries } = facts.history
  if (!usesHistory(facts)) return membersOf(listed, undefined)
  const stored = configurationIn(database)
  const logged = entries.findLast(
    ({ transaction, zxid }) =>
      transaction.record.type === 'reconfig' && Zxids.isAfter(zxid, stored?.version ?? Zxids.ZERO),
  )
  return membersOf(listed, logged === undefined ? stored : configurationOf(logged.transaction))
}

/** Turns a test of the members into a test of the facts. It is false without a zoo.cfg. */
const ofMembers =
  (test: (listed: Listed, now: Configuration, facts: Facts) => boolean) =>
  (facts: Facts): boolean =>
    facts.listed !== undefined && test(facts.listed, startMembers(facts, facts.listed), facts)

const hasChangedVoters = ofMembers((listed, now, facts) => {
  const { self } = listed
  const { acceptedEpoch, identity, standing } = facts.superblock.content
  // An ensemble of Apache ZooKeeper may have changed its voters. A standalone server of it starts no epoch.
  const isOutdated = isImported(facts) && facts.history.last.epoch > acceptedEpoch
  if (standing === 'Empty' || (isOutdated && !isAlone(self, now))) return false
  if (identity.server === undefined) return !isAlone(self, now)
  // A damaged server takes the voters from its leader's snapshot, so it needs only a peer.
  if (isReconfigurable(listed) && !usesHistory(facts) && !isAlone(self, now)) return false
  const before = recordedMembers(facts)
  return before !== undefined && !isReplicated(now) && isUnsafeChange(self, before, now)
})

/** True if the server has run with other voters from a file, after its history last named any. */
const hasOutdatedVoters = ofMembers(({ ensemble }, now, facts) => {
  const before = isImported(facts) ? ensemble : recordedMembers(facts)
  if (before === undefined || !isReplicated(now) || areSame(before.quorums, now.quorums)) return false
  // Apache ZooKeeper gives the voters of an edited file the version ⟨epoch, 0⟩, and logs nothing. So the history is
  // reliable only if the newer of the two versions comes from a transaction.
  if (isImported(facts))
    return (isReplicated(before) ? Zxids.max(before.version, now.version) : now.version).counter === 0
  return !isReplicated(before) && now.version.epoch < facts.superblock.content.currentEpoch
})

const showVoters = (facts: Facts): string => {
  const [before, now] = [recordedMembers(facts), facts.listed && startMembers(facts, facts.listed)].map((members) =>
    members === undefined ? 'this server alone' : votersOf(members.quorums).join(', '),
  )
  return `The voters were ${before}, and would now be ${now}`
}

const describeIds = (stored: string | undefined, listed: string | undefined): string => {
  if (stored === undefined) return `The data is older than the restore that created ensemble ${listed ?? ''}.`
  const other = listed === undefined ? 'no ensembleId' : `ensembleId=${listed}`
  return `The data belongs to ensemble ${stored}, but zoo.cfg has ${other}.`
}

/**
 * Returns the remedy. Only a later restore's id is safe to adopt. Another could revive an old ensemble, or admit a
 * foreign one.
 */
const explainIds = (stored = 'none', listed = 'none'): string =>
  'Remedy: ' +
  (epochInId(stored) > epochInId(listed)
    ? `if you have restored this ensemble, set ensembleId=${stored}, also wherever zoo.cfg comes from. Otherwise, `
    : '') +
  'follow docs/troubleshooting.md#data-of-another-ensemble'

const explainNoPeer = (facts: Facts): string => {
  if (isFromZooKeeper(facts))
    return `${NOT_IMPORTED} Remedy: follow docs/migrate.md#if-zoocfg-already-has-an-ensembleid`
  const remedy = 'Remedy: check that dataDir and dataLogDir are correct and mounted'
  if (canBeNew(facts) && facts.listed?.isGenerated === true)
    return `The directory is empty, so its data is missing. ${remedy}. If the data is lost, follow docs/runbook.md#restore`
  if (canBeNew(facts)) return `The directory is empty, and db.autocreate is false. ${remedy}. ${IF_NEW}`
  return isBlank(facts)
    ? `The directory is empty. ${remedy}. ${AFTER_RESTORE}`
    : `${describeDamage(facts)} ${remedy}. If they are, follow docs/troubleshooting.md#lost-majority`
}

/** Describes why a directory that is not blank has no usable history. The log also has a line for each finding. */
const describeDamage = (facts: Facts): string => {
  const { content, state } = facts.superblock
  if (state === 'valid' && !isOwn(facts)) return describeOwner(facts)
  const [finding] = facts.damage
  if (finding !== undefined) return `The data is damaged: ${finding.replace(`${facts.dataDirectory}: `, '')}.`
  return content.standing === 'Empty'
    ? 'The server stopped before it had received all data from its first leader.'
    : 'An earlier start found the data incomplete, and no leader has repaired it since.'
}

const describeOwner = ({ superblock }: Facts): string =>
  `The data belongs to server ${superblock.content.identity.server ?? ''}.`

const describeEmpty = (facts: Facts): string =>
  canBeNew(facts) && (facts.autocreate || facts.isDeclared)
    ? 'The directory is empty, so the server waits for a leader or for the first start of the ensemble.'
    : 'The directory is empty, so the server waits until a leader sends it the data.'

const NOT_IMPORTED = "Apache ZooKeeper's files verify, but zoo.cfg has an ensemble id."

// --- The table

/** These cases need only the superblock, so that the server touches no other file. */
export const SUPERBLOCK_CASES = [
  {
    label: 'newer-format',
    situation: 'A file has a valid checksum and an unknown layout, for example after a downgrade.',
    describe: () => describeUnknownLayout(SUPERBLOCK),
    applies: ({ superblock }) => superblock.state === 'unknown',
    outcome: 'Refused',
    explain: () => USE_ITS_RELEASE,
  },
  {
    // RECV-16.1
    label: 'other-ensemble',
    situation: 'The data has an ensemble id that zoo.cfg lacks. Or it has none, and is older than the last restore.',
    describe: ({ listed, superblock }) => describeIds(superblock.content.identity.ensemble, listed?.ensembleId),
    applies: ({ listed, superblock }) => listed !== undefined && isOfOtherEnsemble(superblock.content, listed),
    outcome: 'Refused',
    explain: ({ listed, superblock }) => explainIds(superblock.content.identity.ensemble, listed?.ensembleId),
  },
] as const satisfies readonly RecoveryCase<Pick<Facts, 'listed' | 'superblock'>>[]

const MEMBERSHIP_CASES = [
  {
    label: 'changed-voters',
    situation: 'The quorums in zoo.cfg might not overlap the recorded ones.',
    applies: hasChangedVoters,
    outcome: 'Refused',
    explain: (facts) =>
      `${showVoters(facts)}. Remedy: use the server lines with which the ensemble has last served. ` +
      (facts.listed?.isGenerated === true
        ? 'To change the voters, run "zab member", as in docs/runbook.md#add-or-remove-a-server'
        : 'If zoo.cfg has them already, or to change the voters, follow docs/hand-written.md#if-a-server-refuses-the-change'),
  },
  {
    label: 'outdated-voters',
    situation: 'Reconfiguration is enabled, but the history still has the voters from before an edit of zoo.cfg.',
    applies: hasOutdatedVoters,
    outcome: 'Refused',
    explain: (facts) =>
      isImported(facts)
        ? 'Remedy: follow docs/migrate.md#if-you-have-edited-the-voters-with-reconfiguration-enabled'
        : 'Remedy: keep reconfigEnabled=false until every server has written a new snapshot (see snapCount)',
  },
  {
    label: 'unlisted-members',
    situation: 'zoo.cfg has none of the replicated addresses and omits a member, so a copy could dial its original.',
    applies: ofMembers(isElsewhere),
    outcome: 'Refused',
    explain: (facts) => {
      const ids = facts.listed && startMembers(facts, facts.listed).members.map(({ id }) => id)
      return (
        `Remedy: if the ensemble has moved, list the servers ${ids?.join(', ')} in zoo.cfg. ` +
        'If this is a copy, follow docs/operate.md#start-from-a-copy-of-the-files'
      )
    },
  },
] as const satisfies readonly RecoveryCase<Facts>[]

const DAMAGED = {
  label: 'damaged',
  situation: 'A file fails its checks, or an earlier start was incomplete and no leader has repaired the server.',
  describe: describeDamage,
  applies: () => true,
  outcome: 'Damaged',
} as const

/** The cases that decide how a server starts (RECV-15). */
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
    situation: "Apache ZooKeeper's files verify, and zoo.cfg has no ensemble id.",
    applies: isImported,
    outcome: 'Complete',
  },
  {
    label: 'no-peer',
    situation: 'The server is incomplete, and has no other voter that could repair it.',
    applies: ofMembers(
      ({ self }, now, facts) => isAlone(self, now) && !(canBeNew(facts) && (facts.autocreate || facts.isDeclared)),
    ),
    outcome: 'Refused',
    explain: explainNoPeer,
  },
  {
    label: 'empty',
    situation: 'The directory has no transaction, so the server is new or was wiped.',
    describe: describeEmpty,
    applies: isBlank,
    outcome: 'Empty',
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
    situation: NOT_IMPORTED,
    applies: isFromZooKeeper,
    outcome: 'Damaged',
  },
  {
    label: 'unlogged-epoch',
    situation: 'Apache ZooKeeper has adopted an epoch that no log shows. Either no client wrote, or that log is lost.',
    describe: ({ epochs }) => `Apache ZooKeeper has adopted epoch ${epochs.acceptedEpoch}, which no log shows.`,
    applies: mayHaveBeenIdle,
    outcome: 'Damaged',
  },
  {
    label: 'other-server',
    situation: 'The superblock belongs to another server.',
    describe: describeOwner,
    applies: (facts) => facts.superblock.state === 'valid' && !isOwn(facts),
    outcome: 'Damaged',
  },
  DAMAGED,
] as const satisfies readonly RecoveryCase<Facts>[]

export type RecoveryLabel = (typeof RECOVERY_CASES)[number]['label']

/** Returns the first case that applies. */
export const caseOf = (facts: Facts): (typeof RECOVERY_CASES)[number] =>
  RECOVERY_CASES.find(({ applies }) => applies(facts)) ?? DAMAGED

/** Returns what has happened to a directory to which the case applies. */
export const describeCase = <F>({ describe, situation }: RecoveryCase<F>, facts: F): string =>
  describe?.(facts) ?? situation

/** True if the case with this label refuses the members in zoo.cfg, and not the files. */
export const refusesMembers = (label: string): boolean => MEMBERSHIP_CASES.some((each) => each.label === label)
