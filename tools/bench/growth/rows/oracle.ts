/** The rows for `zab/oracle`. */
import assert from 'node:assert/strict'
import type { EventDetail, Verdict } from 'zab/oracle'
import { checkHistory, checkProtocol, renderText } from 'zab/oracle'
import { CLAIMS } from '../../../../oracle/node/properties.js'
import { runNodes } from '../../../../oracle/node/run-nodes.js'
import { startReads } from '../../../../simulation/schedules/node-steps.js'
import { STAGE } from '../../../../simulation/schedules/stages.js'
import type { Command } from '../../../../simulation/world/command.js'
import { CoreEnsemble, VOTERS } from '../core-ensemble.js'
import type { Cost } from '../cost.js'
import { costDuring } from '../cost.js'
import { ephemeralHistory, expiryHistory, staleHistory } from '../histories.js'
import { batchesOf, times } from '../inputs.js'
import { SharedLog } from '../node-program.js'
import type { Row, Suite } from '../row.js'

const PROPOSALS_IN_FLIGHT = 50

const costOfCheck = (check: () => Verdict, expected: Verdict['kind'] = 'Consistent'): Promise<Cost> =>
  costDuring(() => {
    const verdict = check()
    assert.equal(verdict.kind, expected, renderText([{ subject: 'the input', verdict }]))
  })

const historyRow = (
  feature: string,
  unit: string,
  usual: number,
  historyOf: (size: number) => string[],
  expected?: Verdict['kind'],
): Row => ({
  feature,
  unit,
  usual,
  covers: ['checkHistory', 'renderText'],
  run: (size) => {
    const lines = historyOf(size)
    return costOfCheck(() => checkHistory(lines), expected)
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

/** The program runs in this process, because the pipes of `zab fuzz --node` would cost far more than its checks. */
const nodeChecks: Row = {
  feature: 'checks of --node',
  unit: 'commits',
  usual: 150,
  covers: [],
  run: (size) => {
    const options = { seed: 1, voters: VOTERS.length, observers: 0, clients: 1 }
    const commits = times(size, (): Command => ({ kind: 'next', of: 'commit', count: 1 }))
    const commands: readonly Command[] = [startReads, { kind: 'disorder', percent: 30 }, ...commits]
    return costDuring(async () => {
      const run = await runNodes(new SharedLog(), STAGE.everything, { options, commands })
      assert(run !== undefined && run.violation === undefined, run?.violation?.what)
      assert.deepEqual(new Set(run.checkedClaims), new Set(CLAIMS))
    })
  },
}

export const suite: Suite = {
  process: 'Warm',
  rows: [
    historyRow('ephemerals', 'nodes', 1000, ephemeralHistory),
    historyRow('expiries', 'sessions', 500, expiryHistory),
    historyRow('wrong read', 'writes', 1000, staleHistory, 'Violation'),
    protocol,
    nodeChecks,
  ],
  withoutRow: { 'The size of its schedules is fixed. The row "zab fuzz --node" runs it.': ['runLibrary'] },
}
