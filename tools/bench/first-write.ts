/** Measures how long an ensemble takes to accept writes. */
import { exitError } from '../../src/launcher/node/readiness.js'
import type { Ensemble } from './ensemble.js'
import { addressesOf } from './ensemble.js'
import { writeUntil } from './probe.js'

/**
 * Returns the `performance.now()` time of the first acknowledged write. Rejects after `limitMs` or if a server exits.
 */
export const awaitFirstWrite = async (ensemble: Ensemble, limitMs: number, stop: AbortSignal): Promise<number> => {
  const failure = new AbortController()
  for (const server of ensemble.servers) void exitError(server).then((error) => failure.abort(error))
  try {
    const either = AbortSignal.any([stop, failure.signal])
    const { atMs } = await writeUntil(addressesOf(ensemble), () => true, limitMs, either)
    return atMs
  } catch (error) {
    throw failure.signal.aborted ? failure.signal.reason : error
  }
}
