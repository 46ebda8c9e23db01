// The page for people, as text; how it looks, test/browser/status-page.test.ts sees to.
import { describe, expect, it } from 'vitest'
import { readinessOf } from '../../../src/shell/admin/readiness.js'
import { ratesBetween } from '../../../src/shell/admin/recent-rates.js'
import { pictureOf } from '../../../src/shell/admin/picture.js'
import { statusPage } from '../../../src/shell/admin/status-page.js'
import type { AdminView } from '../../../src/shell/admin/view.js'
import { view } from './view.js'

const show = (seen: AdminView): string =>
  statusPage(seen, [{ requests: 12.34, transactions: 0, latencyMs: undefined }], '/commands')

describe('the status page', () => {
  it('tells of the server, its rates, the members and the last elections', () => {
    const page = show(view)
    for (const part of ['>leader<', '<p class="good">', '0x50000001d', '<b>12.3 ', 'zoo2:2888', '30 s', '300 ms'])
      expect(page).toContain(part)
    expect(page).toMatch(/<h1>[^<]*\b1\b/)
    expect(page).toMatch(
      /<td>2<\/td><td>zoo2:2888<\/td><td>[^<]+<\/td><td><span class="good">follows<\/span><\/td><td>2<\/td>/,
    )
    expect(page).toMatch(/<td>zoo3:2888<\/td><td>[^<]+<\/td><td><span class="bad">/)
    const roleOf = (id: number) => new RegExp(`<td>zoo${id}:2888</td><td>([^<]+)`).exec(page)?.[1]
    expect([1, 2, 3, 4].filter((id) => roleOf(id) === roleOf(1))).toEqual([1, 2, 3])
  })

  it('says why a server is not ready', () => {
    const unready: AdminView = { ...view, metrics: { ...view.metrics, mode: 'not serving', epoch: undefined } }
    const { why } = readinessOf(unready)[0] ?? expect.unreachable()
    expect(show(unready)).toContain('<p class="bad">')
    expect(show(unready)).toContain(`<ul><li>serving: ${why}</li></ul>`)
  })

  it('shows words of others as they are, and not as markup', () => {
    const [first, ...rest] = view.own.configuration.members
    if (first === undefined) throw new Error('no members')
    const members = [{ ...first, host: '<img src=x>"&\u202e' }, ...rest]
    const page = show({ ...view, own: { ...view.own, configuration: { ...view.own.configuration, members } } })
    expect(page).toContain('&#60;img src=x&#62;&#34;&#38;\\u202e:2888')
    expect(page).not.toContain('<img')
  })

  it('has no members where a server is alone', () => {
    expect(show({ ...view, standalone: true })).not.toContain(':2888')
  })
})

describe('rates', () => {
  const before = { atMs: 1000, requests: 100, transactions: 10, latencyMs: 50, timed: 10 }

  it('are those of the time in between', () => {
    const after = { atMs: 6000, requests: 150, transactions: 20, latencyMs: 70, timed: 20 }
    expect(ratesBetween(before, after)).toEqual({ requests: 10, transactions: 2, latencyMs: 2 })
  })

  it('are not known when the figures have begun anew, nor a latency when nothing was timed', () => {
    const anew = { atMs: 6000, requests: 3, transactions: 20, latencyMs: 1, timed: 1 }
    expect(ratesBetween(before, anew)).toEqual({ requests: undefined, transactions: 2, latencyMs: undefined })
    expect(ratesBetween(before, { ...before, atMs: 6000 })).toEqual({
      requests: 0,
      transactions: 0,
      latencyMs: undefined,
    })
  })
})

describe('a picture', () => {
  it('grows from the right, up to the greatest value, with gaps where nothing is known', () => {
    const picture = pictureOf([1, 2, undefined, 4], 5, 'Requests')
    expect(picture).toContain('<polyline points="60,41 120,28"/>')
    expect(picture).toContain('<polyline points="240,2"/>')
    expect(picture).toContain('<title>Requests</title>')
  })

  it('of nothing, or of nothing but zeros, is flat', () => {
    expect(pictureOf([], 5, 'x')).not.toContain('polyline')
    expect(pictureOf([0, 0], 2, 'x')).toContain('points="0,54 240,54"')
  })
})
