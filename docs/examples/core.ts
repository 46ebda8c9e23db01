// Drives the pure core by hand: three peers elect a leader and commit one transaction.
// Each line of output shows a peer, its event, and the clauses (spec/clauses) that justify the step.
import assert from 'node:assert/strict'
import type { Configuration, DurableState, Effect, Event, Peer, ServerId } from 'zab/core'
import { defaultLimits as limits, defaultTiming as timing, initial, rules, Sequences, step, Zxids } from 'zab/core'

const ids = [1, 2, 3]
const ensemble: Configuration = {
  version: Zxids.ZERO,
  members: ids.map((id) => ({ id, role: 'participant', host: `zoo${id}`, quorumPort: 2888, electionPort: 3888 })),
  quorums: { kind: 'Majority', voters: ids },
}
const peers = new Map<ServerId, Peer<string>>()
const delivered: string[] = []

type Input = readonly [to: ServerId, event: Event<string>]

/** Returns the events that an effect causes. The network and the disks never fail here, so no timeout is needed. */
const execute = (from: ServerId, effect: Effect<string>): readonly Input[] => {
  switch (effect.kind) {
    case 'Notify':
      return [[effect.to, { kind: 'Notified', from, notification: effect.notification }]]
    case 'Connect':
      return [
        [effect.to, { kind: 'Connected', from, side: 'learner' }],
        [from, { kind: 'Connected', from: effect.to, side: 'leader' }],
      ]
    case 'Send': {
      const side = effect.side === 'leader' ? 'learner' : 'leader' // `side` is the role of the remote end.
      return [[effect.to, { kind: 'Received', from, side, message: effect.message }]]
    }
    case 'Persist': // A real server calls fsync first.
      return [[from, { kind: 'Persisted', token: effect.token }]]
    case 'Deliver':
      delivered.push(`peer ${from} delivered ${Zxids.show(effect.entry.zxid)} ${effect.entry.transaction}`)
      return []
    default:
      return []
  }
}

/** Processes the queued events, and all events that they cause, in FIFO order. */
const run = (queue: Input[]): void => {
  for (const [self, event] of queue) {
    const config = { self, ensemble, reconfiguration: 'Disabled', timing, limits, rules } as const
    const { state, effects, clauses } = step(config, peers.get(self) ?? initial<string>(config), event)
    peers.set(self, state)
    console.log(self, (event.kind === 'Received' ? event.message.type : event.kind).padEnd(12), ...new Set(clauses))
    for (const effect of effects) queue.push(...execute(self, effect))
  }
}

const entries = Sequences.empty<never>()
const emptyDisk: DurableState<string> = { acceptedEpoch: 0, currentEpoch: 0, base: Zxids.ZERO, entries }
run(ids.map((id) => [id, { kind: 'Started', durable: emptyDisk }]))
run([[3, { kind: 'Submitted', transaction: 'hello' }]]) // All histories are equal, so the highest id was elected.

console.log(delivered.join('\n'))
const expected = ids.map((id) => `peer ${id} delivered 1:1 hello`)
assert.deepEqual(delivered.sort(), expected)
