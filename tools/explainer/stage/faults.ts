/** The faults and repairs that the stage offers for a server. */
import type { Command } from '../../../model/simulator/command.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerView, View } from '../run/view.js'

export interface ServerAction {
  readonly label: string
  readonly hint: string
  readonly command: Command
}

/** A frozen server stays frozen until the user resumes it, because no run lasts this long. */
const FREEZE_MS = 3_600_000

/** Returns whether the server can send to no other server. */
export const isIsolated = (server: ServerId, { servers, cuts }: View): boolean =>
  servers.every(({ id }) => id === server || cuts.some(({ from, to }) => from === server && to === id))

/** Returns whether the server is neither down nor frozen. */
export const isRunning = ({ standing, isFrozen }: ServerView): boolean => standing !== 'down' && !isFrozen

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
export const actionsFor = ({ id: server, standing, isFrozen }: ServerView, view: View): readonly ServerAction[] => {
  const heal: readonly ServerAction[] = view.cuts.some(({ from, to }) => from === server || to === server)
    ? [{ label: 'Reconnect', hint: 'Repair all links', command: { kind: 'heal' } }]
    : []
  if (standing === 'down')
    return [{ label: 'Restart', hint: 'Start again from its disk', command: { kind: 'restart', server } }, ...heal]
  const isolate: readonly ServerAction[] = isIsolated(server, view)
    ? []
    : [{ label: 'Isolate', hint: 'Cut its network links', command: { kind: 'isolate', server } }]
  return [
    { label: 'Crash', hint: 'Only its disk survives', command: { kind: 'crash', server, loss: 'all' } },
    isFrozen
      ? { label: 'Resume', hint: 'Continue where it stopped', command: { kind: 'repair', server } }
      : { label: 'Freeze', hint: 'Pause the process', command: { kind: 'pause', server, ms: FREEZE_MS } },
    ...isolate,
    ...heal,
  ]
}
