/**
 * Records a leader's contact with its learners from the packets alone. The checks of leases and expiries read this record
 * instead of the server's, so a server cannot justify a decision by its own mistake (SESS-7).
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { WorldStep } from '../../world/world-hooks.js'
import { syncLimitMsOf } from '../../world/timeouts.js'

/** Covers the rounding of floating-point times. */
export const TOLERANCE_MS = 0.001

/** All times are on the leader's monotonic clock. */
export interface Contact {
  /** The time of the last NEWLEADER, and whether the learner has responded since. */
  readonly offeredAtMs: number
  readonly hasAnswered: boolean
  /** The time of the last PING or NEWLEADER that the learner has answered, and the time of that answer. */
  readonly askedAtMs: number
  readonly heardAtMs: number
  /** The last answer before the latest reconnect or long silence. */
  readonly interruptedAtMs: number
}

/** Returns whether a step handles a learner's response to a PING. A PING with the epoch 0 is unprompted (LIVE-3). */
export const isReport = ({ event }: WorldStep): boolean =>
  event.kind === 'Received' && event.side === 'learner' && event.packet.type === 'PING' && event.packet.zxid.epoch !== 0

export class Contacts {
  private readonly contacts = new Map<ServerId, Contact>()

  get all(): ReadonlyMap<ServerId, Contact> {
    return this.contacts
  }

  /** Records the NEWLEADER packets that a leader sends, and the learners' responses to those and to PINGs. */
  observe(step: WorldStep): void {
    const { after, effects, event, now } = step
    const heardAtMs = now.monotonicMs
    if (after.peer.role.kind !== 'Leading') return this.contacts.clear()
    if (event.kind === 'Received' && event.side === 'learner') {
      const { from, packet } = event
      const contact = this.contacts.get(from)
      if (contact && packet.type === 'ACK' && packet.zxid.counter === 0)
        this.contacts.set(from, { ...contact, hasAnswered: true, heardAtMs })
      // The counter of the response is the leader's clock at the time of its PING.
      if (contact && packet.type === 'PING' && isReport(step))
        this.contacts.set(from, {
          ...contact,
          askedAtMs: packet.zxid.counter,
          heardAtMs,
          interruptedAtMs: this.lostAtMs(step, from),
        })
    }
    for (const effect of effects) {
      if (effect.kind !== 'Send' || effect.packet.type !== 'NEWLEADER') continue
      this.contacts.set(effect.to, {
        offeredAtMs: heardAtMs,
        hasAnswered: false,
        askedAtMs: Math.floor(heardAtMs) - 1,
        heardAtMs,
        interruptedAtMs: this.contacts.get(effect.to)?.heardAtMs ?? -Infinity,
      })
    }
  }

  /**
   * Returns the time of the learner's last answer before the leader last lost contact with it, or −Infinity. The contact
   * is lost now if the learner has answered no PING of the last syncLimit, or none from `askedSinceMs` on.
   */
  lostAtMs({ config, now }: WorldStep, learner: ServerId, askedSinceMs = -Infinity): number {
    const contact = this.contacts.get(learner)
    if (contact === undefined) return -Infinity
    const isLost = contact.askedAtMs < Math.max(askedSinceMs, now.monotonicMs - syncLimitMsOf(config.core.timing))
    return isLost ? contact.heardAtMs : contact.interruptedAtMs
  }
}
