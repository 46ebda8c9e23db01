/** Tests the names of ZooKeeper's error codes. */
import { expect, it } from 'vitest'
import { errorCode, errorNameOf } from '../../src/service/error.js'

it('names every code', () => {
  expect(Object.values(errorCode).map(errorNameOf)).toEqual(Object.keys(errorCode))
})
