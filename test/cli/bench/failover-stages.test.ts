/** Where the time of a failover went is read off the logs of our servers, and of nothing else. */
import { describe, expect, it } from 'vitest'
import { describeStages } from '../../../cli/bench/failover-stages.js'
import { numbersIn } from '../../support/messages.js'

const lossMs = Date.parse('2026-12-22T10:00:00.000Z')

const first = `2026-12-22T09:59:59.000Z INFO  not serving: looking for a leader [election.begins]
2026-12-22T10:00:00.012Z INFO  not serving: looking for a leader [election.begins]
2026-12-22T10:00:00.283Z INFO  leading, epoch 2 [election.leads]
`
const second = `2026-12-22T10:00:00.015Z INFO  not serving: looking for a leader [election.begins]
2026-12-22T10:00:00.267Z INFO  learner 1 is synchronized by DIFF to 0x100000003 [learner.synchronized]
`

describe('the stages of a failover', () => {
  it('are told by when the first server has reached them, after the loss', () => {
    expect(numbersIn(describeStages([first, second], lossMs, 340))).toEqual([12, 267, 283, 340])
  })

  it('are not made up for the logs of others', () => {
    expect(describeStages(['2026-12-22 10:00:00,283 [myid:1] - INFO  [QuorumPeer] - LOOKING'], lossMs, 340)).toBe(
      undefined,
    )
  })
})
