// Tests the check of a sole voter, which passes several phases in one step.
import { describe, expect, it } from 'vitest'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import * as Sequences from '../../../src/core/sequence.js'
import { MAX_COUNTER } from '../../../src/core/zxid.js'
import { ensembleOf, Network } from '../../core/support/network.js'

const [LEADER, OBSERVER] = [1, 2]

describe('a leader that is a quorum by itself', () => {
  // The network throws if the refinement checker reports a violation.
  it('may send a snapshot in the step that delivers its initial history', () => {
    const network = new Network(ensembleOf([LEADER], [OBSERVER]))
    network.start(LEADER).elect().submit(LEADER, 'a').submit(LEADER, 'b').settle().crash(LEADER)
    // The leader restarts from a snapshot at 1:1, so the observer needs SNAP and 1:2 is not delivered yet.
    const leader = network.node(LEADER)
    const base = { epoch: 1, counter: 1 }
    leader.disk = { ...leader.disk, base, entries: Sequences.drop(1)(leader.disk.entries) }
    // The observer's ACKEPOCH arrives while the leader persists currentEpoch.
    network.autoSync = false
    network.start(LEADER, OBSERVER).elect()
    for (const id of [LEADER, OBSERVER, LEADER]) {
      network.sync(id)
      network.settle()
    }
    network.autoSync = true
    network.settle()
    expect(leader.sent).toContainEqual(expect.objectContaining({ message: { type: 'SNAP', zxid: base } }))
    expect(network.deliveredBy(OBSERVER)).toEqual(['a', 'b'])
  })

  it('may propose its last zxid in the step that begins its next epoch', () => {
    const nearlyExhausted = { epochsUsed: 7, countersUsed: MAX_COUNTER - 4 }
    const options = {
      ...nearlyExhausted,
      voters: 1,
      observers: 1,
      clients: 5,
      seed: 1257910663,
      checks: { refinement: true },
    }
    const { violation } = runSchedule(options, [
      { kind: 'advance', ms: 1000 },
      { kind: 'crash', server: LEADER },
      { kind: 'restart', server: LEADER },
      { kind: 'advance', ms: 3000 },
    ])
    expect(violation).toBeUndefined()
  })
})
