/** Tests both formats of SASL user files. Errors must include the line number and never a password. */
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import { usersOfJaas, usersOfLines } from '../../src/configuration/sasl-users.js'
import '../support/secrets.js'
import { problem, summarize } from './problems.js'

const usersOf = (passwords: Readonly<Record<string, string>>) =>
  right(new Map(Object.entries(passwords).map(([user, password]) => [user, secretOf(user, password)])))

const JAAS = `
/* user_eve="comment" } */
QuorumServer { some.Module required user_other="x"; };
Server {
  // user_eve="comment";
  org.apache.zookeeper.server.auth.DigestLoginModule required
  debug=true user_super="admin secret" user_bob = "a\\"b}\\\\" ;
};`

describe('the JAAS parser', () => {
  it('returns the users of the requested section and skips comments', () => {
    expect(usersOfJaas(JAAS, 'jaas.conf', 'Server')).toEqual(usersOf({ super: 'admin secret', bob: 'a"b}\\' }))
    expect(usersOfJaas(JAAS, 'jaas.conf', 'QuorumServer')).toEqual(usersOf({ other: 'x' }))
  })

  it.each(['', 'Client { x required user_a="b"; };', 'Server { };', 'Server { a.DigestLoginModule required; };'])(
    'does not find any users in %j',
    (text) => {
      expect(usersOfJaas(text, 'jaas.conf', 'Server')).toEqual(usersOf({}))
    },
  )

  it.each([
    ['\nServer { x required user_a="hidden";', problem('Invalid jaas.conf:2 users', 'Server', '};')],
    ['Server { x required\nuser_a="hidden; };', problem('Invalid jaas.conf:2 users')],
    ['Server { x required\nuser_a="hidden\\', problem('Invalid jaas.conf:2 users')],
    ['Server { x required user_a="hidden"; }; /*', problem('Invalid jaas.conf:1 users')],
    ['Server { x required user_a="${hidden}"; };', problem('Invalid jaas.conf:1 users')],
    ['Server { x required\n\nuser_a=; };', problem('Invalid jaas.conf:3 users')],
    [
      'Server { Krb5LoginModule required useKeyTab=true; };',
      problem('Invalid jaas.conf:1 users', 'Server', 'DigestLoginModule'),
    ],
  ])('reports the error in %j', (text, expected) => {
    const users = usersOfJaas(text, 'jaas.conf', 'Server')
    expect(isLeft(users) && summarize(users.left)).toEqual(expected)
    expect(JSON.stringify(users)).not.toContain('hidden')
  })
})

describe('the user:password parser', () => {
  it('reads one user per line and allows special characters in passwords', () => {
    expect(usersOfLines('# people\n\nbob:a:b #c \r\nann:\n', 'users')).toEqual(usersOf({ bob: 'a:b #c ', ann: '' }))
  })

  it.each([
    ['bob:hidden\nhidden', problem('Invalid users:2 users')],
    [':hidden', problem('Invalid users:1 users')],
  ])('reports the error in %j', (text, expected) => {
    const users = usersOfLines(text, 'users')
    expect(isLeft(users) && summarize(users.left)).toEqual(expected)
    expect(JSON.stringify(users)).not.toContain('hidden')
  })
})
