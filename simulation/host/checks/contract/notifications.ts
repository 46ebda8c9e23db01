/** Checks that no server receives a stale vote, which could mislead an incomplete server (ELEC-10). */
import type { ServerId } from '../../../../src/core/configuration.js'
import type { Notification } from '../../../../src/core/message.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import { isSameValue } from '../../../world/equality.js'
import type { Ensemble } from '../../ensemble/ensemble.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'

interface Sent {
  readonly from: ServerId
  readonly to: ServerId
  readonly notification: Notification
  /** The time at which the sender adopted an epoch or stopped. It must not repeat the notification afterwards. */
  staleAtMs: number
}

const isSame = (one: Notification, other: Notification): boolean =>
  one.state === other.state && one.round === other.round && isSameValue(one.vote, other.vote)

export class NotificationCheck implements HostHooks {
  private readonly sent: Sent[] = []

  constructor(private readonly ensemble: Ensemble) {}

  stopped(id: ServerId): void {
    this.makeStale(id)
  }

  beforeEffects({ id, event }: HostStep): void {
    if (event.kind === 'Notified') this.receive(event.from, id, event.notification)
  }

  beforeEffect(id: ServerId, effect: ServerEffect): void {
    if (effect.kind === 'Notify')
      this.sent.push({ from: id, to: effect.to, notification: effect.notification, staleAtMs: Infinity })
    if (effect.kind === 'Persist' && effect.durable.kind === 'CurrentEpoch') this.makeStale(id)
    if (effect.kind === 'ServiceChanged' && effect.service.kind !== 'NotServing') this.makeStale(id)
  }

  private makeStale(id: ServerId): void {
    for (const each of this.sent)
      if (each.from === id) each.staleAtMs = Math.min(each.staleAtMs, this.ensemble.loop.nowMs)
  }

  private receive(from: ServerId, to: ServerId, notification: Notification): void {
    const { ensemble } = this
    const sent = this.sent.findLast(
      (each) => each.from === from && each.to === to && isSame(each.notification, notification),
    )
    const [receiver] = ensemble.select([to])
    if (notification.state !== 'LOOKING' || receiver === undefined) return
    if (sent === undefined || sent.staleAtMs < receiver.startedAtMs)
      ensemble.log.report('NOTIFICATION', `server ${to} receives a vote that is not a recent one of server ${from}`)
  }
}
