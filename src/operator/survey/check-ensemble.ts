/** All of `zab status`, except for its output. */
import { sleep } from '../../host/runtime/wait.js'
import type { Address } from '../../addresses/host-port.js'
import { accessFrom, type SurveyHost, type SessionOptions } from './access.js'
import { survey } from './survey.js'
import { type Verdict, verdictOf } from './verdict.js'

/** `zab status` waits this long for each response. */
export const STATUS_TIMEOUT_MS = 5000

const RETRIES = 3
const RETRY_MS = 1000

/**
 * Surveys the ensemble, and returns the verdict. Retries if only failover paths are in doubt, because the servers need
 * a moment to test them after a start.
 */
export const checkEnsemble = async (
  host: SurveyHost,
  servers: readonly Address[],
  credentials: SessionOptions['credentials'] = [],
): Promise<Verdict> => {
  const access = accessFrom(host, STATUS_TIMEOUT_MS, credentials)
  for (let retries = RETRIES; ; retries -= 1) {
    const verdict = verdictOf(await survey(servers, access))
    const isAboutPaths = verdict.findings.every(({ check }) => check === 'path' || check === 'failover')
    if (verdict.result === 'held' || !isAboutPaths || retries === 0) return verdict
    await sleep(RETRY_MS)
  }
}
