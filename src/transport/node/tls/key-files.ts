/** Polls key and certificate files, so that they can be renewed without a restart. */
import { stat } from 'node:fs/promises'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, map } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../../../text/configuration-error.js'
import { showError } from '../../../text/configuration-error.js'
import { limits } from '../../../configuration/limits.js'
import type { Log } from '../../../host/runtime/log.js'
import { readCredentials } from './credentials.js'
import type { KeyFiles, TlsCredentials, TlsSettings } from '../../../configuration/tls-settings.js'
import type { StoreProblem } from './store.js'

/** Reads the credentials and their fingerprint. Returns Left if a store is unusable. */
export const readKeyFiles = async (settings: TlsSettings): Promise<Either<ConfigurationError, KeyFiles>> => {
  // Take the fingerprint first, so that a change during the read triggers a reload.
  const fingerprint = await fingerprintOf(settings)
  return map((credentials: TlsCredentials) => ({ credentials, fingerprint }))(await readCredentials(settings))
}

/**
 * Reloads the files when they change. If they are unusable, logs an error and keeps the previous credentials.
 *
 * @param seen the fingerprint of the files that are currently loaded
 * @returns a function that stops polling
 */
export const watchKeyFiles = (
  settings: TlsSettings,
  seen: KeyFiles['fingerprint'],
  renew: (credentials: TlsCredentials) => void,
  log: Pick<Log, 'info' | 'error'>,
  everyMs: number = limits.intervalMs,
): (() => void) => {
  let last = seen
  let timer: NodeJS.Timeout | undefined
  let isStopped = false
  /**
   * Forces a retry even if the fingerprint is unchanged. The operator may have corrected the clock or the file
   * permissions.
   */
  let shouldRetry = false
  /** Loads the credentials. A failed retry is not logged again, because the files are unchanged. */
  const reload = async (hasChanged: boolean): Promise<void> => {
    const read = await readCredentials(settings)
    shouldRetry = isLeft(read) && TRANSIENT.includes(read.left.code)
    if (!isLeft(read)) {
      renew(read.right)
      log.info(`new certificates are in use (${settings.prefix}*)`, 'tls.renewed')
    } else if (hasChanged)
      log.error(`reload failed, keeping the previous certificates: ${showError(read.left)}`, 'tls.not-renewed')
  }
  /** Reloads the credentials if the files have changed or a retry is due, and schedules the next poll. */
  const poll = async (): Promise<void> => {
    const fingerprint = await fingerprintOf(settings)
    const hasChanged = fingerprint !== last
    if (hasChanged || shouldRetry) await reload(hasChanged)
    last = fingerprint
    if (!isStopped) timer = setTimeout(() => void poll(), everyMs)
  }
  void poll()
  return () => {
    isStopped = true
    clearTimeout(timer)
  }
}

const TRANSIENT: readonly StoreProblem['code'][] = ['Unreadable', 'NotYetValid', 'Expired']

const fingerprintOf = async ({ keyStore, trustStore }: TlsSettings): Promise<string> => {
  const files = [keyStore, trustStore].flatMap((store) => [store?.path, store?.passwordPath])
  return (await Promise.all(files.flatMap((file) => (file === undefined ? [] : fileFingerprintOf(file))))).join()
}

/** Returns a text that changes whenever the file is modified, replaced or deleted. */
const fileFingerprintOf = (file: string): Promise<string> =>
  stat(file).then(
    ({ ino, mtimeMs, size }) => [ino, mtimeMs, size].join(' '),
    () => 'gone',
  )
