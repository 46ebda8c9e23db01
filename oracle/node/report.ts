/** Describes a run of nodes in terms of their own messages and records. */
import type { Command } from '../../simulation/world/command.js'
import { showCommand } from '../../simulation/world/command.js'
import type { RunReport } from '../../simulation/checks/report.js'
import { diagram } from '../../simulation/world/reports/diagram.js'
import { hashOf } from '../../simulation/world/reports/fingerprint.js'
import type { JournalItem } from '../../simulation/world/reports/journal.js'
import { showItem } from '../../simulation/world/reports/narrative.js'
import type { Entry, NodeRun } from './ensemble.js'
import type { NodeAction } from './protocol.js'
import { quote } from './protocol.js'

/** The limits of a summary: its lines, its final lines, and the lines before each mention of an affected value. */
const MAX_LINES = 60
const FINAL_LINES = 15
const LEADING_LINES = 3

export const nodeReportOf = ({ options, commands, violation, entries, durationMs }: NodeRun): RunReport => {
  const servers = Array.from({ length: options.voters }, (_, index) => index + 1)
  const items = entries.flatMap(itemsOf)
  return {
    violation,
    durationMs,
    steps: entries.filter(({ kind }) => kind === 'step').length,
    fingerprint: hashOf(JSON.stringify(entries)) >>> 0,
    servers,
    commands: commands.map(showNodeCommand),
    summary: summarize(withoutRepetition(items), violation?.what ?? ''),
    diagram: diagram(servers, withoutRepetition(items)),
    items,
  }
}

const showNodeCommand = (command: Command): string =>
  command.kind === 'request' ? 'submit a value to each server' : showCommand(command)

const show = (value: unknown): string => quote(JSON.stringify(value))

const itemsOf = (entry: Entry): readonly JournalItem[] => {
  const { atMs } = entry
  if (entry.kind === 'note') return [{ kind: 'note', atMs, weight: 'essential', text: entry.text }]
  const { server, event, actions } = entry
  const isBroadcast = actions.some(({ type }) => type === 'broadcast')
  const cause: JournalItem =
    event.type === 'receive'
      ? { kind: 'message', atMs, from: event.from, to: server, text: show(event.message) }
      : {
          kind: 'note',
          atMs,
          server,
          weight: event.type === 'reset' ? 'helpful' : 'detail',
          text: `handles ${show(event)}`,
        }
  const text = quote(actions.flatMap(showAction).join(', '))
  return text === ''
    ? [cause]
    : [cause, { kind: 'note', atMs, server, weight: isBroadcast ? 'essential' : 'helpful', text }]
}

/** Omits messages and timers, which appear when they arrive or fire. */
const showAction = (action: NodeAction): readonly string[] => {
  switch (action.type) {
    case 'write':
      return [`writes ${show(action.record)}`]
    case 'broadcast':
      return [`broadcasts ${action.value} in epoch ${action.epoch}`]
    case 'deliver':
      return [`delivers ${action.value}`]
    case 'restore':
      return [`restores ${show(action.values)}`]
    case 'close':
      return [`closes its connection to ${action.peer}`]
    case 'send':
    case 'timer':
      return []
  }
}

/** Omits details, and messages that repeat since the last fault, such as heartbeats. */
const withoutRepetition = (items: readonly JournalItem[]): readonly JournalItem[] => {
  const seen = new Set<string>()
  return items.filter((item) => {
    if (item.kind === 'note' && item.server === undefined) seen.clear()
    if (item.kind === 'note') return item.weight !== 'detail'
    const key = `${item.from} ${item.to} ${item.text}`
    const isNew = !seen.has(key)
    seen.add(key)
    return isNew
  })
}

const valuesIn = (text: string): readonly string[] => text.match(/\bv\d+\b/g) ?? []

/**
 * Shows the faults and broadcasts, what the servers did with the values of the violation, and the end of the run. A gap
 * in the line numbers marks an omission.
 */
const summarize = (items: readonly JournalItem[], violation: string): string => {
  const affected = new Set(valuesIn(violation))
  const isRelevant = items.map(
    ({ kind, text }) => kind === 'note' && valuesIn(text).some((value) => affected.has(value)),
  )
  const isShown = (item: JournalItem, index: number): boolean =>
    (item.kind === 'note' && item.weight === 'essential') ||
    isRelevant.slice(index, index + LEADING_LINES + 1).includes(true) ||
    index >= items.length - FINAL_LINES
  return items
    .flatMap((item, index) => (isShown(item, index) ? [`${String(index + 1).padStart(4)}. ${showItem(item)}`] : []))
    .slice(-MAX_LINES)
    .join('\n')
}
