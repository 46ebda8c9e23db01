import { type Limits, limitsFor } from '../../src/configuration/limits.js'

/** Longer than any test, so that this timeout cannot be the cause of a closed connection. */
export const NEVER_MS = 3_600_000

/**
 * The limits of a host with 1 GiB of memory, without the timeouts that end a connection or a shutdown. Otherwise a test
 * that waits for such an end would pass, a few seconds later, even if the code that it tests were missing.
 */
export const hostLimits: Limits = {
  ...limitsFor(2 ** 30),
  timeoutMs: NEVER_MS,
  sessionlessTimeoutMs: NEVER_MS,
  stopTimeoutMs: NEVER_MS,
}
