/** Tests the advice in the shell's error messages. */
import { expect, it } from 'vitest'
import { failureOf } from '../../../../tools/cli/client/errors.js'
import { reportConnectError } from '../../../../tools/cli/client/open.js'
import { ZooKeeperError } from '../../../../src/client/error.js'
import { captureOutput } from '../../../support/run-command.js'

const ZKCLI_BAD_ARGUMENTS = 'Arguments are not valid'

const refusalOf = (
  code: ConstructorParameters<typeof ZooKeeperError>[0],
  command: string,
  ...words: readonly string[]
): string => failureOf(new ZooKeeperError(code, 'refused'), { command, path: '/m', words }).text

it('points to zab status when a new voter is not synchronized', () => {
  expect(refusalOf('NEWCONFIGNOQUORUM', 'reconfig')).toContain('zab status')
})

it('shows the server syntax when reconfig has invalid arguments', () => {
  expect(refusalOf('BADARGUMENTS', 'reconfig')).toContain("'server.4=host:2888:3888;2181'")
  expect(refusalOf('BADARGUMENTS', 'reconfig', '-add', 'server.4=a:1:2;3,server.5=b:1:2;3;4')).toContain(
    'secureClientPort',
  )
  expect(refusalOf('BADARGUMENTS', 'set')).toBe(`${ZKCLI_BAD_ARGUMENTS} : /m`)
})

it('names the node whose ACL denied the request', () => {
  expect(refusalOf('NOAUTH', 'reconfig')).toContain('/zookeeper/config')
  expect(refusalOf('NOAUTH', 'get')).toMatch(/\/m\b.*getAcl/)
})

it('suggests authentication when an ACL with the auth scheme is rejected', () => {
  expect(refusalOf('INVALIDACL', 'create', '/m', 'x', 'world:anyone:r,auth::cdrwa')).toContain(
    '--auth digest:user:password',
  )
  expect(refusalOf('INVALIDACL', 'create', '/m', 'x', 'ip:somewhere:r')).toContain('scheme:id:perm')
})

it('shows the --auth syntax when authentication fails', async () => {
  const { stderr, status } = await captureOutput(() =>
    Promise.resolve(reportConnectError(new ZooKeeperError('AUTHFAILED', 'refused', { reason: 'as bob' }))),
  )
  expect([status, stderr]).toEqual([1, expect.stringMatching(/as bob.*--auth.*digest:user:password/)])
})

it("shows the client's explanation of a lost request", () => {
  const error = new ZooKeeperError('CONNECTIONLOSS', 'unknown', { reason: 'jute.maxbuffer' })
  expect(failureOf(error, { command: 'set', path: '/m' })).toMatchObject({
    exitCode: 4,
    text: expect.stringContaining('jute.maxbuffer'),
  })
})
