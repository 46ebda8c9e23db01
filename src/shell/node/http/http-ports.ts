/**
 * The HTTP ports for the admin server and for metrics. Both are optional: if a port cannot be opened, the server logs a
 * warning and continues.
 */
import { getHeapStatistics } from 'node:v8'
import { isLeft } from 'fp-ts/lib/Either.js'
import { authenticate, withSuper } from '../../../service/authentication.js'
import { metricsText, type ScrapeData } from '../../../admin/prometheus.js'
import type { Address } from '../../../addresses/host-port.js'
import {
  type CounterSample,
  type Rates,
  ratesBetween,
  SAMPLE_COUNT,
  SAMPLE_INTERVAL_MS,
} from '../../../admin/recent-rates.js'
import type { AdminServerSettings } from '../../../configuration/settings.js'
import type { HttpPorts, HttpPortsContext } from '../../../host/extras.js'
import { plaintext } from '../../../transport/node/network.js'
import { makeAdminHandler } from './admin-server.js'
import { type HttpPort, type HttpPortOptions, openHttpPort, text } from './http-port.js'
import { makeSnapshotCommand } from './snapshot-command.js'
import { BACKUP_DIRECTORY_VARIABLE, seriesIdOf } from '../../../admin/daily-backups.js'
import type { AdminView } from '../../../admin/view.js'
import { watchBackupAge } from '../backup-age.js'
import { measurePauses } from '../pauses.js'

/** Opens the configured HTTP ports. The result omits any port that could not be opened. */
export const openHttpPorts = async (context: HttpPortsContext): Promise<HttpPorts> => {
  const { adminServer, metricsAddress } = context.configuration
  const admin = adminServer === undefined ? undefined : await openAdmin(context, adminServer)
  if (admin !== undefined && adminServer?.hasDefaultHost === true)
    context.log.warn(
      `the admin server listens only on ${adminServer.address.host}:${admin.port}, because most of its commands need no ` +
        'login. To admit other hosts, set admin.serverAddress to 0.0.0.0, and restrict the port with a firewall. ' +
        'To omit this warning, set it to 127.0.0.1',
      'http.loopback',
    )
  const metrics = metricsAddress === undefined ? undefined : await openMetrics(context, metricsAddress)
  return {
    ports: {
      ...(admin === undefined ? {} : { admin: admin.port }),
      ...(metrics === undefined ? {} : { metrics: metrics.port }),
    },
    statusAddress: admin && adminServer && statusAddressOf(adminServer, admin),
    stop: () => {
      admin?.close()
      metrics?.close()
    },
  }
}

/** Returns the address of the status page. It takes the bound port, because the configured one can be 0. */
const statusAddressOf = (settings: AdminServerSettings, { port }: HttpPort): HttpPorts['statusAddress'] => ({
  scheme: settings.maySpeakPlaintext ? 'http' : 'https',
  host: settings.address.host,
  port,
})

/** Opens the admin server with its commands, status page and snapshot download. Returns undefined on failure. */
const openAdmin = (context: HttpPortsContext, settings: AdminServerSettings): Promise<HttpPort | undefined> => {
  const { adminTarget, config, configuration, count, server, turn } = context
  const recent = trackRates(count)
  const { address, commandUrl, idleTimeoutMs } = settings
  const snapshot = makeSnapshotCommand({
    settings,
    database: () => (server().service.kind === 'NotServing' ? undefined : server().database),
    turn,
    nowMs: () => performance.now(),
    onRateLimited: () => void (context.statistics.throttledSnapshots += 1),
  })
  const handle = makeAdminHandler({
    server: adminTarget,
    commandUrl,
    rates: recent.rates,
    whitelist: configuration.fourLetterWords,
    authenticate: ({ remoteAddress, subject }, scheme, proof) =>
      scheme === 'x509' && subject !== undefined
        ? withSuper(config.service, { scheme, id: subject })
        : authenticate(config.service, remoteAddress, scheme, proof),
    snapshot,
  })
  return open(
    context,
    'the admin server',
    'admin.serverPort',
    { address, transport: context.transports.admin, idleTimeoutMs, handle },
    recent.stop,
  )
}

interface RecentRates {
  /** Returns the recent rates, oldest first. */
  readonly rates: () => readonly Rates[]
  readonly stop: () => void
}

/** Calls `count` periodically and keeps the most recent rates, until `stop` is called. */
const trackRates = (count: () => CounterSample): RecentRates => {
  let last = count()
  let rates: readonly Rates[] = []
  const timer = setInterval(() => {
    const next = count()
    rates = [...rates, ratesBetween(last, next)].slice(-SAMPLE_COUNT)
    last = next
  }, SAMPLE_INTERVAL_MS)
  timer.unref()
  return { rates: () => rates, stop: () => clearInterval(timer) }
}

const METRICS_IDLE_MS = 30_000

/** Opens the Prometheus endpoint `/metrics`, and measures pauses while it is open. Returns undefined on failure. */
const openMetrics = (context: HttpPortsContext, address: Address): Promise<HttpPort | undefined> => {
  const pauses = measurePauses()
  const backupAge = watchBackupAge(context.configuration.dataDir, process.env[BACKUP_DIRECTORY_VARIABLE])
  const scrape = (view: AdminView): string => {
    const { database, sessionSecret } = view.state
    const backupAgeMs = backupAge(seriesIdOf(database, view.standalone ? sessionSecret.current : undefined))
    return metricsText({ view, pauses, backupAgeMs, process: processFigures() })
  }
  const handle: HttpPortOptions['handle'] = ({ path }) =>
    path === '/metrics'
      ? {
          status: 200,
          type: 'text/plain; version=0.0.4; charset=utf-8',
          body: scrape(context.adminTarget.view()),
        }
      : text(404, 'metrics are at /metrics\n')
  return open(
    context,
    'metrics',
    'metricsProvider.httpPort',
    { address, transport: plaintext, idleTimeoutMs: METRICS_IDLE_MS, handle },
    pauses.stop,
  )
}

/** Opens a port, or logs a warning and returns undefined. `closed` releases the resources that only this port uses. */
const open = async (
  { log, turn }: HttpPortsContext,
  what: string,
  key: string,
  options: Pick<HttpPortOptions, 'address' | 'handle' | 'idleTimeoutMs' | 'transport'>,
  closed: () => void,
): Promise<HttpPort | undefined> => {
  const opened = await openHttpPort({ ...options, turn, log })
  if (isLeft(opened)) {
    log.warn(`${opened.left.reason}. Continuing without ${what}; set ${key} to use another port`, 'http.unavailable')
    closed()
    return undefined
  }
  const { close, port } = opened.right
  return {
    port,
    close: () => {
      close()
      closed()
    },
  }
}

const MICROSECONDS = 1_000_000

/** Returns this process's memory use, CPU time and start time. */
const processFigures = (): ScrapeData['process'] => {
  const { system, user } = process.cpuUsage()
  const heap = getHeapStatistics()
  return {
    residentBytes: process.memoryUsage.rss(),
    heapUsedBytes: heap.used_heap_size,
    heapLimitBytes: heap.heap_size_limit,
    cpuSeconds: (system + user) / MICROSECONDS,
    startedAtMs: Math.round(performance.timeOrigin),
  }
}
