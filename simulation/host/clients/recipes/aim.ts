/**
 * Chooses the requests that a fault strikes. A fixed chance would spend most faults on the commonest requests. Here the
 * n-th request of a kind has the chance 1/(n + 1), so the rare steps with which a recipe recovers get faults of their own,
 * and every recipe can still finish.
 */
import type { Random } from '../../../world/random.js'
import { pick } from '../../../world/random.js'

export type RequestFault =
  /** The connection breaks when the response arrives, so the request has taken effect. */
  | 'loseResponse'
  | 'loseRequest'
  /** The client loses its connection at once, but the request still reaches the server, perhaps after the reconnect. */
  | 'strandRequest'
  /** A delay lets rivals act between two steps of a recipe. */
  | 'delayRequest'
  | 'delayResponse'
  /** The response is THROTTLEDOP, as from Apache ZooKeeper under load. */
  | 'throttle'

const ANY: readonly [RequestFault, ...RequestFault[]] = [
  'loseResponse',
  'loseRequest',
  'delayRequest',
  'delayResponse',
  'throttle',
]
/** Only a write leaves the client in doubt. */
const OF_WRITES: typeof ANY = [...ANY, 'loseResponse', 'loseResponse', 'loseResponse', 'loseRequest', 'strandRequest']

export class Aim {
  isOn = false
  private readonly counts = new Map<string, number>()

  constructor(private readonly random: Random) {}

  /** Makes every request the first of its kind again. */
  forget(): void {
    this.counts.clear()
  }

  /** Returns whether a fault strikes this message. `kind` is equal for the messages that play the same part. */
  strikes(kind: string): boolean {
    if (!this.isOn) return false
    const count = (this.counts.get(kind) ?? 0) + 1
    this.counts.set(kind, count)
    return this.random.below(count + 1) === 0
  }

  /** Returns the fault of a request, if it has one. A write gets two chances. */
  faultOf(kind: string, isWrite: boolean): RequestFault | undefined {
    const isStruck = this.strikes(kind) || (isWrite && this.strikes(`${kind} again`))
    return isStruck ? pick(this.random, isWrite ? OF_WRITES : ANY) : undefined
  }
}
