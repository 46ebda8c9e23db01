/** Formats counterexample traces. */
import type { Notification } from '../../../src/core/message.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Transition } from './transition.js'
import type { Violation } from '../../refinement/violation.js'
import type { Counterexample } from '../engine/search.js'
import { showConfiguration, showMessage, showServers } from '../../refinement/show.js'

/** Formats a counterexample as numbered steps, followed by the violation. A heading precedes the step with its index. */
export const showCounterexample = (
  { violation, path }: Counterexample<Transition, Violation>,
  headings: readonly (readonly [index: number, heading: string])[] = [],
): string => {
  const width = String(path.length).length
  const steps = path.map((step, index) => `${String(index + 1).padStart(width)}. ${showTransition(step)}`)
  const clauses = violation.clauses.length === 0 ? '' : ` (${violation.clauses.join(', ')})`
  const lines = headings.reduceRight((all, [index, heading]) => all.toSpliced(index, 0, heading), steps)
  return [...lines, `violated: ${violation.id}${clauses}`, `  ${violation.what}`].join('\n')
}

/** Describes one transition in a single line. */
export const showTransition = (transition: Transition): string => {
  const server = `server ${transition.server}`
  switch (transition.kind) {
    case 'Lead':
      return `${server} is elected leader`
    case 'Follow':
      return `${server} starts following server ${transition.leader} and connects`
    case 'Dial':
      return `${server} connects to server ${transition.leader}`
    case 'Redial':
      return `${server} reconnects to server ${transition.leader}`
    case 'Finalize':
      return `${server} stops waiting for a better vote`
    case 'Resend':
      return `${server} resends its vote`
    case 'TimeOut':
      return `${server} times out and starts an election`
    case 'Submit':
      return `transaction ${transition.transaction} is submitted to ${server}`
    case 'Reconfigure':
      return `${server} receives a request to change the voters to ${showServers(transition.voters)}`
    case 'LearnConfiguration':
      return `${server} learns from server ${transition.from} of committed configuration ${showConfiguration(transition.configuration)}`
    case 'Sync':
      return `${server} syncs ${transition.count === 1 ? 'its oldest pending write' : `its ${transition.count} oldest pending writes`} to disk`
    case 'Crash':
      return `${server} crashes and restarts, keeping ${transition.kept} of its unsynced writes${showPartialAppend(transition.entries)}`
    case 'Damage':
      return `${server} completes ${transition.kept} of its unsynced writes and restarts with a damaged log, keeping at most ${transition.entries} of its entries`
    case 'Wipe':
      return `${server} restarts with an empty disk`
    case 'Drop':
      return `${server} loses the connection to learner ${transition.learner}`
    case 'Lost':
      return `${server} loses the connection to server ${transition.from} and the messages in flight`
    case 'Expire':
      return `${transition.afterMs === 0 ? '' : `${transition.afterMs} ms later, `}timer ${transition.timer} of ${server} fires`
    case 'ExpireEarly':
      return `timer ${transition.timer} of ${server} fires early`
    case 'MissNotification':
      return `${server} misses a notification from server ${transition.from}`
    case 'Stop':
      return `${server} stops forever, and closes every current and future connection`
    case 'Hang':
      return `${server} hangs forever, and its connections stay open`
    case 'Arrive':
      switch (transition.item.kind) {
        case 'Open':
          return `${server} accepts a connection from server ${transition.from}`
        case 'Closed':
          return `${server} detects that server ${transition.from} closed the connection`
        case 'Message':
          return `${server} receives ${showMessage(transition.item.message)} from server ${transition.from}`
        case 'Notification':
          return `${server} receives a notification from server ${transition.from}, ${showNotification(transition.item.notification)}`
      }
  }
}

const showPartialAppend = (entries = 0): string =>
  entries === 0 ? '' : ` and the first ${entries === 1 ? 'entry' : `${entries} entries`} of the next write`

const showNotification = ({ state, vote, round }: Notification): string =>
  `${state} in round ${round}: vote for ${vote.leader} (epoch ${vote.peerEpoch}, last zxid ${Zxids.show(vote.zxid)})`
