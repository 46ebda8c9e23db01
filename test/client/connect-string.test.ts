/** Connect strings and chroot translation. */
import * as fc from 'fast-check'
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { fromServer, parseConnectString, showConnectString, toServer } from '../../src/client/connect-string.js'
import { cover } from '../support/cover.js'
import { messageWith } from '../support/messages.js'

describe('parseConnectString', () => {
  it.each([
    ['a:1', [{ host: 'a', port: 1 }], ''],
    ['a', [{ host: 'a', port: 2181 }], ''],
    ['2182/x,y', [{ host: '127.0.0.1', port: 2182 }], '/x,y'],
    ['a:1/', [{ host: 'a', port: 1 }], ''],
    [
      'a:1,[::1]:2/app/x',
      [
        { host: 'a', port: 1 },
        { host: '::1', port: 2 },
      ],
      '/app/x',
    ],
  ])('parses %s', (text, servers, chroot) => {
    expect(parseConnectString(text)).toEqual(right({ servers, chroot }))
  })

  it.each([
    ['', '""', 'host:port'],
    ['/app', '"/app"', 'host:port'],
    [' , ', '" , "', 'host:port'],
    ['a:1,2', '2', 'host:port'],
    ['a:1 b:2', 'a:1 b:2', 'commas'],
    ['a:1;b:2', 'a:1;b:2', 'commas'],
    ['::1', '::1', '[::1]:2181'],
    ['a:1,fd00::1:2181', 'fd00::1:2181', '[::1]:2181'],
    ['0:0:0:0:0:0:0:1:2181', '0:0:0:0:0:0:0:1:2181', '[::1]:2181'],
    ['zk://a:1/app', 'zk://', 'host:port'],
    ['a:1;b:2', 'a:1;b:2', 'several'],
    ['a:1, http://b:2', 'http://', 'host:port'],
    ['a:1/app,b:2/app', '/app,b:2/app', 'a:2181,b:2181/app'],
    ['a:0', 'a:0', 'host:port'],
    ['a:1:2', 'a:1:2', 'host:port'],
    ['a:1/x//y', '/x//y', 'host:port/app'],
  ])('rejects %s', (text, invalidPart, syntax) => {
    expect(parseConnectString(text)).toEqual(left(messageWith(invalidPart, syntax)))
  })

  it("gives a host without a port its port in the client file, or else the first server's", () => {
    const known = [
      { host: 'a', port: 2281 },
      { host: 'b', port: 2282 },
    ]
    expect(parseConnectString('B.,c,a:1', known)).toMatchObject({
      right: { servers: [{ host: 'B.', port: 2282 }, { port: 2281 }, { port: 1 }] },
    })
  })

  it('reads the same servers however they are spaced, and with or without the default port', async () => {
    const host = fc.oneof(
      fc.domain(),
      fc.domain().map((name) => `${name.toUpperCase()}.`),
      fc.ipV4(),
      fc.ipV6(),
    )
    const port = fc.option(fc.integer({ min: 1, max: 65_535 }), { freq: 2 })
    const entry = fc.record({ host, port, gap: fc.constantFrom('', ' ', '\t', ',', ' , ') })
    const classify = cover({ hasIpV6: 20, lacksPort: 20, hasEmptyEntry: 20 })
    await fc.assert(
      fc.property(fc.array(entry, { minLength: 1, maxLength: 4 }), fc.constantFrom('', '/a/b'), (entries, chroot) => {
        const typed = entries.map(({ gap, host, port }) =>
          [gap, host.includes(':') ? `[${host}]` : host, port === null ? '' : `:${port}`, gap].join(''),
        )
        classify({
          hasIpV6: typed.join().includes('['),
          lacksPort: entries.some(({ port }) => port === null),
          hasEmptyEntry: entries.some(({ gap }) => gap.includes(',')),
        })
        const expected = { servers: entries.map(({ host, port }) => ({ host, port: port ?? 2181 })), chroot }
        expect(parseConnectString(typed.join() + chroot)).toEqual(right(expected))
        expect(parseConnectString(showConnectString(expected))).toEqual(right(expected))
      }),
    )
  })

  it('refuses any other text, or reads servers that it formats and reads again', async () => {
    const unit = fc.constantFrom('a', 'a', 'b.', ':1', ':', ',', ' ', '/x', '[::1]', '[', '::', '2', '://')
    const classify = cover({ isAccepted: 10, isRefused: 30 })
    await fc.assert(
      fc.property(fc.string({ unit, maxLength: 6 }), (text) => {
        const parsed = parseConnectString(text)
        classify({ isAccepted: parsed._tag === 'Right', isRefused: parsed._tag === 'Left' })
        if (parsed._tag === 'Right') expect(parseConnectString(showConnectString(parsed.right))).toEqual(parsed)
      }),
      { numRuns: 500 },
    )
  })
})

describe('chroot translation', () => {
  it.each([
    ['', '/a', '/a'],
    ['/app', '/', '/app'],
    ['/app', '/a/b', '/app/a/b'],
  ])('with chroot %j, translates %s in both directions', (chroot, path, serverPath) => {
    expect([toServer(chroot, path), fromServer(chroot, serverPath)]).toEqual([serverPath, path])
  })

  it('treats a sibling of the chroot as outside it, even if their names share a prefix', () => {
    expect(fromServer('/app', '/apple')).toBeUndefined()
  })
})
