/** Configures and queries the HTTP endpoints of real servers. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ServerProcess } from './server-process.js'
import { freePorts } from './ports.js'

export interface HttpResponse {
  readonly status: number
  readonly text: string
  readonly headers: Headers
}

/** Enables the admin server and the metrics endpoint, and returns their ports. Call it before starting the servers. */
export const withHttp = async (
  servers: readonly ServerProcess[],
): Promise<ReadonlyMap<ServerProcess, { readonly admin: number; readonly metrics: number }>> => {
  const ports = await freePorts(2 * servers.length)
  return new Map(
    servers.map((server, index) => {
      const [admin = 0, metrics = 0] = ports.slice(2 * index)
      const lines = [
        ...['admin.enableServer=true', `admin.serverPort=${admin}`, 'admin.serverAddress=127.0.0.1'],
        // Debian's Apache ZooKeeper package does not include this class.
        ...(server.kind === 'zab'
          ? [
              `metricsProvider.className=${PROVIDER}`,
              'metricsProvider.httpHost=127.0.0.1',
              `metricsProvider.httpPort=${metrics}`,
            ]
          : []),
      ]
      const file = join(server.directory, 'zoo.cfg')
      writeFileSync(file, readFileSync(file, 'utf8').replace('admin.enableServer=false', lines.join('\n')))
      return [server, { admin, metrics }] as const
    }),
  )
}

const PROVIDER = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'

const LIMIT_MS = 10_000

export const get = async (
  port: number,
  path: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<HttpResponse> => {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers, signal: AbortSignal.timeout(LIMIT_MS) })
  return { status: response.status, headers: response.headers, text: await response.text() }
}
