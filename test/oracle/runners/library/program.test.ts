/** The kit keeps the promises of `SimulatedServer`, event by event, and gives no verdict on a library that escapes. */
import { randomUUID } from 'node:crypto'
import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { scheduler, setTimeout as sleep } from 'node:timers/promises'
import { inspect, isDeepStrictEqual } from 'node:util'
import { gzip, gzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { NodeAction } from '../../../../oracle/node/protocol.js'
import { deliveredBy, makeResponseReader } from '../../../../oracle/node/protocol.js'
import type { Adapter } from '../../../../oracle/runners/library/adapter.js'
import type { Program } from './programs.js'
import { launch, start } from './programs.js'

type Actions = readonly NodeAction[]

const delivered = (actions: Actions) => actions.flatMap(deliveredBy)
const sent = (actions: Actions) => actions.filter((action) => action.type === 'send').map(({ message }) => message)
const written = (actions: Actions) => actions.filter((action) => action.type === 'write').map(({ record }) => record)
const timers = (actions: Actions) => actions.filter((action) => action.type === 'timer')

/** Starts the program, and fires its timers punctually until it has none. Returns all deliveries. */
const runTimers = async (program: Program, first = start()): Promise<readonly string[]> => {
  const values: string[] = []
  let [now, actions] = [0, await program(first)]
  for (;;) {
    values.push(...delivered(actions))
    const [next] = timers(actions)
    if (next === undefined) return values
    now += next.after
    actions = await program({ type: 'timer', timer: next.timer, now })
  }
}

describe('time', () => {
  it('fires timers in order, on simulated clocks, and does not wake for a cancelled one', async () => {
    const program = launch(async ({ deliver }) => {
      const startMs = Date.now()
      const note = (name: string) => deliver(`${name} ${Date.now() - startMs} ${performance.now()}`)
      clearTimeout(setTimeout(note, 5, 'cancelled'))
      setTimeout(note, 10, 'first')
      setTimeout(note, 10, 'second')
      setImmediate(note, 'immediate')
      await sleep(60_000)
      await scheduler.wait(7)
      note('late')
    })
    expect(await runTimers(program)).toEqual(['immediate 0 0', 'first 10 10', 'second 10 10', 'late 60007 60007'])
    expect(timers(await program(start()))).toMatchObject([{ after: 10 }])
  })

  it('does not let a short timer wait for a long one that is late', async () => {
    const program = launch(({ onSubmit }) => {
      setTimeout(() => undefined, 5000)
      onSubmit(() => void setTimeout(() => undefined, 20))
    })
    await program(start())
    expect(timers(await program({ type: 'submit', value: 'v1', now: 4990 }))).toMatchObject([{ after: 10 }])
    expect(await program({ type: 'reset', peer: 2, now: 4991 })).toEqual([])
  })

  it('rounds up a random election timeout, as in the runs that replay tokens describe', async () => {
    const program = launch(() => void setTimeout(() => undefined, 400.2))
    expect(timers(await program(start()))).toMatchObject([{ after: 401 }])
  })

  it('lets time pass during a polling loop', async () => {
    const program = launch(async ({ disk, deliver }) => {
      while (performance.now() < 3) await disk.get('key')
      deliver('done')
    })
    expect(await runTimers(program)).toEqual(['done'])
  })

  it('draws random numbers from the seed', async () => {
    const program = launch(({ deliver }) => deliver(`${Math.random()} ${randomUUID()}`))
    const first = await program(start([], 1))
    expect(await program(start([], 2))).not.toEqual(first)
    expect(await program(start([], 1))).toEqual(first)
  })
})

describe('a crash', () => {
  it('stops the timers, listeners and continuations of the old process', async () => {
    const shared = new EventEmitter()
    let open: () => void
    const gate = new Promise<void>((resolve) => (open = resolve))
    const ran: string[] = []
    const program = launch(async ({ disk }) => {
      const name = String(await disk.get('name'))
      setTimeout(() => ran.push(`${name} timer`), 10)
      shared.on('event', () => ran.push(`${name} listener`))
      if (name === 'new') {
        shared.emit('event')
        open()
      }
      await gate
      ran.push(`${name} continuation`)
    })
    await program(start([{ name: 'old' }]))
    await runTimers(program, start([{ name: 'new' }]))
    expect(ran).toEqual(['new listener', 'new continuation', 'new timer'])
  })

  it('follows an exception in a timer', async () => {
    const error = new Error('bug')
    const program = launch(() =>
      setImmediate(() => {
        throw error
      }),
    )
    await expect(program(start())).rejects.toBe(error)
  })

  it('does not follow a failed submission, whose outcome is unknown', async () => {
    const program = launch(({ onSubmit }) => onSubmit(() => Promise.reject(new Error('not the leader'))))
    await program(start())
    expect(await program({ type: 'submit', value: 'v1', now: 1 })).toEqual([])
  })
})

it.each([
  [2, [{ type: 'result', id: 7, count: 2 }]],
  [undefined, []],
  [new Error('not the leader'), []],
  [['v1'], [{ type: 'inconclusive' }]],
  [-1, [{ type: 'inconclusive' }]],
])('answers a read whose handler gives %o with %j', async (outcome, actions) => {
  // An adapter in JavaScript can return anything.
  const handler = () => (outcome instanceof Error ? Promise.reject(outcome) : (outcome as number))
  const program = launch(({ onRead }) => onRead(handler))
  expect(await program(start())).toEqual([{ type: 'declare', features: ['reads'] }])
  expect(await program({ type: 'read', id: 7, now: 1 })).toMatchObject(actions)
})

describe('the disk', () => {
  it('ends a write, and a read after it, only once the write is durable', async () => {
    const program = launch(({ disk, deliver }) => {
      void disk.set('a', 'old').then(() => deliver('first write'))
      void disk.get('a').then((value) => deliver(`read ${String(value)}`))
      void disk.setAll({ a: 'new', b: 1 }).then(() => deliver('second write'))
    })
    expect(await program(start())).toEqual([
      { type: 'write', record: { a: 'old' } },
      { type: 'write', record: { a: 'new', b: 1 } },
    ])
    expect(delivered(await program({ type: 'durable', count: 1, now: 1 }))).toEqual(['first write', 'read old'])
    expect(delivered(await program({ type: 'durable', count: 2, now: 2 }))).toEqual(['second write'])
  })

  it('holds back actions after a blocking write, and drops a message whose connection ends meanwhile', async () => {
    const program = launch(({ blockingDisk, send, deliver }) => {
      send(2, 'before')
      blockingDisk.set('a', 1)
      for (const peer of [2, 3]) send(peer, `after ${peer}`)
      deliver('v1')
    })
    expect((await program(start())).map(({ type }) => type)).toEqual(['send', 'write'])
    expect(await program({ type: 'reset', peer: 2, now: 1 })).toEqual([])
    const actions = await program({ type: 'durable', count: 1, now: 2 })
    expect([sent(actions), delivered(actions)]).toEqual([['after 3'], ['v1']])
  })

  it('recovers copies of all kinds of values, and no deleted key', async () => {
    const value = [
      ...[undefined, null, NaN, -Infinity, 2 ** 60, 2n ** 70n, 'text', { $: 'Date', id: undefined }],
      ...[Buffer.of(0, 255), Uint8Array.of(128), new Date(5), new Map([[1, new Set([2n])]])],
      Object.assign(new Error('why'), { name: 'Refusal', code: 7 }),
      ...[-0, Uint8Array.of(1, 2).buffer, new DataView(Uint8Array.of(1, 2, 3).buffer, 1), /a+/gu, new URL('zab:x')],
      ...[BigUint64Array.of(1n), Float64Array.of(1.5, 2).subarray(1), Uint8ClampedArray.of(9), Object(3n) as unknown],
      new AggregateError([new TypeError('inner', { cause: 1 })], 'outer'),
    ]
    const writer = launch(({ disk }) => {
      const list = [1]
      void disk.setAll({ value, list, gone: 1, own: { toJSON: () => 'text' } })
      void disk.set('gone', undefined)
      list.push(2)
    })
    const actions = await writer(start())
    expect(makeResponseReader(3)(JSON.stringify(actions))).toMatchObject({ right: actions })
    let found: unknown
    await launch(({ blockingDisk: disk }) => (found = disk.keys().map((key) => [key, disk.get(key)])))(
      start(written(actions)),
    )
    expect(
      isDeepStrictEqual(found, Object.entries({ list: [1], own: 'text', value })),
      inspect(found, { depth: 5 }),
    ).toBe(true)
  })

  it("copies the fields of a library's class that has a name for toString", async () => {
    class Entry {
      readonly term = 1
      readonly [Symbol.toStringTag] = 'Entry'
    }
    expect(written(await launch(({ disk }) => disk.set('a', new Entry()))(start()))).toEqual([{ a: { term: 1 } }])
  })

  const circular: unknown[] = []
  circular.push(circular)

  it.each([
    ['Promise', Object.assign(Promise.resolve(), { id: 1 })],
    ['Array Iterator', [1].values()],
    ['WeakMap', { inner: new WeakMap() }],
    ['SharedArrayBuffer', new SharedArrayBuffer(1)],
    ['URLSearchParams', new URLSearchParams('a=b')],
    ['Symbol', [Symbol('name')]],
    ['Function', () => 1],
    ['itself', circular],
  ])('gives no verdict on a value that it cannot copy, and names it: %s', async (name, value) => {
    const reason = expect.stringContaining(name) as unknown
    expect(await launch(({ disk }) => disk.set('a', value))(start())).toEqual([{ type: 'inconclusive', reason }])
    expect(await launch(({ send }) => send(2, value))(start())).toEqual([{ type: 'inconclusive', reason }])
  })
})

describe('the network', () => {
  const asking: Adapter = ({ request, deliver }) =>
    request(2, 'question').then(
      (result) => deliver(String(result)),
      (error: unknown) => deliver(String(Reflect.get(Object(error), 'code'))),
    )
  const receive = (message: unknown) => ({ type: 'receive', from: 2, message, now: 1 }) as const

  it.each([
    ['answer', () => Promise.resolve('answer')],
    ['REFUSED', () => Promise.reject(Object.assign(new Error(), { code: 'REFUSED' }))],
  ])('passes the outcome %s of a handler to the caller', async (outcome, handler) => {
    const [caller, callee] = [launch(asking), launch(({ onMessage }) => onMessage(handler))]
    await callee(start())
    const [response] = sent(await callee(receive(sent(await caller(start()))[0])))
    expect(delivered(await caller(receive(response)))).toEqual([outcome])
  })

  it('begins a request with its value, which a brief report then shows', async () => {
    expect(JSON.stringify(sent(await launch(asking)(start())))).toMatch(/^\[\{"value":"question"/)
  })

  it('does not take a stray response to a crashed process for that to a new request', async () => {
    const caller = launch((server) => {
      server.declare('reordering')
      return asking(server)
    })
    const callee = launch(({ onMessage }) => onMessage(() => 'answer'))
    await callee(start())
    const [old] = sent(await callee(receive(sent(await caller(start([], 100)))[0])))
    const [current] = sent(await callee(receive(sent(await caller(start([], 200)))[0])))
    expect(delivered(await caller(receive(old)))).toEqual([])
    expect(delivered(await caller(receive(current)))).toEqual(['answer'])
  })

  it('rejects a request after a reset or a timeout', async () => {
    const program = launch(asking)
    await program(start())
    expect(delivered(await program({ type: 'reset', peer: 3, now: 1 }))).toEqual([])
    expect(delivered(await program({ type: 'reset', peer: 2, now: 1 }))).toEqual(['ECONNRESET'])
    expect(await runTimers(program)).toEqual(['ETIMEDOUT'])
  })

  it('keeps input in order until the handler is set, and sends no response on a later connection', async () => {
    const [question] = sent(await launch(asking)(start()))
    const program = launch(async ({ disk, onMessage, onReset, deliver }) => {
      await disk.set('a', 1)
      onMessage((message) => deliver(String(message)))
      onReset((peer) => deliver(`reset ${peer}`))
    })
    for (const event of [start(), receive(question), { type: 'reset', peer: 2, now: 1 } as const, receive('later')])
      await program(event)
    const actions = await program({ type: 'durable', count: 1, now: 2 })
    expect([delivered(actions), sent(actions)]).toEqual([['question', 'reset 2', 'later'], []])
  })
})

describe('an escape', () => {
  const realSetTimeout = setTimeout
  const withFolder = (use: (folder: string) => unknown): Adapter => {
    const folder = fs.mkdtempSync(join(tmpdir(), 'library-'))
    onTestFinished(() => {
      const files = fs.readdirSync(folder)
      fs.rmSync(folder, { recursive: true })
      expect(files).toEqual([])
    })
    return () => use(folder)
  }

  it.each<[string, (folder: string) => unknown]>([
    ['a copied timer', () => realSetTimeout(() => undefined, 1)],
    ['an asynchronous read', (folder) => fs.readdir(folder, () => undefined)],
    ['a synchronous write', (folder) => fs.writeFileSync(join(folder, 'log'), '')],
    ['a file that is opened for writing', (folder) => fs.openSync(join(folder, 'log'), 'a')],
    ['a connection', (folder) => connect(join(folder, 'socket'))],
  ])('through %s ends the run with the place of the call', async (_, escape) => {
    expect(await launch(withFolder(escape))(start())).toEqual([
      { type: 'inconclusive', reason: expect.stringMatching(/program\.test\.[jt]s:\d/) as unknown },
    ])
  })

  it('through a thread ends the run', async () => {
    const callback = vi.fn()
    const program = launch(() => gzip('text', callback))
    await program(start())
    await vi.waitFor(() => expect(callback).toHaveBeenCalled())
    expect(await program(start())).toMatchObject([{ type: 'inconclusive' }])
  })

  it('is not seen in synchronous reading or compression', async () => {
    const program = launch(() => gzipSync(fs.readFileSync(import.meta.filename)))
    expect([await program(start()), await program(start())]).toEqual([[], []])
  })
})
