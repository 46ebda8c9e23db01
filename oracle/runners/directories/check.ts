/** Checks the data directories of one ensemble without modifying them. */
import type { QuorumSystem, ServerId } from '../../../src/core/quorum.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { FileSystem } from '../../../src/host/file-system.js'
import type { SuspectRange, DecodedRecord } from '../../directories/contents.js'
import { suspectRanges } from '../../directories/contents.js'
import { digestViolation, checkSameRecord, checkSameState } from '../../directories/differences.js'
import type { EnsembleFiles, Timing } from '../../directories/ensemble-files.js'
import { newestConfiguration } from '../../directories/ensemble-files.js'
import { checkServerHistories } from '../../directories/histories.js'
import { endOf } from '../../directories/lineage.js'
import type { ServerFiles } from '../../directories/server-files.js'
import type { Coverage, Verdict, Violation } from '../../verdict.js'
import { all, unchecked } from '../../verdict.js'
import { checkEnsembleIds, checkHistoryIds } from './ids.js'
import type { Location } from '../../../src/operator/node/location.js'
import type { DirectoryScan } from './scan.js'
import { readEntries, scanDirectory } from './scan.js'
import type { RebuiltState, States } from './states.js'
import { byPoint, rebuildStates } from './states.js'
import { pluralize } from '../../../src/text/quantities.js'

export interface DirectoryOptions {
  /** The voters, all with equal weight. Defaults to the configuration found in the directories. */
  readonly voters?: readonly ServerId[]
  /** The zxids of writes that were acknowledged to clients. */
  readonly acknowledged?: readonly Zxid[]
  /** Defaults to `Stopped`. */
  readonly timing?: Timing
  /** The commit point of each directory, if it was read before all other files. */
  readonly commits?: readonly ServerFiles['committed'][]
  /** Whether to run the quorum checks. False for synthetic directories, which may lack acknowledged transactions. */
  readonly countsQuorums?: boolean
  /** Receives the number of log bytes read since the previous call, and the name of the directory. */
  readonly progress?: (bytes: number, name: string) => void
}

/** Returns the verdict on the directories. Rejects with a StorageFailure if a directory is unreadable. */
export const checkDirectories = async (
  fileSystem: FileSystem,
  locations: readonly Location[],
  options: DirectoryOptions = {},
): Promise<Verdict> => {
  const scanned: DirectoryScan[] = []
  const progress = options.progress ?? (() => undefined)
  for (const location of locations)
    scanned.push(await scanDirectory(fileSystem, location, (bytes) => progress(bytes, location.name)))
  const foreign = checkEnsembleIds(scanned)
  if (foreign !== undefined) return foreign
  const verdict = await checkScans(fileSystem, scanned, options)
  // Consistent histories have one id, so they need not be read again.
  return verdict.kind === 'Consistent' ? verdict : ((await checkHistoryIds(fileSystem, scanned)) ?? verdict)
}

/** Compares the transactions, histories and states of directories that belong to one ensemble. */
const checkScans = async (
  fileSystem: FileSystem,
  scanned: readonly DirectoryScan[],
  options: DirectoryOptions,
): Promise<Verdict> => {
  const difference = await firstDifference(fileSystem, scanned)
  if (difference !== undefined) return difference
  // Check the histories first, because an invalid history cannot be replayed.
  const early = checkServerHistories(ensembleOf(scanned, undefined, options))
  if (early.kind === 'Violation') return early
  const states = await rebuildStates(fileSystem, scanned)
  // Check again, because the rebuilt data trees may reveal a newer configuration and thus different quorums.
  const verdict = checkServerHistories(ensembleOf(scanned, states, options))
  const skipped = unchecked(scanned.flatMap(listUnchecked))
  return all([verdict, await checkRebuiltStates(fileSystem, states), checkReadability(scanned, states), skipped])
}

/**
 * Combines the scans into the input of the history checks. Quorums come from `voters`, or else from the newest
 * configuration in the directories or in their rebuilt data trees.
 */
const ensembleOf = (
  scanned: readonly DirectoryScan[],
  states: States | undefined,
  { acknowledged = [], commits, timing = 'Stopped', countsQuorums = true, voters }: DirectoryOptions,
): EnsembleFiles => {
  const servers = scanned.map(({ files }, index) => (commits ? { ...files, committed: commits[index] } : files))
  const inTrees = states?.outcomes.map(({ configuration, scanned: { files } }) => ({ ...files, configuration })) ?? []
  const known = newestConfiguration([...servers, ...inTrees])?.quorums
  const quorums: QuorumSystem | undefined = voters === undefined ? known : { kind: 'Majority', voters }
  return { servers, quorums: countsQuorums ? quorums : undefined, acknowledged, timing }
}

// --- contents

/** Returns a violation if two servers store different transactions under one zxid (H2). */
const firstDifference = async (
  fileSystem: FileSystem,
  scanned: readonly DirectoryScan[],
): Promise<Violation | undefined> => {
  for (const [index, one] of scanned.entries())
    for (const other of scanned.slice(index + 1))
      for (const range of suspectRanges(one.files.contents, other.files.contents)) {
        const found = await compareRecords(fileSystem, range, one, other)
        if (found !== undefined) return found
      }
  return undefined
}

