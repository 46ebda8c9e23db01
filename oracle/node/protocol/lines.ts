/**
 * The simulator's side of the node protocol. It encodes events and decodes effects.
 * A node is an external implementation of the core. A form is the JSON shape of a value (form.ts).
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { map } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { CoreConfig } from '../../../src/core/config.js'
import type { Durable, Effect } from '../../../src/core/effect.js'
import type { Event } from '../../../src/core/event.js'
import { votersOf } from '../../../src/core/quorum.js'
import * as Sequences from '../../../src/core/sequence.js'
import { readJson } from '../../../src/wire/json.js'
import { effects } from './codec.js'
import type { NodeConfig, NodeDurable, NodeEffect, NodeEvent } from './form.js'
import { entryWith, messageFromForm, messageToForm, notificationFromForm, notificationToForm } from './values.js'

/** Encodes an event as one line of JSON. `nameOf` must give each transaction a stable, unique name. */
export const renderEvent = <T>(config: CoreConfig, event: Event<T>, nameOf: (transaction: T) => string): string =>
  JSON.stringify(eventToForm(config, event, nameOf))

/** Decodes a response line into effects, or returns a validation error. */
export const readEffects = <T>(
  line: string,
  transactionOf: (name: string) => T,
): Either<string, readonly Effect<T>[]> =>
  pipe(
    readJson(effects, line),
    map((forms) => forms.map((form) => effectFromForm(form, transactionOf))),
  )

/** Converts a core event to the node protocol, replacing transactions with their names. */
const eventToForm = <T>(config: CoreConfig, event: Event<T>, nameOf: (transaction: T) => string): NodeEvent => {
  switch (event.kind) {
    case 'Started': {
      const { acceptedEpoch, currentEpoch, base, entries, loss } = event.durable
      const log = Sequences.toArray(entries).map((entry) => entryWith(entry, nameOf))
      return {
        kind: event.kind,
        config: configToForm(config),
        durable: { acceptedEpoch, currentEpoch, base, entries: log, trusted: loss === undefined },
      }
    }
    case 'Notified':
      return { ...event, notification: notificationToForm(event.notification) }
    case 'Received':
      return { ...event, message: messageToForm(event.message, nameOf) }
    case 'Submitted':
      return { kind: event.kind, transaction: nameOf(event.transaction) }
    // Nodes never read the log or receive partial messages, so these events map to a no-op.
    case 'LogSought':
    case 'Progressed':
      return { kind: 'Persisted', token: 0 }
    default:
      return event
  }
}

const configToForm = ({ self, ensemble: { members, quorums }, timing }: CoreConfig): NodeConfig => {
  const voters = votersOf(quorums)
  return { self, voters, observers: members.map(({ id }) => id).filter((id) => !voters.includes(id)), timing }
}

/** Converts a node's effect to a core effect, replacing names with their transactions. */
const effectFromForm = <T>(effect: NodeEffect, transactionOf: (name: string) => T): Effect<T> => {
  switch (effect.kind) {
    case 'Notify':
      return { ...effect, notification: notificationFromForm(effect.notification) }
    case 'Send':
      return { ...effect, message: messageFromForm(effect.message, transactionOf) }
    case 'Persist':
      return { ...effect, durable: durableFromForm(effect.durable, transactionOf) }
    case 'Deliver':
    case 'Proposed':
      return { kind: effect.kind, entry: entryWith(effect.entry, transactionOf) }
    case 'Refused':
      return { kind: effect.kind, transaction: transactionOf(effect.transaction) }
    default:
      return effect
  }
}

const durableFromForm = <T>(durable: NodeDurable, transactionOf: (name: string) => T): Durable<T> =>
  durable.kind === 'Append' || durable.kind === 'Snapshot'
    ? { ...durable, entries: durable.entries.map((entry) => entryWith(entry, transactionOf)) }
    : durable
