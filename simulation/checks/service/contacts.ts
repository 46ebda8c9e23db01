/**
 * Records a leader's contact with its learners from the packets alone. The check of late expiries reads this record
 * instead of the server's, so a server cannot excuse a delay by its own mistake (SESS-7.5).
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ObservedStep } from './step.js'

/** All times are on the leader's monotonic clock. */
interface Contact {
  /** The time of the last PING or NEWLEADER that the learner has answered, and the time of that answer. */
  readonly askedAtMs: number
  readonly heardAtMs: number
  /** The last answer before the latest reconnect or long silence. */
  readonly interruptedAtMs: number
}

export class Contacts {
  private readonly contacts = new Map<ServerId, Contact>()

  observe(step: ObservedStep): void {
    const { after, effects, event, now } = step
    const heardAtMs = now.monotonicMs
    if (after.peer.role.kind !== 'Leading') return this.contacts.clear()
    if (event.kind === 'Received' && event.side === 'learner') {
      const { from, packet } = event
      const contact = this.contacts.get(from)
      if (contact && packet.type === 'ACK' && packet.zxid.counter === 0)
        this.contacts.set(from, { ...contact, heardAtMs })
      // A report repeats the leader's clock. A PING with the epoch 0 is unprompted (LIVE-3).
      if (contact && packet.type === 'PING' && packet.zxid.epoch !== 0)
        this.contacts.set(from, {
          askedAtMs: packet.zxid.counter,
          heardAtMs,
          interruptedAtMs: this.lostAtMs(step, from),
        })
    }
    for (const effect of effects) {
      if (effect.kind !== 'Send' || effect.packet.type !== 'NEWLEADER') continue
      const interruptedAtMs = this.contacts.get(effect.to)?.heardAtMs ?? -Infinity
      this.contacts.set(effect.to, { askedAtMs: heardAtMs - 1, heardAtMs, interruptedAtMs })
    }
  }

  /**
   * Returns the time of the learner's last answer before the leader last lost contact with it, or −Infinity. The contact
   * is lost now if the learner has answered no PING of the last syncLimit, or none from `askedSinceMs` on.
   */
  lostAtMs({ config, now }: ObservedStep, learner: ServerId, askedSinceMs = -Infinity): number {
    const contact = this.contacts.get(learner)
    if (contact === undefined) return -Infinity
    const { syncLimit, tickTimeMs } = config.core.timing
    const isLost = contact.askedAtMs < Math.max(askedSinceMs, now.monotonicMs - syncLimit * tickTimeMs)
    return isLost ? contact.heardAtMs : contact.interruptedAtMs
  }
}
