/** Describes the entries of a run in order, and notes what happens to the values that its violation names. */
import type { Remark } from '../../simulation/reports/columns.js'
import type { ServerId } from '../../src/core/configuration.js'
import { pluralize } from '../../src/text/quantities.js'
import { plainLines } from '../../src/text/plain-text.js'
import type { Entry, StepEntry } from './ensemble.js'
import { showList, valuesIn } from './properties.js'
import type { NodeAction } from './protocol.js'
import { deliveredBy, quote } from './protocol.js'

/** A message that takes longer than this was held up by a fault. */
const LATE_MS = 20

/** A report shows this many characters from each end of a long message or record. */
const END_LENGTH = 2000
/** A brief report shows this many characters of a message or record, and this many actions of a step. */
const BRIEF_LENGTH = 64
const BRIEF_ACTIONS = 4

/** Returns a node's JSON as printable text of bounded length. */
export const showJson = (json: unknown): string => {
  const text = compact(json)
  return plainLines(text.length > 2 * END_LENGTH ? `${text.slice(0, END_LENGTH)} … ${text.slice(-END_LENGTH)}` : text)
}

/** Returns JSON without the key of a named `type` and the quotes around words, and with spaces at which a line can wrap. */
const compact = (json: unknown): string => {
  if (Array.isArray(json)) return `[${json.map(compact).join(' ')}]`
  if (typeof json === 'string' && /^[a-z][\w-]*$/i.test(json)) return json
  if (typeof json !== 'object' || json === null) return JSON.stringify(json)
  const fields = Object.entries(json).map(([key, field]) =>
    key === 'type' && typeof field === 'string' ? compact(field) : `${compact(key)}:${compact(field)}`,
  )
  return `{${fields.join(' ')}}`
}

/** Names the records that follow the first `after`, up to number `last`. */
const showRecords = (after: number, last: number): string => (last > after + 1 ? `#${after + 1}-${last}` : `#${last}`)

export class Narrator {
  /** An outline of the run: the fate of the values, the primaries and the crashes. */
  readonly facts: Remark[] = []
  private readonly disks = new Map<ServerId, { readonly records: unknown[]; durable: number }>()
  /** The network passes on the same object, so a message identifies its step unless it is a primitive. */
  private readonly sentAtMs = new Map<unknown, number>()
  private readonly primaries = new Set<string>()
  private step = 0

  /** @param detail `brief` shortens messages and records, so that a step fits into a few lines */
  constructor(
    private readonly values: readonly string[],
    private readonly detail: 'full' | 'brief',
  ) {}

  tell(entry: Entry): string {
    this.step += 1
    switch (entry.kind) {
      case 'note':
        return entry.text
      case 'drop':
        return `the network drops ${this.show(entry.message)} from ${entry.from} to ${entry.to}`
      case 'crash': {
        const { server, kept, lost } = entry
        const loss = `LOSES the pending ${showRecords(kept, kept + lost.length)} ${this.showAll(lost)}`
        const text = `crashes, and ${lost.length === 0 ? 'loses no record' : loss}`
        this.note(server, text)
        return `server ${server} ${text}`
      }
      case 'step': {
        const cause = this.tellEvent(entry)
        const effects = entry.actions.flatMap((action) => this.tellAction(entry, action))
        return effects.length === 0 ? cause : `${cause} → ${this.selectEffects(effects).join(', ')}`
      }
    }
  }

  /** Keeps the first actions of a step, and those that concern the values. */
  private selectEffects(effects: readonly string[]): readonly string[] {
    if (this.detail === 'full') return effects
    const named = effects.filter((text) => this.namedIn(text).length > 0)
    const shown = new Set([...new Set([...named.slice(-BRIEF_ACTIONS), ...effects])].slice(0, BRIEF_ACTIONS))
    const kept = [...new Set(effects)].filter((text) => shown.has(text))
    return kept.length === effects.length ? kept : [...kept, `and ${effects.length - kept.length} more`]
  }

  /** Formats a message or record. If that is shortened, it still names the violation's values in the omitted part. */
  private show(json: unknown): string {
    const text = showJson(json)
    if (this.detail === 'full' || text.length <= BRIEF_LENGTH) return text
    const start = text.slice(0, BRIEF_LENGTH).replace(/v\d*$/, '')
    const hidden = this.namedIn(json).filter((value) => !valuesIn(start).includes(value))
    return `${start}…${hidden.length === 0 ? '' : ` (with ${hidden.join(' and ')})`}`
  }

