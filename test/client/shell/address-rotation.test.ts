/** Tests the order in which a client tries the addresses of a host name. */
import { expect, it } from 'vitest'
import { AddressRotation } from '../../../src/client/shell/address-rotation.js'

it('rotates through all addresses even if DNS reorders them, and skips none for a replaced attempt', async () => {
  const answers = ['ab', 'ba']
  const { lookup } = new AddressRotation(async () => [...(answers.shift() ?? 'abc')])
  const first = () => lookup('one.test').then(([address]) => address)
  expect([await first(), await first(), await first()]).toEqual(['a', 'b', 'c'])
  void first()
  expect([await first(), await first(), await first()]).toEqual(['a', 'b', 'c'])
})
