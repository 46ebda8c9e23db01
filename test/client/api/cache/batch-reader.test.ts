/** Tests how reads are grouped into multiReads, and which responses make the reader repeat them singly. */
import { expect, it, vi } from 'vitest'
import { BATCH_READS, BatchReader } from '../../../../src/client/api/cache/batch-reader.js'
import { errorCode } from '../../../../src/service/error.js'
import type { MultiReadResult } from '../../../../src/service/response.js'
import { connected, STAT, track } from '../scripted-session.js'

/** Starts to read one node per size. The size includes the path. */
const reading = async (sizes: readonly number[]) => {
  const [script, stop, receive] = [await connected(), new AbortController(), vi.fn()]
  const reads = sizes.map((size, index) => ({ path: `/${index % 10}`, bytes: size - 2 }))
  const call = track(new BatchReader(script.session, stop.signal).readAll('getData', reads, receive))
  return { script, stop, receive, call }
}

const HALF = 64 * 1024
const NODE = { op: 'getData', data: null, stat: STAT } as const
const failure = (name: keyof typeof errorCode): MultiReadResult => ({ op: 'error', error: errorCode[name] })

it.each([
  ['no reads', [], []],
  ['many small reads', Array<number>(BATCH_READS + 2).fill(2), [BATCH_READS, 2]],
  ['reads that fill their batches exactly', [HALF, HALF, HALF, HALF], [2, 2]],
  ['reads that exceed a batch by one byte', [HALF, HALF + 1, 2], ['getData', 2]],
  ['a read that is larger than a batch', [3 * HALF, 2, 2], ['getData', 2]],
])('groups %s', async (_, sizes, batches) => {
  const { script } = await reading(sizes)
  expect(script.requests.map((each) => (each.op === 'multiRead' ? each.operations.length : each.op))).toEqual(batches)
})

it('passes on the results for missing and hidden nodes', async () => {
  const { script, receive, call } = await reading([2, 2, 2])
  const results = [failure('NONODE'), NODE, failure('NOAUTH')]
  await script.respond({ op: 'multiRead', results })
  expect([call.status, receive.mock.calls]).toEqual(['done', results.map((result, index) => [`/${index}`, result])])
})

it.each<readonly [string, readonly MultiReadResult[]]>([
  ['too few results', [NODE]],
  ['any other error', [NODE, failure('SYSTEMERROR')]],
  ['the result of another read', [NODE, { op: 'getChildren', children: [] }]],
])('uses no part of a response with %s, and reads singly without a watch', async (_, results) => {
  const { script, receive } = await reading([2, 2])
  await script.respond({ op: 'multiRead', results })
  expect([receive.mock.calls, script.requests]).toEqual([[], [{ op: 'getData', path: '/app/0', watch: false }]])
})

it.each(['waits for a batch', 'pauses before a retry'])('stops at its signal while it %s', async (moment) => {
  const { script, stop, call } = await reading(moment === 'waits for a batch' ? [2, 2] : [2])
  if (moment !== 'waits for a batch') await script.respond('THROTTLEDOP')
  stop.abort()
  await script.settle()
  const status = moment === 'waits for a batch' ? 'ABORTED unknown' : 'ABORTED unsent'
  expect([call.status, script.timers.size]).toEqual([status, 0])
})
