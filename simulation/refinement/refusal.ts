/** Puts a forbidden step into words: what the server did, the guard that is false, and the facts that it has read. */
import { historyOf } from '../../spec/history.js'
import type { Guards, State, Transition, Voters } from '../../spec/state.js'
import { epochOf, promisesTo, serverOf } from '../../spec/state.js'
import { canDecide, isQuorum, votersOf } from '../../spec/voters.js'
import type { ServerId } from '../../src/core/configuration.js'
import * as Quorums from '../../src/core/quorum.js'
import type { Epoch } from '../../src/core/zxid.js'
import { show } from '../../src/core/zxid.js'
import type { Observation } from './observation.js'
import type { Violation } from './violation.js'

/** A step of the specification, and what the real server did. `attempt` completes the sentence "server 1 …". */
export interface Explained extends Transition {
  readonly attempt: string
}

/** A forbidden step, and the first of its guards that is false. */
export interface Refusal extends Violation {
  readonly guard: string
}

/** A step for which a leader needs a quorum. */
type Decision = Observation<'Discovered' | 'Established' | 'Committed'>

/** Returns the name of the first guard that does not hold. */
export const firstFalse = (guards: Guards): string | undefined =>
  Object.keys(guards).find((name) => guards[name] === false)

/** Describes a step whose guard is false because of these facts. */
export const refusalOf = (id: ServerId, step: Explained, guard: string, facts: readonly string[]): Refusal => ({
  id: step.action,
  clauses: step.clauses,
  guard,
  what: `server ${id} ${step.attempt}, but ZAB requires "${guard}" (so far, ${facts.join('; ')})`,
})

/** Like `refusalOf`, but takes the facts from the state before the step, and cites the most specific clause first. */
export const refusalIn = (state: State, id: ServerId, seen: Observation, step: Explained, guard: string): Refusal => {
  const facts = factsOf(state, id, seen)
  if (guard === 'one reconfiguration at a time') return refusalOf(id, { ...step, clauses: ['RECFG-1'] }, guard, facts)
  if (!('among' in seen && guard.startsWith('a quorum'))) return refusalOf(id, step, guard, facts)
  const epoch = decidedEpochOf(seen)
  const history = seen.kind === 'Discovered' ? serverOf(state, id).log : historyOf(state, epoch)
  const { latest, previous } = votersOf(state, epoch, history)
  // The voters before a pending change matter only if the leader has counted a quorum of the new ones.
  const voters =
    previous && isQuorum(latest.quorums, (each) => seen.among.includes(each)) ? [previous, latest] : [latest]
  const refusal = refusalOf(id, step, guard, [`the voters are ${voters.map(showVoters).join(' and ')}`, ...facts])
  // If the leader has counted enough servers, then one of them has not done its part.
  if (canDecide(state, epoch, history, seen.among)) return refusal
  return { ...refusal, clauses: ['QUO-1', ...step.clauses, ...(latest === state.founders ? [] : ['RECFG-3'])] }
}

/** Returns a text such as `{1, 2, 3}`, or `{1, 2, 3} from 1:2` for the voters of a transaction. */
const showVoters = ({ version, quorums }: Voters): string =>
  `{${Quorums.votersOf(quorums).join(', ')}}${version.counter === 0 ? '' : ` from ${show(version)}`}`

const factsOf = (state: State, id: ServerId, seen: Observation): readonly string[] => {
  if ('among' in seen) return seen.among.map((voter) => `server ${voter} ${showSupport(state, id, voter, seen)}`)
  if (seen.kind === 'Delivered' || seen.kind === 'Restored')
    return [`the last commit is ${show(state.committed)}`, showServer(state, id)]
  if (seen.kind === 'Sent') return [showEpoch(state, seen.claim.senderEpoch), showServer(state, id)]
  return [...('epoch' in seen ? [showEpoch(state, seen.epoch)] : []), showServer(state, id)]
}

/** Describes a server's state in the specification. */
export const showServer = (state: State, id: ServerId): string => {
  const { acceptedEpoch, currentEpoch, log, durable, delivered, loss } = serverOf(state, id)
  if (loss?.fence !== undefined) return `server ${id} waits for a commit after ${show(loss.fence)}`
  if (loss !== undefined) return `server ${id} has lost its disk`
  const epochs = `server ${id} has acceptedEpoch ${acceptedEpoch} and currentEpoch ${currentEpoch}`
  return `${epochs}, and has logged ${show(log)}, synced ${show(durable)} and delivered ${show(delivered)}`
}

const showEpoch = (state: State, epoch: Epoch): string => {
  const { leader, initial, committed } = epochOf(state, epoch)
  if (leader === undefined) return `epoch ${epoch} has not started`
  if (committed === undefined) return `epoch ${epoch} has inherited ${show(initial)}, and is not established`
  return `epoch ${epoch} has inherited ${show(initial)}, committed ${show(committed)} and reached ${show(historyOf(state, epoch))}`
}

/** Says what a server that the leader has counted has really promised or acknowledged. */
const showSupport = (state: State, leader: ServerId, id: ServerId, seen: Decision): string => {
  if (seen.kind === 'Discovered') {
    const report = promisesTo(state, leader, seen.epoch).get(id)
    if (report === undefined) return 'has not promised the epoch to this leader'
    return `has promised with currentEpoch ${report.currentEpoch} and last zxid ${show(report.log)}`
  }
  const acked = epochOf(state, decidedEpochOf(seen)).acks.get(id)
  return acked === undefined ? 'has not adopted the epoch' : `has acknowledged up to ${show(acked)}`
}

const decidedEpochOf = (seen: Decision): Epoch => (seen.kind === 'Committed' ? seen.zxid.epoch : seen.epoch)
