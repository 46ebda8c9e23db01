/** Tests the conversion of a stat at the boundary of the client API. */
import { expect, it } from 'vitest'
import { statOf } from '../../../src/client/api/stat.js'
import { MAX_COUNTER, MAX_EPOCH, UNTRUSTED, zxid } from '../../../src/core/zxid.js'
import { clientStat, ZERO_STAT } from '../../../src/service/stat.js'

it('converts each zxid to the signed 64-bit value on the wire', () => {
  const stored = { ...ZERO_STAT, czxid: zxid(1, 7), mzxid: UNTRUSTED, pzxid: zxid(MAX_EPOCH, MAX_COUNTER) }
  const stat = clientStat(stored, 0, 0)
  expect(statOf(stat)).toStrictEqual({ ...stat, czxid: 0x100000007n, mzxid: -1n, pzxid: 2n ** 63n - 1n })
})