/** Compares two servers' records in a range whose checksums differ. Returns the first violation. */
const compareRecords = async (
  fileSystem: FileSystem,
  range: SuspectRange,
  one: DirectoryScan,
  other: DirectoryScan,
): Promise<Violation | undefined> => {
  const records = await recordsIn(fileSystem, one, range)
  const others = await recordsIn(fileSystem, other, range)
  for (const [counter, record] of records) {
    const otherRecord = others.get(counter)
    if (otherRecord === undefined) continue
    const found = checkSameRecord(
      Zxids.zxid(range.epoch, counter),
      { files: one.files, record },
      { files: other.files, record: otherRecord },
    )
    if (found !== undefined) return found
  }
  return undefined
}

/** Reads the records in a range of at most one block, keyed by counter. Keeps the first copy of a duplicate record. */
const recordsIn = async (
  fileSystem: FileSystem,
  { logs }: DirectoryScan,
  { epoch, from, to }: SuspectRange,
): Promise<ReadonlyMap<number, DecodedRecord>> => {
  const records = new Map<number, DecodedRecord>()
  await readEntries(fileSystem, logs, Zxids.zxid(epoch, from), ({ zxid, transaction }, file, offset) => {
    const isInRange = zxid.epoch === epoch && zxid.counter <= to
    if (isInRange && !records.has(zxid.counter)) records.set(zxid.counter, { file, offset, transaction })
    // The result tells `readEntries` whether to continue.
    return isInRange && zxid.counter < to
  })
  return records
}

// --- states

/** Checks that each replay matches the digests in its log, and that all replays agree at each common zxid (SM-5). */
const checkRebuiltStates = async (fileSystem: FileSystem, { outcomes }: States): Promise<Verdict> => {
  for (const outcome of outcomes) {
    const { wrong } = outcome.replayed
    if (wrong !== undefined)
      return digestViolation(
        outcome.scanned.files,
        outcome.snapshot,
        wrong,
        await recordAt(fileSystem, outcome, wrong.zxid),
      )
  }
  let compared = 0
  for (const [point, [first, ...others]] of byPoint(outcomes))
    for (const other of others) {
      const found = first === undefined ? undefined : checkSameState(point, first, other)
      if (found !== undefined) return found
      compared += 1
    }
  const digests = outcomes.reduce((sum, { replayed }) => sum + replayed.compared, 0)
  const coverage = statesCoverage(compared, digests, outcomes.length)
  const reasons = [...new Set(outcomes.filter(({ replayed }) => replayed.undecided > 0).map(undecidedReason))]
  return reasons.length === 0 ? { kind: 'Consistent', coverage } : { kind: 'Inconclusive', reasons, coverage }
}

const undecidedReason = ({ scanned }: RebuiltState): string =>
  `${scanned.location.directory}: some digests do not match the replayed tree, which has non-ASCII names. Either ` +
  'Apache ZooKeeper hashed them in a charset other than UTF-8 or ASCII, or this server or its leader lacks transactions'

/** Reads the log record with this zxid, to cite it as evidence. */
const recordAt = async (
  fileSystem: FileSystem,
  { scanned }: RebuiltState,
  zxid: Zxid,
): Promise<DecodedRecord | undefined> => {
  const range = { epoch: zxid.epoch, from: zxid.counter, to: zxid.counter }
  return (await recordsIn(fileSystem, scanned, range)).get(zxid.counter)
}

const statesCoverage = (compared: number, digests: number, snapshots: number): Coverage => ({
  grain: ['replaying the log from any snapshot of any server gives the same state at the same zxid'],
  counts: new Map([
    ['snapshots replayed', snapshots],
    ['pairs of replayed states compared', compared],
    ['transaction digests compared with the replayed tree', digests],
  ]),
})

// --- inconclusive results

/** Lists the parts of a directory that a correct server may have or lack, and that no check covers. */
const listUnchecked = ({
  files: { name, acceptedEpoch, currentEpoch, lineage },
  repeated,
}: DirectoryScan): readonly string[] => [
  ...(acceptedEpoch === undefined || currentEpoch === undefined
    ? [`the epochs of ${name}, which lacks an epoch file`]
    : []),
  ...(repeated > 0 ? [`the content of ${pluralize(repeated, 'log record')} in ${name} with a repeated zxid`] : []),
  ...(lineage.replaced > 0
    ? [`the order of ${pluralize(lineage.replaced, 'log record')} in ${name} that a snapshot supersedes`]
    : []),
]

/**
 * Returns the scan statistics as a verdict, which is inconclusive if files were unreadable or all histories are empty.
 */
const checkReadability = (scanned: readonly DirectoryScan[], states: States): Verdict => {
  const isEmpty = scanned.every(({ files }) => Zxids.equals(endOf(files.lineage), Zxids.ZERO))
  const reasons = [
    ...scanned.flatMap(({ problems }) => problems),
    ...states.problems,
    ...(isEmpty ? ['no directory contains a transaction, so there is nothing to check'] : []),
  ]
  const count = (of: (each: DirectoryScan) => number): number => scanned.reduce((sum, each) => sum + of(each), 0)
  const coverage: Coverage = {
    grain: [],
    counts: new Map([
      ['records read', count(({ records }) => records)],
      ['duplicate log records (ZOOKEEPER-4394)', count(({ repeated }) => repeated)],
      ['log records superseded by a snapshot', count(({ files }) => files.lineage.replaced)],
      ['torn last records left by a crash', count(({ logs }) => logs.filter(({ end }) => end.kind === 'Torn').length)],
    ]),
  }
  return reasons.length === 0 ? { kind: 'Consistent', coverage } : { kind: 'Inconclusive', reasons, coverage }
}
