import { expect, it } from 'vitest'
import { LARGEST_MAX_BUFFER_BYTES } from '../../../src/configuration/limits.js'
import { bufferLimitsOf } from '../../../src/host/runtime/memory.js'
import { hostLimits } from '../../support/limits.js'

it.each([
  [10, 100, 50],
  [200, 200, 200],
  [Infinity, LARGEST_MAX_BUFFER_BYTES, LARGEST_MAX_BUFFER_BYTES],
])('leaves room for a request of jute.maxbuffer=%d in every buffer', (maxBufferBytes, unit, multiReadBytes) => {
  expect(bufferLimitsOf({ ...hostLimits, bufferUnitBytes: 100, multiReadBytes: 50 }, maxBufferBytes)).toEqual({
    multiReadBytes,
    outstandingBytesAtMost: 2 * unit,
    clientOutputBytes: unit,
    clientsInputBytes: 1.5 * unit,
    clientsOutputBytes: 2 * unit,
    learnersInputBytes: 2.5 * unit,
    learnersOutputBytes: 4 * unit,
  })
})
