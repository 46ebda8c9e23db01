/** Describes a run step by step, and selects the steps that concern the one value in question. */
import type { JournalItem } from '../../simulation/world/reports/journal.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Entry } from './ensemble.js'
import { showList, valuesIn } from './properties.js'
import type { NodeAction } from './protocol.js'
import { deliveredBy } from './protocol.js'

/** One entry of a run. It is about the value or a fault (`key`), writes another `record`, or responds to a new kind of message (`exchange`). */
export interface Passage {
  readonly items: readonly JournalItem[]
  readonly role: 'key' | 'record' | 'exchange' | 'detail'
  /** What happened to the value, as short sentences without the program's messages. */
  readonly facts?: readonly string[]
}

type Step = Extract<Entry, { readonly kind: 'step' }>

/** Without a value, the trace consists of the faults and of the last steps, excluding repeated ones. */
export const passagesOf = (entries: readonly Entry[], value: string | undefined): readonly Passage[] => {
  const narrator = new Narrator(value)
  const passages = entries.map((entry): Passage => ({ ...narrator.tell(entry), facts: narrator.facts.splice(0) }))
  // A forgotten promise leaves no record, so the trace of a value keeps a server's last responses before each crash.
  const responses = new Map<ServerId, readonly number[]>()
  const lastWords = new Set<number>()
  for (const [index, entry] of entries.entries()) {
    if (entry.kind === 'crash') for (const each of responses.get(entry.server) ?? []) lastWords.add(each)
    if (entry.kind === 'step' && ['exchange', 'record'].includes(passages[index]?.role ?? ''))
      responses.set(entry.server, [...(responses.get(entry.server) ?? []), index].slice(-2))
  }
  if (value === undefined) return passages
  return passages.map((passage, index) => {
    if (lastWords.has(index)) return { ...passage, role: 'exchange' }
    return passage.role === 'exchange' ? { ...passage, role: 'detail' } : passage
  })
}

/** Returns the passages of the trace: the latest ones of each role, and the last step. */
export const traceOf = (passages: readonly Passage[]): readonly Passage[] => {
  const last = (role: Passage['role'], count: number) =>
    passages.filter((passage) => passage.role === role).slice(-count)
  const shown = new Set([...last('key', 60), ...last('record', 20), ...last('exchange', 12), passages.at(-1)])
  return passages.filter((passage) => shown.has(passage))
}

const show = (value: unknown): string => JSON.stringify(value)

/** What has become of the value at one server. */
interface Holder {
  records: number
  durable: number
  /** The number of the first record that contains the value. */
  position: number
  hasDelivered: boolean
  /** The facts that the trace has stated since the server's start. */
  readonly facts: Set<string>
}

class Narrator {
  readonly facts: string[] = []
  private readonly holders = new Map<ServerId, Holder>()
  /** What the trace has shown since the last fault. Heartbeats and whole histories repeat it. */
  private readonly seen = new Set<string>()
  private readonly primaries = new Set<string>()
  /** The epoch in which the value was broadcast. */
  private epoch = Infinity

  constructor(private readonly value: string | undefined) {}

  tell(entry: Entry): Passage {
    if (entry.kind === 'step') return this.tellStep(entry)
    if (entry.kind === 'drop') {
      const text = `never gets ${show(entry.message)} from ${entry.from}, because their connection has broken`
      const role = this.isIn(entry) && !this.seen.has(text) ? 'key' : 'detail'
      this.seen.add(text)
      if (role === 'key') this.facts.push(`A message with it to server ${entry.to} is LOST.`)
      return { role, items: [{ kind: 'note', atMs: entry.atMs, server: entry.to, weight: 'helpful', text }] }
    }
    this.seen.clear()
    const text = entry.kind === 'note' ? entry.text : this.tellCrash(entry)
    return { role: 'key', items: [{ kind: 'note', atMs: entry.atMs, weight: 'essential', text }] }
  }

  private tellCrash({ server, kept, lost }: Extract<Entry, { readonly kind: 'crash' }>): string {
    const holder = this.holderAt(server)
    const losesValue = holder.position > kept && holder.position <= holder.records
    this.holders.set(server, {
      records: kept,
      durable: kept,
      position: losesValue ? Infinity : holder.position,
      hasDelivered: false,
      facts: new Set(),
    })
    if (losesValue) this.facts.push(`Server ${server} crashes and LOSES it.`)
    if (lost.length === 0) return `server ${server} crashes, and keeps all its records`
    return `server ${server} crashes, and LOSES ${losesValue ? `${this.value} with ` : ''}the unsynced records ${show(lost)}`
  }

