/** Tests the error of a failed operation. */
import { expect, it } from 'vitest'
import { isError, ZooKeeperError } from '../../src/client/error.js'
import { messageWith } from '../support/messages.js'

it('carries its details, and shows the code, the path and the reason', () => {
  const error = new ZooKeeperError('NONODE', 'refused', { path: '/a', reason: 'why', index: 1, cause: 7 })
  const message = messageWith('NONODE', '/a', 'why')
  expect(error).toMatchObject({ name: 'ZooKeeperError', path: '/a', index: 1, cause: 7, message })
})

it('is named AbortError if a signal has cancelled the operation', () => {
  expect(new ZooKeeperError('ABORTED', 'unsent').name).toBe('AbortError')
})

it('shows more than the code only if the operation may have been applied', () => {
  const outcomes = ['unsent', 'refused', 'unknown'] as const
  expect(outcomes.filter((outcome) => new ZooKeeperError('NONODE', outcome).message !== 'NONODE')).toEqual(['unknown'])
})

it('is recognised by any of its codes, unlike another error with the same code', () => {
  const error = new ZooKeeperError('NONODE', 'refused')
  expect([isError(error), isError(error, 'NOAUTH', 'NONODE'), isError(error, 'NOAUTH')]).toEqual([true, true, false])
  expect(isError(Object.assign(new Error(), { code: 'NONODE' }), 'NONODE')).toBe(false)
})
