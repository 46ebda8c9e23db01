/** Client histories of any size, as lines of JSON. */
import { makeRandom } from '../../../simulation/world/random.js'
import { batchesOf, siblingsIn, times, toLines, treeIn } from './inputs.js'

const CONCURRENT_SESSIONS = 8
const SESSIONS_PER_EXPIRY = 10

interface Call {
  readonly session: string
  readonly operation: { readonly op: string } & Readonly<Record<string, unknown>>
  readonly result?: object
}

/** Records calls that take effect in the order of their recording. */
class Recorder {
  private readonly events: object[] = [{ event: 'history', version: 1 }]
  private xid = 0
  private counter = 0

  constructor() {
    this.overlap([create('first', '/app', '', 'PERSISTENT')])
  }

  /** Records calls that all begin before the first one returns. */
  overlap(calls: readonly Call[]): void {
    const numbered = calls.map((call) => ({ ...call, xid: (this.xid += 1) }))
    for (const { operation, session, xid } of numbered) this.events.push({ event: 'invoke', session, xid, operation })
    for (const { operation, result = {}, session, xid } of numbered) {
      if (operation.op !== 'getData') this.counter += 1
      this.events.push({ event: 'return', session, xid, zxid: `1:${this.counter}`, result })
    }
  }

  expire(session: string): void {
    this.counter += 1
    this.events.push({ event: 'expired', session })
  }

  lines(): string[] {
    return toLines(this.events)
  }
}

const create = (session: string, path: string, data: string, mode: string): Call => ({
  session,
  operation: { op: 'create', path, data, mode },
  result: { path },
})

/** Several sessions create, change and read a tree at the same time. */
export const concurrentHistory = (nodes: number): string[] => {
  const [recorder, random] = [new Recorder(), makeRandom(1)]
  const anySession = (): string => `s${random.below(CONCURRENT_SESSIONS)}`
  const calls = treeIn('/app', nodes).flatMap(({ data, path }): Call[] => [
    create(anySession(), path, '', 'PERSISTENT'),
    { session: anySession(), operation: { op: 'setData', path, data } },
    { session: anySession(), operation: { op: 'getData', path }, result: { data } },
  ])
  for (const batch of batchesOf(calls, CONCURRENT_SESSIONS)) recorder.overlap(batch)
  return recorder.lines()
}

/** One session creates ephemeral nodes. */
export const ephemeralHistory = (nodes: number): string[] => {
  const recorder = new Recorder()
  for (const { data, path } of siblingsIn('/app', nodes)) recorder.overlap([create('owner', path, data, 'EPHEMERAL')])
  return recorder.lines()
}

/** One session overwrites a node, and then reads its first value. Only this history is wrong. */
export const staleHistory = (writes: number): string[] => {
  const [recorder, path, session] = [new Recorder(), '/app', 'writer']
  for (const data of times(writes, String)) recorder.overlap([{ session, operation: { op: 'setData', path, data } }])
  recorder.overlap([{ session, operation: { op: 'getData', path }, result: { data: '' } }])
  return recorder.lines()
}

/** Each session creates one ephemeral node. A tenth of them expire, and the others close. */
export const expiryHistory = (sessions: number): string[] => {
  const recorder = new Recorder()
  for (const [index, { data, path }] of siblingsIn('/app', sessions).entries()) {
    const session = `s${index}`
    recorder.overlap([create(session, path, data, 'EPHEMERAL')])
    if (index % SESSIONS_PER_EXPIRY === 0) recorder.expire(session)
    else recorder.overlap([{ session, operation: { op: 'closeSession' } }])
  }
  return recorder.lines()
}
