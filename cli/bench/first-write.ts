/** How long an ensemble takes until it can be written to. */
import type { Ensemble } from './ensemble.js'
import { addressesOf, describeDeath } from './ensemble.js'
import { writeUntil } from './probe.js'

/** The time of the first acknowledged write. Rejects after `limitMs`, and at once when a server ends. */
export const awaitFirstWrite = async (ensemble: Ensemble, limitMs: number, stop: AbortSignal): Promise<number> => {
  const failure = new AbortController()
  for (const server of ensemble.servers)
    void server.process.ended.then(() => failure.abort(new Error(describeDeath(ensemble, server))))
  try {
    const either = AbortSignal.any([stop, failure.signal])
    const { atMs } = await writeUntil(addressesOf(ensemble), () => true, limitMs, either)
    return atMs
  } catch (error) {
    throw failure.signal.aborted ? failure.signal.reason : error
  }
}
