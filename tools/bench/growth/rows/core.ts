/** The rows for `zab/core`. */
import assert from 'node:assert/strict'
import { CoreEnsemble, VOTERS } from '../core-ensemble.js'
import { costDuring } from '../cost.js'
import { times } from '../inputs.js'
import type { Row, Suite } from '../row.js'

const broadcast: Row = {
  feature: 'step',
  unit: 'proposals',
  usual: 5000,
  covers: ['step', 'initial', 'Sequences', 'Zxids'],
  run: async (size) => {
    const ensemble = new CoreEnsemble()
    const cost = await costDuring(() => ensemble.broadcast(times(size, String)))
    assert.equal(ensemble.deliveries, VOTERS.length * size)
    return cost
  },
}

export const suite: Suite = {
  process: 'Warm',
  rows: [broadcast],
  withoutRow: {
    'It has no input with a size.': ['defaultLimits', 'defaultTiming'],
    'Its size is the number of servers, which stays small.': [
      'defaultConfig',
      'staticConfiguration',
      'lacksConfiguration',
      'needsFreshEntry',
    ],
  },
}
