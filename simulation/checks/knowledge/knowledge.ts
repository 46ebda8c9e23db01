/**
 * Checks what a server *knows* about leases, syncs and sessions, against the packets that it has sent and received. A wrong
 * rule thus fails in the step that applies it, without the rare timing that turns it into harm. Both levels run this check.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import { isWithheld } from '../../../src/server/peers/hand-over.js'
import type { VotingOptions } from '../../world/options.js'
import type { Report, WorldHooks } from '../../world/world-hooks.js'
import type { ObservedStep } from '../step.js'
import { Contacts } from './contacts.js'
import { LeaderLeaseCheck, LearnerLeaseCheck } from './leases.js'
import { SessionCheck } from './sessions.js'
import { SyncCheck } from './syncs.js'

export const checkKnowledge = (_options: VotingOptions, report: Report): WorldHooks => {
  const processes = new Map<ServerId, ProcessCheck>()
  return {
    beforeEffects: (step) => {
      const { before, event, id } = step
      if (event.kind === 'Started') processes.set(id, new ProcessCheck())
      if (isWithheld(before, event)) return
      processes.get(id)?.observe({ report: (clause, what) => report(clause, `server ${id}: ${what}`), ...step })
    },
  }
}

class ProcessCheck {
  private readonly contacts = new Contacts()
  private readonly leaderLease = new LeaderLeaseCheck(this.contacts)
  private readonly learnerLease = new LearnerLeaseCheck()
  private syncs = new SyncCheck()
  /** Undefined unless the server serves as the leader. */
  private sessions: SessionCheck | undefined

  observe(step: ObservedStep): void {
    const { after, before } = step
    this.contacts.observe(step)
    this.leaderLease.observe(step)
    this.learnerLease.observe(step)
    if (before.service.kind !== 'NotServing') this.syncs.observe(step)
    if (after.service !== before.service) {
      this.syncs = new SyncCheck()
      this.sessions = after.leadership && new SessionCheck(step, this.contacts)
    }
    if (after.leadership !== undefined) this.sessions?.observe(step, after.leadership)
  }
}
