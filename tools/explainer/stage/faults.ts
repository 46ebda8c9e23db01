/** The faults and repairs that the stage offers for a server. */
import type { Command } from '../../../simulation/world/command.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerView, View } from '../run/view.js'
import { FAULTS, FREEZE_MS } from '../run/vocabulary.js'

export interface ServerAction {
  readonly label: string
  readonly hint: string
  readonly command: Command
}

/** Returns whether the server can send to no other server. */
export const isIsolated = (server: ServerId, { servers, cuts }: View): boolean =>
  servers.every(({ id }) => id === server || cuts.some(({ from, to }) => from === server && to === id))

/** Returns whether the server is neither down nor frozen. */
export const isRunning = ({ status, isFrozen }: ServerView): boolean => status !== 'down' && !isFrozen

/** Returns whether some running server has working links to a majority of running servers, including itself. */
export const canFormMajority = ({ servers, cuts }: View): boolean => {
  const running = servers.filter(isRunning).map(({ id }) => id)
  const isCut = (one: ServerId, other: ServerId): boolean => cuts.some(({ from, to }) => from === one && to === other)
  return running.some(
    (id) =>
      2 * running.filter((other) => other === id || !(isCut(id, other) || isCut(other, id))).length > servers.length,
  )
}

/** Returns the actions that apply to a server in its current state. */
export const actionsFor = ({ id: server, status, isFrozen }: ServerView, view: View): readonly ServerAction[] => {
  const heal = view.cuts.some(({ from, to }) => from === server || to === server) ? [actionOf({ kind: 'heal' })] : []
  if (status === 'down') return [actionOf({ kind: 'restart', server }), ...heal]
  return [
    actionOf({ kind: 'crash', server, loss: 'all' }),
    actionOf(isFrozen ? { kind: 'repair', server } : { kind: 'pause', server, ms: FREEZE_MS }),
    ...(isIsolated(server, view) ? [] : [actionOf({ kind: 'isolate', server })]),
    ...heal,
  ]
}

const actionOf = (command: Extract<Command, { readonly kind: keyof typeof FAULTS }>): ServerAction => ({
  ...FAULTS[command.kind],
  command,
})
