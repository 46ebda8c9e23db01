/**
 * The HTTP ports for the admin server and for metrics. Both are optional: if a port cannot be opened, the server logs a
 * warning and continues.
 */
import { getHeapStatistics } from 'node:v8'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Server, ServerConfig } from '../../server/server.js'
import { authenticate, withSuper } from '../../service/authentication.js'
import type { AdminTarget } from '../../admin/commands.js'
import { metricsText, type ScrapeData } from '../../admin/prometheus.js'
import type { Address } from '../../service/configuration/host.js'
import {
  type CounterSample,
  type Rates,
  ratesBetween,
  SAMPLE_COUNT,
  SAMPLE_INTERVAL_MS,
} from '../../admin/recent-rates.js'
import type { AdminServerSettings } from '../../configuration/settings.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import { makeAdminHandler } from '../http/admin-server.js'
import { type HttpPort, type HttpPortOptions, openHttpPort, text } from '../http/http-port.js'
import { makeSnapshotCommand } from '../http/snapshot-command.js'
import { plaintext } from '../network/transport.js'
import type { Log } from '../runtime/log.js'
import type { LoopTurn } from '../runtime/loop-turn.js'
import { measurePauses } from '../runtime/pauses.js'
import type { StatisticsRecorder } from '../../admin/client-statistics.js'
import type { Transports } from './transports.js'

export interface HttpPortsHost {
  readonly configuration: StartConfiguration
  readonly config: ServerConfig
  readonly administered: AdminTarget
  readonly server: () => Server
  readonly count: () => CounterSample
  readonly statistics: Pick<StatisticsRecorder, 'throttledSnapshots'>
  readonly turn: LoopTurn
  readonly log: Log
  readonly transports: Pick<Transports, 'admin'>
}

export interface HttpPorts {
  readonly ports: { readonly admin?: number; readonly metrics?: number }
  readonly stop: () => void
}

/** Opens the configured HTTP ports. The result omits any port that could not be opened. */
export const openHttpPorts = async (host: HttpPortsHost): Promise<HttpPorts> => {
  const { adminServer, metricsAddress } = host.configuration
  const admin = adminServer === undefined ? undefined : await openAdmin(host, adminServer)
  const metrics = metricsAddress === undefined ? undefined : await openMetrics(host, metricsAddress)
  return {
    ports: {
      ...(admin === undefined ? {} : { admin: admin.port }),
      ...(metrics === undefined ? {} : { metrics: metrics.port }),
    },
    stop: () => {
      admin?.close()
      metrics?.close()
    },
  }
}

/** Opens the admin server with its commands, status page and snapshot download. Returns undefined on failure. */
const openAdmin = (host: HttpPortsHost, settings: AdminServerSettings): Promise<HttpPort | undefined> => {
  const { administered, config, configuration, count, server, turn } = host
  const recent = trackRates(count)
  const { address, commandUrl, idleTimeoutMs } = settings
  const snapshot = makeSnapshotCommand({
    settings,
    database: () => (server().service.kind === 'NotServing' ? undefined : server().database),
    authenticate: ({ remoteAddress, subject }, scheme, proof) =>
      scheme === 'x509' && subject !== undefined
        ? withSuper(config.service, { scheme, id: subject })
        : authenticate(config.service, remoteAddress, scheme, proof),
    skipsAcl: configuration.skipAcl,
    turn,
    nowMs: () => performance.now(),
    onRateLimited: () => void (host.statistics.throttledSnapshots += 1),
  })
  const handle = makeAdminHandler({ server: administered, commandUrl, rates: recent.rates, snapshot })
  return open(
    host,
    'the admin server',
    'admin.serverPort',
    { address, transport: host.transports.admin, idleTimeoutMs, handle },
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
const openMetrics = (host: HttpPortsHost, address: Address): Promise<HttpPort | undefined> => {
  const pauses = measurePauses()
  const handle: HttpPortOptions['handle'] = ({ path }) =>
    path === '/metrics'
      ? {
          status: 200,
          type: 'text/plain; version=0.0.4; charset=utf-8',
          body: metricsText({ view: host.administered.view(), pauses, process: processFigures(host.config) }),
        }
      : text(404, 'metrics are at /metrics\n')
  return open(
    host,
    'metrics',
    'metricsProvider.httpPort',
    { address, transport: plaintext, idleTimeoutMs: METRICS_IDLE_MS, handle },
    pauses.stop,
  )
}

/** Opens a port, or logs a warning and returns undefined. `closed` releases the resources that only this port uses. */
const open = async (
  { log, turn }: HttpPortsHost,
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
const processFigures = ({ limits }: ServerConfig): ScrapeData['process'] => {
  const { system, user } = process.cpuUsage()
  const heap = getHeapStatistics()
  return {
    residentBytes: process.memoryUsage.rss(),
    heapUsedBytes: heap.used_heap_size,
    heapLimitBytes: heap.heap_size_limit,
    treeLimitBytes: limits.treeBytes,
    cpuSeconds: (system + user) / MICROSECONDS,
    startedAtMs: Math.round(performance.timeOrigin),
  }
}