  /** A brief report shows only the last of the records. */
  private showAll(records: readonly unknown[]): string {
    const omitted = this.detail === 'full' ? 0 : Math.max(0, records.length - 2)
    return [...(omitted > 0 ? ['…'] : []), ...records.slice(omitted).map((record) => this.show(record))].join(' ')
  }

  private tellEvent({ server, event, atMs }: StepEntry): string {
    switch (event.type) {
      case 'start':
        this.disks.set(server, { records: [...event.records], durable: event.records.length })
        return `starts with the records [${this.showAll(event.records)}]`
      case 'submit':
        return `gets ${event.value} from a client`
      case 'read':
        return `gets read ${event.id} from a client`
      case 'reset':
        return `gets a reset of its connection to ${event.peer}`
      case 'timer':
        return `timer ${this.show(event.timer)}`
      case 'durable': {
        const disk = this.diskOf(server)
        const { records, durable } = disk
        disk.durable = event.count
        const pending = records.length > event.count ? `, but not yet ${showRecords(event.count, records.length)}` : ''
        return `has made ${showRecords(durable, event.count)} durable${pending}`
      }
      case 'receive': {
        const sentAtMs = this.sentAtMs.get(event.message) ?? atMs
        const delay = atMs - sentAtMs > LATE_MS ? ` (sent at ${sentAtMs} ms)` : ''
        return `gets ${this.show(event.message)} from ${event.from}${delay}`
      }
    }
  }

  private tellAction({ server, actions, atMs }: StepEntry, action: NodeAction): readonly string[] {
    for (const value of this.namedIn(deliveredBy(action)))
      this.note(server, `DELIVERS ${value}${this.showCopies(value)}`)
    switch (action.type) {
      case 'write': {
        const { records } = this.diskOf(server)
        const added = this.namedIn(action.record).filter((value) => !this.namedIn(records).includes(value))
        if (added.length > 0) this.note(server, `writes ${added.join(' and ')}`)
        records.push(action.record)
        return [`writes #${records.length} ${this.show(action.record)}`]
      }
      case 'send': {
        this.sentAtMs.set(action.message, atMs)
        const text = compact(action.message)
        const copies = actions.filter((each) => each.type === 'send').filter((each) => compact(each.message) === text)
        if (copies[0] !== action) return []
        return [`sends ${this.show(action.message)} to ${showList(copies.map(({ to }) => to))}`]
      }
      case 'broadcast': {
        const text = `broadcasts ${action.value} in epoch ${action.epoch}`
        const primary = `${server} ${action.epoch}`
        if (this.values.includes(action.value) || !this.primaries.has(primary)) this.note(server, text)
        this.primaries.add(primary)
        return [text]
      }
      case 'deliver':
        return [`${this.values.includes(action.value) ? 'DELIVERS' : 'delivers'} ${action.value}`]
      case 'acknowledge':
      case 'refuse': {
        const text = `${action.type}s ${quote(action.value)}`
        if (this.values.includes(action.value)) this.note(server, text)
        return [text]
      }
      case 'result':
        return [`returns ${pluralize(action.count, 'value')} for read ${action.id}`]
      case 'lead':
        return [`leads term ${action.term}`]
      case 'inconclusive':
        return ['gives up']
      case 'restore':
        return [`restores ${this.show(action.values)}`]
      case 'close':
        return [`closes its connection to ${action.peer}`]
      case 'declare':
      case 'timer':
        return []
    }
  }

  /** Says which disks have ever had the value, even if a later record revoked it. Says nothing if records encode it. */
  private showCopies(value: string): string {
    const holders = [...this.disks].filter(([, { records }]) => this.namedIn(records).includes(value))
    const stored = holders.filter(([, { records, durable }]) => this.namedIn(records.slice(0, durable)).includes(value))
    const servers = stored.map(([id]) => `server ${id}`).join(', ') || 'no server'
    const warning = 2 * stored.length > this.disks.size ? '' : ': NO MAJORITY'
    return holders.length === 0 ? '' : ` (once durable on ${servers}${warning})`
  }

  private note(server: ServerId, text: string): void {
    if (this.values.length > 0) this.facts.push([`step ${this.step}`, `Server ${server} ${text}.`])
  }

  private namedIn(json: unknown): readonly string[] {
    return this.values.filter((value) => valuesIn(JSON.stringify(json)).includes(value))
  }

  private diskOf(server: ServerId) {
    return this.disks.get(server) ?? { records: [], durable: 0 }
  }
}
