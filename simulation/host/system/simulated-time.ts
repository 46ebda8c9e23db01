/**
 * Gives the program under test simulated timers, clocks, random numbers and connections through Node's usual functions.
 *
 * The replacements act only in the asynchronous context of a run. The test runner, and other runs in the same process,
 * keep their own time. A library of fake timers would save little here: its clock has its own queue of timers, and its
 * dates, handles and errors differ from Node's. test/simulation/host/time/programs.ts defines what must agree.
 */
import { syncBuiltinESMExports } from 'node:module'
import { Socket } from 'node:net'
import { replaceClocks } from './time/clocks.js'
import { Timeout } from './time/handles.js'
import type { Handler, Restore } from './time/replace.js'
import { replace } from './time/replace.js'
import { replaceRandomness } from './time/seeded-crypto.js'
import type { Arguments, Time } from './time/time.js'
import { context, currentTime } from './time/time.js'
import { replaceTimers } from './time/timers.js'

let runCount = 0
let restorers: readonly Restore[] = []

/** Runs `work`, and everything that it starts, on simulated time. The last run to end restores Node's functions. */
export const withSimulatedTime = async <A>(time: Time, work: () => Promise<A>): Promise<A> => {
  runCount += 1
  if (runCount === 1) restorers = replaceAll()
  syncBuiltinESMExports()
  try {
    return await context.run(time, work)
  } finally {
    runCount -= 1
    if (runCount === 0) for (const restore of restorers) restore()
    syncBuiltinESMExports()
  }
}

const replaceAll = (): readonly Restore[] => [
  ...replaceTimers(),
  ...replaceClocks(),
  ...replaceRandomness(),
  replace(Socket.prototype, 'connect', connecting),
  offerTimers(),
]

const connecting: Handler = {
  apply: (original, socket: Socket, args: Arguments): unknown =>
    currentTime()?.connect?.(socket, args) ?? Reflect.apply(original, socket, args),
}

/** `zab/client` avoids Node's replaceable timers, and asks this global instead. See src/client/node/node-clock.ts. */
const CLIENT_TIMERS = Symbol.for('zab/testing timers')

/** Gives `zab/client` the timers of its caller's run. As in a simulated client, a local failure takes 1 ms. */
const offerTimers = (): Restore => {
  Reflect.set(globalThis, CLIENT_TIMERS, () => {
    const time = currentTime()
    if (time === undefined) return undefined
    const setTimeout = (run: () => void, afterMs = 1): Timeout => new Timeout(time, run, Math.ceil(afterMs))
    return { setTimeout, setImmediate: setTimeout }
  })
  return () => Reflect.deleteProperty(globalThis, CLIENT_TIMERS)
}
