/**
 * Small programs that use Node's timers, clocks and random numbers. Each must have the same result in simulated time as
 * on plain Node, however slow the machine is. So a result holds orders, shapes and errors, but no durations.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import nodeCrypto, { randomBytes, randomFill, randomFillSync, randomInt, randomUUID, randomUUIDv7 } from 'node:crypto'
import { getEventListeners, once } from 'node:events'
import os from 'node:os'
import timers from 'node:timers'
import promises, { scheduler, setTimeout as sleep } from 'node:timers/promises'
import { inspect, isDeepStrictEqual, promisify, types } from 'node:util'

type Log = (...values: readonly unknown[]) => void

/** Long enough for a timer of 1 or 2 ms that has started earlier. */
const SETTLE_MS = 10

const ignore = (): void => undefined

/** These values and functions are from before any run. */
const before = {
  date: new Date(0),
  timeout: setTimeout(ignore),
  immediate: setImmediate(ignore),
  formatter: new Intl.DateTimeFormat('en', { dateStyle: 'full', timeZone: 'UTC' }),
  clearTimeout,
  Date,
}

/** Calls a method with arguments that its type forbids. */
const call = (owner: object, name: string, ...args: readonly unknown[]): unknown =>
  Reflect.apply(Reflect.get(owner, name) as CallableFunction, owner, args)

const describeError = (error: unknown): unknown => {
  const { name, code, message, cause, constructor } = Object(error) as Readonly<Record<string, unknown>>
  return [name, code, message, cause, Reflect.get(Object(constructor), 'name')]
}

/** Returns whether the action throws, rejects or succeeds, and with which error. */
const outcomeOf = (action: () => unknown): Promise<unknown> => {
  try {
    return Promise.resolve(action()).then(
      () => 'succeeds',
      (error: unknown) => ['rejects', describeError(error)],
    )
  } catch (error) {
    return Promise.resolve(['throws', describeError(error)])
  }
}

/** A program whose result is what it logs, in order. `start` runs in a timer, where Node's order is fixed. */
const logging = (start: (log: Log) => unknown) => async (): Promise<readonly unknown[]> => {
  const lines: unknown[] = []
  await sleep(1)
  await start((...values) => lines.push(values))
  await sleep(SETTLE_MS)
  await promises.setImmediate()
  return [...lines]
}

/** A program that calls a method with each list of arguments. */
const calling =
  (owner: () => object, name: string, ...lists: readonly (readonly unknown[])[]) =>
  (): Promise<readonly unknown[]> =>
    Promise.all(lists.map((args) => outcomeOf(() => call(owner(), name, ...args))))

/** A program that tells for each reading whether it lies between two readings of `clock`. */
const following =
  (clock: () => number, toleranceMs: number, read: () => readonly number[]) =>
  async (): Promise<readonly boolean[]> => {
    await sleep(SETTLE_MS)
    const [first, values, last] = [clock(), read(), clock()]
    return values.map((ms) => first - toleranceMs <= ms && ms <= last + toleranceMs)
  }

const shapeOf = (value: object): unknown => [Object.prototype.toString.call(value), value.constructor.name]

