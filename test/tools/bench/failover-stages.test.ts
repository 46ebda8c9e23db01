import { describe, expect, it } from 'vitest'
import { describeStages } from '../../../tools/bench/failover-stages.js'
import { numbersIn } from '../../support/messages.js'

const lossMs = Date.parse('2026-12-22T10:00:00.000Z')

const first = `2026-12-22T09:59:59.000Z INFO  not serving: looking for a leader [election.begins]
2026-12-22T10:00:00.012Z INFO  not serving: looking for a leader [election.begins]
2026-12-22T10:00:00.283Z INFO  leading, epoch 2 [election.leads]
`
const second = `2026-12-22T10:00:00.015Z INFO  not serving: looking for a leader [election.begins]
2026-12-22T10:00:00.267Z INFO  synchronizing learner 1 by DIFF to 0x100000003 [learner.synchronized]
`

describe('describeStages', () => {
  it('reports when each stage was first reached after the failure', () => {
    expect(numbersIn(describeStages([first, second], lossMs, 340))).toEqual([12, 267, 283, 340])
  })

  it('returns undefined for the logs of another implementation', () => {
    expect(describeStages(['2026-12-22 10:00:00,283 [myid:1] - INFO  [QuorumPeer] - LOOKING'], lossMs, 340)).toBe(
      undefined,
    )
  })
})
