/** Periodically logs why a server is not serving. */
import { waitingFor, type WaitingPeer } from '../../server/waiting.js'
import type { ServiceState } from '../../core/effect.js'
import { limits } from '../../configuration/limits.js'
import type { Log } from '../runtime/log.js'

interface WaitingServer {
  readonly peer: WaitingPeer
  readonly leaderRefusal: string | undefined
  readonly deferred?: { readonly length: number }
}

/** Describes what the server waits for, and why it last refused a leader. Undefined while it serves. */
export const describeWait = ({ deferred, leaderRefusal, peer }: WaitingServer): string | undefined => {
  if (deferred !== undefined && deferred.length > 0) return `applying committed transactions, ${deferred.length} remain`
  const wait = waitingFor(peer)
  return wait === undefined || leaderRefusal === undefined ? wait : `${wait}; earlier: ${leaderRefusal}`
}

export interface WaitReporter {
  /** Called at startup and whenever the service state changes. */
  readonly changed: (service: ServiceState) => void
  readonly stop: () => void
}

/** The time without serving after which the first line is logged, and the interval of the later ones. */
export const FIRST_REPORT_MS = limits.timeoutMs
export const REPORT_INTERVAL_MS = 6 * limits.timeoutMs

/**
 * Logs why the server is not serving. The first line has info level, and the later ones are warnings.
 * @param showStatus also receives each line, for the service manager
 */
export const makeWaitReporter = (
  describe: () => string | undefined,
  log: Log,
  showStatus: (text: string) => void,
): WaitReporter => {
  let timer: NodeJS.Timeout | undefined
  /** Logs the current reason, if there is one, and schedules the next report. */
  const report = (isFirst: boolean): void => {
    timer = setTimeout(report, REPORT_INTERVAL_MS, false).unref()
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
      if (service.kind === 'NotServing') timer ??= setTimeout(report, FIRST_REPORT_MS, true).unref()
      else stop()
    },
    stop,
  }
}
