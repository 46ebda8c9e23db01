/** The fuzzer's check of each batch must detect a batch that recovery would reject. */
import { expect, test } from 'vitest'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { isReadable, makeRecordBatch } from '../../../src/storage/log/log-writer.js'
import { entry } from '../support/harness.js'

const payload = (counter: number): Uint8Array => entry(1, counter).transaction.bytes

test.each([
  ['consecutive records', [payload(1), payload(2), payload(3)], true],
  ['a gap', [payload(1), payload(3)], false],
  ['an early end', [payload(1), payload(2)], false],
  ['an undecodable record', [payload(1), payload(2), payload(3).subarray(0, 30)], false],
  ['an empty record', [payload(1), payload(2), payload(3), new Uint8Array(0)], false],
])('decides whether a batch up to 1:3 with %s is readable', (_, payloads, expected) => {
  const batch = makeRecordBatch()
  for (const each of payloads) batch.add(each)
  expect(isReadable(batch, ZERO, zxid(1, 3))).toBe(expected)
})
