/**
 * `zab bench` (`npm run bench`) measures the throughput, latency, failover time, startup time and memory of a local
 * ensemble. It can also measure another implementation for comparison.
 *
 * Exit codes: 0 success, 1 failed, 2 usage error, 4 interrupted.
 */
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { InvalidArgumentError, Option } from 'commander'
import { parseCommand } from '../../bench/parse-command.js'
import type { Contender, Phase } from '../../bench/options.js'
import { PHASES } from '../../bench/options.js'
import type { AddCommand } from '../command.js'
import { integerBetween, stopOnSignal, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'

interface Flags {
  readonly only?: readonly Phase[]
  readonly write: 'create' | 'set'
  readonly servers: number
  readonly observers: number
  readonly sessions: number
  readonly outstanding: number
  readonly size: number
  readonly operations: number
  readonly seconds: number
  readonly warmup: number
  readonly kills: number
  readonly starts: number
  readonly nodes: number
  readonly explain: boolean
  readonly rounds?: number
  readonly against?: Contender['command']
  readonly name: string
  readonly port: number
  readonly data: string
  readonly json?: string | true
  readonly markdown: boolean
  readonly profile?: string
}

/** A median needs at least three rounds to discard an outlier. */
const COMPARISON_ROUNDS = 3

/** Registers `zab bench`. */
export const addBench: AddCommand = (program, finish) => {
  const command = program
    .command('bench')
    .description('Benchmark an ensemble on this machine')
    .option('--only <names>', `run only these phases: ${PHASES.join(',')}`, parsePhases)
    .addOption(
      new Option('--write <kind>', 'use this operation for writes').choices(['create', 'set']).default('create'),
    )
    .option('--servers <n>', 'number of voters', integerBetween(1, 31), 3)
    .option('--observers <n>', 'number of observers', integerBetween(0, 31), 0)
    .option('--sessions <n>', 'number of client sessions, spread over the servers', integerBetween(1, 1000), 8)
    .option('--outstanding <n>', 'maximum requests in flight per session', integerBetween(1, 10_000), 64)
    .option('--size <bytes>', 'data size per node', integerBetween(0, 1_000_000), 100)
    .option(
      '--operations <n>',
      'maximum number of writes (reads: 20 times as many)',
      integerBetween(1, 100_000_000),
      200_000,
    )
    .option('--seconds <n>', 'time limit per workload', integerBetween(1, 3600), 10)
    .option('--warmup <n>', 'seconds of load before measuring', integerBetween(0, 600), 3)
    .option('--kills <n>', 'number of leader kills and leader pauses per round', integerBetween(1, 100), 3)
    .option('--starts <n>', 'number of cold starts per round', integerBetween(1, 100), 3)
    .option(
      '--nodes <n>',
      'number of nodes for the restart and catch-up measurements',
      integerBetween(1, 100_000_000),
      100_000,
    )
    .option('--explain', 'show a time breakdown of each failover', false)
    .option('--rounds <n>', 'number of rounds (default: 3 with --against, otherwise 1)', integerBetween(1, 1000))
    .option('--against <command>', 'command that starts a comparison server ({cfg} becomes its zoo.cfg)', parseAgainst)
    .option('--name <text>', 'label for the --against server in the table', 'theirs')
    .option('--port <port>', 'use free ports starting from this one', integerBetween(1, 65_000), 24_000)
    .option('--data <directory>', 'store temporary server data in this directory', tmpdir())
    .option('--json [file]', 'write JSON to this file or to standard output')
    .option('--markdown', 'print a Markdown table and describe the machine', false)
    .option('--profile <directory>', 'save CPU profiles here and list the hottest functions')
    .action(async (flags: Flags) => finish(await bench(flags)))
  withExample(command, 'zab bench --only writes,reads --seconds 5')
}

const parsePhases = (text: string): readonly Phase[] =>
  text.split(',').map((name) => {
    const phase = PHASES.find((known) => known === name)
    if (phase === undefined)
      throw new InvalidArgumentError(`Unknown phase "${name}". Choose from ${PHASES.join(', ')}.`)
    return phase
  })

/** Parses the command template of `--against`. Throws an InvalidArgumentError if it is invalid. */
const parseAgainst = (text: string): Contender['command'] => {
  const parsed = parseCommand(text)
  if (parsed._tag === 'Left') throw new InvalidArgumentError(parsed.left)
  return parsed.right
}

/**
 * Returns the Node arguments that run a CLI module. The file runs compiled or through a TypeScript loader, whichever
 * this process uses.
 */
const program = (name: string): readonly string[] => {
  const self = fileURLToPath(import.meta.url)
  return [...process.execArgv, path.join(path.dirname(self), '..', `${name}${path.extname(self)}`)]
}

/**
 * Returns how the benchmark starts a server of this implementation. With `profileDir`, servers save CPU profiles there.
 */
const ourContender = (profileDir: string | undefined): Contender => {
  const profiling = profileDir === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profileDir}`]
  return {
    name: 'zab',
    command: (zooCfg) => [process.execPath, ...profiling, ...program('main'), 'server', zooCfg],
  }
}

const showProfilesOf = async (directory: string | undefined): Promise<void> => {
  if (directory === undefined) return
  const { showProfiles } = await import('../../bench/profile.js')
  process.stderr.write(showProfiles(directory))
}

/** Translates the flags into the settings of the benchmark. */
const settingsOf = (flags: Flags, profileDir: string | undefined) => ({
  ours: ourContender(profileDir),
  theirs: flags.against && { name: flags.name, command: flags.against },
  rounds: flags.rounds ?? (flags.against === undefined ? 1 : COMPARISON_ROUNDS),
  servers: flags.servers,
  observers: flags.observers,
  sessions: flags.sessions,
  outstanding: flags.outstanding,
  sizeBytes: flags.size,
  write: flags.write,
  operations: flags.operations,
  seconds: flags.seconds,
  warmupSeconds: flags.warmup,
  latencyOperations: 2000,
  kills: flags.kills,
  starts: flags.starts,
  nodes: flags.nodes,
  explain: flags.explain,
  firstPort: flags.port,
  dataDir: path.resolve(flags.data),
  load: program('../bench/load/main'),
})

/** Runs the benchmark, prints the report and returns the exit code. */
const bench = async (flags: Flags): Promise<number> => {
  const phases = new Set(flags.only ?? PHASES)
  const { describeMachine } = await import('../../bench/machine.js')
  const { render } = await import('../../bench/render.js')
  const { runBench } = await import('../../bench/run.js')
  const { makeSteps } = await import('../progress-line.js')
  const stop = stopOnSignal()
  const progress = makeSteps(process.stderr)
  const profileDir = flags.profile === undefined ? undefined : path.resolve(flags.profile)
  try {
    const report = await runBench({ ...settingsOf(flags, profileDir), phases, progress, stop: stop.signal })
    const { json, text } = render(report, describeMachine(), { ...flags, phases })
    // A bare `--json` replaces the table. `--json FILE` writes the file and still prints the table.
    process.stdout.write(flags.json === true ? json : text)
    if (typeof flags.json === 'string') writeFileSync(flags.json, json)
    await showProfilesOf(profileDir)
    return EXIT.held
  } catch (error) {
    if (!stop.signal.aborted) throw error
    process.stderr.write('Interrupted. All benchmark processes have stopped.\n')
    return EXIT.unknown
  }
}