  private tellStep(step: Step): Passage {
    const { atMs, server, event, actions } = step
    const holder = this.holderAt(server)
    const isSynced = event.type === 'durable' && holder.durable < holder.position && holder.position <= event.count
    const role = isSynced ? 'key' : this.roleOf(step)
    if (isSynced) this.facts.push(`Server ${server} syncs it.`)
    if (event.type === 'durable') holder.durable = event.count
    const cause = isSynced ? [`its record of ${this.value} is now DURABLE`] : showEvent(step)
    const parts = [...cause]
    for (const action of actions) {
      for (const fact of this.factOf(holder, action)) {
        if (action.type === 'deliver' || !holder.facts.has(fact)) this.facts.push(`Server ${server} ${fact}.`)
        holder.facts.add(fact)
      }
      parts.push(...this.tellAction(holder, action, actions))
    }
    const isUnsynced = holder.durable < holder.position && holder.position <= holder.records
    const text = parts.join(', ') + (isUnsynced && parts.length > 0 ? ` (${this.value} is not durable yet)` : '')
    const items: JournalItem[] = text === '' ? [] : [{ kind: 'note', atMs, server, weight: 'helpful', text }]
    if (event.type === 'receive' && event.from !== server)
      items.unshift({ kind: 'message', atMs, from: event.from, to: server, text: show(event.message) })
    return { role, items }
  }

  private roleOf({ server, event, actions }: Step): Passage['role'] {
    const isNew = (set: Set<string>, key: unknown): boolean => set.size < set.add(JSON.stringify([server, key])).size
    const isNewPrimary = actions.some((action) => action.type === 'broadcast' && isNew(this.primaries, action.epoch))
    const mentions = [event, ...actions].filter((part) => this.isIn(part))
    if (isNewPrimary || mentions.filter(({ type }) => isNew(this.seen, type)).length > 0) return 'key'
    // Steps that differ only in their numbers, such as further proposals, add little.
    const effects = actions.filter(({ type }) => type === 'write' || type === 'send')
    const shape = JSON.stringify([event, effects]).replace(/\d+/g, '')
    if (event.type === 'submit' || !isNew(this.seen, ['from' in event && event.from, shape])) return 'detail'
    // A record can replace the value, or decide which history wins.
    if (this.value !== undefined && effects.some(({ type }) => type === 'write')) return 'record'
    const isAnswered = event.type === 'receive' && event.from !== server && effects.length > 0
    // A server that has the value may have failed to write such a record.
    if (isAnswered && this.holderAt(server).position < Infinity) return 'record'
    return isAnswered || this.value === undefined ? 'exchange' : 'detail'
  }

  private tellAction(holder: Holder, action: NodeAction, all: readonly NodeAction[]): readonly string[] {
    switch (action.type) {
      case 'write':
        holder.records += 1
        if (this.isIn(action)) holder.position = Math.min(holder.position, holder.records)
        return [`writes ${show(action.record)}`]
      case 'send': {
        const copies = all
          .filter((each) => each.type === 'send')
          .filter(({ message }) => show(message) === show(action.message))
        return copies[0] === action ? [`sends ${show(action.message)} to ${showList(copies.map(({ to }) => to))}`] : []
      }
      case 'broadcast': {
        if (this.isIn(action)) this.epoch = action.epoch
        const lacks = action.epoch > this.epoch && !holder.hasDelivered ? ` without having delivered ${this.value}` : ''
        return [`broadcasts ${action.value} in epoch ${action.epoch}${lacks}`]
      }
      case 'deliver':
        holder.hasDelivered ||= this.isIn(action)
        return [this.isIn(action) ? `DELIVERS ${this.value}${this.showCopies()}` : `delivers ${action.value}`]
      case 'restore':
        holder.hasDelivered = this.isIn(action)
        return [`restores ${show(action.values)}`]
      case 'close':
        return [`closes its connection to ${action.peer}`]
      case 'timer':
        return []
    }
  }

  private factOf({ hasDelivered }: Holder, action: NodeAction): readonly string[] {
    if (action.type === 'broadcast' && action.epoch > this.epoch && !hasDelivered)
      return [`leads epoch ${action.epoch} WITHOUT having delivered it`]
    if (!this.isIn(action)) return []
    if (action.type === 'broadcast') return [`proposes it in epoch ${action.epoch}`]
    if (action.type === 'send' || action.type === 'write') return [`${action.type}s it`]
    return deliveredBy(action).length > 0 ? ['DELIVERS it'] : []
  }

  /** Says nothing if no record shows the value, because the program may encode it. */
  private showCopies(): string {
    if ([...this.holders.values()].every(({ position }) => position === Infinity)) return ''
    const synced = [...this.holders].flatMap(([server, { position, durable }]) =>
      position <= durable ? [`server ${server}`] : [],
    )
    return ` (made durable by ${synced.join(' and ') || 'NO SERVER'})`
  }

  private isIn(part: unknown): boolean {
    return this.value !== undefined && valuesIn(JSON.stringify(part)).includes(this.value)
  }

  private holderAt(server: ServerId): Holder {
    const holder = this.holders.get(server) ?? {
      records: 0,
      durable: 0,
      position: Infinity,
      hasDelivered: false,
      facts: new Set<string>(),
    }
    this.holders.set(server, holder)
    return holder
  }
}

/** A message from another server is an item of its own. */
const showEvent = ({ event, server }: Step): readonly string[] => {
  switch (event.type) {
    case 'start':
      return [`starts with the records ${show(event.records)}`]
    case 'submit':
      return [`gets ${event.value} from a client`]
    case 'reset':
      return [`gets a new connection to ${event.peer}`]
    case 'durable':
      return [`its records up to number ${event.count} are durable`]
    case 'timer':
      return [`handles the timer ${show(event.timer)}`]
    case 'receive':
      return event.from === server ? [`receives its own ${show(event.message)}`] : []
  }
}
