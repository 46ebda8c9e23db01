/** Mistakes planted in the core, one at a time: each is seen, at the smallest bounds that show it, and told as a story. */
import { describe, expect, it } from 'vitest'
import type { LocalCheck } from '../../../proofs/local/check.js'
import { checkLocally } from '../../../proofs/local/check.js'
import { faults } from '../../../proofs/local/faults.js'
import { story } from '../../../proofs/local/story.js'
import { mentioning } from '../../support/messages.js'

type FaultName = keyof typeof faults

/** Who decides alone, epochs, transactions, writes. */
type Small = readonly ['others' | 'server', number, number, number]

const run = (fault: FaultName, [decides, epochs, transactions, writes]: Small): LocalCheck =>
  checkLocally({ decides, epochs, transactions, writes }, { subject: faults[fault] })

/** Where each shows, and as what. */
const shown: Readonly<Record<FaultName, readonly [Small, string]>> = {
  'an answer of the disk counts for whatever role there is': [['others', 2, 0, 2], 'ACKEPOCH'],
  'a learner answers before its promise is durable': [['others', 1, 0, 1], 'ACKEPOCH'],
  'a leader offers an epoch before its promise is durable': [['others', 1, 0, 1], 'LEADERINFO'],
  'a leader counts itself before its epoch is durable': [['others', 1, 0, 1], 'NEWLEADER'],
  'the epoch is stored before the history': [['others', 2, 1, 1], 'adopt'],
  'NEWLEADER is acknowledged before the epoch is stored': [['others', 1, 0, 1], 'ACK of NEWLEADER'],
  'a proposal is acknowledged before it is durable': [['others', 1, 1, 1], 'acknowledge'],
  'who has waited counts as if it had answered': [['others', 1, 0, 1], 'startEpoch'],
  'a leader asks nobody for the epoch': [['others', 1, 0, 1], 'startEpoch'],
  'a leader is established by itself': [['others', 1, 0, 1], 'establish'],
  'a leader commits by itself': [['others', 1, 1, 1], 'commit'],
  'a follower that knows more is led all the same': [['others', 2, 0, 2], 'startEpoch'],
  'an epoch that was promised to somebody is promised again': [['others', 1, 0, 1], 'ACKEPOCH'],
  'a proposal counts as acknowledged with NEWLEADER': [['others', 1, 1, 1], 'commit'],
  'a batch comes without the outstanding proposals': [['server', 1, 1, 1], 'told'],
  'a batch comes without commits': [['server', 1, 1, 1], 'told'],
  'the tail is cut off in memory only': [['server', 1, 1, 1], 'memory'],
  'the last delivery of a step is dropped': [['server', 1, 1, 1], 'deliveries'],
  'deliveries are made twice': [['server', 1, 1, 1], 'deliveries'],
  'all that is logged is delivered with UPTODATE': [['server', 1, 1, 1], 'deliver'],
  'the promise is recovered as the epoch': [['server', 1, 0, 1], 'memory'],
  'a learner reports more than it has': [['server', 1, 0, 1], 'universe'],
}

describe('a planted mistake is seen', () => {
  for (const [fault, [bounds, violation]] of Object.entries(shown) as readonly [FaultName, (typeof shown)[FaultName]][])
    it(`${fault}, with ${bounds.join()}`, () => {
      const { verdict, counterexample } = run(fault, bounds)
      expect([verdict, counterexample?.violation.id]).toEqual(['Violated', violation])
    })

  it('one of them as a story', () => {
    const { counterexample } = run('an answer of the disk counts for whatever role there is', ['others', 2, 0, 2])
    expect(counterexample === undefined ? [] : story(counterexample).split('\n')).toEqual([
      expect.stringMatching(mentioning('1.')),
      expect.stringMatching(mentioning('2.', 1)),
      expect.stringMatching(mentioning('3.', 'LEADERINFO 1', 2)),
      expect.stringMatching(mentioning('4.', 1, 2)),
      expect.stringMatching(mentioning('5.', 1, 2)),
      expect.stringMatching(mentioning('6.', 1, 'LEADERINFO 2')),
      expect.stringMatching(mentioning('7.', 1)),
      expect.stringMatching(mentioning('ACKEPOCH', 'DISC-4', 'RECV-2')),
      expect.stringMatching(mentioning(1, 'ACKEPOCH', 0, '0:0', 2)),
    ])
  })
})
