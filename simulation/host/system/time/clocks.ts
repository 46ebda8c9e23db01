/** Simulates the functions that read a clock, including those that do so for a missing argument. */
import os from 'node:os'
import { WALL_START_MS } from '../../../world/options.js'
import type { Handler, Restore } from './replace.js'
import { replace, replaceClass, replaceGetter } from './replace.js'
import type { Arguments, Time } from './time.js'
import { currentTime, inRun, isOptions } from './time.js'

/** The machine has started this long before the run. */
const BOOT_SECONDS = 3600

export const wallMs = ({ nowMs }: Time): number => WALL_START_MS + Math.floor(nowMs())
const uptimeNs = ({ nowMs }: Time): bigint => BigInt(Math.round(nowMs() * 1e6))

export const replaceClocks = (): readonly Restore[] => [
  replace(Date, 'now', inRun(wallMs)),
  replaceClass('Date', { ...inRun((time) => new Date(wallMs(time)).toString()), ...constructing(withDate) }),
  replaceClass('File', constructing(withLastModified)),
  replace(Intl.DateTimeFormat.prototype, 'formatToParts', formatting),
  replaceGetter(Intl.DateTimeFormat.prototype, 'format', gettingFormat),
  // Node can be built without Temporal.
  ...('Temporal' in globalThis ? replaceTemporal() : []),
  ...replacePerformance(),
  ...['Event', 'CustomEvent'].map((name) => replaceClass(name, constructingEvents)),
  replaceGetter(Event.prototype, 'timeStamp', gettingTimeStamp),
  replace(process.hrtime, 'bigint', inRun(uptimeNs)),
  replace(process, 'hrtime', readingHrtime),
  replace(process, 'uptime', readingUptime(0)),
  replace(os, 'uptime', readingUptime(BOOT_SECONDS)),
]

/** Returns the arguments with the time that Node would read from its own clock. */
type Completion = (time: Time, args: Arguments) => Arguments

const calling = (complete: Completion): Handler =>
  inRun((time, args, original, self): unknown => Reflect.apply(original, self, complete(time, args)))

const constructing = (complete: Completion): Handler => ({
  construct: (original, args: Arguments, target): object => {
    const time = currentTime()
    return Reflect.construct(original, time === undefined ? args : complete(time, args), target) as object
  },
})

/** Gives an option a default. Options that are not valid stay as they are, so that Node refuses them. */
const withDefault = (options: unknown, name: string, value: number): unknown => {
  const given = options ?? {}
  return isOptions(given) ? { ...given, [name]: given[name] ?? value } : options
}

// --- the wall clock

const withDate: Completion = (time, args) => (args.length === 0 ? [wallMs(time)] : args)

const withLastModified: Completion = (time, args) =>
  args.length < 2 ? args : [args[0], args[1], withDefault(args[2], 'lastModified', wallMs(time))]

const formatting = calling((time, [date = wallMs(time)]) => [date])

/** A formatter returns the same function each time. */
const formats = new WeakMap<object, unknown>()

const gettingFormat: Handler = {
  apply: (get, formatter): unknown => {
    const format = Reflect.apply(get, formatter, []) as CallableFunction
    return formats.getOrInsertComputed(format, () => new Proxy(format, formatting))
  },
}

const replaceTemporal = (): readonly Restore[] => {
  const instant = (time: Time): Temporal.Instant =>
    Temporal.Instant.fromEpochNanoseconds(BigInt(WALL_START_MS) * 1_000_000n + uptimeNs(time))
  const inZone = (convert: (now: Temporal.ZonedDateTime) => unknown): Handler =>
    inRun((time, [zone = Temporal.Now.timeZoneId()]) =>
      convert(instant(time).toZonedDateTimeISO(zone as Temporal.TimeZoneLike)),
    )
  return Object.entries({
    instant: inRun(instant),
    zonedDateTimeISO: inZone((now) => now),
    plainDateTimeISO: inZone((now) => now.toPlainDateTime()),
    plainDateISO: inZone((now) => now.toPlainDate()),
    plainTimeISO: inZone((now) => now.toPlainTime()),
  }).map(([name, handler]) => replace(Temporal.Now, name, handler))
}

// --- the monotonic clock

const readingUptime = (startSeconds: number): Handler => inRun(({ nowMs }) => startSeconds + nowMs() / 1000)

/** `process.hrtime` returns seconds and nanoseconds, optionally since an earlier result. */
const readingHrtime = inRun(
  (time, [since]) => {
    const ns = Number(uptimeNs(time)) - (Array.isArray(since) ? Number(since[0]) * 1e9 + Number(since[1]) : 0)
    const seconds = Math.floor(ns / 1e9)
    return [seconds, ns - seconds * 1e9]
  },
  ([since]) => since === undefined || (Array.isArray(since) && since.length === 2),
)

const replacePerformance = (): readonly Restore[] => {
  const owner = performance
  const readingNow = inRun(
    ({ nowMs }) => nowMs(),
    (_args, self) => self === owner,
  )
  const readingOrigin = inRun(() => WALL_START_MS)
  return [
    replace(owner, 'now', readingNow),
    replaceGetter(Reflect.getPrototypeOf(owner), 'timeOrigin', readingOrigin),
    replace(owner, 'mark', calling(withStartTime)),
    replaceClass('PerformanceMark', constructing(withStartTime)),
    replace(owner, 'measure', calling(withEnd)),
  ]
}

const withStartTime: Completion = ({ nowMs }, args) =>
  args.length === 0 ? args : [args[0], withDefault(args[1], 'startTime', nowMs())]

/** The end of a measure is its third argument, unless its options have a start or an end. */
const withEnd: Completion = ({ nowMs }, args) => {
  const [name, options, endMark] = args
  const given = isOptions(options) ? options : {}
  if (args.length === 0 || endMark !== undefined || given['end'] !== undefined) return args
  if (given['start'] === undefined) return [name, options, nowMs()]
  return given['duration'] === undefined ? [name, { ...given, end: nowMs() }] : args
}

/** Node creates some events itself, such as `abort`. Those get their time when the program first reads it. */
const timeStamps = new WeakMap<object, number>()

const stamp = ({ nowMs }: Time, event: object): number => timeStamps.getOrInsertComputed(event, () => nowMs())

const constructingEvents: Handler = {
  construct: (original, args: Arguments, target): object => {
    const [event, time] = [Reflect.construct(original, args, target) as object, currentTime()]
    if (time !== undefined) stamp(time, event)
    return event
  },
}

const gettingTimeStamp = inRun((time, args, get, event) => {
  // Node's getter refuses any other object than an event.
  Reflect.apply(get, event, args)
  return stamp(time, event as object)
})
