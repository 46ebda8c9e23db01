/** Tests both formats of SASL user files. Errors must include the line number and never a password. */
import * as fc from 'fast-check'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import { usersOfJaas, usersOfLines } from '../../src/configuration/sasl-users.js'
import { MAX_LINES } from '../../src/configuration/text-file.js'
import { MAX_SETTING_LENGTH } from '../../src/text/properties.js'
import { cover } from '../support/cover.js'
import '../support/secrets.js'
import { problem, summarize } from './problems.js'
import { jaasFiles } from './written-files.js'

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

  it('reads every spelling of names and passwords', async () => {
    const classify = cover({ hasQuotedName: 30, hasEscape: 30 })
    await fc.assert(
      fc.property(jaasFiles, ({ meaning, text }) => {
        classify({ hasQuotedName: text.includes('"user_'), hasEscape: text.includes('\\') })
        expect(usersOfJaas(text, 'jaas.conf', 'Server')).toEqual(usersOf(meaning))
      }),
    )
  })

  it.each([
    'Server { x required user_a@b="1" }',
    'Server { x required debug="true", user_a@b=1; };',
    'Server { x required; user_a@b="1";\n# user_old="2"\n}; // \ufffd',
  ])('accepts %j, which Java refuses, but which has one meaning', (text) => {
    expect(usersOfJaas(text, 'jaas.conf', 'Server')).toEqual(usersOf({ 'a@b': '1' }))
  })

  it.each([
    ['\nServer { x required user_a="hidden";', problem('Malformed jaas.conf:2 ', 'Server', '};')],
    ['Server { x required;\nClient { x required user_a="hidden"; };', problem('Malformed jaas.conf:1 ', 'Server')],
    ['Server { };\nServer { x required user_a="hidden"; };', problem('Malformed jaas.conf:2 ', 'Server')],
    ['Server { };\nuser_a="hidden";', problem('Malformed jaas.conf:2 ')],
    ['Server { x required\nuser_a="hidden; };', problem('Malformed jaas.conf:2 ', /\\"/)],
    ['Server { x required\ruser_a="hidden\\', problem('Malformed jaas.conf:2 ')],
    ['Server { x required user_a="hidden"; }; /*', problem('Malformed jaas.conf:1 ')],
    ["Server { x required user_a='hidden'; };", problem('Malformed jaas.conf:1 ')],
    ['Server { x required user_a=“hidden”; };', problem('Malformed jaas.conf:1 ')],
    ['Server { x required user_a=a/hidden\n; };', problem('Malformed jaas.conf:1 ')],
    ['Server { x required user_a=a hidden; };', problem('Malformed jaas.conf:1 ')],
    ['Server { x required\nuser_a="hidden\ufffd"; };', problem('Malformed jaas.conf:2 ', 'UTF-8')],
    ['Server { x required\n\nuser_a=; };', problem('Malformed jaas.conf:3 ')],
    ['Server { x required\nuser_a="${hidden}"; };', problem('Invalid jaas.conf:2 users', 'saslUsersFile')],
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
    expect(usersOfLines(' # people \ufffd\n\n  bob:a:b c#\r\nann:\r', 'users')).toEqual(
      usersOf({ bob: 'a:b c#', ann: '' }),
    )
  })

  it.each([
    ['bob:hidden\nhidden', problem('Invalid users:2 users')],
    [':hidden', problem('Invalid users:1 users')],
    ['bob: hidden', problem('Invalid users:1 users')],
    ['bob:hidden # Bob', problem('Invalid users:1 users')],
    ['bob:hidden\nbob:hidden2', problem('Invalid users:2 users')],
    ['bob : hidden', problem('Invalid users:1 users')],
    ['bob:hidden\ufffd', problem('Malformed users:1 users', 'UTF-8')],
  ])('reports the error in %j', (text, expected) => {
    const users = usersOfLines(text, 'users')
    expect(isLeft(users) && summarize(users.left)).toEqual(expected)
    expect(JSON.stringify(users)).not.toContain('hidden')
  })
})

it.each(['bob:"hidden"', "bob:'hidden'", 'bob:“hidden”', 'bob:"hidden";', '"bob":hidden', '"bob:hidden"'])(
  'refuses the quotation marks in %s',
  (line) => {
    expect(usersOfLines(`a:b\n${line}`, 'users')).toMatchObject({ left: { kind: 'Invalid', line: 2 } })
  },
)

it.each(['"', '"a', 'a"b"', "it's"])('accepts the password %s', (password) => {
  expect(usersOfLines(`bob:${password}`, 'users')).toEqual(usersOf({ bob: password }))
})

it.each([
  ['a long string', `"${'\\a'.repeat(MAX_SETTING_LENGTH)}"`, MAX_SETTING_LENGTH],
  ['a long word', `a:${'b'.repeat(MAX_SETTING_LENGTH)}`, MAX_SETTING_LENGTH],
  ['many lines', '\n'.repeat(MAX_LINES), MAX_LINES],
])('names the limit that %s exceeds in both formats', (_, text, limit) => {
  for (const users of [usersOfLines(text, 'users'), usersOfJaas(text, 'users', 'Server')])
    expect(users).toMatchObject({ left: { reason: expect.stringContaining(String(limit)) } })
})
