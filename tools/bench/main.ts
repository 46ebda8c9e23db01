/**
 * `npm run bench` measures the throughput, latency, failover time, startup time and memory of a local
 * ensemble. It can also measure another implementation for comparison.
 *
 * Exit codes: 0 success, 1 failed, 2 usage error, 4 interrupted.
 */
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import { buildCuratorHolder } from './cache/curator.js'
import { problemsOf, renderGrowth } from './growth/render.js'
import { runGrowth } from './growth/measure-rows.js'
import { parseCommand } from './parse-command.js'
import type { BenchSize, Contender, Control, Phase } from './options.js'
import { PHASES } from './options.js'
import { integerBetween, refuseRepeatedOptions, stopOnSignal } from '../cli/command.js'
import { durationOption } from '../cli/duration.js'
import { EXIT } from '../cli/exit-code.js'
import { checkNpmOptions } from '../cli/npm-options.js'
import { makeSteps } from '../cli/progress-line.js'
import { describeMachine } from './machine.js'
import { render } from './render.js'
import { runBench } from './rounds.js'
import type { Ending } from './tasks.js'
import { printText } from '../cli/output.js'
import { problemOf } from '../../src/host/runtime/problem.js'
import { checkout } from '../../src/host/node/project.js'

interface Flags extends Omit<BenchSize, 'seconds' | 'sizeBytes' | 'warmupSeconds'> {
  readonly only?: readonly Phase[]
  readonly size: number
  /** In milliseconds, like `warmup`. */
  readonly budget: number
  readonly warmup: number
  readonly rounds?: number
  readonly against?: Contender['command']
  readonly name: string
  readonly curator: boolean
  /** `true` selects all rows. */
  readonly growth?: true | readonly string[]
  readonly port: number
  readonly data: string
  readonly json: boolean
  readonly markdown: boolean
}

/** A median needs at least three rounds to discard an outlier. */
const COMPARISON_ROUNDS = 3

const defineCommand = (): Command =>
  new Command('npm run bench --')
    .description('Benchmark an ensemble on this machine')
    .option('--only <names>', `run only these phases: ${PHASES.join(',')}`, parsePhases)
    .addOption(
      new Option('--write <kind>', 'use this operation for writes').choices(['create', 'set']).default('create'),
    )
    .option('--servers <n>', 'number of voters', integerBetween(1, 31), 3)
    .option('--observers <n>', 'number of observers', integerBetween(0, 31), 0)
    .option(
      '--sessions <n>',
      'number of client sessions (with watches: 25 times as many; idle: 500 times)',
      integerBetween(1, 1000),
      8,
    )
    .option('--outstanding <n>', 'maximum requests in flight per session', integerBetween(1, 10_000), 64)
    .option('--size <bytes>', 'data size per node', integerBetween(0, 1_000_000), 100)
    .option(
      '--operations <n>',
      'maximum number of writes (reads and syncs: 20 times as many; large multis: a hundredth; large writes: a thousandth)',
      integerBetween(1, 100_000_000),
      200_000,
    )
    .addOption(durationOption('--budget', 'time limit per workload (steady: six times as long)', '10s'))
    .addOption(durationOption('--warmup', 'duration of the load before measuring', '3s'))
    .option('--kills <n>', 'number of leader kills and leader pauses per round', integerBetween(1, 100), 3)
    .option('--starts <n>', 'number of cold starts per round', integerBetween(1, 100), 3)
    .option(
      '--nodes <n>',
      'number of nodes for restart, catch-up, steady, cache (at most 60,000) and watch-failover (at most 2,000)',
      integerBetween(1, 100_000_000),
      100_000,
    )
    .option('--rate <n>', 'steady writes per second (reads: 4 times as many)', integerBetween(1, 50_000), 1000)
    .option('--rounds <n>', 'number of rounds (default: 3 with --against, otherwise 1)', integerBetween(1, 1000))
    .option('--against <command>', 'command that starts a comparison server ({cfg} becomes its zoo.cfg)', parseAgainst)
    .option('--name <text>', 'label for the --against server in the table', 'theirs')
    .option('--curator', "compare the client's cache with Apache Curator's", false)
    .addOption(
      new Option('--growth [rows...]', 'measure growth instead, in all rows or in those with these texts').conflicts([
        'only',
        'against',
      ]),
    )
    .option('--port <port>', 'use free ports starting from this one', integerBetween(1, 65_000), 24_000)
    .option('--data <directory>', 'store temporary server data in this directory', tmpdir())
    .option('--json', 'print the results as JSON', false)
    .option('--markdown', 'print a Markdown table and describe the machine', false)
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? EXIT.held : EXIT.usage))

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

