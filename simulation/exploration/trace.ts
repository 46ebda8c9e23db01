/** Describes actions and counterexamples in words. */
import * as Zxids from '../../src/core/zxid.js'
import { showMessage } from '../refinement/show.js'
import type { Violation } from '../refinement/violation.js'
import type { Arrival } from './network.js'
import type { Counterexample } from './search.js'
import type { Action } from './state.js'

/** Formats a counterexample as numbered steps, followed by the violation. */
export const showCounterexample = ({ violation, path }: Counterexample<Action, Violation>): string => {
  const width = String(path.length).length
  const steps = path.map((action, index) => `${String(index + 1).padStart(width)}. ${showAction(action)}`)
  const clauses = violation.clauses.length === 0 ? '' : ` (${violation.clauses.join(', ')})`
  return [...steps, `violated: ${violation.id}${clauses}`, `  ${violation.what}`].join('\n')
}

/** Describes one action in a single line. */
export const showAction = (action: Action): string => {
  const server = `server ${action.server}`
  switch (action.kind) {
    case 'Lead':
      return `${server} is elected leader`
    case 'Follow':
      return `${server} starts following server ${action.leader} and connects`
    case 'Finalize':
      return `${server} stops waiting for a better vote`
    case 'Resend':
      return `${server} resends its vote`
    case 'Dial':
      return `${server} connects to server ${action.leader}`
    case 'TimeOut':
    case 'GiveUp':
      return `${server} times out and starts an election`
    case 'Drop':
      return `${server} loses the connection to learner ${action.learner}`
    case 'Submit':
      return `transaction ${action.transaction} is submitted to ${server}`
    case 'Fsync':
      return `${server} syncs ${action.count === 1 ? 'its oldest pending write' : `its ${action.count} oldest pending writes`} to disk`
    case 'Crash':
      return `${server} crashes and restarts, keeping ${action.kept} of its unsynced writes${showPartialWrite(action.entries)}`
    case 'Arrive':
      return `${server} ${showArrival(action.event)}`
    case 'Lose':
      return `${server} loses the connection to server ${action.event.from} and the messages in flight`
  }
}

const showPartialWrite = (entries: number): string =>
  entries === 0
    ? ''
    : ` and the first ${entries === 1 ? 'entry' : `${entries} entries`} that the next one appends or removes`

const showArrival = (event: Arrival): string => {
  const sender = `server ${event.from}`
  switch (event.kind) {
    case 'Connected':
      return `accepts a connection from ${sender}`
    case 'Disconnected':
      return `detects that ${sender} closed the connection`
    case 'Received':
      return `receives ${showMessage(event.message)} from ${sender}`
    case 'Notified': {
      const { state, round, vote } = event.notification
      const history = `epoch ${vote.peerEpoch}, last zxid ${Zxids.show(vote.zxid)}`
      return `receives a notification from ${sender}, ${state} in round ${round}: vote for ${vote.leader} (${history})`
    }
  }
}