const TIMERS = {
  'timeouts fire by their delay, and then in the order of their creation': logging((log) => {
    for (const name of ['a', 'b']) setTimeout(log, 1, name)
    timers.setTimeout(log, 3, 'c')
  }),
  'ticks and microtasks run between immediates, which precede a timeout': logging((log) => {
    setTimeout(log, 0, 'timeout')
    for (const name of ['a', 'b'])
      setImmediate(() => {
        log(name)
        queueMicrotask(() => log('microtask'))
        process.nextTick(log, 'tick')
      })
  }),
  'a loop of immediates lets a timeout fire': logging(async (log) => {
    const timeout = sleep(3, 'fired')
    while ((await Promise.race([timeout, promises.setImmediate()])) === undefined);
    log('ended')
  }),
  'a callback gets its handle and its arguments': logging((log) => {
    function note(this: unknown, ...args: readonly unknown[]): void {
      log(handles.indexOf(this), args)
      clearInterval(interval)
    }
    const [timeout, interval] = [setTimeout(note, 1, 'a', undefined), setInterval(note, 1, ['b'])]
    const handles: readonly unknown[] = [timeout, interval, setImmediate(note, 1, 2)]
  }),
  'a delay is truncated, converted, or replaced by 1 ms': logging((log) => {
    const delays = [1.9, undefined, null, 0, 0.5, -5, NaN, 'text', '1', true, [1], Infinity, 2 ** 31, 1]
    for (const [index, delay] of delays.entries()) call(globalThis, 'setTimeout', log, delay, index)
  }),
  'an interval restarts after its callback': logging(async (log) => {
    let count = 0
    const ended = Promise.withResolvers()
    const interval = setInterval(() => {
      log('interval')
      setTimeout(log, 1, 'timeout')
      if (++count < 2) return
      clearInterval(interval)
      ended.resolve(undefined)
    }, 1)
    await ended.promise
  }),
  'each way to clear a timeout or an interval': logging((log) => {
    const ways: readonly ((timer: NodeJS.Timeout) => unknown)[] = [
      ...[clearTimeout, clearInterval, timers.clearTimeout, before.clearTimeout],
      (timer) => clearTimeout(Number(timer)),
      (timer) => clearInterval(String(Number(timer))),
      (timer) => timer.close() === timer,
      (timer) => timer[Symbol.dispose](),
    ]
    for (const clear of ways) log(clear(setTimeout(log, 1, 'fired')), clear(setInterval(log, 1, 'fired')))
  }),
  'each way to clear an immediate': logging((log) => {
    clearImmediate(setImmediate(log, 'cleared'))
    using _disposed = setImmediate(log, 'disposed')
    setImmediate(() => clearImmediate(next))
    const next = setImmediate(log, 'cleared by its neighbour')
    log('started')
  }),
  'clearing ignores a handle of the other kind, and other values': logging((log) => {
    call(globalThis, 'clearTimeout', setImmediate(log, 'immediate'))
    call(globalThis, 'clearImmediate', setTimeout(log, 1, 'timeout'))
    for (const value of [undefined, null, 0, '', {}]) log(call(globalThis, 'clearTimeout', value))
  }),
  'refresh restarts a pending or a fired timeout, but not a cleared one': logging(async (log) => {
    const [first, second] = [setTimeout(log, 1, 'first'), setTimeout(log, 1, 'second')]
    log(first.refresh() === first)
    setTimeout(log, 1, 'cleared').close().refresh()
    await sleep(SETTLE_MS)
    second.refresh()
    first.close().refresh()
  }),
  'a timeout keeps its number until it has fired': logging(async (log) => {
    const [first, second] = [setTimeout(log, 1, 'first'), setTimeout(ignore, 1)]
    const number = Number(first)
    log(Number.isInteger(number), number === Number(first), number === Number(second))
    await sleep(SETTLE_MS)
    clearTimeout(number)
    first.refresh()
  }),
  'ref and unref': logging(async (log) => {
    const handles = [setTimeout(log, 1, 'fired'), setImmediate(ignore)]
    for (const each of handles) log(each.hasRef(), each.unref() === each, each.hasRef(), each.ref().hasRef())
    await sleep(SETTLE_MS)
    for (const each of handles) log(each.hasRef(), each.ref().hasRef(), Reflect.get(each, '_destroyed'))
  }),
  'the classes and methods of handles': () => {
    using timeout = setInterval(ignore, 5)
    using immediate = setImmediate(ignore)
    return [timeout, immediate].map((handle) => [
      shapeOf(handle),
      inspect(handle).split(' ', 1),
      [before.timeout, before.immediate].flatMap(({ constructor }) => [
        handle instanceof constructor,
        handle.constructor === constructor,
      ]),
      ['close', 'refresh', 'unref', Symbol.toPrimitive].map((name) => name in handle),
    ])
  },
  'a timer keeps the context of its creation': logging(async (log) => {
    const storage = new AsyncLocalStorage<string>()
    const note = (): void => log(storage.getStore())
    const timeout = storage.run('timeout', () => setTimeout(note, 1))
    storage.run('refresh', () => timeout.refresh())
    storage.run('immediate', () => setImmediate(note))
    await storage.run('promise', () => sleep(2).then(note))
  }),
  'setTimeout with bad arguments': calling(
    () => globalThis,
    'setTimeout',
    [],
    ['code'],
    [ignore, 1n],
    [ignore, Symbol()],
  ),
  'setInterval with bad arguments': calling(() => globalThis, 'setInterval', [null, 1]),
  'setImmediate with bad arguments': calling(() => globalThis, 'setImmediate', [{}]),
}

const BAD_OPTIONS = [null, 1, [], { signal: null }, { signal: {} }, { ref: 1 }, { signal: AbortSignal.abort('why') }]

