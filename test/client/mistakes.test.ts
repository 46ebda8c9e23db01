/** What a program hands over by mistake is told in words, and what is right is not. */
import { expect, it } from 'vitest'
import { mistakeIn, mistakeInPath } from '../../src/client/mistakes.js'
import type { Data } from '../../src/client/requests.js'
import { operation } from '../../src/client/requests.js'
import { parseAcls } from '../../src/client/acl-text.js'
import { messageWith } from '../support/messages.js'

/** As a program without types has it. */
const untyped = (value: unknown): never => value as never

it.each(['', 'x', 5, undefined, null])('%j is no path', (path) => {
  expect(mistakeInPath(path)).toEqual(messageWith('path', '/'))
  expect(mistakeInPath('/')).toBeUndefined()
})

it.each([5, { a: 1 }, [1, 2], undefined])('%j is no data, in a multi neither', (data) => {
  const set = operation.set('/x', untyped(data))
  expect(mistakeIn(set)).toEqual(messageWith('data', 'Uint8Array', 'null'))
  expect(mistakeIn({ op: 'multi', operations: [operation.delete('/x'), set] })).toBe(mistakeIn(set))
})

it.each<Data>(['', 'text', null, new Uint8Array(1), Buffer.from('x')])('%j is data', (data) => {
  expect(mistakeIn(operation.create('/x', data))).toBeUndefined()
})

it('tells of access lists, versions and credentials', () => {
  for (const acl of ['world:anyone:r', [{}], [{ permissions: 1 }], parseAcls('world:anyone:r')])
    expect(mistakeIn(operation.create('/x', '', { acl: untyped(acl) }))).toEqual(messageWith('OPEN', 'READ_ONLY'))
  expect(mistakeIn(operation.delete('/x', untyped('1')))).toEqual(messageWith('version'))
  expect(mistakeIn({ op: 'auth', scheme: untyped(undefined), auth: new Uint8Array() })).toEqual(messageWith('scheme'))
  expect(mistakeIn({ op: 'auth', scheme: 'digest', auth: untyped(5) })).toEqual(messageWith('Uint8Array'))
})
