/** Checks that a server fills each message to its peers as the table in fields.ts demands. Both levels run this check. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import { showValue } from '../../world/differences.js'
import type { VotingOptions } from '../../world/options.js'
import type { Report, WorldHooks } from '../../world/world-hooks.js'
import { LiveTerms } from '../terms.js'
import type { Fields, Rule, Sender } from './fields.js'
import { FORWARDED, GRANT, LEADER_PING, LEARNER_PING, NOTIFICATION, PACKETS, TERMS, TOUCH } from './fields.js'
import { SenderMemory } from './memory.js'

export const checkSenders = (_options: VotingOptions, report: Report): WorldHooks => {
  const memories = new Map<ServerId, SenderMemory>()
  const liveTerms = new LiveTerms()
  return {
    beforeEffects: (step) => {
      if (step.event.kind === 'Started') memories.set(step.id, new SenderMemory())
      const memory = memories.get(step.id)
      if (memory === undefined) return
      memory.receive(step)
      liveTerms.observe(step, memory.terms.servedMs)
      for (const effect of step.effects) {
        if (effect.kind !== 'Notify' && effect.kind !== 'Send') continue
        checkMessage(effect, { to: effect.to, liveTerms, memory, ...step }, report)
        if (effect.kind === 'Send') memory.send(step, effect.to, effect.packet)
      }
    },
  }
}

type Message = Extract<ServerEffect, { readonly kind: 'Notify' | 'Send' }>

const checkMessage = (effect: Message, sender: Sender, report: Report): void => {
  const check = <Part extends object>(name: string, fields: Fields<Part>, part: Part): void => {
    for (const [field, row] of Object.entries<Rule<Part> | string>(fields)) {
      if (typeof row === 'string' || row.holds(part, sender)) continue
      const sent = `${name} whose ${field} is ${showValue(Reflect.get(part, field))}`
      report(row.clause, `server ${sender.id} sends server ${sender.to} ${sent}, but that must be ${row.is}`)
    }
  }
  if (effect.kind === 'Notify') return check('a notification', NOTIFICATION, effect.notification)
  const { packet, side } = effect
  if (packet.type === 'PING') {
    check('a PING', side === 'learner' ? LEADER_PING : LEARNER_PING, packet)
    if (packet.grant !== undefined) check('a grant', GRANT, packet.grant)
    for (const touch of packet.touched ?? []) check('an active session', TOUCH, touch)
    return
  }
  // The compiler cannot tell that the row has the type of this packet, so this call omits the type.
  check<object>(packet.type, PACKETS[packet.type], packet)
  if (packet.type === 'NEWLEADER' && packet.terms !== undefined) check('NEWLEADER', TERMS, packet.terms)
  if (packet.type === 'REQUEST') check('a request', FORWARDED, packet.request)
  // A SYNC has no fields. The learner takes it for the response to its oldest sync.
  if (packet.type === 'SYNC' && (sender.memory.learners.get(sender.to)?.syncs ?? 0) === 0)
    report('READ-2', `server ${sender.id} sends server ${sender.to} a SYNC that answers no request`)
}
