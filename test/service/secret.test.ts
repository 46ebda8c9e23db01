/** Tests that printing a secret, or an object that contains one, does not reveal it. */
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import { secret } from '../../src/service/secret.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { usersOfLines } from '../../src/configuration/sasl-users.js'

const TEXT = 'correct-horse'

/** Returns every form in which a value can appear in a log or an error. */
const printedForms = (value: unknown): readonly string[] => [
  String(value),
  JSON.stringify(value),
  inspect(value, { depth: null, showHidden: true }),
  new Error('it failed', { cause: value }).stack ?? '',
  inspect(new Error('it failed', { cause: value })),
]

const leaks = (value: unknown, text = TEXT): boolean => printedForms(value).some((each) => each.includes(text))

describe('a secret', () => {
  it('is hidden when printed directly or inside another object', () => {
    const hidden = secret(TEXT)
    expect(leaks(hidden)).toBe(false)
    expect(leaks({ user: 'bob', password: hidden })).toBe(false)
    expect(leaks([new Map([['bob', hidden]])])).toBe(false)
    expect(String(hidden)).toBe('***')
    expect(hidden.reveal()).toBe(TEXT)
  })

  it('would be detected by the leak check if it were a plain string', () => {
    expect(leaks({ user: 'bob', password: TEXT })).toBe(true)
  })

  it('is omitted from the warning that its format is invalid', () => {
    const key = 'DigestAuthenticationProvider.superDigest'
    const parsed = parse(`dataDir=/data\nclientPort=2181\n${key}=${TEXT}`, 'zoo.cfg')
    expect(parsed).toMatchObject({ right: { warnings: [{ key, line: 3 }] } })
    expect(leaks(parsed)).toBe(false)
  })

  it.each([TEXT, `${TEXT.repeat(3)},`, `public,${TEXT}`])(
    'is omitted from the error for sessionSecrets=%s',
    (value) => {
      const parsed = parse(`dataDir=/data\nclientPort=2181\nsessionSecrets=${value}`, 'zoo.cfg')
      expect(parsed).toMatchObject({ left: [{ kind: 'Invalid', key: 'sessionSecrets', line: 3 }] })
      expect(leaks(parsed)).toBe(false)
    },
  )

  it('protects the passwords in a parsed server configuration', () => {
    const lines = [
      'dataDir=/data',
      'secureClientPort=2281',
      `ssl.keyStore.location=k`,
      `ssl.keyStore.password=${TEXT}`,
      'ssl.trustStore.location=t',
      `ssl.trustStore.password=${TEXT}`,
      'DigestAuthenticationProvider.superDigest=super:correcthorse',
      `sessionSecrets=${TEXT.repeat(3)}, public`,
    ]
    const parsed = parse(lines.join('\n'), 'zoo.cfg')
    expect(parsed._tag).toBe('Right')
    expect(leaks(parsed)).toBe(false)
    expect(leaks(parsed, 'correcthorse')).toBe(false)
    const users = usersOfLines(`bob:${TEXT}`, 'users')
    expect(leaks(users)).toBe(false)
    expect(leaks(users, secretOf('bob', TEXT).reveal())).toBe(false)
  })
})
