// Tests the HTML of the status page. test/browser/status-page.test.ts checks its appearance.
import { describe, expect, it } from 'vitest'
import { readinessOf } from '../../src/admin/ensemble.js'
import { ratesBetween } from '../../src/admin/recent-rates.js'
import { sparklineOf } from '../../src/admin/sparkline.js'
import { statusPage } from '../../src/admin/status-page.js'
import type { AdminView } from '../../src/admin/view.js'
import { view } from './view.js'

const show = (seen: AdminView): string =>
  statusPage(seen, [{ requests: 12.34, transactions: 0, latencyMs: undefined }], '/commands')

const withoutClients: AdminView = { ...view, metrics: { ...view.metrics, mode: 'not serving' } }

describe('the status page', () => {
  it('shows the server state, rates, members and recent elections', () => {
    const page = show(view)
    for (const part of [
      '>leader<',
      '<p class="good">',
      '5:29',
      '<b>12.3 ',
      'zoo2:2888',
      new Date(view.now.wallMs - 30_000).toISOString(),
      '300&nbsp;ms',
    ])
      expect(page).toContain(part)
    expect(page).toMatch(/<h1>[^<]*\b1\b/)
    expect(page).toMatch(
      /<td>2<\/td><td>zoo2:2888<\/td><td>[^<]+<\/td><td><span class="good">following<\/span><\/td><td>2<\/td>/,
    )
    expect(page).toMatch(/<td>zoo3:2888<\/td><td>[^<]+<\/td><td><span class="bad">/)
    const roleOf = (id: number) => new RegExp(`<td>zoo${id}:2888</td><td>([^<]+)`).exec(page)?.[1]
    expect([1, 2, 3, 4].filter((id) => roleOf(id) === roleOf(1))).toEqual([1, 2, 3])
  })

  it('shows no peak for a chart without measurements', () => {
    const hasPeak = (figure: string): boolean => figure.includes('peak')
    const [requests, transactions, latency] = show(view).split('<figure>').slice(1).map(hasPeak)
    expect({ requests, transactions, latency }).toEqual({ requests: true, transactions: true, latency: false })
  })

  it('shows why an election needs an operator', () => {
    const state = { ...view.state, peer: { ...view.state.peer, role: { kind: 'Stopped' } } } as const
    expect(show({ ...view, state, obstacle: () => 'obstacle' })).toContain('<li>synced: obstacle</li>')
  })

  it('shows why a server is not ready', () => {
    const unready: AdminView = { ...withoutClients, state: { ...view.state, service: { kind: 'NotServing' } } }
    const { why } = readinessOf(unready)[0] ?? expect.unreachable()
    expect(show(unready)).toContain('<p class="bad">')
    expect(show(unready)).toContain(`<ul><li>serving: ${why}</li></ul>`)
  })

  it('shows a leader with leaderServes=no as a leader, which is healthy unless another check fails', () => {
    expect(show(withoutClients)).toContain('<p class="role">leader</p><p class="good">')
    const stalled = { ...withoutClients, disk: { ...view.disk, isStalled: true } }
    const trust = { ...view.state.trust, divergedAt: view.metrics.lastZxid }
    for (const unhealthy of [stalled, { ...withoutClients, state: { ...view.state, trust } }])
      expect(show(unhealthy)).toContain('<p class="role">leader</p><p class="bad">')
  })

  it('lists an outage in progress with its start and its length, also before the first election', () => {
    const outageOf = (protocol: Partial<AdminView['protocol']>) =>
      /id="outage".*?datetime="([^"]*)".*?(\d+)&nbsp;s/
        .exec(
          show({
            ...view,
            statistics: { ...view.statistics, startedAtMs: 21_000 },
            protocol: { ...view.protocol, ...protocol },
          }),
        )
        ?.slice(1)
    const ago = (seconds: number) => [new Date(view.now.wallMs - 1000 * seconds).toISOString(), String(seconds)]
    expect([{}, { outageSinceMs: 49_000 }, { recentPeriods: [] }].map(outageOf)).toEqual([undefined, ago(12), ago(40)])
  })

  it('escapes markup in untrusted text', () => {
    const [first, ...rest] = view.own.configuration.members
    if (first === undefined) throw new Error('no members')
    const members = [{ ...first, host: '<img src=x>"&\u202e' }, ...rest]
    const page = show({ ...view, own: { ...view.own, configuration: { ...view.own.configuration, members } } })
    expect(page).toContain('&lt;img src=x&gt;&quot;&amp;\\u202e:2888')
    expect(page).not.toContain('<img')
  })

  it.each([
    ['zoo2', '0.0.0.0', 'http', 'http://zoo2:8081/'],
    ['zoo2', 'fd00::2', 'https', 'https://[fd00::2]:8081/'],
    ['localhost', '127.0.0.1', 'http', 'http://127.0.0.1:8081/'],
    ['zoo2', '127.0.0.1', 'http', undefined],
    ['zoo2', undefined, 'http', undefined],
    ['"><img>', '::', 'http', 'http://&quot;&gt;&lt;img&gt;:8081/'],
  ] as const)('links to the leader %s, whose page listens on %s with %s, as %s', (leader, host, scheme, url) => {
    const members = view.own.configuration.members.map((each) => (each.id === 2 ? { ...each, host: leader } : each))
    const page = show({
      ...view,
      own: { ...view.own, configuration: { ...view.own.configuration, members } },
      state: { ...view.state, service: { kind: 'Follower', leader: 2, epoch: 5 } },
      statusAddressOf: (id) => (id === 2 && host !== undefined ? { scheme, host, port: 8081 } : undefined),
    })
    expect(/id="leader" href="([^"]*)"/.exec(page)?.[1]).toBe(url)
  })

  it('does not round a long downtime down to whole minutes', () => {
    const recentPeriods = view.protocol.recentPeriods.map((period) => ({ ...period, downtimeMs: 118_200 }))
    expect(show({ ...view, protocol: { ...view.protocol, recentPeriods } })).toContain('1&nbsp;min&nbsp;59&nbsp;s')
  })

  it('omits the member table on a standalone server', () => {
    expect(show({ ...view, standalone: true })).not.toContain(':2888')
  })
})

