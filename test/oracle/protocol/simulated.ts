/** Records the messages and restarts of simulated runs as protocol events. */
import type { Program } from '../../../simulation/world/machines/node.js'
import type { CoreChecker } from '../../../simulation/refinement/core-hooks.js'
import type { ProtocolEvent, EventDetail } from '../../../oracle/protocol/event.js'
import type { ProtocolOptions } from '../../../oracle/protocol/checker.js'
import type { Entry, QuorumMessage } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import * as server from '../../../src/server/server.js'

export interface Recording {
  readonly events: ProtocolEvent[]
  setting: ProtocolOptions
}

/** Creates a recording. Pass the returned checker and program to the same run. */
export const makeRecorder = (
  program: Program = server,
): { readonly recording: Recording; readonly observe: CoreChecker<unknown>; readonly program: Program } => {
  const recording: Recording = {
    events: [],
    setting: { voters: [], observers: [] },
  }
  const names = new Map<unknown, string>()
  const contentOf = (transaction: unknown): string => {
    const known = names.get(transaction) ?? `t${names.size}`
    names.set(transaction, known)
    return known
  }
  const entryOf = ({ transaction, ...rest }: Entry<unknown>): Entry<string> => ({
    ...rest,
    transaction: contentOf(transaction),
  })
  const record = (detail: EventDetail): void => {
    recording.events.push({ place: { source: 'run', unit: 'event', position: recording.events.length + 1 }, detail })
  }
  /** Wraps the program to record its election notifications. */
  const instrumented: Program = {
    initial: program.initial,
    step: (config, before, event, now) => {
      const step = program.step(config, before, event, now)
      for (const effect of step.effects)
        if (effect.kind === 'Notify')
          record({ kind: 'Notified', from: before.peer.self, to: effect.to, notification: effect.notification })
      return step
    },
  }
  const observe: CoreChecker<unknown> = ({ voters, observers, quorums, origin }) => {
    recording.setting = {
      voters,
      observers,
      ...(quorums === undefined ? {} : { quorums }),
      ...(origin === undefined ? {} : { origin }),
    }
    return {
      started: (server, { acceptedEpoch, currentEpoch, base, entries }) => {
        const lastZxid = Sequences.toArray(entries).at(-1)?.zxid ?? base
        record({ kind: 'Started', server, found: { acceptedEpoch, currentEpoch, lastZxid } })
      },
      stepped: () => undefined,
      sent: (from, to, message) => {
        record({ kind: 'Sent', from, to, message: messageOf(message, entryOf) })
      },
      written: () => undefined,
      synced: () => undefined,
      crashed: () => undefined,
    }
  }
  return { recording, observe, program: instrumented }
}

type EntryOf = (entry: Entry<unknown>) => Entry<string>

const messageOf = (message: QuorumMessage<unknown>, entryOf: EntryOf): QuorumMessage<string> =>
  'entry' in message ? { ...message, entry: entryOf(message.entry) } : message

/** Keeps only the events that are visible in the traffic between servers. */
export const onTheWire = ({ events, setting }: Recording): Recording => ({
  events: events.filter(({ detail: { kind } }) => kind === 'Sent' || kind === 'Notified'),
  setting,
})
