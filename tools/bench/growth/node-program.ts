/** A correct program for `zab fuzz --node` that makes every optional report, at a constant cost per event. */
import { right } from 'fp-ts/lib/Either.js'
import type { NodeAction, NodeEvent, Nodes } from '../../../oracle/node/protocol.js'
import { nodeFeatures } from '../../../simulation/schedules/node-steps.js'
import { VOTERS } from './core-ensemble.js'

const LEADER = 1
const TIMER: NodeAction = { type: 'timer', after: 20, timer: null }

/** The number of values that a server has written, made durable and delivered. */
type Counts = Record<'written' | 'durable' | 'delivered', number>

/** The servers share one log in memory, so a message only wakes its receiver, and may be lost. They must not crash. */
export class SharedLog implements Nodes {
  private readonly log: string[] = []
  private readonly counts = new Map<number, Counts>()
  private committed = 0

  readonly call: Nodes['call'] = (server, line) =>
    // The simulator has written the line from such an event.
    Promise.resolve(right(JSON.stringify(this.handle(server, JSON.parse(line) as NodeEvent))))

  readonly stderrOf = (): string => ''

  private handle(server: number, event: NodeEvent): readonly NodeAction[] {
    switch (event.type) {
      case 'start':
        return [{ type: 'declare', features: nodeFeatures }, TIMER]
      case 'submit':
        return server === LEADER ? this.propose(event.value) : [{ type: 'refuse', value: event.value }]
      case 'read':
        return [...this.catchUp(server), { type: 'result', id: event.id, count: this.committed }]
      case 'durable':
        this.countsOf(server).durable = event.count
        this.committed = VOTERS.reduce((least, id) => Math.min(least, this.countsOf(id).durable), Infinity)
        return this.catchUp(server)
      case 'timer':
        return [...this.catchUp(server), TIMER]
      case 'receive':
      case 'reset':
        return this.catchUp(server)
    }
  }

  /** Each value gets a term of its own. */
  private propose(value: string): readonly NodeAction[] {
    const term = this.log.push(value)
    return [{ type: 'lead', term }, ...VOTERS.map((to): NodeAction => ({ type: 'send', to, message: term }))]
  }

  private catchUp(server: number): readonly NodeAction[] {
    const counts = this.countsOf(server)
    const [records, values] = [this.log.slice(counts.written), this.log.slice(counts.delivered, this.committed)]
    counts.written = this.log.length
    counts.delivered = this.committed
    return [
      ...records.map((record): NodeAction => ({ type: 'write', record })),
      ...values.map((value): NodeAction => ({ type: 'deliver', value })),
      ...values.map((value): NodeAction => ({ type: 'acknowledge', value })),
    ]
  }

  private countsOf(server: number): Counts {
    return this.counts.getOrInsert(server, { written: 0, durable: 0, delivered: 0 })
  }
}
