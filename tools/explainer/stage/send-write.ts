/** Sends the user's write to the server that the user has chosen. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { InteractiveRun } from '../run/play.js'
import { lastOf } from '../run/timeline.js'
import type { View } from '../run/view.js'
import { isRunning } from './faults.js'
import type { Player } from './player.js'
import { act, isAtPresent, momentsOf, seek, undo } from './player.js'

export interface Refusal {
  readonly player: Player
  readonly reason: string
}

/** The simulated time that the client gets to move. It exceeds its delay before a reconnect, and the handshake. */
const MOVE_MS = 300

const serverOfClient = ({ frames }: InteractiveRun): ServerId | undefined => frames.at(-1)?.clients[0]?.server

/**
 * Connects client 0 to the server, if necessary, and sends a write. If the server does not accept the client, returns
 * the run as it was, and the reason. If the server only lacks a leader, the write then waits for `sendWaiting`. It never
 * goes to another server.
 */
export const sendWrite = (player: Player, server: ServerId): Either<Refusal, Player> => {
  // The write belongs to the step on the screen. The next step may be the timeout that ends an isolated leader's term.
  const changed = act(seek(player, player.position), [])
  const { run } = changed
  const writes = run.frames.at(-1)?.writes ?? []
  const obstacle = obstacleOf(server, momentsOf(changed).at(-1)?.view)
  if (serverOfClient(run) !== server) moveClient(run, server)
  if (serverOfClient(run) === server)
    run.perform({ kind: 'request', client: 0, action: { op: 'create', path: `/yours${writes.length + 1}`, value: 0 } })
  if (run.frames.at(-1)?.writes.slice(writes.length).at(-1)?.server === server)
    return right({ ...changed, position: lastOf(run) })
  const before = undo(changed)
  const after = obstacle === 'leaderless' ? { ...act(before, []), waiting: [...player.waiting, server] } : before
  const reason = `Server ${server} accepted no write at step ${changed.position}, because ${REASONS[obstacle]}`
  return left({ player: { ...after, isPlaying: player.isPlaying }, reason })
}

/** Sends the oldest waiting write whose server has a working leader by now. Returns undefined if there is none. */
export const sendWaiting = (player: Player): Either<Refusal, Player> | undefined => {
  const { waiting, position } = player
  const view = momentsOf(player)[position]?.view
  const server = isAtPresent(player) ? waiting.find((id) => hasWorkingLeader(id, view)) : undefined
  return server === undefined
    ? undefined
    : sendWrite({ ...player, waiting: waiting.toSpliced(waiting.indexOf(server), 1) }, server)
}

/** Runs until the client is connected again. If `server` refuses it, that may be to another server, or to none. */
const moveClient = (run: InteractiveRun, server: ServerId): void => {
  const nowMs = (): number => run.frames.at(-1)?.atMs ?? 0
  run.perform({ kind: 'move', client: 0, server })
  const untilMs = nowMs() + MOVE_MS
  while (serverOfClient(run) === undefined && run.next(untilMs - nowMs()));
}

/** Returns whether a server runs, and is or can reach a leader that has a majority. */
const hasWorkingLeader = (id: ServerId, view: View | undefined): boolean => {
  const running = view?.servers.filter(isRunning) ?? []
  const server = running.find((each) => each.id === id && each.phase === 'Broadcasting')
  const leader = running.find((each) => String(each.id) === server?.leader && each.status === 'leader')?.id
  const isCut = view?.cuts.some(({ from, to }) => (from === id && to === leader) || (from === leader && to === id))
  return leader !== undefined && isCut === false
}

const REASONS = {
  down: 'it was down. Restart it first.',
  frozen: 'it was frozen. Resume it first.',
  unreachable: 'the client could not connect to it. Play on, and try again.',
  leaderless: 'it had no working leader. The write waits for one.',
} as const

const obstacleOf = (id: ServerId, view: View | undefined): keyof typeof REASONS => {
  const server = view?.servers.find((each) => each.id === id)
  if (server?.status === 'down') return 'down'
  if (server?.isFrozen === true) return 'frozen'
  return server?.status === 'stale-leader' || hasWorkingLeader(id, view) ? 'unreachable' : 'leaderless'
}
