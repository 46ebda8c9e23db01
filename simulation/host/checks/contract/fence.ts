/**
 * Checks that a leader repairs a learner only after it has committed an entry that it proposed after the learner's ACKEPOCH
 * (ELEC-10.5). An earlier repair loses writes only if the learner has also forgotten a promise to another leader.
 */
import type { ServerId } from '../../../../src/core/configuration.js'
import { committedZxid, lastZxid } from '../../../../src/core/history.js'
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { Context } from './context.js'

export class FenceCheck implements HostHooks {
  /** For each learner whose last ACKEPOCH has reported a loss, the end of this server's log at that time. */
  private readonly fences = new Map<ServerId, Zxid>()

  constructor(private readonly context: Context) {}

  beforeEffects({ before: { peer }, after, core, event }: HostStep): void {
    if (event.kind === 'Received' && event.packet.type === 'ACKEPOCH') {
      if (Zxids.equals(event.packet.lastZxid, Zxids.UNTRUSTED)) this.fences.set(event.from, lastZxid(peer.history))
      else this.fences.delete(event.from)
    }
    for (const { effects } of core)
      for (const effect of effects)
        if (effect.kind === 'Send' && effect.message.type === 'NEWLEADER')
          this.checkRepair(effect.to, committedZxid(after.peer.history))
  }

  private checkRepair(learner: ServerId, committed: Zxid): void {
    const { ensemble, report } = this.context
    const fence = this.fences.get(learner)
    if (fence === undefined) return
    ensemble.log.reach('a voter passes the fence')
    if (!Zxids.isAfter(committed, fence))
      report(
        'ELEC-10',
        `repairs learner ${learner} before it commits an entry after ${Zxids.show(fence)}, where its log ended at the ACKEPOCH`,
      )
  }
}
