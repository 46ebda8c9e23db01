/**
 * Follows each write of the user until client 0 has sent it. From then on, `fates.ts` follows it.
 *
 * A write goes only to the server that the user has chosen. It waits while that server can still find a leader, and
 * otherwise the client gives it up. Each stage of the sending is a step of the run, so the page skips nothing.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ClientWrite } from '../run/frame.js'
import type { InteractiveRun } from '../run/play.js'
import { create } from '../run/presets/script.js'
import type { View } from '../run/view.js'
import type { Unsent } from './fates.js'
import { isRunning } from './faults.js'
import type { Moment } from './narration.js'
import { numberOf, pathOf } from './user-paths.js'

export interface UserWrite {
  /** The number in the path of the node. It is unique in a run. */
  readonly number: number
  readonly server: ServerId
  /** The step at which the user asked for the write. */
  readonly askedAt: number
}

/** The frames of a run, and the moment of each. */
export interface Past {
  readonly frames: InteractiveRun['frames']
  readonly moments: readonly Moment[]
}

/** Appends a write, whose number is above those of `earlier` and of all that are `sent`. */
export const addUserWrite = (
  earlier: readonly UserWrite[],
  sent: readonly ClientWrite[],
  write: Omit<UserWrite, 'number'>,
): readonly UserWrite[] => {
  const numbers = [...earlier.map(({ number }) => number), ...sent.map((each) => numberOf(each) ?? 0)]
  return [...earlier, { ...write, number: 1 + numbers.reduce((one, other) => Math.max(one, other), 0) }]
}

/** The number of attempts to connect, after which the client gives a write up. */
const MAX_MOVES = 3

/** Returns the fate of a write at a step since `askedAt`, or undefined if the client has sent it. */
export const unsentAt = (write: UserWrite, { frames, moments }: Past, position: number): Unsent | undefined => {
  const { number, server, askedAt } = write
  if (moments[position]?.view.writes.some((sent) => numberOf(sent) === number) !== false) return undefined
  let fate: Unsent | undefined
  let moves = 0
  for (const { view } of moments.slice(askedAt, position + 1)) {
    const command = frames[view.position]?.command
    if (view.clients[0]?.server === server) moves = 0
    else if (command?.kind === 'move' && command.server === server) moves += 1
    fate = moves > MAX_MOVES ? { kind: 'unproposed', cause: 'unreachable' } : prospectOf(server, view)
    if (fate.kind === 'unproposed') break
  }
  return fate
}

/** Returns what a write for this server can expect now. */
const prospectOf = (id: ServerId, view: View): Unsent => {
  const server = view.servers.find((each) => each.id === id)
  if (server === undefined || server.status === 'down') return { kind: 'unproposed', cause: 'down' }
  if (server.isFrozen) return { kind: 'unproposed', cause: 'frozen' }
  const isStale = server.status === 'stale-leader'
  if (isStale ? server.hasLease : hasWorkingLeader(id, view)) return { kind: 'waiting', for: 'connection' }
  if (server.canReachQuorum) return { kind: 'waiting', for: 'leader' }
  return { kind: 'unproposed', cause: isStale ? 'timed-out' : 'minority' }
}

/** Returns whether a server runs, and is or can reach a leader that has a majority. */
export const hasWorkingLeader = (id: ServerId | undefined, { servers, cuts }: View): boolean => {
  const running = servers.filter(isRunning)
  const server = running.find((each) => each.id === id && each.phase === 'Broadcasting')
  const leader = running.find((each) => String(each.id) === server?.leader && each.status === 'leader')?.id
  const isCut = cuts.some(({ from, to }) => (from === id && to === leader) || (from === leader && to === id))
  return leader !== undefined && !isCut
}

/** Returns whether the write needs only a connection to its server. */
export const isDue = (write: UserWrite, past: Past, position: number): boolean => {
  const fate = unsentAt(write, past, position)
  return fate?.kind === 'waiting' && fate.for === 'connection'
}

/** The simulated time that the client gets to move. It exceeds its delay before a reconnect, and the handshake. */
const MOVE_MS = 300
/** A pending write that shows no progress for this long is stuck, and no longer keeps the client at its server. */
const STUCK_MS = 50

/** Adds the next step towards sending a write that is due: the request, a move of the client, or an event. */
export const advanceWrite = (run: InteractiveRun, write: UserWrite): void => {
  const { server } = write
  const { atMs = 0, clients = [], writes = [] } = run.frames.at(-1) ?? {}
  const connectedTo = clients[0]?.server
  if (connectedTo === server) return run.perform(create(0, pathOf(write.number)))
  // A move would cost the client the response to its pending write.
  if (writes.some(({ outcome }) => outcome === 'pending') && run.next(STUCK_MS)) return
  const move = run.frames.findLast(({ command }) => command?.kind === 'move')
  const isMoving = connectedTo === undefined && move?.command?.kind === 'move' && move.command.server === server
  if (!isMoving || !run.next(move.atMs + MOVE_MS - atMs)) run.perform({ kind: 'move', client: 0, server })
}
