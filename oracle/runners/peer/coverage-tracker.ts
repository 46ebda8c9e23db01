/** Tracks coverage of the server under test and steers fault injection toward untested crash points. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { EventDetail } from '../../protocol/event.js'
import type { Move } from './walk.js'

/** The run tries to kill the server once after each of these messages, because most bugs occur at these points. */
const CRASH_POINTS = ['LEADERINFO', 'ACKEPOCH', 'DIFF', 'TRUNC', 'SNAP', 'NEWLEADER', 'UPTODATE', 'PROPOSAL'] as const
/** Only every third opportunity triggers a kill, which leaves time for other faults. */
const ONE_IN = 3

export class CoverageTracker {
  readonly counts = new Map<string, number>()
  /** The coverage label of the kill that is suggested now, if any. */
  private suggested: string | undefined
  private opportunities = 0

  constructor(private readonly subject: ServerId) {
    for (const type of CRASH_POINTS) this.counts.set(killedAfter(type), 0)
    for (const label of [LED, FOLLOWED]) this.counts.set(label, 0)
  }

  count(label: string): void {
    this.counts.set(label, (this.counts.get(label) ?? 0) + 1)
  }

  /** Updates the counts from a protocol event, and may suggest a kill. */
  onEvent(event: EventDetail): void {
    if (event.kind !== 'Sent') return
    const { from, to, message } = event
    if (from !== this.subject && to !== this.subject) return
    // The leader sends UPTODATE, so its direction shows the server's role.
    if (message.type === 'UPTODATE') this.count(from === this.subject ? LED : FOLLOWED)
    const type = CRASH_POINTS.find((each) => each === message.type)
    // Each crash point needs only one kill.
    if (type === undefined || (this.counts.get(killedAfter(type)) ?? 0) > 0) return
    this.opportunities += 1
    if (this.opportunities % ONE_IN === 0) this.suggested = killedAfter(type)
  }

  /** Returns and clears the suggested kill. The caller must execute it immediately to hit the crash point. */
  takeSuggestion(): Move | undefined {
    if (this.suggested === undefined) return undefined
    this.count(this.suggested)
    this.suggested = undefined
    return { kind: 'kill', server: this.subject }
  }
}

const LED = 'synchronized a learner as leader'
const FOLLOWED = 'synchronized with a leader as follower'
const killedAfter = (type: string): string => `killed right after ${type}`
