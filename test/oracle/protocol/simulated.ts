/** Records simulated runs as the protocol events that instrumented servers would emit. */
import type { Program } from '../../../model/simulator/machines/node.js'
import type { Observe } from '../../../model/simulator/observer.js'
import type { ProtocolEvent, EventDetail } from '../../../oracle/protocol/event.js'
import type { ProtocolOptions } from '../../../oracle/protocol/checker.js'
import type { Durable } from '../../../src/core/effect.js'
import * as Histories from '../../../src/core/history.js'
import type { Entry, QuorumMessage } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import * as Zxids from '../../../src/core/zxid.js'
import * as server from '../../../src/server/server.js'

export interface Recording {
  readonly events: ProtocolEvent[]
  setting: ProtocolOptions
}

/** Creates a recording. Pass the returned observer and program to the same run. */
export const makeRecorder = (
  program: Program = server,
): { readonly recording: Recording; readonly observe: Observe<unknown>; readonly program: Program } => {
  const recording: Recording = {
    events: [],
    setting: { voters: [], observers: [], records: { storage: true, deliveries: true, receipts: false } },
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
  const observe: Observe<unknown> = ({ voters, observers, quorums, origin }) => {
    recording.setting = {
      voters,
      observers,
      ...(quorums === undefined ? {} : { quorums }),
      ...(origin === undefined ? {} : { origin }),
      records: recording.setting.records,
    }
    return {
      started: (server, { acceptedEpoch, currentEpoch, base, entries }) => {
        const lastZxid = Sequences.toArray(entries).at(-1)?.zxid ?? base
        record({ kind: 'Started', server, found: { acceptedEpoch, currentEpoch, lastZxid } })
        record({ kind: 'Installed', server, zxid: base })
      },
      stepped: (server, before, after) => {
        const [former, upTo] = [Histories.committedZxid(before.history), Histories.committedZxid(after.history)]
        if (Zxids.equals(former, upTo)) return
        const from = Zxids.max(former, after.history.base)
        if (Zxids.isBefore(upTo, former)) return record({ kind: 'Installed', server, zxid: upTo })
        if (Zxids.isAfter(from, former)) record({ kind: 'Installed', server, zxid: from })
        for (const { zxid, transaction } of Histories.between(after.history, from, upTo))
          record({ kind: 'Delivered', server, zxid, content: contentOf(transaction) })
      },
      sent: (from, to, message) => {
        record({ kind: 'Sent', from, to, message: messageOf(message, entryOf) })
      },
      written: () => undefined,
      synced: (server, durable) => {
        record({ kind: 'Persisted', server, durable: durableOf(durable, entryOf) })
      },
      crashed: (server) => {
        record({ kind: 'Stopped', server })
      },
    }
  }
  return { recording, observe, program: instrumented }
}

type EntryOf = (entry: Entry<unknown>) => Entry<string>

const messageOf = (message: QuorumMessage<unknown>, entryOf: EntryOf): QuorumMessage<string> =>
  'entry' in message ? { ...message, entry: entryOf(message.entry) } : message

const durableOf = (durable: Durable<unknown>, entryOf: EntryOf): Durable<string> =>
  'entries' in durable ? { ...durable, entries: durable.entries.map(entryOf) } : durable

/** Keeps only the events that are visible in the traffic between servers. */
export const onTheWire = ({ events, setting }: Recording): Recording => ({
  events: events.filter(({ detail: { kind } }) => kind === 'Sent' || kind === 'Notified'),
  setting: { ...setting, records: { storage: false, deliveries: false, receipts: false } },
})
