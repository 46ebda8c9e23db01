/** The lifecycle of a server process. The exit codes are defined in src/configuration/limits.ts. */
import { isatty } from 'node:tty'
import * as E from 'fp-ts/lib/Either.js'
import { readinessOf } from '../../admin/ensemble.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import { exitCode, limits } from '../../configuration/limits.js'
import type { Host } from '../../host/host.js'
import type { Log } from '../../host/runtime/log.js'
import { tuneForServing } from './garbage-collection.js'
import { serveHealth } from './health-socket.js'
import { nodeHost } from './host.js'
import { makeLog } from './process-log.js'
import { makeServiceManager } from './service-manager.js'
import { sessionKeysOf, showKeyIds } from '../../service/session-key.js'
import { acquireLocks, type Unreadiness } from '../../storage/node/lock.js'
import { startServer } from '../running-server.js'
import { surviveBrokenStreams } from './standard-streams.js'

/**
 * Runs one server until SIGINT, SIGTERM or a fatal error, and returns the exit code.
 * With ZAB_EXIT_ON_STDIN_END=1, the server also stops when stdin closes, so that it never outlives a test.
 */
export const runServer = async (configuration: StartConfiguration, healthSocket?: string): Promise<number> => {
  tuneForServing()
  surviveBrokenStreams()
  const log = makeLog()
  exitOnUncaughtError(log)
  const { dataDir, self, sessionSecrets } = configuration
  const keyIds = showKeyIds(sessionKeysOf(sessionSecrets))
  log.info(`starting server ${self} with data directory ${dataDir} and session key ids ${keyIds}`, 'server.starts')
  const stopping = makeShutdownSignal(log)
  const manager = makeServiceManager(log)
  stopping.addEventListener('abort', manager.stopping, { once: true })
  let unreadiness: Unreadiness = () => 'it is starting'
  const lock: Host['lock'] = (directories) => acquireLocks(directories, () => unreadiness())
  const host = { ...(manager.isPresent ? supervisedHost : nodeHost), lock }
  const started = await startServer(host, configuration, log, stopping, manager.status)
  if (E.isLeft(started)) return started.left
  const server = started.right
  unreadiness = () => readinessOf(server.view()).find(({ holds }) => !holds)?.why
  if (healthSocket !== undefined) serveHealth(healthSocket, server.view, log)
  manager.ready()
  if (stopping.aborted) void server.stop()
  else stopping.addEventListener('abort', () => void server.stop(), { once: true })
  const code = await server.ended
  if (server.view().disk.operationAgeMs >= limits.diskStallMs) killProcess(log)
  // Otherwise, a quick stop loses the notifications that are still queued.
  await manager.sent()
  return code
}

/**
 * `systemctl start` prints nothing until the server is ready or has exited, and systemd starts it again after an exit. So
 * the server waits only briefly for its address, which may be mistyped.
 */
const supervisedHost: Host = { ...nodeHost, limits: { ...nodeHost.limits, addressWaitMs: 3 * limits.intervalMs } }

/** Ends the process while a disk operation hangs. A normal exit would wait for the thread that runs the operation. */
const killProcess = (log: Log): void => {
  log.error('a disk operation prevents a normal exit, so the process kills itself', 'server.killed')
  process.kill(process.pid, 'SIGKILL')
  // The first process of a container is immune to its own SIGKILL.
  process.abort()
}

/** Exits on an uncaught error, because the server state is then unknown. */
const exitOnUncaughtError = (log: Log): void => {
  /** Logs the error with its stack, and exits. */
  const logAndExit = (cause: unknown): void => {
    log.error(
      `internal error: ${cause instanceof Error ? (cause.stack ?? cause.message) : String(cause)}`,
      'server.defect',
    )
    process.exit(exitCode.fatal)
  }
  process.on('uncaughtException', logAndExit)
  process.on('unhandledRejection', logAndExit)
}

/**
 * Signals that are logged and ignored. By default, SIGUSR1 would open Node's debugger to all local users, and the other
 * signals would end the process silently. ZooKeeper also survives SIGQUIT.
 */
const IGNORED_SIGNALS = ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const

/** Returns a signal that is aborted when a shutdown is requested. */
const makeShutdownSignal = (log: Log): AbortSignal => {
  const controller = new AbortController()
  const stop = (reason: string): void => {
    if (!controller.signal.aborted) log.info(`stopping: ${reason}`, 'server.stops')
    controller.abort()
  }
  process.once('SIGINT', () => stop('SIGINT'))
  process.once('SIGTERM', () => stop('SIGTERM'))
  // With a terminal, SIGHUP means that the terminal closed. Otherwise it is a reload request or a logout under nohup.
  const hasTerminal = [0, 1, 2].some(isatty)
  if (hasTerminal) process.once('SIGHUP', () => stop('SIGHUP'))
  for (const signal of IGNORED_SIGNALS)
    if (signal !== 'SIGHUP' || !hasTerminal) process.on(signal, () => log.info(`ignoring ${signal}`, 'signal.ignored'))
  if (process.env['ZAB_EXIT_ON_STDIN_END'] === '1') {
    process.stdin.once('end', () => stop('end of stdin'))
    // Treat an error on stdin as the end of input.
    process.stdin.once('error', () => stop('end of stdin'))
    process.stdin.resume()
  }
  return controller.signal
}
