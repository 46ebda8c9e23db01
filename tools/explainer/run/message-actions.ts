/** The user's actions on an in-flight message. */
import type { Command, Port } from '../../../simulation/world/command.js'
import type { ServerId } from '../../../src/core/configuration.js'

export interface UserAction {
  readonly label: string
  readonly command: Command
}

export interface MessageActions {
  readonly arrive: UserAction
  readonly delay: UserAction
  readonly lose: UserAction
}

interface Link {
  readonly from: ServerId
  readonly to: ServerId
  readonly port: Port
}

const DELAY_MS = 1000

/**
 * Returns the actions for a link. Links are FIFO, so the oldest message arrives first and a delay affects all messages.
 */
export const messageActionsOf = ({ from, to, port }: Link): MessageActions => ({
  arrive: { label: 'Deliver now', command: { kind: 'arrive', from, to, port } },
  delay: { label: `Delay by ${DELAY_MS / 1000} s`, command: { kind: 'delay', from, to, port, ms: DELAY_MS } },
  lose:
    port === 'election'
      ? { label: 'Drop', command: { kind: 'lose', from, to } }
      : // TCP cannot lose a single message, so the connection is reset at both ends.
        { label: 'Drop and reset the connection', command: { kind: 'reset', first: from, second: to } },
})
