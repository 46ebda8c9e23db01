/** Waits for launched servers to serve clients. */
import { setTimeout as sleep } from 'node:timers/promises'
import { fourLetter } from '../../client/shell/four-letter.js'
import { plaintext } from '../../transport/node/network.js'
import type { LaunchedServer } from './launched-server.js'
import { showExit } from './launched-server.js'

/** A paused server must not block a polling loop for long. */
const STATUS_TIMEOUT_MS = 2000

/** Two fields of a `srvr` response. */
export interface ServerStatus {
  /** `leader`, `follower`, `observer` or `standalone`. */
  readonly mode: string
  readonly zxid: bigint
}

/** Returns the server's mode and last applied zxid, or undefined if it is unreachable, read-only or not serving. */
export const queryStatus = async (server: LaunchedServer): Promise<ServerStatus | undefined> => {
  if (!server.isRunning()) return undefined
  const response = await fourLetter(server.location.client, 'srvr', STATUS_TIMEOUT_MS, plaintext.dial)
  if (response._tag === 'Left') return undefined
  const mode = /^Mode: (\w+)$/m.exec(response.right)?.[1]
  const zxid = /^Zxid: (0x[0-9a-f]+)/im.exec(response.right)?.[1]
  return mode === undefined || zxid === undefined ? undefined : { mode, zxid: BigInt(zxid) }
}

export interface Polling {
  readonly limitMs: number
  readonly intervalMs: number
  readonly stop?: AbortSignal
}

/** Polls the servers until `find` returns a value. Rejects on timeout, on a stop request or if a server exits. */
export const awaitStatuses = async <A>(
  servers: readonly LaunchedServer[],
  { limitMs, intervalMs, stop }: Polling,
  find: (statuses: readonly (ServerStatus | undefined)[]) => A | undefined,
): Promise<A> => {
  const deadlineMs = performance.now() + limitMs
  while (performance.now() < deadlineMs) {
    const exited = servers.find((server) => !server.isRunning())
    if (exited !== undefined) throw await exitError(exited)
    const found = find(await Promise.all(servers.map(queryStatus)))
    if (found !== undefined) return found
    await sleep(intervalMs, undefined, { signal: stop })
  }
  throw new Error(`timed out after ${limitMs} ms waiting for ${servers.map(({ name }) => name).join(', ')} to be ready`)
}

/** Waits for the server to exit, and returns an error that quotes its last log lines. */
export const exitError = async (server: LaunchedServer): Promise<Error> => {
  const heading = `${server.name} exited (${showExit(await server.ended)})`
  return new Error([heading, ...server.lastLogLines().map((line) => `  | ${line}`)].join('\n'))
}
