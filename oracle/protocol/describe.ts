/** Describes protocol events for reports. */
import * as Zxids from '../../src/core/zxid.js'
import type { Evidence } from '../verdict.js'
import type { EventDetail, ProtocolEvent } from './event.js'
import { showMessage } from '../../simulation/refinement/show.js'

/** Returns an event's location, description and servers as evidence. */
export const evidenceOf = ({ place, detail }: ProtocolEvent): Evidence => {
  const text = describe(detail)
  switch (detail.kind) {
    case 'Sent':
    case 'ReceivedLate':
    case 'Notified':
      return { place, text, from: detail.from, to: detail.to }
    case 'Started':
      return { place, text, from: detail.server }
    case 'Gap':
      return { place, text }
  }
}

const describe = (detail: EventDetail): string => {
  switch (detail.kind) {
    case 'Started':
      return `server ${detail.server} starts${describeRecovery(detail)}`
    case 'Sent':
      return `server ${detail.from} sends ${showMessage(detail.message)} to server ${detail.to}`
    case 'ReceivedLate':
      return `server ${detail.to} receives ${showMessage(detail.message)} from server ${detail.from}`
    case 'Notified': {
      const { state, vote, round } = detail.notification
      return (
        `server ${detail.from} notifies server ${detail.to} in round ${round} that it is ${state} and votes for ` +
        `server ${vote.leader} (zxid ${Zxids.show(vote.zxid)}, epoch ${vote.peerEpoch})`
      )
    }
    case 'Gap':
      return 'events are missing'
  }
}

/** Returns the end of a sentence that lists the state recovered at startup, or '' if it is unknown. */
const describeRecovery = ({ found: recovered }: Extract<EventDetail, { readonly kind: 'Started' }>): string => {
  if (recovered === undefined) return ''
  const { acceptedEpoch, currentEpoch, lastZxid } = recovered
  const parts = [
    ...(acceptedEpoch === undefined ? [] : [`acceptedEpoch ${acceptedEpoch}`]),
    ...(currentEpoch === undefined ? [] : [`currentEpoch ${currentEpoch}`]),
    ...(lastZxid === undefined ? [] : [`a log up to ${Zxids.show(lastZxid)}`]),
  ]
  return parts.length === 0 ? '' : ` and recovers ${parts.join(', ')}`
}
