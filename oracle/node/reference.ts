/**
 * Wraps the core and its packet check as a node, so that other implementations can compare their responses with it.
 * A node exchanges lines of JSON with the simulator (docs/node.md). A form is the JSON shape of a value.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { map } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { CoreConfig } from '../../src/core/config.js'
import { defaultConfig } from '../../src/core/config.js'
import { staticConfiguration } from '../../src/core/configuration.js'
import type { Durable, Effect } from '../../src/core/effect.js'
import type { Event } from '../../src/core/event.js'
import type { Peer, Step } from '../../src/core/peer.js'
import * as Core from '../../src/core/peer.js'
import * as Sequences from '../../src/core/sequence.js'
import { checkedStep } from '../../src/server/claims.js'
import { readJson } from '../../src/wire/json.js'
import { event as eventCodec } from './protocol/codec.js'
import type { NodeConfig, NodeDurable, NodeEffect, NodeEvent } from './protocol/form.js'
import {
  entryWith,
  messageFromForm,
  messageToForm,
  notificationFromForm,
  notificationToForm,
} from './protocol/values.js'

/** Returns the response to an input line, or a validation error. */
export type LineHandler = (line: string) => Either<string, string>

/** Overrides for the core's limits, rules or step function. */
export interface CoreOverrides extends Partial<Pick<CoreConfig, 'limits' | 'rules'>> {
  readonly step?: (config: CoreConfig, peer: Peer<string>, event: Event<string>) => Step<string>
}

/** Creates a node for one server. Each `Started` event resets its state. */
export const makeReference = ({ step = checkedStep, ...others }: CoreOverrides = {}): LineHandler => {
  let server: { readonly config: CoreConfig; readonly peer: Peer<string> } | undefined
  /** Steps the core and returns its effects as JSON. Events before the first `Started` have no effects. */
  const respond = (form: NodeEvent): string => {
    if (form.kind === 'Started') {
      const config = configFromForm(form.config, others)
      server = { config, peer: Core.initial(config) }
    }
    if (server === undefined) return '[]'
    const { config, peer } = server
    const { state, effects } = step(config, peer, eventFromForm(form))
    server = { config, peer: state }
    return JSON.stringify(effects.map(effectToForm))
  }
  return (line) => pipe(readJson(eventCodec, line), map(respond))
}

/** Returns a core configuration with majority quorums and fixed members. */
const configFromForm = (
  { self, voters, observers, timing }: NodeConfig,
  others: Partial<Pick<CoreConfig, 'limits' | 'rules'>>,
): CoreConfig => ({ ...defaultConfig(self, staticConfiguration(voters, observers)), timing, ...others })

const identity = (name: string): string => name

const eventFromForm = (event: NodeEvent): Event<string> => {
  switch (event.kind) {
    case 'Started': {
      const { entries, trusted, ...durable } = event.durable
      const loss = trusted ? undefined : ({ kind: 'Unknown' } as const)
      return { kind: event.kind, durable: { ...durable, entries: Sequences.fromArray(entries), loss } }
    }
    case 'Notified':
      return { ...event, notification: notificationFromForm(event.notification) }
    case 'Received':
      return { ...event, message: messageFromForm(event.message, identity) }
    default:
      return event
  }
}

const effectToForm = (effect: Effect<string>): NodeEffect => {
  switch (effect.kind) {
    case 'Notify':
      return { ...effect, notification: notificationToForm(effect.notification) }
    case 'Send':
      return { ...effect, message: messageToForm(effect.message, identity) }
    case 'Persist':
      return { ...effect, durable: durableToForm(effect.durable) }
    case 'Deliver':
    case 'Proposed':
      return { kind: effect.kind, entry: entryWith(effect.entry, identity) }
    // With the default limits, the leader sends a snapshot instead of reading the log.
    case 'SeekLog':
    case 'SendLog':
      return { kind: 'Fatal', reason: 'a node has no log to read from' }
    default:
      return effect
  }
}

const durableToForm = (durable: Durable<string>): NodeDurable => {
  switch (durable.kind) {
    case 'Append':
    case 'Snapshot':
      return { ...durable, entries: durable.entries.map((entry) => entryWith(entry, identity)) }
    // Only a reconfiguration persists a configuration.
    case 'Configuration':
      return { kind: 'Append', entries: [] }
    default:
      return durable
  }
}
