/**
 * The command line of the peer test, `zab conform --server`.
 *
 * The command tests a live server (the *subject*) against simulated peers. A *scenario* is a short sequence of faults.
 * The *walk* is a long random run, whose *moves* are saved as a *script* for `--replay`.
 */
import { existsSync, mkdtempSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, mapLeft, right, traverseArray } from 'fp-ts/lib/Either.js'
import { readStrictTextSync } from '../../../src/host/node/small-file.js'
import { makeDirectorySync } from '../../../src/host/node/make-directory.js'
import type { PeerTestOutcome, PeerTestOptions } from '../../../oracle/runners/peer/options.js'
import { TRAFFIC_FILE } from '../../../oracle/runners/peer/recorder.js'
import { shrinkSchedule, shrinkSequence } from '../../../oracle/runners/peer/shrink.js'
import { testPeer } from '../../../oracle/runners/peer/peer-test.js'
import type { ScenarioResult, Selection } from '../../../oracle/runners/peer/scenarios/run-scenarios.js'
import { findingOf, showSelection } from '../../../oracle/runners/peer/scenarios/run-scenarios.js'
import { parseSequence } from '../../../oracle/runners/peer/scenarios/steps.js'
import { isScenarioName, scenarioNames } from '../../../oracle/runners/peer/scenarios/scenarios.js'
import { readScript } from '../../../oracle/runners/peer/walk.js'
import type { ReportFlags } from '../check/publish.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import { publish } from '../check/publish.js'
import { reportUsageError, printText } from '../output.js'
import { SERVER_ARGUMENTS } from '../executable.js'
import { shellQuote } from '../../../src/configuration/shell-quote.js'
import { zabCommand } from '../invocation.js'
import { makeProgressLine, type ProgressLine } from '../progress-line.js'
import { showError } from '../../../src/text/configuration-error.js'
import { reservePorts } from '../../../src/launcher/node/ports.js'
import { pluralize } from '../../../src/text/quantities.js'

export interface PeerTestFlags extends ReportFlags {
  readonly server: string
  /** The time limit for the run, in milliseconds. */
  readonly budget: number
  readonly seed: number
  /** The time limit for shrinking each failure, in milliseconds. */
  readonly shrink?: number
  readonly replay?: string
  readonly outDir?: string
  readonly except?: readonly string[]
  readonly scenario?: readonly string[]
  readonly generate?: true
  /** The maximum number of generated scenarios. It implies `generate`. */
  readonly cases?: number
}

/** The default time limit for shrinking a generated scenario. */
const SHRINK_MS = 180_000

/** Returns the command line that starts a server of this implementation. */
const ownCommand = (zooCfg: string): readonly string[] => [process.execPath, ...SERVER_ARGUMENTS, zooCfg]

/** Parses a `--scenario` value: a scenario name, or a sequence of steps such as `3:sync,write,lead`. */
const parseSelection = (text: string): Either<string, Selection> => {
  if (isScenarioName(text)) return right(text)
  const parsed = text.includes(':')
    ? parseSequence(text)
    : left(`unknown scenario. Choose from ${scenarioNames.join(', ')}`)
  return mapLeft((problem: string) => `--scenario ${text}: ${problem}`)(parsed)
}

/** What to run, and the seed for its random choices. */
type SeededPlan = Pick<PeerTestOptions, 'plan' | 'seed'>

/** Returns the plan and the seed that the flags select, or a usage error. */
export const planOf = ({ replay, scenario, generate, cases, seed }: PeerTestFlags): Either<string, SeededPlan> => {
  if (cases !== undefined && (replay ?? scenario) !== undefined)
    return left('--cases counts generated scenarios, so it cannot be used with --scenario or --replay')
  if (replay !== undefined) {
    const text = readStrictTextSync(replay)
    if (isLeft(text)) return left(`--replay ${showError(text.left)}`)
    const saved = readScript(text.right)
    if (isLeft(saved)) return left(`--replay ${replay}: ${saved.left}`)
    return right({ plan: { kind: 'Replay', script: saved.right.moves }, seed: saved.right.seed })
  }
  if (scenario !== undefined) {
    // In a sequence such as `3:write,snap-kill`, commas separate steps instead of scenarios.
    const texts = scenario.flatMap((text) => (text.includes(':') ? [text] : text.split(',')))
    const selections = traverseArray(parseSelection)(texts)
    return isLeft(selections) ? selections : right({ plan: { kind: 'Scenarios', selections: selections.right }, seed })
  }
  if (generate === undefined && cases === undefined) return right({ plan: { kind: 'All' }, seed })
  return right({ plan: { kind: 'Generated', limit: cases ?? Infinity }, seed })
}

/** Runs the peer test, prints the verdicts and saves the schedule. Resolves to the exit code. */
export const runPeerTest = async (flags: PeerTestFlags): Promise<number> => {
  const prepared = await prepareRun(flags)
  if (isLeft(prepared)) return reportUsageError(prepared.left)
  const line = makeProgressLine(process.stderr)
  const settings: PeerTestOptions = { ...prepared.right, ...progressCallbacks(line) }
  const outcome = await testPeer(settings)
  const { failures, moves } = await shrinkFailures(outcome, settings, flags.shrink, line)
  line.end()
  // Save the script for `--replay`.
  writeFileSync(join(settings.directory, 'moves.json'), `${JSON.stringify({ seed: settings.seed, moves })}\n`)
  const exitCode = await publish([...failures.map(checkResultOf), ...outcome.results], flags, {
    run: outcome.budget === undefined ? {} : { endedBy: 'budget' },
  })
  if (flags.json !== true) await printText(renderSummary({ ...outcome, failures }, settings, flags))
  return exitCode === EXIT.unknown && outcome.budget === 'TooShort' ? EXIT.budget : exitCode
}

