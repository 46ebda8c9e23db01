/** Checks which server wins an election among five, as docs/one-change-of-leader.md explains it (ELEC-3 … ELEC-6). */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { DurableState } from '../../../src/core/effect.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { ensembleOf, Network } from '../support/network.js'
import { fails, holds } from '../support/property.js'
import { diskOf, emptyDisk } from '../support/server.js'
import { cover } from '../../support/cover.js'

const IDS = [1, 2, 3, 4, 5]
const RUNS = 30

/** Starts the servers one at a time, and returns the leader after each start. */
const leadersOf = (
  order: readonly number[],
  diskFor: (id: number) => DurableState<string>,
  used: Rules = rules,
): readonly (number | undefined)[] => {
  const network = new Network(ensembleOf(IDS), { rules: used })
  return order.map((id) => {
    network.node(id).disk = diskFor(id)
    return network.start(id).elect(2).leader()
  })
}

/** Epoch 2 has discarded two transactions, so a server in the later epoch may have the lower zxid. */
const EPOCH_1 = ['1:1', '1:2', '1:3']
const EPOCH_2 = ['1:1', '2:1', '2:2']

/** A server's currentEpoch, and the length of its log. */
const summary = fc.record({ epoch: fc.integer({ min: 1, max: 2 }), length: fc.integer({ min: 1, max: 3 }) })

type Situations = { readonly hasBetterLatecomer: boolean; readonly hasLoserWithHigherId: boolean }

const bestOfFirstQuorumLeads = (used: Rules, classify?: (situations: Situations) => void) =>
  fc.property(
    fc.shuffledSubarray(IDS, { minLength: IDS.length }),
    fc.array(summary, { minLength: IDS.length, maxLength: IDS.length }),
    (order, summaries) => {
      const summaryOf = (id: number) => summaries[id - 1] ?? expect.fail(`no server ${id}`)
      const diskFor = (id: number) => {
        const { epoch, length } = summaryOf(id)
        return diskOf(2, epoch, ...(epoch === 1 ? EPOCH_1 : EPOCH_2).slice(0, length))
      }
      const rank = (id: number) => 100 * summaryOf(id).epoch + 10 * summaryOf(id).length + id
      const [best = 0] = order.slice(0, 3).toSorted((one, other) => rank(other) - rank(one))
      classify?.({
        hasBetterLatecomer: order.some((id) => rank(id) > rank(best)),
        hasLoserWithHigherId: order.slice(0, 3).some((id) => id > best),
      })
      expect(leadersOf(order, diskFor, used)).toEqual([undefined, undefined, best, best, best])
    },
  )

describe('five servers that start one at a time', () => {
  it('elect server 3 if they start in order with equal histories', () => {
    expect(leadersOf(IDS, () => diskOf(1, 1, '1:1'))).toEqual([undefined, undefined, 3, 3, 3])
  })

  it('wait for all five and elect server 5 if their disks are empty (ELEC-10)', () => {
    const leaders = leadersOf(IDS, () => ({ ...emptyDisk, loss: { kind: 'Empty' } }))
    expect(leaders).toEqual([undefined, undefined, undefined, undefined, 5])
  })

  it('elect the best of the first three by epoch, then zxid, then id, and keep that leader', {
    tags: 'gate',
  }, async () => {
    await holds(bestOfFirstQuorumLeads(rules, cover({ hasBetterLatecomer: 10, hasLoserWithHigherId: 20 })), RUNS)
  })

  it('elect another server if an injected bug compares only ids', async () => {
    const byId: Rules = {
      ...rules,
      premises: { ...rules.premises, 'ELEC-3.better': (offered, current) => offered.leader > current.leader },
    }
    expect(await fails(bestOfFirstQuorumLeads(byId), RUNS)).toBe(true)
  })
})
