/** The failures of a backup. Each says which side is at fault, because the two usually have different disks. */
import { problemOf } from '../../host/runtime/problem.js'
import { showDamage, StorageFailure } from '../../storage/error.js'

export interface BackupFailure {
  /** The source is the server or its files, and the target is the place of the backup. */
  readonly side: 'source' | 'target'
  /** The name of a system error, such as ENOSPC, or of a refusal, such as `not-ready`. */
  readonly code: string
  /** The place, the reason and the remedy. */
  readonly text: string
}

/** Carries a failure out of nested calls. */
export class BackupError extends Error {
  constructor(readonly failure: BackupFailure) {
    super(failure.text)
  }
}

/** Explains an error of an operation on `side`. A BackupError keeps its own side. */
export const failureOf = (side: BackupFailure['side'], thrown: unknown): BackupFailure => {
  if (thrown instanceof BackupError) return thrown.failure
  if (!(thrown instanceof StorageFailure) || thrown.error.kind !== 'Io')
    return { side, code: 'failed', text: problemOf(thrown) }
  // The remedies of storage are for a server, which a backup must never be the reason to restart.
  const explain = side === 'source' ? explainSource : explainTarget
  const { code } = thrown.error
  return { side, code, text: explain(showDamage(thrown.error), code) }
}

const DENIED: readonly string[] = ['EACCES', 'EPERM']
const FULL: readonly string[] = ['ENOSPC', 'EDQUOT', 'EFBIG']

const explainSource = (problem: string, code: string): string =>
  `cannot read the server's files: ${problem}. ` +
  (DENIED.includes(code)
    ? "Run this command as the server's user"
    : "Check the disk of the server's data, or back up another server")

const explainTarget = (problem: string, code: string): string =>
  `cannot write the backup: ${problem}. ${remedyForTarget(code)}`

const remedyForTarget = (code: string): string => {
  if (FULL.includes(code)) return "Make room on the backup's disk"
  return DENIED.includes(code) ? 'Give this user access to that directory' : "Check the backup's disk"
}
