/** Annotations survive a round trip, change no configuration, and count as missing if they are malformed. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import { configurationFrom } from '../../src/membership/configuration-text.js'
import { secret } from '../../src/service/secret.js'
import { annotate, type Annotations, annotationsOf } from '../../src/wire/annotations.js'

const TEXT = 'server.1=127.0.0.1:2888:3888:participant\nversion=100000000'
const SECRET = 'a1'.repeat(32)

const ALL = {
  outdated: true,
  recorded: zxid(3, 18),
  yourFloor: zxid(0, 0),
  floor: new Map([
    [12, zxid(2, 255)],
    [3, zxid(3, 17)],
  ]),
  lease: { current: { leaseMs: 12_000, tickMs: 2000 }, running: { leaseMs: 32_000, tickMs: 2000 } },
  status: { scheme: 'https', host: '::1', port: 8080 },
  secret: secret(SECRET),
  confirmed: zxid(1, 2),
  history: 'a:b-c',
  reconfigEnabled: true,
  ensemble: '',
} satisfies Required<Annotations>

const revealed = (annotations: Annotations): unknown => ({ ...annotations, secret: annotations.secret?.reveal() })

it('writes the annotations in a fixed order, which begins with those of release 0.2.0', () => {
  expect(annotate(ALL, 'version=0').split('\n')).toEqual([
    ...['#ensemble=', '#reconfigEnabled', '#history=a:b-c', '#confirmed=0x100000002'],
    ...[`#secret=${SECRET}`, '#status=https://[::1]:8080'],
    ...['#lease=12000+2000 32000+2000', '#floor.3=0x300000011', '#floor.12=0x2000000ff'],
    ...['#yourFloor=0x0', '#recorded=0x300000012', '#outdated', 'version=0'],
  ])
})

it('reads any subset of the annotations, and leaves the configuration unchanged', async () => {
  await fc.assert(
    fc.property(fc.subarray(Object.entries(ALL)), (entries) => {
      const text = annotate(Object.fromEntries(entries), TEXT)
      expect(revealed(annotationsOf(text))).toEqual(revealed(Object.fromEntries(entries)))
      expect(annotate(annotationsOf(text), TEXT)).toBe(text)
      expect(configurationFrom(text)).toEqual(configurationFrom(TEXT) ?? expect.unreachable())
    }),
  )
})

it.each([
  '#later=1',
  '#floors=0x1',
  '#constructor=1',
  '# a remark',
  '#',
  '#lease=0+2000 12000+2000',
  '#lease=12000+0 12000+2000',
  '#lease=12000+2000',
  `#lease=${'9'.repeat(16)}+1 1+1`,
  '#floor=0x1',
  '#floor.x=0x1',
  '#floor.2=17',
  '#recorded=0x',
  `#secret=${SECRET}0`,
  '#status=ftp://a:1',
  '#reconfigEnabled=false',
])('skips the comment %s, and reads the next one', (comment) => {
  expect(annotationsOf(`${comment}\n#outdated\n${TEXT}`)).toEqual({ outdated: true })
})

it('reads no comment after the first other line', () => {
  expect(annotationsOf(`${TEXT}\n#outdated\n`)).toEqual({})
})

it('reads the floors of the largest ensemble, but not every line of a flood', () => {
  const floorsOf = (count: number): number | undefined => {
    const floor = new Map(Array.from({ length: count }, (_, id) => [id, zxid(1, 1)]))
    return annotationsOf(annotate({ floor }, TEXT)).floor?.size
  }
  expect([1000, 20_000].map(floorsOf)).toEqual([1000, 2000])
})