/** Validates the flags, reserves ports and creates the output directory. Returns the settings or a usage error. */
const prepareRun = async (
  flags: PeerTestFlags,
): Promise<Either<string, Omit<PeerTestOptions, keyof ProgressCallbacks>>> => {
  if (!flags.server.includes('{cfg}'))
    return left('--server: the command must contain {cfg} as a placeholder for the path of zoo.cfg')
  const planned = planOf(flags)
  if (isLeft(planned)) return planned
  const problem = flags.outDir === undefined ? undefined : checkDirectory(flags.outDir)
  if (problem !== undefined) return left(problem)
  const ports = await reservePorts()
  if (ports === undefined) return left('cannot reserve free ports for the ensemble')
  // The server under test may change its working directory, so its zoo.cfg needs absolute paths.
  const directory = resolve(flags.outDir ?? mkdtempSync(join(tmpdir(), 'zab-conform-')))
  makeDirectorySync(directory)
  return right({
    ...planned.right,
    budgetMs: flags.budget,
    directory,
    ports,
    subjectCommand: (zooCfg) => flags.server.replaceAll('{cfg}', () => shellQuote(zooCfg)),
    ownCommand,
    except: flags.except ?? [],
    // The servers have their own process groups, so a repeated signal must not end this process before it stops them.
    stop: stopOnSignal().signal,
  })
}

/** Returns a usage error if the path cannot be the output directory. */
const checkDirectory = (directory: string): string | undefined => {
  if (isFile(directory)) return `--out-dir ${directory} is not a directory`
  if (!hasEarlierRun(directory)) return undefined
  return `--out-dir ${directory} contains data from an earlier run. Remove it or choose another directory.`
}

type ProgressCallbacks = Pick<PeerTestOptions, 'progress' | 'onFinding'>

/** Returns the callbacks that show the progress of the run, and each finding as it occurs. */
const progressCallbacks = (line: ProgressLine): ProgressCallbacks => {
  const startMs = performance.now()
  return {
    progress: (count, what) => {
      line.tick((elapsedMs) => `${count} done in ${Math.round(elapsedMs / 1000)} s, now: ${what}`)
    },
    onFinding: ({ verdict, selection }) => {
      const seconds = Math.round((performance.now() - startMs) / 1000)
      line.note(`found ${findingOf(verdict) ?? ''} after ${seconds} s: --scenario ${showSelection(selection)}`)
    },
  }
}

/**
 * Shrinks the failed scenarios and the moves of the walk. Scenarios that the user named, and the walk, are shrunk only
 * if `--shrink` sets `requestedMs`.
 */
const shrinkFailures = async (
  { failures: found, results, script }: PeerTestOutcome,
  settings: PeerTestOptions,
  requestedMs: number | undefined,
  line: ProgressLine,
) => {
  const limitMs = requestedMs ?? (settings.plan.kind === 'Scenarios' ? 0 : SHRINK_MS)
  const onTrial = (text: string): void => line.tick(() => text)
  const failures: ScenarioResult[] = []
  for (const failure of found) failures.push(await shrinkSequence(failure, { settings, limitMs, onTrial }))
  const moves = await shrinkSchedule(results, script, { settings, limitMs: requestedMs ?? 0, onTrial: line.note })
  return { failures, moves }
}

const checkResultOf = ({ selection, verdict }: ScenarioResult) => ({
  subject: `scenario ${showSelection(selection)}`,
  verdict,
})

const isFile = (path: string): boolean => existsSync(path) && !statSync(path).isDirectory()

const hasEarlierRun = (directory: string): boolean =>
  existsSync(directory) && readdirSync(directory).some((name) => /^(?:server\.|scenario-)/.test(name))

/** Returns the final summary: event counts, the commands that repeat the run, and the output directory. */
const renderSummary = (
  { eventCounts, failures, budget, script, subject, walkMs }: PeerTestOutcome,
  { directory, seed, except }: PeerTestOptions,
  { server }: PeerTestFlags,
): string => {
  const common = ['--server', server, ...(except.length === 0 ? [] : ['--except', ...except])]
  const repeat = (...options: readonly string[]): string => `repeat the run: ${zabCommand('conform', options, common)}`
  // Only the walk records its traffic here. Each scenario has its own subdirectory.
  const hasWalked = existsSync(join(directory, TRAFFIC_FILE))
  return [
    `${hasWalked ? `${pluralize(script.length, 'step')} in ${(walkMs / 1000).toFixed(0)} s; ` : ''}the server under test was server ${subject}`,
    ...(budget === undefined ? [] : ['the budget ended the run']),
    ...[...eventCounts].map(([what, count]) => `${String(count).padStart(8)}  ${what}`),
    ...failures.map(({ selection }) => repeat('--scenario', showSelection(selection), '--seed', String(seed))),
    ...(hasWalked ? [repeat('--replay', join(directory, 'moves.json'))] : []),
    `output directory: ${directory}`,
    '',
  ].join('\n')
}