const PROMISES = {
  'promises resolve to their values': () =>
    Promise.all([
      ...[sleep(), sleep(1, 'a'), sleep(1, 'b', { ref: false }), promises.setImmediate('c'), sleep(SETTLE_MS)],
      ...[scheduler.wait(1), scheduler.yield(), timers.promises.setTimeout(1, 'd')],
      ...[promisify(setTimeout)(1, 'e'), promisify(setImmediate)('f'), promisify(setTimeout) === promises.setTimeout],
    ]),
  'an immediate promise precedes a timeout': logging((log) => {
    setTimeout(log, 0, 'timeout')
    return Promise.all([promises.setImmediate('immediate').then(log), scheduler.yield().then(() => log('yield'))])
  }),
  'a signal rejects a promise, even after stopImmediatePropagation': async () => {
    const controller = new AbortController()
    const { signal } = controller
    signal.addEventListener('abort', (event) => event.stopImmediatePropagation(), { once: true })
    const outcomes = [
      () => sleep(5000, 0, { signal }),
      () => promises.setImmediate(0, { signal }),
      () => scheduler.wait(5000, { signal }),
      () => promises.setInterval(5000, 0, { signal }).next(),
    ].map(outcomeOf)
    controller.abort('why')
    return [await Promise.all(outcomes), getEventListeners(signal, 'abort').length]
  },
  'an interval yields the rounds that a slow loop has missed, and ends with the loop': logging(async (log) => {
    const { signal } = new AbortController()
    let count = 0
    for await (const value of promises.setInterval(1, 'tick', { signal })) {
      log(value)
      if (++count === 1) await sleep(SETTLE_MS).then(() => setImmediate(log, 'immediate'))
      else break
    }
    await sleep(1, 0, { signal })
    log(getEventListeners(signal, 'abort').length, Object.prototype.toString.call(promises.setInterval()))
  }),
  'the promise of a timeout with bad arguments': calling(
    () => promises,
    'setTimeout',
    ...[['1'], [null], [Infinity], ...BAD_OPTIONS.map((options) => [1, 0, options])],
  ),
  'the promise of an immediate with bad arguments': calling(
    () => promises,
    'setImmediate',
    ...BAD_OPTIONS.map((options) => [0, options]),
  ),
  'the iterator of an interval with bad arguments': () =>
    Promise.all(
      BAD_OPTIONS.map((options) =>
        outcomeOf(() => call(call(promises, 'setInterval', 1, 0, options) as object, 'next')),
      ),
    ),
  'scheduler.wait with bad arguments': calling(() => scheduler, 'wait', ['1'], [1, null]),
  'methods without their object': () =>
    Promise.all(
      Object.entries({ wait: scheduler, yield: scheduler, now: performance, mark: performance }).map(([name, owner]) =>
        outcomeOf(() => Reflect.apply(Reflect.get(owner, name) as CallableFunction, {}, [1])),
      ),
    ),
  'AbortSignal.timeout aborts its signal, and those that follow it': async () => {
    const signal = AbortSignal.timeout(2)
    const [wasAborted, follower] = [signal.aborted, AbortSignal.any([signal])]
    await sleep(SETTLE_MS)
    return [wasAborted, shapeOf(signal), describeError(signal.reason), follower.reason === signal.reason]
  },
  'AbortSignal.timeout with bad arguments': calling(
    () => AbortSignal,
    'timeout',
    [],
    ['1'],
    [-1],
    [1.5],
    [2 ** 32],
    [0],
  ),
}

