/** `zab start` (`npm start`) runs a local ensemble and shows its live status. */
import path from 'node:path'
import { DEFAULT_CLIENT_PORT } from '../../local/layout.js'
import { SERVER_ARGUMENTS } from '../executable.js'
import type { AddCommand } from '../command.js'
import { integerBetween, stopOnSignal, withExample } from '../command.js'

interface Flags {
  readonly servers?: number
  readonly observers: number
  readonly port?: number
  readonly data: string
  readonly json: boolean
  readonly restart: boolean
}

/** Each server is a process with connections to all others, so a larger ensemble would overload a laptop. */
const MAX_SERVERS = 31

export const addStart: AddCommand = (program, finish) => {
  const command = program
    .command('start')
    .summary('Start an ensemble on this machine')
    .description('Start an ensemble on this machine. Each server is a process. Ctrl-C stops them.')
    .option('--servers <number>', 'number of voters (default: match the existing data, or 3)', count(1))
    .option('--observers <number>', 'number of observers', count(0), 0)
    .option('--port <port>', `first client port (default: ${DEFAULT_CLIENT_PORT}, or higher if that is in use)`, port)
    .option('--data <directory>', 'store server data in this directory', 'data')
    .option('--json', 'print one JSON object per line', false)
    .option('--restart', 'restart servers that exit', false)
    .action(async (flags: Flags) => finish(await start(flags)))
  withExample(command, 'zab start --servers 5 --observers 1 --port 2181')
}

const count = (min: number): ((text: string) => number) => integerBetween(min, MAX_SERVERS)

const port = integerBetween(1, 65_535)

/**
 * Runs the ensemble until a signal stops it, and returns the exit code. Each server is a `zab server` child process.
 */
const start = async (flags: Flags): Promise<number> => {
  const { runEnsemble } = await import('../start/run-ensemble.js')
  const { makeScreen } = await import('../start/screen.js')
  const stop = stopOnSignal()
  const isTerminal = process.stdout.isTTY && !flags.json
  return runEnsemble({
    voters: flags.servers,
    observers: flags.observers,
    firstPort: flags.port,
    dataDir: path.resolve(flags.data),
    restart: flags.restart,
    pollMs: isTerminal ? 500 : 1000,
    screen: makeScreen(process.stdout, flags.json ? 'json' : isTerminal ? 'terminal' : 'lines'),
    stop: stop.signal,
    server: SERVER_ARGUMENTS,
  })
}
