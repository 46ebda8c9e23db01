/** The words that the stage and the details share. Each key is a CSS class, a timer or a simulator command. */
import type { Command } from '../../../simulation/world/command.js'
import { showCommand } from '../../../simulation/world/command.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Frame } from './frame.js'
import type { ServerStatus } from './status.js'

/** The state of a server. */
export const STATUS_LABELS: Readonly<Record<ServerStatus | 'frozen', string>> = {
  down: 'crashed',
  frozen: 'frozen',
  looking: 'looking',
  candidate: 'candidate',
  leader: 'leader',
  'stale-leader': 'no quorum',
  joining: 'joining',
  follower: 'follower',
  observer: 'observer',
}

/** The progress of a log entry on one server, in order. */
export const PROGRESS = {
  unsynced: 'in memory',
  stored: 'on disk',
  committed: 'committed',
  known: 'committed, and the server knows it',
} as const

/** A timeout while it runs down, and when it has expired. */
export const TIMEOUTS = {
  liveness: { running: 'timeout in', expired: 'timed out' },
  'phase.limit': { running: 'timeout in', expired: 'timed out' },
  'election.finalize': { running: 'vote ends in', expired: 'vote ended' },
} as const

/** The faults and repairs that the user can choose for a server. */
export const FAULTS = {
  crash: { label: 'Crash', hint: 'Only its disk survives' },
  restart: { label: 'Restart', hint: 'Start again from its disk' },
  pause: { label: 'Freeze', hint: 'Suspend the process' },
  repair: { label: 'Resume', hint: 'Continue where it stopped' },
  isolate: { label: 'Isolate', hint: 'Cut its network links' },
  heal: { label: 'Reconnect', hint: 'Repair all links' },
} as const

/** A frozen server stays frozen until the user resumes it, because no run lasts this long. */
export const FREEZE_MS = 3_600_000

/** Joins words as "a, b and c". */
export const conjunction = new Intl.ListFormat('en-GB')

/** Formats ids as "server 1" or "servers 1 and 2". */
export const showServers = (ids: readonly ServerId[]): string =>
  `${ids.length === 1 ? 'server' : 'servers'} ${conjunction.format(ids.toSorted((a, b) => a - b).map(String))}`

/** Converts the first letter to upper case. */
export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** Describes a command that follows the frame `before`. The stage's words replace the simulator's notation. */
export const describeCommand = (command: Command, before: Frame | undefined): string => {
  if (command.kind === 'heal') return `${FAULTS.heal.label} all servers`
  if (command.kind === 'partition') return `${FAULTS.isolate.label} ${showServers(command.group)} from the others`
  if (command.kind === 'cut') {
    const where = command.port === undefined ? '' : ` on the ${command.port} port`
    return `Messages from ${command.from} to ${command.to} are blocked${where}`
  }
  if (command.kind === 'pause')
    return `${FAULTS.pause.label} server ${command.server}${command.ms === FREEZE_MS ? '' : ` for ${command.ms} ms`}`
  // The simulator also repairs disks and clocks with this command.
  if (command.kind === 'repair')
    return before?.servers.some(({ id, isPaused }) => id === command.server && isPaused) === true
      ? `${FAULTS.repair.label} server ${command.server}`
      : `The disk and the clock of server ${command.server} work normally`
  // A crash with `at` or `effect` happens later, if at all.
  if (command.kind === 'crash' && (command.at ?? command.effect) !== undefined) return `Plan to ${showCommand(command)}`
  return capitalize(showCommand(command).replace(/(\d{1,9}) → (\d{1,9})/, 'from $1 to $2'))
}
