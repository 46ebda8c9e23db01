/** What the checks look for among the effects of a step. */
import type { Durable } from '../../src/core/effect.js'
import type { Entry } from '../../src/core/message.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { LogEvent } from '../../src/server/log-event.js'
import type { Packet } from '../../src/server/packet.js'
import type { Transaction } from '../../src/service/transaction.js'

export const hasEffect = (effects: readonly ServerEffect[], kind: ServerEffect['kind']): boolean =>
  effects.some((each) => each.kind === kind)

export const hasLogged = (effects: readonly ServerEffect[], event: LogEvent): boolean =>
  effects.some((each) => each.kind === 'Log' && each.line[2] === event)

export const hasPersisted = (effects: readonly ServerEffect[], kind: Durable<Transaction>['kind']): boolean =>
  effects.some((each) => each.kind === 'Persist' && each.durable.kind === kind)

/** Returns the entries that the effects append to the log. */
export const appendedBy = (effects: readonly ServerEffect[]): readonly Entry<Transaction>[] =>
  effects.flatMap((each) => (each.kind === 'Persist' && each.durable.kind === 'Append' ? each.durable.entries : []))

/** Returns the packets that the effects send to the leader or to learners. */
export const sentBy = (effects: readonly ServerEffect[]): readonly Packet[] =>
  effects.flatMap((each) => (each.kind === 'Send' ? [each.packet] : []))
