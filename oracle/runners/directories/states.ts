/**
 * Rebuilds data trees from snapshots and logs, to compare them at common zxids. Only one tree is in memory at a time.
 */
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, isRight, right } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { compareDigest } from '../../../src/service/database.js'
import type { Configuration } from '../../../src/core/configuration.js'
import type { Database } from '../../../src/service/database.js'
import { CONFIGURATION_PATH } from '../../../src/service/path.js'
import { configurationFrom } from '../../../src/membership/configuration-text.js'
import * as Trees from '../../../src/service/tree.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import type { FileSystem } from '../../../src/host/file-system.js'
import { contentEnd, readSnapshot } from '../../../src/storage/snapshots/snapshots.js'
import type { ReplayedState } from '../../directories/differences.js'
import { endOf } from '../../directories/lineage.js'
import type { ReplayStart, ReplayResult } from '../../directories/replay.js'
import { replayFrom } from '../../directories/replay.js'
import type { DirectoryScan } from './scan.js'
import { readEntries } from './scan.js'

/** The result of replaying the log on top of one snapshot. */
export interface RebuiltState {
  readonly scanned: DirectoryScan
  /** The path of the snapshot file. */
  readonly snapshot: string
  readonly replayed: ReplayResult
  /** The configuration stored in the snapshot's data tree. */
  readonly configuration: Configuration | undefined
}

export interface States {
  readonly outcomes: readonly RebuiltState[]
  /** Messages about unreadable snapshots and servers without a usable snapshot. */
  readonly problems: readonly string[]
}

/**
 * Rebuilds the states to compare. Each server's log is replayed in full on top of its oldest readable snapshot. On
 * newer snapshots, replay stops as soon as the state is no longer fuzzy. The full replays record their states at all of
 * these stopping points, so that the results can be compared.
 */
export const rebuildStates = async (fileSystem: FileSystem, all: readonly DirectoryScan[]): Promise<States> => {
  const problems: string[] = []
  const outcomes: RebuiltState[] = []
  /** Replays from one snapshot, and records the outcome or the problem. Returns whether the snapshot was readable. */
  const rebuild = async (scanned: DirectoryScan, name: string, zxid: Zxid, points: Points): Promise<boolean> => {
    const loaded = await load(fileSystem, scanned, name, zxid)
    if (isLeft(loaded)) problems.push(`${path.join(scanned.location.dataDirectory, name)}: ${loaded.left}`)
    else outcomes.push(await replay(fileSystem, scanned, name, loaded.right, points))
    return isRight(loaded)
  }
  const used = all.map((scanned) => ({ scanned, snapshots: replayableSnapshots(scanned) }))
  // Pass 1: replay each newer snapshot only until its state is exact, that is, no longer fuzzy.
  for (const { scanned, snapshots } of used)
    for (const { name, zxid } of snapshots.slice(1)) await rebuild(scanned, name, zxid, 'FirstExact')
  // Pass 2: replay in full from the oldest readable snapshot. Record the state at each end of a history or replay.
  const points = new Set([
    ...all.map(({ files }) => Zxids.show(endOf(files.lineage))),
    ...outcomes.flatMap(({ replayed }) => [...replayed.states.keys()]),
  ])
  for (const { scanned, snapshots } of used) {
    let hasReplayed = false
    for (const { name, zxid } of snapshots) hasReplayed ||= await rebuild(scanned, name, zxid, points)
    if (!hasReplayed)
      problems.push(`${scanned.location.dataDirectory}: no snapshot can be read, so the state is unknown`)
  }
  return { outcomes, problems: [...new Set(problems)] }
}

/** Returns the snapshots from which the current log can be replayed. */
const replayableSnapshots = ({ files, snapshots }: DirectoryScan): DirectoryScan['snapshots'] =>
  snapshots.filter(({ zxid }) => !Zxids.isBefore(zxid, files.lineage.base))

type Points = ReadonlySet<string> | 'FirstExact'

/** Loads a snapshot, or returns the reason why it is unusable. */
const load = async (
  fileSystem: FileSystem,
  { location }: DirectoryScan,
  name: string,
  zxid: Zxid,
): Promise<Either<string, ReplayStart>> => {
  const read = await readSnapshot({ host: nodeHost, fileSystem, dataDirectory: location.dataDirectory }, name, zxid)
  if (isLeft(read)) return read
  const { database, digest } = read.right
  // A snapshot is exact (not fuzzy) if its stored digest belongs to its own zxid and matches its data tree.
  const isExact =
    digest !== undefined && Zxids.equals(digest.zxid, zxid) && compareDigest(database, digest.digest) === 'Same'
  return right({ database, label: zxid, isExact, contentEnd: contentEnd(read.right, zxid) })
}

/** Replays a server's log on top of the loaded snapshot `name`, and records the state at the zxids in `points`. */
const replay = async (
  fileSystem: FileSystem,
  scanned: DirectoryScan,
  name: string,
  start: ReplayStart,
  points: Points,
): Promise<RebuiltState> => {
  const replaying = replayFrom(start, points)
  const end = endOf(scanned.files.lineage)
  // Stop at the end of the valid history, even if the log has more records.
  await readEntries(
    fileSystem,
    scanned.logs,
    start.label,
    (entry) => !Zxids.isAfter(entry.zxid, end) && replaying.add(entry) && Zxids.isBefore(entry.zxid, end),
  )
  const snapshot = path.join(scanned.location.dataDirectory, name)
  return { scanned, snapshot, replayed: replaying.end(), configuration: configurationIn(start.database) }
}

/** Returns the configuration that the server stored in its local data tree. */
const configurationIn = ({ tree }: Database): Configuration | undefined => {
  const data = Trees.find(tree, CONFIGURATION_PATH)?.data
  return data === undefined || data === null ? undefined : configurationFrom(new TextDecoder().decode(data))
}

/** Groups the rebuilt states by zxid for comparison. */
export const byPoint = (outcomes: readonly RebuiltState[]): ReadonlyMap<string, readonly ReplayedState[]> => {
  const points = new Map<string, ReplayedState[]>()
  for (const { scanned, snapshot, replayed } of outcomes)
    for (const [point, state] of replayed.states)
      points.getOrInsert(point, []).push({ files: scanned.files, snapshot, state })
  return points
}