describe('rates', () => {
  const before = { atMs: 1000, requests: 100, transactions: 10, latencyMs: 50, timed: 10 }

  it('are computed from the difference between two samples', () => {
    const after = { atMs: 6000, requests: 150, transactions: 20, latencyMs: 70, timed: 20 }
    expect(ratesBetween(before, after)).toEqual({ requests: 10, transactions: 2, latencyMs: 2 })
  })

  it('are undefined after a counter reset, and latency is undefined if no request was measured', () => {
    const afterReset = { atMs: 6000, requests: 3, transactions: 20, latencyMs: 1, timed: 1 }
    expect(ratesBetween(before, afterReset)).toEqual({ requests: undefined, transactions: 2, latencyMs: undefined })
    expect(ratesBetween(before, { ...before, atMs: 6000 })).toEqual({
      requests: 0,
      transactions: 0,
      latencyMs: undefined,
    })
  })
})

describe('a sparkline', () => {
  it('is right-aligned, scales to the maximum, and leaves gaps for missing values', () => {
    const sparkline = sparklineOf([1, 2, undefined, 4], 5, 'Requests')
    expect(sparkline).toContain('<polyline points="60,41 120,28"/>')
    expect(sparkline).toContain('<polyline points="240,2"/>')
    expect(sparkline).toContain('<title>Requests</title>')
  })

  it('is empty without values and flat if all values are zero', () => {
    expect(sparklineOf([], 5, 'x')).not.toContain('polyline')
    expect(sparklineOf([0, 0], 2, 'x')).toContain('points="0,54 240,54"')
  })
})
