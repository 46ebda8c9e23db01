/** Describes a run of nodes in terms of their own messages and records. */
import type { Command, Milestone } from '../../simulation/world/command.js'
import { showCommand } from '../../simulation/world/command.js'
import type { RunReport } from '../../simulation/checks/report.js'
import { diagram } from '../../simulation/world/reports/diagram.js'
import { hashOf } from '../../simulation/world/reports/fingerprint.js'
import type { JournalItem } from '../../simulation/world/reports/journal.js'
import { showItem } from '../../simulation/world/reports/narrative.js'
import type { NodeRun } from './run.js'
import { passagesOf, traceOf } from './trace.js'

/** The trace shortens long lines. A replay prints them whole. */
const LONG_LINE = /^(.{400}).+$/gm
const MAX_FACTS = 30

export const nodeReportOf = ({ options, commands, violation, entries, durationMs }: NodeRun): RunReport => {
  const servers = Array.from({ length: options.voters }, (_, index) => index + 1)
  const passages = passagesOf(entries, violation?.value)
  const ending: readonly JournalItem[] =
    violation === undefined
      ? []
      : [{ kind: 'note', atMs: violation.atMs, weight: 'essential', isViolation: true, text: violation.what }]
  const items = [...passages.flatMap((passage) => passage.items), ...ending]
  const trace = [...traceOf(passages).flatMap((passage) => passage.items), ...ending]
  return {
    violation,
    durationMs,
    steps: entries.filter(({ kind }) => kind === 'step').length,
    fingerprint: hashOf(JSON.stringify(entries)) >>> 0,
    servers,
    commands: commands.map(showNodeCommand),
    summary: numberItems(items, new Set(trace)).replace(LONG_LINE, '$1…'),
    diagram: diagram(servers, trace),
    items,
    trace: {
      title: violation?.value === undefined ? 'faults and last steps' : `trace of ${violation.value}`,
      facts: passages.flatMap(({ facts = [] }) => facts).slice(-MAX_FACTS),
      items: trace,
    },
  }
}

const showNodeCommand = (command: Command): string => {
  if (command.kind === 'request') return 'submit a value to each server'
  if (command.kind !== 'next' || command.of === undefined) return showCommand(command)
  return `submit values ${command.of === 'commit' ? '' : 'at most '}until ${MILESTONES[command.of]}${command.count === 1 ? '' : `, ${command.count} times`}`
}

const MILESTONES: Readonly<Record<Milestone, string>> = {
  diskStep: 'a server writes or syncs',
  writes: 'a server writes several records at once',
  broadcast: 'a server broadcasts',
  delivery: 'a value is delivered for the first time',
  commit: 'the connected servers deliver one',
}

/** Returns one line per shown item. Each keeps its number in the whole run, so a gap marks an omission. */
export const numberItems = (items: readonly JournalItem[], shown: ReadonlySet<JournalItem> = new Set(items)): string =>
  items
    .flatMap((item, index) => (shown.has(item) ? [`${String(index + 1).padStart(4)}. ${showItem(item)}`] : []))
    .join('\n')
