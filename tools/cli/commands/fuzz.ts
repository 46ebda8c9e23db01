/**
 * `zab fuzz` runs random schedules with faults until the budget ends. It shrinks and reports the first failure. With
 * `--replay`, it reruns one schedule and prints its events.
 *
 * Exit codes:
 * - 0: no violation was found. Without `--cases` or `--node`, using up the budget is a success.
 * - 1: a violation was found.
 * - 2: usage error or unwritable report.
 * - 3: the budget ended before `--cases` schedules, or the first one, had run. With `--node`, a signal counts too.
 * - 4: the search was interrupted, a worker has died, or a check was inconclusive.
 */
import { Option } from 'commander'
import { DEFAULT_DRAW } from '../../../simulation/fuzzing/cases.js'
import { LEVELS } from '../../../simulation/fuzzing/levels.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { durationOption } from '../duration.js'
import type { FuzzFlags } from '../fuzz/flags.js'
import { faultsOption, shardOf, stageOf } from '../fuzz/flags.js'
import type { ReplayFlags } from '../fuzz/replay.js'
import { reportUsageError } from '../output.js'

interface Flags extends FuzzFlags, ReplayFlags {
  readonly replay?: string
}

/** The options that apply only to a search. A replayed schedule contains its own settings. */
const SEARCH_OPTIONS =
  'budget cases seed level servers observers clients faults shard jobs junit bug coverage shrink'.split(' ')

/** The options that apply only to this project's servers. */
const SERVER_OPTIONS = ['observers', 'clients', 'bug', 'coverage', 'jobs']

/** The options that whole servers do not have. Each implies `--level world`. */
const WORLD_OPTIONS = ['clients', 'bug', 'node']

export const addFuzz: AddCommand = (program, finish) => {
  const command = program
    .command('fuzz')
    .description('Search for violations in simulations with random faults')
    .addOption(durationOption('--budget', 'time limit, such as 90s, 10m or 2h; --node removes the default', '60s'))
    .addOption(
      new Option('--cases <number>', 'run this many schedules (removes the default time limit)')
        .argParser(integerBetween(1, 1_000_000_000))
        .implies({ budget: Infinity }),
    )
    .option('--seed <number>', 'random seed for the schedules', integerBetween(0, 0xffff_ffff), 1)
    .addOption(new Option('--level <level>', 'simulate only the server logic, or only whole servers').choices(LEVELS))
    .option('--servers <number>', 'number of voters (default: 3, or varied for whole servers)', integerBetween(1, 9))
    .option('--observers <number>', 'number of observers', integerBetween(0, 9), DEFAULT_DRAW.observers)
    .option('--clients <number>', 'number of clients', integerBetween(1, 100), DEFAULT_DRAW.clients)
    .addOption(faultsOption())
    .addOption(
      new Option('--shard <i/n>', 'run shard i of n (shards use disjoint seeds)')
        .argParser(shardOf)
        .default(shardOf('1/1'), '1/1'),
    )
    .option(
      '--jobs <number>',
      'run this many schedules at once (default: one per core, within the memory limit)',
      integerBetween(1, 256),
    )
    .option('--junit <file>', 'write a JUnit report (- for standard output)')
    .option('--json', 'print the result as JSON, and all other text to standard error')
    .option('--html <file>', 'save a failure or a replay as a self-contained HTML page')
    .option('--bug <bug>', 'inject this bug from zab museum')
    .option('--coverage', 'print the situations, clauses and guards reached')
    .addOption(
      durationOption(
        '--shrink',
        'time limit for shrinking a failure (default: 20s; whole servers: 2m; --node: a step limit)',
      ),
    )
    .addOption(
      new Option('--node <command>', 'test any implementation of ZAB (see docs/node.md)').conflicts(SERVER_OPTIONS),
    )
    .addOption(
      new Option('--stage <name>', 'with --node, test one stage of docs/build-your-own-zab.md')
        .argParser(stageOf)
        .conflicts('faults'),
    )
    .addOption(
      new Option('--replay <schedule>', 'replay a token, or every schedule in a file').conflicts(SEARCH_OPTIONS),
    )
    .option('--summary', 'with --replay, print only the numbered events')
    .option('--mermaid', 'with --replay, print only the sequence diagram as Mermaid source')
    .action(async (flags: Flags) => {
      const worldOption = WORLD_OPTIONS.find((name) => command.getOptionValueSource(name) === 'cli')
      // A stage has no default time limit. An implied option would conflict with --replay.
      const isUnlimited = flags.node !== undefined && command.getOptionValueSource('budget') === 'default'
      finish(await fuzzOrReplay(isUnlimited ? { ...flags, budget: Infinity } : flags, worldOption))
    })
  withExample(command, 'zab fuzz --budget 10m --shard 2/4 --junit fuzz.xml')
}

/**
 * Loads and runs the search or the replay. Returns the exit code.
 * @param worldOption one of the `WORLD_OPTIONS` on the command line, if any
 */
const fuzzOrReplay = async (flags: Flags, worldOption: string | undefined): Promise<number> => {
  if (flags.stage !== undefined && flags.node === undefined) return reportUsageError('--stage requires --node')
  if (flags.replay !== undefined) return (await import('../fuzz/replay.js')).replay(flags.replay, flags)
  if (flags.summary === true || flags.mermaid === true)
    return reportUsageError('--summary and --mermaid require --replay')
  if (worldOption !== undefined && flags.level === 'host')
    return reportUsageError(`--${worldOption} does not apply to --level host. Omit one of them`)
  return (await import('../fuzz/fuzz.js')).fuzz(worldOption === undefined ? flags : { ...flags, level: 'world' })
}
