/** Runs an adapter on the standard input and output of this process. */
import { spawnSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'
import { withSimulatedTime } from '../../../simulation/host/system/simulated-time.js'
import { replace } from '../../../simulation/host/system/time/replace.js'
import { outsideProcesses } from '../../../simulation/testing/process.js'
import { makeRandom } from '../../../simulation/world/random.js'
import type { NodeAction } from '../../node/protocol.js'
import { MAX_LINE_LENGTH } from '../../node/protocol.js'
import type { Adapter } from './adapter.js'
import type { Channel, TimedEvent } from './program.js'
import { runProgram } from './program.js'

/**
 * A module can copy a function such as `Date.now` when it is imported, and that copy must be simulated too. Only a
 * preloaded module runs before all imports, so `runLibrary` starts the program again with this file preloaded.
 */
const isPreloaded = process.execArgv.includes(import.meta.url)
// A run that never ends keeps Node's functions replaced. No other code belongs to it, so none sees its time.
if (isPreloaded)
  void withSimulatedTime(
    { nowMs: () => 0, setTimer: () => () => undefined, random: makeRandom(0) },
    () => new Promise(() => undefined),
  )

const relaunch = (): never => {
  const args = ['--import', import.meta.url, ...process.execArgv, ...process.argv.slice(1)]
  return process.exit(spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1)
}

/**
 * Makes this process a program for `zab fuzz --node`, which runs a library that is built on promises and timers.
 *
 * Inside `adapter`, and in everything that it starts, Node's timers, clocks and random numbers are simulated. Modules
 * that it loads with `require` are loaded again at each start. Standard output goes to standard error. A library that
 * uses real timers, files or sockets gets no verdict, but an error with the place of the call.
 *
 * The program starts again in a child process, so the code before this call runs twice.
 * Resolves at the end of standard input. As usual in Node, an error that no code handles ends the process.
 *
 * {@includeCode ../../../docs/examples/library/adapter.mjs}
 */
export const runLibrary = (adapter: Adapter): Promise<void> => {
  if (!isPreloaded) relaunch()
  const { cache } = createRequire(process.execPath)
  const shared = new Set(Object.keys(cache))
  return runProgram((server) => {
    unloadModules(cache, shared)
    return adapter(server)
  }, takeStandardStreams())
}

/** Makes `require` load modules again, because a crash discards their state too, such as the random bytes in `uuid`. */
const unloadModules = (cache: NodeJS.Dict<NodeJS.Module>, shared: ReadonlySet<string>): void => {
  for (const [path, module] of Object.entries(cache)) {
    // A native addon cannot be loaded twice.
    if (shared.has(path) || path.endsWith('.node')) continue
    Reflect.deleteProperty(cache, path)
    // The module's parent would keep every copy in memory.
    const parent: unknown = module && Reflect.get(module, 'parent')
    if (parent instanceof Object) Reflect.set(parent, 'children', [])
  }
}

/** Encodes a response. One that is too long ends the search without a verdict, because the library may be correct. */
const lineOf = (actions: readonly NodeAction[]): string => {
  const line = `${JSON.stringify(actions)}\n`
  if (line.length <= MAX_LINE_LENGTH) return line
  const reason = `the library has sent and written more than ${MAX_LINE_LENGTH} characters at once. Lower the size of its batches, or let it retry less often`
  return lineOf([{ type: 'inconclusive', reason }])
}

const takeStandardStreams = (): Channel => {
  const { stdin, stdout, stderr } = process
  const [writeOutput, writeError] = [stdout.write.bind(stdout), stderr.write.bind(stderr)]
  // Logging is real I/O, but no escape.
  const logging: ProxyHandler<CallableFunction> = {
    apply: (_write, _stream, args: readonly unknown[]): unknown =>
      outsideProcesses((): unknown => Reflect.apply(writeError, stderr, args)),
  }
  for (const stream of [stdout, stderr]) replace(stream, 'write', logging)
  const lines = createInterface({ input: stdin })[Symbol.asyncIterator]()
  return {
    read: async () => {
      const line = await lines.next()
      // The simulator writes only valid events.
      return line.done === true ? undefined : (JSON.parse(line.value) as TimedEvent)
    },
    respond: (actions) => writeOutput(lineOf(actions)),
    log: (what, error) => stderr.write(`${what}: ${String(error)}\n`),
  }
}
