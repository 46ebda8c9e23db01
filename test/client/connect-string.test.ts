/** Where a client connects, and what its paths are called there and here. */
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { fromServer, parseConnectString, toServer } from '../../src/client/connect-string.js'
import { messageWith } from '../support/messages.js'

describe('a connect string', () => {
  it.each([
    ['a:1', [{ host: 'a', port: 1 }], ''],
    ['a', [{ host: 'a', port: 2181 }], ''],
    ['a:1/', [{ host: 'a', port: 1 }], ''],
    [
      'a:1,[::1]:2/app/x',
      [
        { host: 'a', port: 1 },
        { host: '::1', port: 2 },
      ],
      '/app/x',
    ],
  ])('%s', (text, servers, chroot) => {
    expect(parseConnectString(text)).toEqual(right({ servers, chroot }))
  })

  it.each([
    ['', '""', 'host:port'],
    ['/app', '""', 'host:port'],
    ['a:1,,b:2', '""', 'host:port'],
    ['a:0', 'a:0', 'host:port'],
    ['a:1:2', 'a:1:2', 'host:port'],
    ['a:1/x//y', '/x//y', 'host:port/app'],
  ])('%s is none', (text, invalidPart, syntax) => {
    expect(parseConnectString(text)).toEqual(left(messageWith(invalidPart, syntax)))
  })
})

describe('a path below a chroot', () => {
  it.each([
    ['', '/a', '/a'],
    ['/app', '/', '/app'],
    ['/app', '/a/b', '/app/a/b'],
  ])('%s %s', (chroot, path, there) => {
    expect([toServer(chroot, path), fromServer(chroot, there)]).toEqual([there, path])
  })

  it('is one below it, not beside it', () => {
    expect(fromServer('/app', '/apple')).toBeUndefined()
  })
})