const CLOCKS = {
  'the wall clocks agree': following(
    () => Date.now(),
    1000,
    () => [
      ...[new Date(), new (class extends Date {})(), structuredClone(new Date())].map(Number),
      ...[Date.parse(Date()), Date.parse(String(call(globalThis, 'Date', 0))), before.Date.now()],
      Number(Reflect.construct(before.date.constructor, [])),
      performance.timeOrigin + performance.now(),
      Temporal.Now.instant().epochMilliseconds,
      Temporal.Now.zonedDateTimeISO().epochMilliseconds,
      Temporal.Now.plainDateTimeISO('Asia/Tokyo').toZonedDateTime('Asia/Tokyo').epochMilliseconds,
      new File([], 'name').lastModified,
      Number.parseInt(randomUUIDv7().replace('-', '').slice(0, 12), 16),
    ],
  ),
  'a formatter and the plain types of Temporal show the present': () => {
    const { formatter } = before
    const show = (date?: Date) => [
      formatter.format(date),
      formatter.formatToParts(date),
      date?.toISOString().slice(0, 10) ?? Temporal.Now.plainDateISO('UTC').toString(),
      date?.getUTCHours() ?? Temporal.Now.plainTimeISO('UTC').hour,
    ]
    const [first, present, last] = [show(new Date()), show(), show(new Date())]
    return present.map((value, index) => [first, last].some((each) => isDeepStrictEqual(each[index], value)))
  },
  'the monotonic clocks agree': following(
    () => performance.now(),
    0,
    () => {
      const [mark, first] = [performance.mark('mark'), performance.mark('first', { startTime: 1 })]
      const measures = [
        performance.measure('measure'),
        performance.measure('measure', first.name),
        performance.measure('measure', { start: 1 }),
        performance.measure('measure', { detail: 1 }),
        performance.measure('measure', first.name, mark.name),
      ]
      return [
        ...[mark, performance.mark('mark', { detail: 1 }), new PerformanceMark('mark')].map((each) => each.startTime),
        ...measures.map(({ startTime, duration }) => startTime + duration),
        ...[new Event('type'), new CustomEvent('type'), new MessageEvent('type')].map((each) => each.timeStamp),
      ]
    },
  ),
  'an event keeps the time of its creation': async () => {
    const [event, startMs] = [new Event('type'), performance.now()]
    const [aborted] = await Promise.all([once(AbortSignal.timeout(2), 'abort'), sleep(SETTLE_MS)])
    const abortMs = Number(Reflect.get(Object(aborted[0]), 'timeStamp'))
    return [event.timeStamp <= startMs, startMs < abortMs && abortMs <= performance.now()]
  },
  'every clock advances during a sleep': async () => {
    const read = () => [
      ...[Date.now(), performance.now(), Number(process.hrtime.bigint()) / 1e6],
      ...[1000 * process.uptime(), 1000 * os.uptime()],
    ]
    const [first, start] = [read(), process.hrtime()]
    await sleep(50)
    const [seconds, nanoseconds] = process.hrtime(start)
    const elapsed = [...read().map((ms, index) => ms - (first[index] ?? NaN)), seconds * 1e3 + nanoseconds / 1e6]
    return [elapsed.map((ms) => ms > 20), os.uptime() > process.uptime()]
  },
  'given times stay as they are': () => [
    [new Date(0), new Date(NaN), new Date('2020-01-02T03:04Z'), new Date(before.date), Date.UTC(2020, 1)].map(Number),
    [Number(Reflect.construct(Date, [undefined])), new Date(2020, 1).getMonth(), before.formatter.format(0)],
    [new File([], 'name', { lastModified: 5 }).lastModified, performance.mark('mark', { startTime: 0 }).startTime],
    [
      { start: 1, end: 3 },
      { start: 1, duration: 3 },
      { end: 5, duration: 1 },
    ].map((options) => performance.measure('measure', options).duration),
  ],
  'dates from before and inside a run have one class': () => {
    class Birthday extends Date {}
    const dates = [new Date(), before.date, structuredClone(before.date), new before.Date(0), new Birthday()]
    return dates.map((date) => [
      ...[date.constructor === Date, date instanceof Date, date instanceof before.Date, date instanceof Birthday],
      ...[Object.getPrototypeOf(date) === Date.prototype, types.isDate(date), Reflect.ownKeys(date), shapeOf(date)],
      isDeepStrictEqual(date, new Date(0)),
    ])
  },
  'other results have their own classes': () => [
    [new Event('type'), new CustomEvent('type'), new File([], 'name'), performance.mark('mark')].map((value) =>
      [Event, CustomEvent, File, PerformanceMark].flatMap((each) => [
        value.constructor === each,
        value instanceof each,
      ]),
    ),
    [Temporal.Now.instant(), Temporal.Now.zonedDateTimeISO(), Temporal.Now.plainTimeISO(), process.hrtime()].map(
      shapeOf,
    ),
    [Temporal.Now.zonedDateTimeISO().timeZoneId, inspect(before.date), Number.isInteger(Date.now())],
    Reflect.get(before.formatter, 'format') === Reflect.get(before.formatter, 'format'),
  ],
  'hrtime with bad arguments': calling(() => process, 'hrtime', [1], [[1]], [null]),
  'mark with bad arguments': calling(() => performance, 'mark', [], ['a', 1], ['a', null], ['a', { startTime: -1 }]),
  'measure with bad arguments': calling(() => performance, 'measure', [], ['a', 'none'], ['a', { start: 1 }, 'mark']),
  'Temporal.Now with bad arguments': calling(() => Temporal.Now, 'plainDateISO', ['Nowhere'], [null]),
}

