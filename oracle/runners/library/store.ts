/** A key-value store on the simulator's disk. Each write is one record with the changed keys, so a crash can follow it. */
import type { BlockingDisk, Disk } from './adapter.js'
import type { ToJson } from './json-value.js'
import { fieldsOf, fromJson, isTagged } from './json-value.js'
import type { Outbox } from './outbox.js'
import type { Timers } from './timers.js'

export class Store {
  /** The JSON of each key's latest value, which may not be durable yet. */
  private readonly values = new Map<string, unknown>()
  /** The operations that end once `count` records are durable, oldest first. */
  private readonly waiting: { readonly count: number; readonly finish: () => void }[] = []

  constructor(
    records: readonly unknown[],
    private readonly outbox: Outbox,
    private readonly timers: Timers,
    private readonly toJson: ToJson,
  ) {
    for (const record of records) this.apply(record)
  }

  readonly disk: Disk = {
    get: (key) => this.whenDurable(this.blockingDisk.get(key)),
    keys: () => this.whenDurable(this.blockingDisk.keys()),
    set: (key, value) => this.disk.setAll({ [key]: value }),
    setAll: (values) => {
      this.write(values)
      return this.whenDurable(undefined)
    },
  }

  readonly blockingDisk: BlockingDisk = {
    // As in `set`, a number from an untyped caller names the same key as its text.
    get: (key: unknown) => fromJson(this.values.get(String(key))),
    keys: () => [...this.values.keys()].sort(),
    set: (key, value) => this.blockingDisk.setAll({ [key]: value }),
    setAll: (values) => {
      this.write(values)
      this.outbox.block()
    },
  }

  /** Ends the operations that have waited for the first `count` records. As real I/O does, each ends in its own task. */
  confirm(count: number): void {
    this.outbox.durable = count
    const index = this.waiting.findIndex((operation) => operation.count > count)
    for (const { finish } of this.waiting.splice(0, index === -1 ? Infinity : index)) this.timers.set(0, finish)
  }

  private whenDurable<A>(result: A): Promise<A> {
    return new Promise((resolve) => {
      this.waiting.push({ count: this.outbox.written, finish: () => resolve(result) })
      this.confirm(this.outbox.durable)
    })
  }

  private write(values: Readonly<Record<string, unknown>>): void {
    const record = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, this.toJson(value)]))
    this.apply(record)
    this.outbox.add({ type: 'write', record })
  }

  private apply(record: unknown): void {
    for (const [key, json] of Object.entries(fieldsOf(record)))
      if (isTagged(json) && json.$ === 'undefined') this.values.delete(key)
      else this.values.set(key, json)
  }
}
