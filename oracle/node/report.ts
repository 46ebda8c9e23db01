/** Describes a run of nodes in terms of their own messages and records. */
import type { Command, Milestone } from '../../simulation/world/command.js'
import { showCommand } from '../../simulation/world/command.js'
import type { RunReport } from '../../simulation/checks/report.js'
import { diagram } from '../../simulation/world/reports/diagram.js'
import { hashOf } from '../../simulation/world/reports/fingerprint.js'
import type { JournalItem } from '../../simulation/world/reports/journal.js'
import { firstLine, showItem } from '../../simulation/world/reports/narrative.js'
import type { Entry } from './ensemble.js'
import { Narrator, showJson } from './narrator.js'
import { valuesIn } from './properties.js'
import type { NodeRun } from './run-nodes.js'
import { storyOf } from './story.js'
import { traceOf } from './trace.js'

export const nodeReportOf = ({ options, commands, violation, entries, durationMs }: NodeRun): RunReport => {
  const servers = Array.from({ length: options.voters }, (_, index) => index + 1)
  const headline = firstLine(violation?.what ?? '')
  const values = [...new Set(valuesIn(headline))]
  const narrator = new Narrator(values, 'full')
  const selected = traceOf(entries, values)
  const steps = entries.map((entry) => ({ entry, item: itemOf(entry, narrator.tell(entry)) }))
  const shown = steps.filter(({ entry }) => selected.has(entry))
  const ending: readonly JournalItem[] =
    violation === undefined
      ? []
      : [{ kind: 'note', atMs: violation.atMs, weight: 'essential', isViolation: true, text: violation.what }]
  const items = [...steps.map(({ item }) => item), ...ending]
  const trace = [...shown.flatMap(({ entry, item }) => [...arrowOf(entry), item]), ...ending]
  return {
    violation,
    durationMs,
    steps: entries.filter(({ kind }) => kind === 'step').length,
    fingerprint: hashOf(JSON.stringify(entries)) >>> 0,
    servers,
    commands: commands.map(showNodeCommand),
    summary: tellStory(entries, headline, values),
    diagram: diagram(servers, trace),
    items,
    trace: { facts: narrator.facts, items: trace },
  }
}

/** Returns one line per step of the story, with its number in the whole run. */
const tellStory = (entries: readonly Entry[], headline: string, values: readonly string[]): string => {
  const narrator = new Narrator(values, 'brief')
  const story = storyOf(entries, headline)
  const steps = entries.map((entry) => ({ entry, item: itemOf(entry, narrator.tell(entry)) }))
  const shown = steps.filter(({ entry }) => story.has(entry))
  return numberItems(
    steps.map(({ item }) => item),
    new Set(shown.map(({ item }) => item)),
  )
}

const itemOf = (entry: Entry, text: string): JournalItem =>
  entry.kind === 'step'
    ? { kind: 'note', atMs: entry.atMs, server: entry.server, weight: 'helpful', text }
    : { kind: 'note', atMs: entry.atMs, weight: 'essential', text }

/** A diagram draws a message from another server as an arrow. */
const arrowOf = (entry: Entry): readonly JournalItem[] => {
  if (entry.kind !== 'step') return []
  const { atMs, server, event } = entry
  if (event.type !== 'receive' || event.from === server) return []
  return [{ kind: 'message', atMs, from: event.from, to: server, text: showJson(event.message) }]
}

const showNodeCommand = (command: Command): string => {
  if (command.kind === 'request')
    return command.action.op === 'getData' ? 'let clients read from now on' : 'submit a value to each server'
  if (command.kind === 'repair') return `end any pause of server ${command.server}`
  if (command.kind === 'crash') return showCrash(command)
  if (command.kind !== 'next' || command.of === undefined) return showCommand(command)
  const actor = command.server === undefined ? 'a server' : `server ${command.server}`
  const milestone = MILESTONES[command.of].replace('a server', actor)
  return `submit values ${command.of === 'commit' ? '' : 'at most '}until ${milestone}${command.count === 1 ? '' : `, ${command.count} times`}`
}

/** Describes a crash without the word "synced", which readers confuse with "synchronized". */
const showCrash = ({ loss, at, ...crash }: Extract<Command, { readonly kind: 'crash' }>): string => {
  const moment = at === undefined ? '' : ` just ${at === 'unsynced' ? 'before' : 'after'} its next write is durable`
  const fate = `, ${loss === 'all' ? 'losing' : 'keeping'} its pending writes, if any`
  return showCommand(crash) + moment + (loss === 'all' || loss === 'none' ? fate : '')
}

const MILESTONES: Readonly<Record<Milestone, string>> = {
  diskStep: 'a server writes or makes a record durable',
  writes: 'a server writes several records at once',
  broadcast: 'a server broadcasts',
  epoch: 'a server broadcasts in a new epoch',
  delivery: 'a value is delivered for the first time',
  commit: 'the connected servers deliver one',
}

/** Returns one line per shown item. Each keeps its number in the whole run, so a gap marks an omission. */
export const numberItems = (items: readonly JournalItem[], shown: ReadonlySet<JournalItem> = new Set(items)): string =>
  items
    .flatMap((item, index) => (shown.has(item) ? [`${String(index + 1).padStart(4)}. ${showItem(item)}`] : []))
    .join('\n')
