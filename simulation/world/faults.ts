/** The names and groups of the faults. ../schedules/faults.ts describes each fault and generates its commands. */
import type { Command } from './command.js'

export const faultGroups = {
  network: ['cut', 'portCut', 'isolation', 'asymmetry', 'partition', 'reset', 'partialReset', 'halfOpen', 'slowLink'],
  process: ['crash', 'crashAtEffect', 'crashAtSync', 'pause', 'olderDisk', 'emptyDisk'],
  disk: ['slowDisk', 'lostRename', 'scatteredWrites', 'flip', 'ioError', 'full'],
  clock: ['drift', 'jump', 'stalledTimers'],
  clients: ['move', 'abruptMove', 'drop', 'watchStorm'],
  operators: ['reconfigure'],
} as const

/**
 * The faults that only whole servers can meet. ../host/schedule/schedule.ts describes their commands, and ../host/operator/runbooks.ts
 * the runbooks. These names need an explanation:
 *
 * - `distantServer` and `steadySlowDisk` slow one server's links or disk for the whole run. Every promise still holds.
 * - `busyLink` narrows links, and fills them with a burst of writes. In the final phase, no server may lose its lease.
 * - `tornSectors` lets a power cut keep any sectors of an unfinished write, and not only a prefix.
 * - `shortSession` adds clients that take locks with any session timeouts, and sometimes reconnect.
 * - `memberCommand` runs `zab member` in an ensemble from `zab init`. Such a schedule edits no line by hand.
 * - `otherTimeouts` gives a server its own timeouts before it restarts. The world does that without a fault of its own.
 * - `revertedDisk` restarts a server from an earlier image of its disk. Unlike with `olderDisk`, recovery sees no loss.
 * - `foreignDisk` gives a server the data of another ensemble, or a copy of a peer's data.
 * - `divergence` changes the digest of a learner's tree in memory, so the learner must discard its history.
 */
export const hostFaultGroups = {
  network: ['slowDns', 'failingDns', 'distantServer', 'busyLink', 'firewall'],
  process: ['shutdown', 'kill'],
  disk: ['steadySlowDisk', 'tornSectors'],
  clients: ['shortSession', 'flood'],
  operators: ['memberCommand', 'otherTimeouts'],
  runbooks: [
    ...(['editId', 'unsafeEdit', 'downgrade', 'moveHosts', 'editVoters', 'replaceVoter'] as const),
    ...(['clone', 'migrate', 'acceptLoss', 'restore', 'skipSync'] as const),
  ],
  damage: [
    ...(['zeroedBlock', 'shortenedFile', 'emptiedFile', 'deletedFile', 'flippedBit', 'unreadableFile'] as const),
    ...(['liveDamage', 'multipleDamage', 'oldFileDamage', 'configurationDamage', 'foreignDisk', 'divergence'] as const),
    'revertedDisk',
  ],
} as const

/** A fault of either level of simulation. */
export type AnyFault = FaultName | (typeof hostFaultGroups)[keyof typeof hostFaultGroups][number]

export type FaultName = (typeof faultGroups)[keyof typeof faultGroups][number]

export const faultNames: readonly FaultName[] = Object.values(faultGroups).flat()

/** The faults that whole servers can meet: their own, and those that they share with the world. */
export const hostFaultNames: readonly AnyFault[] = [
  ...(['cut', 'portCut', 'isolation', 'asymmetry', 'partition', 'reset', 'slowLink', 'drop'] as const),
  ...(['crash', 'crashAtEffect', 'pause', 'emptyDisk', 'slowDisk', 'ioError', 'full', 'reconfigure'] as const),
  ...Object.values(hostFaultGroups).flat(),
]

/**
 * On whole servers, these faults only vary a stop or a damaged file. Alone, they inject nothing. Select `tornSectors`
 * together with `crash` and `crashAtEffect`, and `otherTimeouts` with any stop. The last four extend a kind of damage, such as `shortenedFile`, to a
 * running server, several files, older files or the configuration.
 */
export const hostFaultModifiers: readonly AnyFault[] = [
  'crashAtEffect',
  'tornSectors',
  'otherTimeouts',
  'liveDamage',
  'multipleDamage',
  'oldFileDamage',
  'configurationDamage',
]

/** Returns the fault type that a command injects, or undefined for requests, repairs and scheduling commands. */
export const faultOf = (command: Command): FaultName | undefined => {
  switch (command.kind) {
    case 'cut':
      return command.port === undefined ? 'cut' : 'portCut'
    case 'isolate':
      return command.direction === undefined ? 'isolation' : 'asymmetry'
    case 'reset':
      return command.partial === true ? 'partialReset' : 'reset'
    case 'crash':
      return crashOf(command)
    case 'shutDown':
      return 'crash'
    case 'crashAtWrite':
      return 'crashAtEffect'
    case 'disorder':
      return 'slowLink'
    case 'replaceDisk':
      return command.lost === undefined ? 'emptyDisk' : 'olderDisk'
    case 'failDisk':
      return command.error === 'EIO' ? 'ioError' : 'full'
    case 'stallTimers':
      return 'stalledTimers'
    case 'move':
      return command.abrupt === true ? 'abruptMove' : 'move'
    case 'storm':
      return 'watchStorm'
    case 'partition':
    case 'slowLink':
    case 'halfOpen':
    case 'pause':
    case 'slowDisk':
    case 'flip':
    case 'drift':
    case 'jump':
    case 'drop':
    case 'reconfigure':
      return command.kind
    case 'advance':
    case 'next':
    case 'arrive':
    case 'delay':
    case 'lose':
    case 'flush':
    case 'fire':
    case 'request':
    case 'cache':
    case 'rawConnect':
    case 'rawSend':
    case 'restart':
    case 'setTimeouts':
    case 'heal':
    case 'repair':
      return undefined
  }
}

/** Returns the fault type of a crash. If the crash has several options, the rarest option determines the type. */
const crashOf = ({ effect, at, loss }: Extract<Command, { readonly kind: 'crash' }>): FaultName => {
  if (loss === 'scattered') return 'scatteredWrites'
  if (at !== undefined) return at === 'rename' ? 'lostRename' : 'crashAtSync'
  return effect === undefined ? 'crash' : 'crashAtEffect'
}

/** Returns a predicate that rejects commands whose fault type is not in `faults`. */
export const isAllowed = (faults: readonly FaultName[]): ((command: Command) => boolean) => {
  const allowed = new Set(faults)
  return (command) => {
    const fault = faultOf(command)
    return fault === undefined || allowed.has(fault)
  }
}