/** Measures the bundle, because that is the code that users run. */
const ours: Contender = {
  name: 'zab',
  command: (zooCfg) => [process.execPath, path.join(checkout(), 'dist/bundle/main.js'), 'server', zooCfg],
}

const floor: Contender = {
  name: 'floor',
  command: (zooCfg) => [process.execPath, path.join(import.meta.dirname, 'floor.js'), zooCfg],
}

/** Translates the flags into the settings of the benchmark. */
const settingsOf = (flags: Flags) => ({
  ...flags,
  ours,
  floor,
  theirs: flags.against && { name: flags.name, command: flags.against },
  rounds: flags.rounds ?? (flags.against === undefined ? 1 : COMPARISON_ROUNDS),
  sizeBytes: flags.size,
  seconds: flags.budget / 1000,
  warmupSeconds: flags.warmup / 1000,
  firstPort: flags.port,
  dataDir: path.resolve(flags.data),
  load: [path.join(import.meta.dirname, 'load/main.js')],
  holders: {
    ours: [process.execPath, path.join(import.meta.dirname, 'cache/holder.js')],
    curator: flags.curator ? buildCuratorHolder(path.join(checkout(), 'dist/curator')) : undefined,
  },
})

const EXIT_CODES: Readonly<Record<Ending, number>> = { Finished: EXIT.held, Interrupted: EXIT.unknown }

/** Runs the phases, prints the report and returns the exit code. */
const benchPhases = async (flags: Flags, control: Control): Promise<number> => {
  const phases = new Set(flags.only ?? PHASES)
  const report = await runBench({ ...settingsOf(flags), phases, ...control })
  const { json, text } = render(report, describeMachine(), { ...flags, seconds: flags.budget / 1000, phases })
  await printText(flags.json ? json : text)
  return EXIT_CODES[report.ending]
}

/** Prints the table of growth. The exit code is 1 if a row fails or grows too much. */
const benchGrowth = async ({ data, growth, json, markdown }: Flags, control: Control): Promise<number> => {
  const filters = typeof growth === 'object' ? growth : ['']
  const report = await runGrowth({ filters, dataDir: path.resolve(data), ...control })
  const rendered = renderGrowth(report, describeMachine())
  await printText(json ? rendered.json : rendered[markdown ? 'markdown' : 'text'])
  const problems = problemsOf(report)
  for (const problem of problems) process.stderr.write(`error: ${problem}\n`)
  return problems.length === 0 ? EXIT_CODES[report.ending] : EXIT.violated
}

/** Runs the benchmark, and returns the exit code. */
const bench = async (flags: Flags): Promise<number> => {
  const stop = stopOnSignal()
  const progress = makeSteps(process.stderr)
  try {
    return await (flags.growth === undefined ? benchPhases : benchGrowth)(flags, { progress, stop: stop.signal })
  } catch (error) {
    process.stderr.write(`error: ${problemOf(error)}\n`)
    return EXIT.violated
  }
}

const command = refuseRepeatedOptions(defineCommand())
const problem = checkNpmOptions('bench', command.options, process.env)
if (problem !== undefined) command.error(`error: ${problem}`)
process.exit(await bench(command.parse().opts<Flags>()))
