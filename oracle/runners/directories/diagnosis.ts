/**
 * Describes one data directory: its contents, the outcome of a restart, and transactions that may have no other copy.
 */
import { isRight } from 'fp-ts/lib/Either.js'
import { PLAINTEXT_KEY } from '../../../src/configuration/keys.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { showError } from '../../../src/text/configuration-error.js'
import { predictOpenPorts } from '../../../src/shell/listen-addresses.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { StorageFailure, showStorageError } from '../../../src/storage/error.js'
import { recover } from '../../../src/storage/recovery/recovery.js'
import type { RecoveryLabel } from '../../../src/storage/recovery/recovery-cases.js'
import { endOf } from '../../directories/lineage.js'
import type { Location } from '../../../src/operator/node/location.js'
import type { Disk } from '../../../src/storage/inspection/disk.js'
import type { Change } from '../../../src/storage/inspection/read-only.js'
import { readOnlyFiles } from '../../../src/storage/inspection/read-only.js'
import type { LogFile, DirectoryScan } from './scan.js'
import { scanDirectory } from './scan.js'

export interface Diagnosis {
  readonly location: Location
  readonly acceptedEpoch: Epoch | undefined
  readonly currentEpoch: Epoch | undefined
  /** The last zxid of the history that a restart would recover. */
  readonly end: Zxid
  /** The first and last zxid of each epoch in the log. */
  readonly ranges: readonly { readonly first: Zxid; readonly last: Zxid }[]
  readonly logs: readonly LogFile[]
  readonly snapshots: DirectoryScan['snapshots']
  /** The highest zxid that this server recorded as committed, if it recorded one. */
  readonly committed: Zxid | undefined
  /** True if the files show that no server has adopted an epoch with them, and so none has acknowledged a write. */
  readonly isUnused: boolean
  /** Messages about unreadable or invalid files. */
  readonly problems: readonly string[]
  readonly start: Start
}

/** The predicted outcome of starting a server from the directory. */
export type Start =
  /** `warnings` holds the messages that the server would log. An incomplete server needs its peers (ELEC-10). */
  | {
      readonly kind: 'Starts' | 'StartsIncomplete'
      readonly label: RecoveryLabel
      readonly situation: string
      readonly changes: readonly Change[]
      readonly warnings: readonly string[]
    }
  /** If the server would refuse before it opens the directory, `afterwards` is the outcome with a corrected zoo.cfg. */
  | { readonly kind: 'Refuses'; readonly reason: string; readonly afterwards?: Start }

/** Diagnoses a directory without modifying it. Rejects with a StorageFailure if the directory is unreadable. */
export const diagnose = async (
  disk: Disk,
  location: Location,
  progress: (bytes: number) => void,
): Promise<Diagnosis> => {
  const { files, logs, snapshots, problems } = await scanDirectory(readOnlyFiles(disk), location, progress)
  const epoch = files.currentEpoch?.epoch
  const hasNoEpoch = epoch === undefined ? logs.length + snapshots.length === 0 : epoch === 0
  return {
    location,
    acceptedEpoch: files.acceptedEpoch?.epoch,
    currentEpoch: epoch,
    end: endOf(files.lineage),
    ranges: files.lineage.runs.map(({ first, last }) => ({ first: first.zxid, last: last.zxid })),
    logs,
    snapshots,
    committed: files.committed?.zxid,
    isUnused: problems.length === 0 && hasNoEpoch && Zxids.equals(files.committed?.zxid ?? Zxids.ZERO, Zxids.ZERO),
    problems,
    start: await predictStart(disk, location),
  }
}

const predictStart = async (disk: Disk, location: Location): Promise<Start> => {
  const [reason, start] = [await whyPortsAreRefused(location), await tryStart(disk, location)]
  return reason === undefined ? start : { kind: 'Refuses', reason, afterwards: start }
}

/** Returns why `plaintextBeyondLoopback` would prevent a start. Host names have the addresses that this machine finds. */
const whyPortsAreRefused = async ({ settings }: Location): Promise<string | undefined> => {
  if (settings === undefined) return undefined
  if (isRight(settings)) return predictOpenPorts(nodeHost, settings.right)
  const error = settings.left.find(({ key }) => key === PLAINTEXT_KEY)
  return error && showError(error)
}

/** Runs the real recovery code on an overlay that keeps all changes in memory. */
const tryStart = async (disk: Disk, { dataDirectory, directory, recovery }: Location): Promise<Start> => {
  const fileSystem = readOnlyFiles(disk)
  const warnings: string[] = []
  const log = (level: string, text: string): void => {
    if (level !== 'info') warnings.push(text)
  }
  try {
    const { durable, label, situation } = await recover(
      { host: nodeHost, fileSystem, dataDirectory, directory, log },
      { listed: undefined, autocreate: true, ...recovery, decidesAlone: false },
    )
    const kind = durable.loss?.kind === 'Unknown' ? 'StartsIncomplete' : 'Starts'
    return { kind, label, situation, changes: fileSystem.changes(), warnings }
  } catch (thrown) {
    if (!(thrown instanceof StorageFailure)) throw thrown
    return { kind: 'Refuses', reason: showStorageError(thrown.error) }
  }
}

/** Returns the range of zxids that are not known to be committed, if any. This directory may hold their only copy. */
export const rangeAtRisk = ({
  end,
  committed,
  snapshots,
}: Diagnosis): readonly [after: Zxid, upTo: Zxid] | undefined => {
  // A snapshot contains only delivered transactions.
  const after = snapshots.map(({ zxid }) => zxid).reduce(Zxids.max, committed ?? Zxids.ZERO)
  return Zxids.isAfter(end, after) ? [after, end] : undefined
}
