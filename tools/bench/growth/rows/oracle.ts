/** The rows for `zab/oracle`. */
import assert from 'node:assert/strict'
import type { EventDetail, Verdict } from 'zab/oracle'
import { checkHistory, checkProtocol, renderText } from 'zab/oracle'
import { CoreEnsemble, VOTERS } from '../core-ensemble.js'
import type { Cost } from '../cost.js'
import { costDuring } from '../cost.js'
import { ephemeralHistory, expiryHistory } from '../histories.js'
import { batchesOf, times } from '../inputs.js'
import type { Row, Suite } from '../row.js'

const PROPOSALS_IN_FLIGHT = 50

const costOfCheck = (check: () => Verdict): Promise<Cost> =>
  costDuring(() => {
    const verdict = check()
    assert.equal(verdict.kind, 'Consistent', renderText([{ subject: 'the input', verdict }]))
  })

const historyRow = (feature: string, unit: string, usual: number, historyOf: (size: number) => string[]): Row => ({
  feature,
  unit,
  usual,
  covers: ['checkHistory', 'renderText'],
  run: (size) => {
    const lines = historyOf(size)
    return costOfCheck(() => checkHistory(lines))
  },
})

const protocol: Row = {
  feature: 'checkProtocol',
  unit: 'proposals',
  usual: 1000,
  covers: ['checkProtocol', 'createProtocolChecker'],
  run: (size) => {
    const details: EventDetail[] = VOTERS.map((server) => ({ kind: 'Started', server }))
    const ensemble = new CoreEnsemble((from, effect) => {
      if (effect.kind === 'Send') details.push({ kind: 'Sent', from, to: effect.to, message: effect.message })
    })
    for (const batch of batchesOf(times(size, String), PROPOSALS_IN_FLIGHT)) ensemble.broadcast(batch)
    assert.equal(ensemble.deliveries, VOTERS.length * size)
    const events = details.map((detail, index) => ({
      place: { source: 'messages', unit: 'event', position: index + 1 } as const,
      detail,
    }))
    return costOfCheck(() => checkProtocol({ voters: VOTERS, observers: [] }, events))
  },
}

export const suite: Suite = {
  process: 'Warm',
  rows: [
    historyRow('ephemerals', 'nodes', 1000, ephemeralHistory),
    historyRow('expiries', 'sessions', 1500, expiryHistory),
    protocol,
  ],
  withoutRow: { 'The size of its schedules is fixed. The row "zab fuzz --node" runs it.': ['runLibrary'] },
}
