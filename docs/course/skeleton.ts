/** The start of docs/build-your-own-zab.md: a server that forgets everything in a crash. */
import { createInterface } from 'node:readline'

type Event = { now: number } & (
  | { type: 'start'; id: number; servers: number[]; seed: number; records: unknown[] }
  | { type: 'submit'; value: string }
  | { type: 'receive'; from: number; message: unknown }
  | { type: 'reset'; peer: number }
  | { type: 'durable'; count: number }
  | { type: 'timer'; timer: unknown }
)

/** The response to the current event. */
const actions: object[] = []
const act = (type: string, fields: object): void => void actions.push({ type, ...fields })

/** Appends records, and runs callbacks once the records before them are durable. */
const openDisk = (recovered: number) => {
  let [written, durable] = [recovered, recovered]
  const waiting: { count: number; callback: () => void }[] = []
  const onDurable = (count: number): void => {
    durable = count
    while (waiting[0] !== undefined && waiting[0].count <= count) waiting.shift()?.callback()
  }
  const write = (record: unknown): void => {
    act('write', { record })
    written += 1
  }
  const whenDurable = (callback: () => void): void => {
    waiting.push({ count: written, callback })
    onDurable(durable)
  }
  return { write, whenDurable, onDurable }
}

/** Returns the handler of a new server. Keep all state in here, because a crash must discard it. */
const startServer = (start: Extract<Event, { type: 'start' }>) => {
  const disk = openDisk(start.records.length)
  return (event: Event): void => {
    if (event.type === 'durable') disk.onDurable(event.count)
    if (event.type === 'submit') {
      act('broadcast', { value: event.value, epoch: 1 })
      act('deliver', { value: event.value })
    }
  }
}

let handle: (event: Event) => void
createInterface({ input: process.stdin }).on('line', (line) => {
  const event = JSON.parse(line) as Event
  if (event.type === 'start') handle = startServer(event)
  handle(event)
  console.log(JSON.stringify(actions.splice(0)))
})
