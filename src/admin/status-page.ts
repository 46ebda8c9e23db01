/** The status page, which shows this server's state and its view of the ensemble. The HTML is self-contained. */
import { show } from '../core/zxid.js'
import { showAddress } from '../addresses/host-port.js'
import { showBytes, showCount, showDuration, showRounded } from '../text/quantities.js'
import { escapeText } from '../text/markup.js'
import { plainLine } from '../text/plain-text.js'
import { SAMPLE_COUNT, SAMPLE_INTERVAL_MS } from './recent-rates.js'
import type { Rates } from './recent-rates.js'
import type { MemberView } from './ensemble.js'
import { membersOf, readinessOf } from './ensemble.js'
import { leaderPageOf } from './leader-page.js'
import { nodeCountOf, roleOf } from './metrics.js'
import { maximumOf, sparklineOf } from './sparkline.js'
import { STATUS_SCRIPT } from './status-script.js'
import { STALE_AFTER_MS, STYLE } from './status-style.js'
import type { AdminView, ServicePeriod } from './view.js'

/** Returns the HTML of the status page. `commandUrl` is the base path of the admin commands. */
export const statusPage = (view: AdminView, rates: readonly Rates[], commandUrl: string): string => {
  const name = `Server ${view.own.id}`
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<noscript><meta http-equiv="refresh" content="${SAMPLE_INTERVAL_MS / 1000}"></noscript>
<script type="module">${STATUS_SCRIPT}</script>
<title>${name}: ${roleOf(view)}</title>
<style>${STYLE}</style>
<header><h1>${name}</h1><p class="role">${roleOf(view)}</p>${showReadiness(view)}</header>
${showUpdate(view)}
${showFacts(view)}
${showRates(rates)}
${view.standalone ? '' : showMembers(view)}
${showPeriods(view)}
<footer><a href="${commandUrl}">Commands</a> <a href="${commandUrl}/monitor">All metrics</a> <a href="/readyz">Readiness</a></footer>
</html>
`
}

/** Escapes HTML markup and control characters in untrusted text, such as host names. */
const escape = (text: string): string => escapeText(plainLine(text, MAX_TEXT_LENGTH))

/** The maximum number of characters shown for a host name or a reason. */
const MAX_TEXT_LENGTH = 300

/** Formats a wall-clock time to the second. The server does not know the reader's time zone. */
const showTime = (wallMs: number): string => {
  const iso = new Date(wallMs).toISOString()
  return `<time datetime="${iso}">${iso.slice(0, 10)} ${iso.slice(11, 19)} UTC</time>`
}

/** A browser keeps the page while the server sends no new one. The stylesheet then reveals the warning. */
const showUpdate = ({ now }: AdminView): string =>
  `<p class="quiet" id="updated">Updated ${showTime(now.wallMs)}</p>` +
  `<p id="stale" role="alert">Out of date: the server has sent no update for over ${showDuration(STALE_AFTER_MS)}. It may be hung or unreachable.</p>`

const showReadiness = (view: AdminView): string => {
  const failed = readinessOf(view).filter(({ holds }) => !holds)
  if (failed.length === 0) return '<p class="good">ready</p>'
  if (roleOf(view) === 'leader' && failed.every(({ name }) => name === 'serving'))
    return '<p class="good">healthy</p><ul><li>With leaderServes=no, it accepts no clients, so /readyz fails.</li></ul>'
  return `<p class="bad">not ready</p><ul>${failed.map(({ name, why }) => `<li>${name}: ${escape(why)}</li>`).join('')}</ul>`
}

/** Renders the server's key figures as an HTML description list. */
const showFacts = (view: AdminView): string => {
  const { connectionCount, metrics, now, state, statistics } = view
  const facts: readonly (readonly [string, string])[] = [
    ['Epoch', metrics.epoch === undefined ? '–' : String(metrics.epoch)],
    ['Last zxid', show(metrics.lastZxid)],
    ['Sessions', showCount(metrics.globalSessions + metrics.localSessions)],
    ['Connections', showCount(connectionCount)],
    ['Nodes', showCount(nodeCountOf(view))],
    ['Watches', showCount(metrics.watchCount)],
    ['Data', showBytes(state.database.tree.approximateDataSize)],
    ['Uptime', showDuration(now.monotonicMs - statistics.startedAtMs)],
  ]
  return `<dl>${facts.map(([name, value]) => `<div><dt>${name}</dt><dd>${value}</dd></div>`).join('')}</dl>`
}

const CHARTS: readonly (readonly [title: string, of: (rates: Rates) => number | undefined, unit: string])[] = [
  ['Requests', ({ requests }) => requests, 'per second'],
  ['Transactions', ({ transactions }) => transactions, 'per second'],
  ['Latency', ({ latencyMs }) => latencyMs, 'ms'],
]

/** Renders one chart per entry of `CHARTS`, with its latest value and its peak. */
const showRates = (rates: readonly Rates[]): string => {
  const minutes = (SAMPLE_COUNT * SAMPLE_INTERVAL_MS) / 60_000
  const figures = CHARTS.map(([title, of, unit]) => {
    const values = rates.map(of)
    const [last] = values.slice(-1)
    const caption = `${title}<b>${last === undefined ? '–' : showRounded(last)} <small>${unit}</small></b>`
    const chart = sparklineOf(values, SAMPLE_COUNT, title)
    const peak = values.some((value) => value !== undefined)
      ? `peak in the last ${minutes} minutes: ${showRounded(maximumOf(values))}`
      : `no measurements in the last ${minutes} minutes`
    return `<figure><figcaption>${caption}</figcaption>${chart}<small>${peak}</small></figure>`
  })
  return `<section class="rates">${figures.join('')}</section>`
}

/** Renders the table of members. A learner knows little about the others, so it refers to the leader's page. */
const showMembers = (view: AdminView): string => {
  const rows = membersOf(view).map((each) => showMember(each, view))
  return table('Members', ['Server', 'Address', 'Role', 'Status', 'Lag'], rows, referToLeader(view))
}

/** Returns a learner's link to the page of its leader, or the reason why it has none. */
const referToLeader = ({ own, state: { service }, statusAddressOf }: AdminView): string => {
  const leader = own.configuration.members.find(({ id }) => 'leader' in service && id === service.leader)
  if (leader === undefined) return ''
  const page = leaderPageOf(leader, statusAddressOf(leader.id))
  const intro = 'Only the leader knows the status and lag of other members.'
  switch (page.kind) {
    case 'Reachable':
      return `${intro} See <a id="leader" href="${escape(page.url)}">the status page of server ${leader.id}</a>.`
    case 'Local':
      return `${intro} Its page is at ${escape(page.url)}, but only on the machine ${escape(leader.host)}. To admit other hosts, set admin.serverAddress there.`
    case 'Unannounced':
      return `${intro} It has announced no status page to this server. Its admin server may be off, or it may run Apache ZooKeeper.`
  }
}

/** Returns the HTML cells of a member's row: id, address, role, status and lag. This server's id is bold. */
const showMember = ({ status, lag, member }: MemberView, { own }: AdminView): readonly string[] => [
  member.id === own.id ? `<b>${member.id}</b>` : String(member.id),
  escape(showAddress({ host: member.host, port: member.quorumPort })),
  member.role === 'participant' ? 'voter' : 'observer',
  `<span class="${CLASSES[status]}">${status}</span>`,
  lag === undefined ? '–' : showCount(lag),
]

const CLASSES: Readonly<Record<MemberView['status'], string>> = {
  leading: 'good',
  following: 'good',
  observing: 'good',
  synchronizing: 'pending',
  looking: 'bad',
  disconnected: 'bad',
  unknown: 'quiet',
}

/**
 * Renders the outage in progress, if any, and one row per period during which this server served clients. Its leader may
 * have been elected long before.
 */
const showPeriods = (view: AdminView): string => {
  const { own, protocol, statistics } = view
  const periods = protocol.recentPeriods.map(({ service, sinceMs, downtimeMs }) => [
    showMoment(view, sinceMs),
    'epoch' in service ? String(service.epoch) : '–',
    leaderOf(service, own.id),
    downtimeMs === undefined ? 'unknown' : `up to ${showDowntime(downtimeMs)}`,
  ])
  return table(
    'Recent elections and outages',
    ['Serving since', 'Epoch', 'Leader', 'Downtime before'],
    [...showOutage(view), ...periods],
    `This process started at ${showMoment(view, statistics.startedAtMs)}, and knows nothing earlier. ` +
      'The times are those of this server alone. Its downtime counts from its last confirmed contact with a quorum.',
  )
}

/** Returns the row of the outage in progress, or no row. Before the first period, it has begun before the process. */
const showOutage = (view: AdminView): readonly (readonly string[])[] => {
  const { recentPeriods, outageSinceMs } = view.protocol
  const [bound, sinceMs] =
    recentPeriods.length === 0 ? ['at least', view.statistics.startedAtMs] : ['up to', outageSinceMs]
  if (sinceMs === undefined) return []
  const state = `<span class="bad" id="outage">not serving since ${showMoment(view, sinceMs)}</span>`
  return [[state, '–', '–', `${bound} ${showDowntime(view.now.monotonicMs - sinceMs)} so far`]]
}

const showMoment = ({ now }: AdminView, monotonicMs: number): string =>
  showTime(now.wallMs - (now.monotonicMs - monotonicMs))

/** Keeps the seconds of a long outage, which `showDuration` drops. */
const showDowntime = (ms: number): string => {
  const seconds = Math.ceil(ms / 1000)
  const text = seconds < 60 ? showDuration(ms) : `${showCount(Math.floor(seconds / 60))} min ${seconds % 60} s`
  return text.replaceAll(' ', '&nbsp;')
}

const leaderOf = (service: ServicePeriod['service'], self: number): string => {
  if (service.kind === 'NotServing') return '–'
  return service.kind === 'Leader' ? `${self} (this server)` : String(service.leader)
}

/** Renders a section with a table and an optional note. The caller escapes the text. */
const table = (
  title: string,
  headers: readonly string[],
  rows: readonly (readonly string[])[],
  note: string,
): string => {
  const row = (cells: readonly string[], tag: 'th' | 'td'): string =>
    `<tr>${cells.map((cell) => `<${tag}>${cell}</${tag}>`).join('')}</tr>`
  const body = `<div><table>${row(headers, 'th')}${rows.map((cells) => row(cells, 'td')).join('')}</table></div>`
  return `<section><h2>${title}</h2>${body}${note === '' ? '' : `<p class="quiet">${note}</p>`}</section>`
}
