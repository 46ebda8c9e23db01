/**
 * Runs a local ensemble for a benchmark. Each server has its own process and directory.
 *
 * A *contender* is a server implementation to benchmark.
 */
import { rmSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Address } from '../../src/service/configuration/host.js'
import { makeDirectorySync } from '../../src/shell/storage/make-directory.js'
import { fourLetter } from '../../src/shell/client/four-letter.js'
import { lastLogLines } from '../local/child.js'
import { prepareDirectory } from '../local/directories.js'
import type { Ports, ServerPlan } from '../local/layout.js'
import { planEnsemble } from '../local/layout.js'
import { choosePorts, isPortFree } from '../local/ports.js'
import type { Contender } from './options.js'
import type { ServerProcess } from './server-process.js'
import { startServerProcess } from './server-process.js'

const SERVE_LIMIT_MS = 60_000
const STATUS_TIMEOUT_MS = 2000
const POLL_INTERVAL_MS = 100
/**
 * A follower that is catching up is polled more often, because the interval limits the precision of the measurement.
 */
const CATCH_UP_POLL_INTERVAL_MS = 20
const STOP_LIMIT_MS = 20_000

export interface BenchServer {
  readonly plan: ServerPlan
  readonly process: ServerProcess
}

export interface Ensemble {
  readonly contender: Contender
  readonly directory: string
  /** A restart replaces the server's entry. */
  servers: readonly BenchServer[]
}

/** The fields of a `srvr` response that the benchmark uses. */
export interface ServerStatus {
  readonly mode: string
  readonly zxid: bigint
}

/**
 * Starts `count` voters plus the observers, without waiting for them to serve. `directory` must be empty or absent.
 * `settings` are extra lines for every zoo.cfg. Rejects if a process cannot start.
 */
export const startEnsemble = async (
  contender: Contender,
  count: number,
  firstPort: number,
  directory: string,
  settings: readonly string[],
  observers: number,
): Promise<Ensemble> => {
  const ports = await findPorts(firstPort, count + observers)
  const extraLines = settings.map((line) => `${line}\n`).join('')
  const plans = planEnsemble(count, ports, directory, (parent, name) => path.join(parent, name)).map((plan) => ({
    ...plan,
    zooCfg: `${plan.zooCfg}${extraLines}`,
  }))
  makeDirectorySync(directory)
  for (const plan of plans) prepareDirectory(plan)
  const ensemble: Ensemble = { contender, directory, servers: [] }
  try {
    for (const plan of plans)
      ensemble.servers = [...ensemble.servers, { plan, process: await startServerProcess(plan, contender) }]
  } catch (error) {
    await stopEnsemble(ensemble)
    throw error
  }
  return ensemble
}

/** Finds a client, a quorum and an election port for each of `count` servers. Rejects if too few ports are free. */
const findPorts = async (firstPort: number, count: number): Promise<Ports> => {
  const ports = await choosePorts(firstPort, 3 * count, new Set(), isPortFree)
  if (ports === undefined) throw new Error(`too few free ports at or above ${firstPort}. Choose a lower --port.`)
  return { client: ports.slice(0, count), quorum: ports.slice(count, 2 * count), election: ports.slice(2 * count) }
}

/** Restarts an exited server with its existing data. */
export const restart = async (ensemble: Ensemble, server: BenchServer): Promise<void> => {
  const restarted = { plan: server.plan, process: await startServerProcess(server.plan, ensemble.contender) }
  ensemble.servers = ensemble.servers.map((one) => (one === server ? restarted : one))
}

/** Returns the process id of each server. */
export const pidsOf = ({ servers }: Ensemble): readonly number[] => servers.map(({ process }) => process.pid)

/** Returns the client address of each server. */
export const addressesOf = ({ servers }: Ensemble): readonly Address[] => servers.map(({ plan }) => plan.client)

/** Returns the server's mode and zxid, or undefined if it is unreachable or not serving. */
export const queryStatus = async ({ plan }: BenchServer): Promise<ServerStatus | undefined> => {
  const response = await fourLetter(plan.client, 'srvr', STATUS_TIMEOUT_MS)
  if (response._tag === 'Left') return undefined
  const mode = /^Mode: (\w+)/m.exec(response.right)?.[1]
  const zxid = /^Zxid: (0x[0-9a-f]+)/im.exec(response.right)?.[1]
  return mode === undefined || zxid === undefined ? undefined : { mode, zxid: BigInt(zxid) }
}

/** Waits until every server is serving and returns the leader. Rejects on timeout or if a server exits. */
export const awaitLeader = (ensemble: Ensemble, stop: AbortSignal, limitMs = SERVE_LIMIT_MS): Promise<BenchServer> =>
  poll(ensemble, stop, limitMs, POLL_INTERVAL_MS, async () =>
    leaderAmong(ensemble.servers, await Promise.all(ensemble.servers.map(queryStatus))),
  )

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
export const awaitZxid = (ensemble: Ensemble, zxid: bigint, stop: AbortSignal, limitMs: number): Promise<true> =>
  poll(ensemble, stop, limitMs, CATCH_UP_POLL_INTERVAL_MS, async () => {
    const responses = await Promise.all(ensemble.servers.map(queryStatus))
    // `poll` retries on undefined, so false must become undefined.
    return responses.every((response) => response !== undefined && response.zxid >= zxid) || undefined
  })

/** Calls `probe` until it returns a value. Rejects on timeout or if a server exits. */
const poll = async <A>(
  ensemble: Ensemble,
  stop: AbortSignal,
  limitMs: number,
  pauseMs: number,
  probe: () => Promise<A | undefined>,
): Promise<A> => {
  const deadline = performance.now() + limitMs
  while (performance.now() < deadline) {
    const dead = ensemble.servers.find(({ process }) => !process.isRunning())
    if (dead !== undefined) throw new Error(describeExit(ensemble, dead))
    const found = await probe()
    if (found !== undefined) return found
    await sleep(pauseMs, undefined, { signal: stop })
  }
  throw new Error(`${ensemble.contender.name}: some servers are not ready after ${limitMs / 1000} s`)
}

/**
 * Returns an error message that quotes the last log lines of an exited server. The server's directory must still exist.
 */
export const describeExit = ({ contender }: Ensemble, { plan }: BenchServer): string =>
  [`${contender.name}: server ${plan.id} exited:`, ...lastLogLines(plan).map((line) => `  | ${line}`)].join('\n')

/** Stops the servers with SIGTERM, or SIGKILL after a timeout, and removes their data. */
export const stopEnsemble = async (ensemble: Ensemble): Promise<void> => {
  for (const { process } of ensemble.servers) process.signal('SIGTERM')
  const timer = setTimeout(() => {
    for (const { process } of ensemble.servers) process.signal('SIGKILL')
  }, STOP_LIMIT_MS)
  await Promise.all(ensemble.servers.map(({ process }) => process.ended))
  clearTimeout(timer)
  rmSync(ensemble.directory, { recursive: true, force: true })
}
