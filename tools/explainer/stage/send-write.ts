/** Sends the user's write to the server that the user has chosen. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { InteractiveRun } from '../run/play.js'
import { lastOf } from '../run/timeline.js'
import type { ServerView } from '../run/view.js'
import type { Player } from './player.js'
import { act, momentsOf, seek, undo } from './player.js'

export interface Refusal {
  readonly player: Player
  readonly reason: string
}

/** The simulated time that the client gets to move. It exceeds its delay before a reconnect, and the handshake. */
const MOVE_MS = 300

const serverOfClient = ({ frames }: InteractiveRun): ServerId | undefined => frames.at(-1)?.clients[0]?.server

/**
 * Connects client 0 to the server, if necessary, and sends a write. If the server does not accept the client, returns
 * the player as it was, and the reason. The write never goes to another server.
 */
export const sendWrite = (player: Player, server: ServerId): Either<Refusal, Player> => {
  // The write belongs to the step on the screen. The next step may be the timeout that ends an isolated leader's term.
  const changed = act(seek(player, player.position), [])
  const { run } = changed
  const writes = run.frames.at(-1)?.writes ?? []
  const target = momentsOf(changed)
    .at(-1)
    ?.view.servers.find(({ id }) => id === server)
  if (serverOfClient(run) !== server) moveClient(run, server)
  if (serverOfClient(run) === server)
    run.perform({ kind: 'request', client: 0, action: { op: 'create', path: `/yours${writes.length + 1}`, value: 0 } })
  if (run.frames.at(-1)?.writes.slice(writes.length).at(-1)?.server === server)
    return right({ ...changed, position: lastOf(run) })
  const reason = `Server ${server} accepted no write at step ${changed.position}${explainRefusal(target)}`
  return left({ player: { ...undo(changed), isPlaying: player.isPlaying }, reason })
}

/** Runs until the client is connected again. If `server` refuses it, that may be to another server, or to none. */
const moveClient = (run: InteractiveRun, server: ServerId): void => {
  const nowMs = (): number => run.frames.at(-1)?.atMs ?? 0
  run.perform({ kind: 'move', client: 0, server })
  const untilMs = nowMs() + MOVE_MS
  while (serverOfClient(run) === undefined && run.next(untilMs - nowMs()));
}

const explainRefusal = (server: ServerView | undefined): string => {
  if (server?.standing === 'down') return ', because it was down. Restart it first.'
  if (server?.isFrozen === true) return ', because it was frozen. Resume it first.'
  if (server?.standing === 'leader' || server?.standing === 'stale-leader')
    return ', because the client could not connect to it. Play on, and try again.'
  return ', because it had no working leader. Play on until it has one.'
}
