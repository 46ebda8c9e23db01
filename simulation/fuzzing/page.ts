/** Renders a simulated run as an HTML page. */
import { diagramRegion, renderHtmlPage, section } from '../reports/html-page.js'
import { escapeText } from '../../src/text/markup.js'
import type { NoteStyle, SvgItem } from '../reports/sequence-svg.js'
import { sequenceSvg } from '../reports/sequence-svg.js'
import type { RunReport } from '../checks/report.js'
import { showVerdict } from '../checks/report.js'
import { shownItems } from '../world/reports/diagram.js'
import type { JournalItem } from '../world/reports/journal.js'
import { pluralize } from '../../src/text/quantities.js'

/** Returns the HTML report of a run. `notes` are extra lines below the verdict. `settings` follow the summary. */
export const renderPage = (
  report: RunReport,
  replayCommand: string,
  notes: readonly string[] = [],
  settings: readonly string[] = [],
): string => {
  const { violation, trace } = report
  const title = outcomeOf(report)
  return renderHtmlPage({
    title: `zab fuzz: ${title}`,
    body: [
      `<h1 class="${violation === undefined ? 'held' : 'violated'}">${escapeText(title)}</h1>`,
      `<pre>${escapeText([showVerdict(report), ...notes].join('\n'))}</pre>`,
      ...(trace === undefined ? [] : [section('Trace', diagram({ ...report, items: trace.items }))]),
      section('Schedule', commands(report.commands)),
      section('Summary', `<pre>${escapeText(report.summary)}</pre>`),
      ...(settings.length === 0 ? [] : [section('Settings', `<pre>${escapeText(settings.join('\n'))}</pre>`)]),
      ...(trace === undefined ? [section('Diagram', diagram(report))] : []),
      section('Event log', table(report.items)),
      section('Replay', `<pre>${escapeText(replayCommand)}</pre>`),
    ],
  })
}

const outcomeOf = ({ violation }: RunReport): string =>
  violation === undefined ? 'held' : `violated: ${violation.clause}`

/** Lists with more items than this start collapsed. */
const MAX_OPEN = 25

const collapsible = (count: number, label: string, body: string): string =>
  `<details${count <= MAX_OPEN ? ' open' : ''}><summary>${count} ${label}</summary>\n${body}\n</details>`

/** Renders the schedule's commands as a numbered list. */
const commands = (all: readonly string[]): string =>
  all.length === 0
    ? '<p>The schedule has no commands.</p>'
    : collapsible(
        all.length,
        all.length === 1 ? 'command' : 'commands',
        `<ol>\n${all.map((command) => `<li>${escapeText(command)}</li>`).join('\n')}\n</ol>`,
      )

const LEGEND =
  '<p class="legend"><span class="key server">server</span> <span class="key client">client</span> ' +
  '<span class="key fault">injected fault</span> <span class="key wrong">violation</span> ' +
  '<span>→ message, shown on arrival</span></p>'

/** A longer diagram is unreadable, so earlier events appear only in the table. */
export const MAX_ROWS = 300

/** Renders the last events of the run as a sequence diagram with a legend. */
const diagram = ({ servers, items }: RunReport): string => {
  const pictures = sequenceSvg(servers, shownItems(items, MAX_ROWS).map(toPictureItem), 'diagram-title')
  return (
    `${LEGEND}\n<p>The diagram shows at most the last ${MAX_ROWS} events. The event log has the details. <a href="#end">Skip to the end</a>.</p>\n` +
    diagramRegion(pictures, '<p id="end">End of the run</p>')
  )
}

const toPictureItem = (item: JournalItem): SvgItem => {
  const when = `${item.atMs} ms`
  return item.kind === 'message' ? { ...item, when } : { ...item, when, style: styleOf(item) }
}

/**
 * Returns the CSS class of a note. A note without a server is an injected fault if essential, and otherwise a client's.
 */
const styleOf = ({ server, weight, isViolation }: Extract<JournalItem, { readonly kind: 'note' }>): NoteStyle => {
  if (isViolation === true) return 'wrong'
  if (server !== undefined) return 'server'
  return weight === 'essential' ? 'fault' : 'client'
}

/** Limits the page to a few hundred kilobytes. */
const MAX_TABLE_ROWS = 3000

/** Renders the event log as a table, limited to the last `MAX_TABLE_ROWS` events. */
const table = (items: readonly JournalItem[]): string => {
  const shown = items.slice(-MAX_TABLE_ROWS)
  const head = '<tr><th scope="col">ms</th><th scope="col">location</th><th scope="col">event</th></tr>'
  const rows = shown.map((item) => {
    const where =
      item.kind === 'message' ? `${item.from} → ${item.to}` : item.server === undefined ? '' : `server ${item.server}`
    const kind = item.kind === 'message' ? 'message' : styleOf(item)
    return `<tr class="${kind}"><td>${item.atMs}</td><td>${where}</td><td>${escapeText(item.text)}</td></tr>`
  })
  const omitted = items.length - shown.length
  const noun = shown.length === 1 ? 'event' : 'events'
  const label = omitted === 0 ? noun : `${noun} (${pluralize(omitted, 'earlier event')} omitted)`
  return collapsible(
    shown.length,
    label,
    `<table>\n<thead>${head}</thead>\n<tbody>\n${rows.join('\n')}\n</tbody>\n</table>`,
  )
}
