/** Decides when the messages of an attack are in flight. An attack has no clock, so all its steps take equally long. */
import type { Message } from '../../../proofs/attacks/narration.js'
import type { NarratedStep } from '../../../proofs/attacks/run.js'
import { holdsFor } from '../../../proofs/induction/finite-instances.js'
import { isOpen, wasOpened } from '../../../spec/protocol/symbols.js'
import type { MessageView } from './view.js'

/** The simulated time of one step. */
export const STEP_MS = 3

/** A message, and the positions at which it departs and arrives. It arrives at `Infinity` if it is never delivered. */
interface Flight {
  readonly message: Message
  readonly departs: number
  readonly arrives: number
  /** Whether a step reads the message. Any other message is lost when its connection closes. */
  readonly isRead: boolean
}

type Steps = readonly Pick<NarratedStep, 'messages' | 'state'>[]

/** Returns a function that lists the messages in flight at a position. */
export const messagesInFlight = (steps: Steps): ((position: number) => readonly MessageView[]) => {
  const flights = flightsOf(steps)
  const isLost = ({ message: { connection }, isRead }: Flight, position: number): boolean => {
    const state = steps[position]?.state
    return (
      !isRead && state !== undefined && holdsFor(state, wasOpened, connection) && !holdsFor(state, isOpen, connection)
    )
  }
  return (position) =>
    flights
      .filter((flight) => flight.departs <= position && position < flight.arrives && !isLost(flight, position))
      .map((flight, index, inFlight) => {
        const { type, zxid, from, to } = flight.message
        return {
          ...{ key: String(flights.indexOf(flight)), from: Number(from), to: Number(to), port: 'quorum', type, zxid },
          what: zxid === undefined ? type : `${type} ${zxid}`,
          sentAtMs: flight.departs * STEP_MS,
          arrivesAtMs: flight.arrives * STEP_MS,
          queueIndex: inFlight.slice(0, index).filter(({ message }) => message.from === from && message.to === to)
            .length,
          isHeldBack: false,
        }
      })
}

/** Returns the flights of all messages, in the order in which they are sent. */
const flightsOf = (steps: Steps): readonly Flight[] => {
  const flights: Flight[] = []
  for (const [position, { messages }] of steps.entries())
    for (const message of messages) {
      // No step sends LEADERINFO to a particular server, so it departs just before that server reads it.
      if (message.type === 'LEADERINFO')
        flights.push({ message, departs: position - 1, arrives: position, isRead: true })
      if (message.event !== 'sent') continue
      const reading = readingOf(steps, message, position)
      // A connection is FIFO, so no message overtakes the one before it unless a step says so.
      const earlier = flights.findLast((flight) => isInSameQueue(flight.message, message))?.arrives ?? 0
      const arrives = reading ?? (needsStep(message) ? Infinity : Math.max(position + 1, earlier))
      flights.push({ message, departs: position, arrives, isRead: reading !== undefined })
    }
  return flights
}

const isInSameQueue = (one: Message, other: Message): boolean =>
  one.connection === other.connection && one.from === other.from

/** These messages arrive only in a step. The others, such as the ACK of NEWLEADER, merely enable later steps. */
const needsStep = ({ type, zxid }: Message): boolean =>
  ['DIFF', 'TRUNC', 'SNAP', 'PROPOSAL', 'ACK'].includes(type) && zxid !== undefined

/** Returns the position of the first step that reads the message, if any. */
const readingOf = (steps: Steps, sent: Message, departs: number): number | undefined => {
  const isReading = (message: Message): boolean =>
    message.event === 'received' &&
    isInSameQueue(message, sent) &&
    message.type === sent.type &&
    (message.zxid ?? sent.zxid) === sent.zxid
  const position = steps.findIndex(({ messages }, at) => at > departs && messages.some(isReading))
  return position < 0 ? undefined : position
}
