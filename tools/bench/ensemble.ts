/**
 * Runs a local ensemble for a benchmark. Each server has its own process and directory.
 *
 * A *contender* is a server implementation to benchmark.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import type { Address } from '../../src/addresses/host-port.js'
import { prepareDirectory } from '../../src/launcher/node/directory.js'
import { LaunchedServer } from '../../src/launcher/node/launched-server.js'
import type { ZooCfgValues } from '../../src/launcher/plan.js'
import { loopbackSpecs, PORTS_PER_SERVER } from '../../src/launcher/plan.js'
import { reserveRange } from '../../src/launcher/node/ports.js'
import type { ServerStatus } from '../../src/launcher/node/readiness.js'
import { awaitStatuses, exitError } from '../../src/launcher/node/readiness.js'
import { planEnsemble } from '../local/layout.js'
import type { BenchOptions, Contender } from './options.js'
import { writeUntil } from './probe.js'

const SERVE_LIMIT_MS = 60_000
const POLL_INTERVAL_MS = 100
/**
 * A follower that is catching up is polled more often, because the interval limits the precision of the measurement.
 */
const CATCH_UP_POLL_INTERVAL_MS = 20
const STOP_LIMIT_MS = 20_000

export interface Ensemble {
  readonly contender: Contender
  readonly servers: readonly LaunchedServer[]
}

/**
 * Starts an ensemble of the configured size in a new folder of `parent`, and passes it to `use` without waiting for it
 * to serve. Afterwards, stops the servers and removes their data. Rejects if too few ports are free.
 */
export const withEnsemble = async <A>(
  contender: Contender,
  { firstPort, observers, servers: voters }: BenchOptions,
  parent: string,
  use: (ensemble: Ensemble) => Promise<A>,
  settings: ZooCfgValues = {},
): Promise<A> => {
  const portCount = PORTS_PER_SERVER * (voters + observers)
  const range = await reserveRange(firstPort, portCount, portCount)
  if (range === undefined) throw new Error(`too few free ports at or above ${firstPort}. Choose a lower --port.`)
  const directory = mkdtempSync(path.join(parent, 'ensemble-'))
  const specs = loopbackSpecs(voters + observers, range.ports, (id) => id <= voters)
  const servers = planEnsemble(specs, directory, settings).map((plan) => {
    prepareDirectory(plan)
    const name = `${contender.name} server ${plan.id}`
    return new LaunchedServer(plan, { command: contender.command, name, workingDirectory: plan.directory })
  })
  try {
    for (const server of servers) server.start()
    return await use({ contender, servers })
  } finally {
    await Promise.all(servers.map((server) => server.terminate(STOP_LIMIT_MS)))
    range.release()
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Returns the process id of each server. */
export const pidsOf = ({ servers }: Ensemble): readonly number[] => servers.map(({ pid }) => pid)

/** Returns the client address of each server. */
export const addressesOf = ({ servers }: Ensemble): readonly Address[] => servers.map(({ location }) => location.client)

/** Waits until every server is serving and returns the leader. Rejects on timeout or if a server exits. */
export const awaitLeader = (
  { servers }: Ensemble,
  stop: AbortSignal,
  limitMs = SERVE_LIMIT_MS,
): Promise<LaunchedServer> =>
  awaitStatuses(servers, { limitMs, intervalMs: POLL_INTERVAL_MS, stop }, (statuses) => leaderAmong(servers, statuses))

/**
 * Returns the leader if all servers responded and exactly one is leading. A paused leader briefly reports its old mode
 * after it resumes.
 */
export const leaderAmong = <S>(
  servers: readonly S[],
  responses: readonly (ServerStatus | undefined)[],
): S | undefined => {
  const leaders = servers.filter((_, index) => ['leader', 'standalone'].includes(responses[index]?.mode ?? ''))
  return responses.includes(undefined) || leaders.length > 1 ? undefined : leaders[0]
}

/** Waits until every server is serving and has applied `zxid`. Rejects on timeout or if a server exits. */
export const awaitZxid = ({ servers }: Ensemble, zxid: bigint, stop: AbortSignal, limitMs: number): Promise<true> =>
  awaitStatuses(servers, { limitMs, intervalMs: CATCH_UP_POLL_INTERVAL_MS, stop }, (statuses) =>
    statuses.every((status) => status !== undefined && status.zxid >= zxid) ? true : undefined,
  )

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
