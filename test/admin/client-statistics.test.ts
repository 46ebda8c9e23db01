/** Tests the counters from which the status page computes its rates. */
import { expect, it } from 'vitest'
import { ConnectionStatistics, StatisticsRecorder } from '../../src/admin/client-statistics.js'

const OPCODES = { ping: 11, getData: 4 }
const FOUR_LETTER_WORD_BYTES = 4

it('counts neither four-letter words nor pings as requests', () => {
  const totals = new StatisticsRecorder(0)
  const connection = new ConnectionStatistics(totals, () => 0)
  connection.recordReceived(FOUR_LETTER_WORD_BYTES)
  connection.recordRequest(1, OPCODES.ping)
  totals.recordLatency(1, { name: 'PING', isWrite: false })
  expect([totals.requests, totals.requestLatency.count]).toEqual([0, 0])
  connection.recordRequest(2, OPCODES.getData)
  totals.recordLatency(1, { name: 'GETD', isWrite: false })
  expect([totals.requests, totals.requestLatency.count]).toEqual([1, 1])
})
