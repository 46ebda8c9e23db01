/**
 * Notifies systemd (`Type=notify`) of startup, status changes and shutdown.
 *
 * Node cannot send datagrams to a Unix socket, so each notification spawns `systemd-notify`. The watchdog is
 * unsupported, because it would need a new process every few seconds.
 */
import { execFile } from 'node:child_process'
import { limits } from '../../configuration/limits.js'
import type { Log } from '../../host/runtime/log.js'

export interface ServiceManager {
  /** Whether systemd has started this process, and waits for `ready`. */
  readonly isPresent: boolean
  /**
   * Reports that the data is loaded and the ports are open. Readiness does not require a quorum, because peers may
   * start later.
   */
  readonly ready: () => void
  /** Sets the text that `systemctl status` shows. */
  readonly status: (text: string) => void
  readonly stopping: () => void
  /** Resolves when all notifications so far have been sent, or have failed. */
  readonly sent: () => Promise<void>
}

const PROGRAM = 'systemd-notify'

/** Creates the notifier, which does nothing unless `NOTIFY_SOCKET` is set. Failures are logged as warnings. */
export const makeServiceManager = (
  log: Log,
  variables: Readonly<Record<string, string | undefined>> = process.env,
  program = PROGRAM,
): ServiceManager => {
  const isPresent = (variables['NOTIFY_SOCKET'] ?? '') !== ''
  let queue: Promise<void> = Promise.resolve()
  /** Sends notifications sequentially, so that the latest status arrives last. */
  const notify = (...args: readonly string[]): void => {
    if (isPresent) queue = queue.then(() => run(program, args, log))
  }
  return {
    isPresent,
    ready: () => notify('--ready'),
    status: (text) => notify(`--status=${text}`),
    stopping: () => notify('STOPPING=1', '--status=stopping'),
    sent: () => queue,
  }
}

/** Runs the notification program. A failure is logged, and the promise never rejects. */
const run = (program: string, args: readonly string[], log: Log): Promise<void> =>
  new Promise((resolve) => {
    execFile(program, args, { timeout: limits.timeoutMs }, (error) => {
      if (error !== null)
        log.warn(`cannot notify systemd with ${program} ${args.join(' ')}: ${error.message}`, 'systemd.unreachable')
      resolve()
    })
  })
