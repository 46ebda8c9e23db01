/** Periodically logs why a server is not serving. */
import { missingVotesOf, remedyForAbsent, waitingFor, type WaitingPeer } from '../server/reports/waiting.js'
import type { ServiceState } from '../core/effect.js'
import type { Limits } from '../configuration/limits.js'
import type { Log } from '../host/runtime/log.js'

interface WaitingServer {
  readonly peer: WaitingPeer
  readonly leaderRefusal: string | undefined
  readonly deferred?: { readonly length: number }
}

/** Describes what the server waits for, and why it last refused a leader. Undefined while it serves. */
export const describeWait = ({ deferred, leaderRefusal, peer }: WaitingServer): string | undefined => {
  if (deferred !== undefined && deferred.length > 0) return `applying committed transactions, ${deferred.length} remain`
  const wait = waitingFor(peer)
  if (wait === undefined) return undefined
  if (leaderRefusal !== undefined) return `${wait}; earlier: ${leaderRefusal}`
  const absent = missingVotesOf(peer)
  return absent.length === 0 ? wait : `${wait}. ${remedyForAbsent(absent)}`
}

/** The interval between two warnings, in units of `limits.timeoutMs`. */
const REPEAT_TIMEOUTS = 6

export interface WaitReporter {
  /** Called at startup and whenever the service state changes. */
  readonly changed: (service: ServiceState) => void
  readonly stop: () => void
}

/**
 * Logs why the server is not serving. The first line follows after `timeoutMs` and has info level. The later ones are
 * warnings, and less frequent.
 * @param showStatus also receives each line, for the service manager
 */
export const makeWaitReporter = (
  describe: () => string | undefined,
  log: Log,
  showStatus: (text: string) => void,
  { timeoutMs }: Limits,
): WaitReporter => {
  let timer: NodeJS.Timeout | undefined
  /** Logs the current reason, if there is one, and schedules the next report. */
  const report = (isFirst: boolean): void => {
    timer = setTimeout(report, REPEAT_TIMEOUTS * timeoutMs, false).unref()
    const text = describe()
    if (text === undefined) return
    if (isFirst) log.info(text, 'quorum.awaited')
    else log.warn(text, 'quorum.missing')
    showStatus(`not serving: ${text}`)
  }
  const stop = (): void => {
    clearTimeout(timer)
    timer = undefined
  }
  return {
    changed: (service) => {
      if (service.kind === 'NotServing') timer ??= setTimeout(report, timeoutMs, true).unref()
      else stop()
    },
    stop,
  }
}
