/** What the shell says of a refusal: what to do about it. */
import { expect, it } from 'vitest'
import { failureOf } from '../../../cli/client/errors.js'
import { notOpened } from '../../../cli/client/open.js'
import { ZooKeeperError } from '../../../src/client/error.js'
import { captured } from '../run-command.js'

const ZKCLI_BAD_ARGUMENTS = 'Arguments are not valid'

const refusalOf = (
  code: ConstructorParameters<typeof ZooKeeperError>[0],
  command: string,
  ...words: readonly string[]
): string => failureOf(new ZooKeeperError(code, 'refused'), { command, path: '/m', words }).text

it('a server that reconfig cannot read: how one is written', () => {
  expect(refusalOf('BADARGUMENTS', 'reconfig')).toContain("'server.4=host:2888:3888;2181'")
  expect(refusalOf('BADARGUMENTS', 'set')).toBe(`${ZKCLI_BAD_ARGUMENTS} : /m`)
})

it('who may not change the members: whose list says so', () => {
  expect(refusalOf('NOAUTH', 'reconfig')).toContain('/zookeeper/config')
  expect(refusalOf('NOAUTH', 'get')).toMatch(/\/m\b.*getAcl/)
})

it('an access list for nobody: that somebody has to be proved', () => {
  expect(refusalOf('INVALIDACL', 'create', '/m', 'x', 'world:anyone:r,auth::cdrwa')).toContain(
    '--auth digest:user:password',
  )
  expect(refusalOf('INVALIDACL', 'create', '/m', 'x', 'ip:somewhere:r')).toContain('scheme:id:perm')
})

it('a name and a password without their scheme: how --auth is written', async () => {
  const { stderr, status } = await captured(() =>
    Promise.resolve(notOpened(new ZooKeeperError('AUTHFAILED', 'refused', { reason: 'as bob' }))),
  )
  expect([status, stderr]).toEqual([1, expect.stringMatching(/as bob.*--auth.*digest:user:password/)])
})
