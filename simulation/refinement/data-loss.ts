/**
 * The rules for an incomplete server (ELEC-10), while the run is checked against the protocol.
 *
 * A voter performs `loseDisk` and `rejoin` when it sends ACKEPOCH. Until then, the other servers cannot tell its loss
 * from a crash. Its writes and its state machine stutter until its currentEpoch is durable, and then are `recover`.
 *
 * No quorum relies on the disk of an observer or a joiner. In the protocol, it therefore keeps its former log and
 * promises. Its recovery is an ordinary SNAP, which suits every learner.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { DurableState } from '../../src/core/effect.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Change } from '../../spec/logic/structure.js'
import { applyChange } from '../../spec/logic/structure.js'
import * as Symbols from '../../spec/protocol/symbols.js'
import type { AbstractSystem } from './abstract-system.js'
import { lastZxidOn, logOf } from './disk.js'
import type { Observation } from './mapping.js'
import { applyObservation } from './mapping.js'

/** The state that the abstract system needs if the run continues on it before the server has recovered. */
export interface Loss {
  /** The changes that restore the log, which `loseDisk` erases. */
  readonly formerLog: readonly Change[]
  /** The observations that stutter in the protocol, but are actions of the abstract system. */
  readonly deferred: Observation[]
}

/** Returns the record for a server that has just lost data. */
export const lossOf = ({ reader }: AbstractSystem, server: ServerId): Loss => {
  const node = reader.nodeOf(server)
  const formerLog = [Symbols.log, Symbols.durable].flatMap(({ symbol }) =>
    reader.rowOf({ symbol }, node).map((id): Change => ({ kind: 'Relation', symbol, ids: [node, id], value: 1 })),
  )
  return { formerLog, deferred: [] }
}

/** Returns whether a voter has made a promise since its loss. Otherwise a restored disk makes the loss a mere crash. */
export const hasPromisedSince = ({ deferred }: Loss): boolean => deferred.some(({ kind }) => kind === 'Promised')

/** Puts the server into the state that it would have if the run had been on the abstract system since the loss. */
export const undoLoss = (system: AbstractSystem, server: ServerId, { formerLog, deferred }: Loss): void => {
  for (const change of formerLog) applyChange(system.universe.structure, change)
  for (const observation of deferred) applyObservation(system, server, observation)
}

/** The protocol applies an observation, ignores it, defers it (see `Loss`), or does not describe it. */
export type Treatment = 'Apply' | 'Ignore' | 'Defer' | 'Leave'

/** Returns how the protocol treats an observation of an incomplete server. */
export const treatmentOf = ({ reader }: AbstractSystem, server: ServerId, observation: Observation): Treatment => {
  const node = reader.nodeOf(server)
  switch (observation.kind) {
    case 'Promised':
      // ELEC-10.3: the server leads.
      if (observation.leader === server) return 'Leave'
      if (reader.isVoter(node)) return 'Defer'
      // The former promises of an observer exclude a lower epoch.
      return observation.epoch < reader.lastEpochOf(Symbols.acceptedEpoch, node) ? 'Leave' : 'Apply'
    // ELEC-10.3: with any other zxid, the server supports the leader.
    case 'Joined':
      return Zxids.equals(observation.zxid, Zxids.UNTRUSTED) ? 'Apply' : 'Leave'
    case 'Sent':
      return observation.claim.predicate.startsWith('ACKEPOCH') ? 'Ignore' : 'Apply'
    case 'Delivered':
    case 'Restored':
      return 'Defer'
    default:
      return isAboutLog(observation) ? 'Ignore' : 'Apply'
  }
}

const ABOUT_LOG: ReadonlySet<Observation['kind']> = new Set([
  'Logged',
  'Truncated',
  'Replaced',
  'Flushed',
  'HasLog',
  'HasEpochs',
  'Sent',
])

/** Returns whether the observation concerns the real log, which neither system tracks for an incomplete server. */
export const isAboutLog = ({ kind }: Observation): boolean => ABOUT_LOG.has(kind)

/** Returns the observations for all writes of a server that has just become complete, from its disk. */
export const observeCatchUp = (disk: DurableState<unknown>): readonly Observation[] => [
  { kind: 'Replaced', epoch: disk.currentEpoch, zxid: lastZxidOn(disk) },
  { kind: 'Delivered', zxid: disk.base, entries: [], hasSnapshot: true },
  { kind: 'HasLog', log: logOf(disk) },
]
