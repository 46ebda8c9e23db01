/** Decides whether the files of a server are current enough for a backup. */
import type { LockOwner } from '../../host/lock.js'
import { sleep } from '../../host/runtime/wait.js'
import type { BackupFailure } from './failure.js'

/** Asks the process that has locked the source's dataDir. */
export type AskOwner = () => Promise<LockOwner>

const POLL_MS = 5000

/** Waits while a server is running but not ready, for at most `limitMs`. Calls `onWait` once, before the first pause. */
export const waitWhileUnready = async (askOwner: AskOwner, limitMs: number, onWait: () => void): Promise<void> => {
  for (let leftMs = limitMs; leftMs > 0 && (await askOwner()).kind === 'NotReady'; leftMs -= POLL_MS) {
    if (leftMs === limitMs) onWait()
    await sleep(Math.min(leftMs, POLL_MS))
  }
}

/** Returns the failure of a daily backup, which needs a ready server, or undefined if the server is ready. */
export const requireReady = (dataDir: string, owner: LockOwner): BackupFailure | undefined =>
  owner.kind === 'Ready'
    ? undefined
    : notReady(`${dataDir}: ${describe(owner)}, so no backup was saved or deleted. Check the server with zab status`)

/** Decides whether a single backup may read these files. Unlike a daily one, it also accepts a stopped server. */
export const checkOwner = (
  dataDir: string,
  owner: LockOwner,
  allowsIncomplete: boolean,
): { readonly failure?: BackupFailure; readonly warning?: string } => {
  if (owner.kind === 'Ready' || owner.kind === 'None') return {}
  const problem = `${dataDir}: ${describe(owner)}, so its data may be outdated`
  // The server may well be ready or stopped, so this does not prevent the backup.
  if (owner.kind === 'Unknown') return { warning: `${problem}. Check the server with zab status` }
  return allowsIncomplete
    ? { warning: problem }
    : { failure: notReady(`${problem}. Back up a ready server. To save this data anyway, add --allow-incomplete`) }
}

const describe = (owner: Exclude<LockOwner, { readonly kind: 'Ready' }>): string => {
  switch (owner.kind) {
    case 'None':
      return 'no running server has locked this directory'
    case 'NotReady':
      return `the server is running but not ready (${owner.reason})`
    case 'Unknown':
      return `it is unknown whether the server is ready (${owner.reason})`
  }
}

const notReady = (text: string): BackupFailure => ({ side: 'source', code: 'not-ready', text })