const RANDOM_NUMBERS = {
  'random numbers have their ranges and forms': () => {
    const draws = <A>(draw: () => A): readonly A[] => [...new Set(Array.from({ length: 300 }, draw))].toSorted()
    const formOf = (uuid: string): string => uuid.replace(/(?<=^.{19})[89ab]/, 'y').replace(/(?<!^.{14})[\da-f]/g, 'x')
    return [
      ...[() => Math.floor(3 * Math.random()), () => Math.floor(2 ** 50 * Math.random()) % 2].map(draws),
      ...[() => randomInt(3), () => randomInt(-2, 1), () => Math.floor(randomInt(2 ** 48 - 1) / 2 ** 47)].map(draws),
      ...[randomUUID, randomUUIDv7, () => crypto.randomUUID()].map((draw) => draws(() => formOf(draw()))),
    ]
  },
  'a buffer is filled in place, and only in the given part': () => {
    const [words, shared] = [new BigUint64Array(5), new SharedArrayBuffer(16)]
    return [
      randomFillSync(words.subarray(1), 1, 2).map((word) => BigInt(word > 0n)),
      [
        call(nodeCrypto, 'randomFillSync', shared, 8) === shared,
        ...new BigUint64Array(shared).map((word) => BigInt(word > 0n)),
      ],
      [crypto.getRandomValues(words) === words, words.includes(0n), shapeOf(randomBytes(3)), randomBytes(0).length],
    ]
  },
  'a callback gets its result later': async () => {
    const argumentsOf = (start: (callback: Log) => unknown) =>
      new Promise((resolve) => {
        const callback: Log = (error, value) => resolve([returned, error, shapeOf(value as object)])
        const returned: unknown[] = []
        returned.push(start((...values) => (returned.length === 0 ? resolve('early') : callback(...values))))
      })
    return Promise.all([
      argumentsOf((callback) => randomBytes(4, callback)),
      argumentsOf((callback) => randomFill(new Uint16Array(4), 1, 2, callback)),
      argumentsOf((callback) => randomInt(1, 5, callback)),
    ])
  },
  'randomBytes with bad arguments': calling(() => nodeCrypto, 'randomBytes', [], [-1], [1, 'text'], ['1', ignore]),
  'randomFill with bad arguments': calling(() => nodeCrypto, 'randomFill', [Buffer.of(1)], [Buffer.of(1), 2, ignore]),
  'randomFillSync with bad arguments': calling(() => nodeCrypto, 'randomFillSync', [[]], [Buffer.of(1), ignore]),
  'randomInt with bad arguments': calling(() => nodeCrypto, 'randomInt', [], [0], [1.5], [2 ** 49], [1, 2, 3]),
  'randomUUID with bad arguments': calling(() => nodeCrypto, 'randomUUID', [ignore], [{ disableEntropyCache: 1 }]),
  'getRandomValues with bad arguments': calling(
    () => crypto,
    'getRandomValues',
    [new Float32Array(1)],
    [Buffer.alloc(65_537)],
  ),
}

const signaturesOf = (owner: object, ...names: readonly string[]): unknown =>
  names.map((name) => {
    const found = Reflect.get(owner, name) as CallableFunction
    return [found.name, found.length, Object.keys(found)]
  })

export const PROGRAMS: Readonly<Record<string, () => unknown>> = {
  ...TIMERS,
  ...PROMISES,
  ...CLOCKS,
  ...RANDOM_NUMBERS,
  'functions keep their names, lengths and identities': () => [
    signaturesOf(globalThis, 'setTimeout', 'setInterval', 'setImmediate', 'clearTimeout', 'Date', 'Event'),
    signaturesOf(promises, 'setTimeout', 'setInterval', 'setImmediate'),
    signaturesOf(nodeCrypto, 'randomBytes', 'randomInt', 'randomUUID', 'randomUUIDv7'),
    [signaturesOf(Date, 'now'), signaturesOf(Math, 'random'), signaturesOf(process, 'hrtime', 'uptime')],
    [timers.setTimeout === setTimeout, timers.clearImmediate === clearImmediate, sleep === promises.setTimeout],
  ],
}
