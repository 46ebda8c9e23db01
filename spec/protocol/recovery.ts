/**
 * Disks and crashes. Both actions may occur in any phase.
 *
 * A lost connection or a timeout needs no action. The server merely takes no further step on that connection.
 */
import { all, and, equal, not, variable, when } from '../logic/formula.js'
import type { Definition } from '../logic/system.js'
import { add, define, guard, remove, replace } from '../logic/system.js'
import type { ProtocolAction } from './action.js'
import { point, server } from './action.js'
import * as Symbols from './symbols.js'

const { atMost, below, delivered, durable, everDelivered, isCollecting, isOpen, isRecovering } = Symbols
const { learnerOf, log, c, n, t } = Symbols

/** A server's log becomes durable up to `point`. */
export const flush: ProtocolAction = {
  name: 'flush',
  standsFor: 'fsync',
  clauses: ['RECV-6', 'RECV-12'],
  implementedBy: ['peer.ts:onPersisted'],
  actor: { server },
  parameters: [server, point],
  guards: [],
  updates: [add(durable, n, t)(equal(n, server), log(n, t), atMost(t, point))],
}

/** The server's process ends, and with it its candidacy and its connections. */
export const endProcess: readonly Definition[] = [isCollecting, isOpen, isRecovering].map((relation) =>
  remove(relation, c)(equal(learnerOf(c), server)),
)

const snapshot = variable('snapshot', 'transaction')

/**
 * A server crashes and restarts. It loses its log after `point`, and its connections. Its state machine restarts from a
 * snapshot, which may be any of its own earlier states. The guard states the assumption that a disk keeps synced data.
 *
 * The memory of a leader survives in this model. That only allows more runs, in which a deposed leader keeps acting.
 */
export const crash: ProtocolAction = {
  name: 'crash',
  standsFor: 'a crash and restart',
  clauses: ['RECV-10', 'RECV-13'],
  implementedBy: ['peer.ts:initial'],
  actor: { server },
  parameters: [server, point, snapshot],
  guards: [guard('loses nothing durable', all(t)(when(log(server, t), below(point, t)).then(not(durable(server, t)))))],
  updates: [
    define(log, n, t)(and(log(n, t), when(equal(n, server)).then(atMost(t, point)))),
    replace(delivered, n, t)(equal(n, server), and(everDelivered(n, t), atMost(t, snapshot))),
    ...endProcess,
  ],
}
