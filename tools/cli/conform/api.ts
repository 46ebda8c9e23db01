/** The command line of the API test, `zab conform <hosts>`. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, isRight, left, right } from 'fp-ts/lib/Either.js'
import { readTextSync } from '../../../src/host/node/small-file.js'
import type { ApiRun } from '../../../oracle/api/assessment.js'
import { assess, beyondReach, CLIENTS, withHabitsAsViolations } from '../../../oracle/api/assessment.js'
import type { KnownDifferences } from '../../../oracle/api/known-differences.js'
import { parseKnownDifferences, renderKnownDifferences } from '../../../oracle/api/known-differences.js'
import type { Difference } from '../../../oracle/api/result.js'
import { GENERATED } from '../../../oracle/api/result.js'
import { renderApiReport, resultsOf } from '../../../oracle/report/api-report.js'
import { matchDifference } from '../../../oracle/runners/apache-bugs.js'
import type { ApiTestOutcome } from '../../../oracle/runners/api/api-test.js'
import { testApi } from '../../../oracle/runners/api/api-test.js'
import { inconclusive } from '../../../oracle/verdict.js'
import { parseConnectString } from '../../../src/client/connect-string.js'
import type { Address } from '../../../src/addresses/host-port.js'
import { showAddress } from '../../../src/addresses/host-port.js'
import { plaintext } from '../../../src/transport/node/network.js'
import { showError } from '../../../src/text/configuration-error.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { makeDirectorySync } from '../../../src/host/node/make-directory.js'
import type { ReportFlags } from '../check/publish.js'
import { publish } from '../check/publish.js'
import type { TlsFlags } from '../client/credentials.js'
import { dialOf } from '../client/credentials.js'
import { stopOnSignal } from '../command.js'
import { zabCommand } from '../invocation.js'
import { EXIT } from '../exit-code.js'
import { checkWritable, STANDARD_OUTPUT, writeOut } from '../file-options.js'
import { reportUsageError } from '../output.js'
import { makeSteps } from '../progress-line.js'
import type { Selection, SelectionFlags } from './api-selection.js'
import { select } from './api-selection.js'

export interface ApiTestFlags extends ReportFlags, SelectionFlags, TlsFlags {
  /** The time limit in milliseconds. */
  readonly budget?: number
  readonly seed: number
  /** The maximum number of rounds, both of generated programs and of the concurrent clients. */
  readonly cases?: number
  readonly strict?: boolean
  readonly outDir?: string
  readonly expect?: string
  readonly writeExpect?: string
}

/** Tests the servers at `hosts`, prints the report and writes the requested files. Resolves to the exit code. */
export const runApiTest = async (hosts: string, flags: ApiTestFlags): Promise<number> => {
  const prepared = prepare(hosts, flags)
  if (isLeft(prepared)) return reportUsageError(prepared.left)
  const { servers, names, skipped, known } = prepared.right
  const { seed, budget: budgetMs, cases: rounds, outDir } = flags
  const subject = servers.map(showAddress).join(',')
  const progress = makeSteps(process.stderr)
  const histories = new HistoryFiles(outDir)
  const onHistory = outDir === undefined ? undefined : histories.save
  const outcome = await testApi(
    { servers, dial: dialOf(flags) ?? plaintext.dial },
    { names, skipped, known, seed, budgetMs, rounds, onHistory, progress, stop: stopOnSignal().signal },
  )
  progress.end()
  if (isLeft(outcome)) return publish([{ subject, verdict: inconclusive(outcome.left) }], flags)
  const { endedBy } = outcome.right
  const run = flags.strict === true ? withHabitsAsViolations(outcome.right.run) : outcome.right.run
  const lacksClients = names.includes(CLIENTS) && run.clients === undefined
  const unreached = lacksClients ? [{ what: 'the concurrent clients', why: 'the run ended early' }] : []
  const leftOut = [...prepared.right.notChecked, ...unreached, ...run.notChecked, ...beyondReach(servers.length)]
  for (const [name, text] of outcome.right.histories) histories.save(name, text)
  const report = {
    ...assess({ ...run, notChecked: leftOut }, known),
    subject,
    adviceOn: (found: Difference) => ({
      rerun: rerunOf(found, run, subject, flags),
      ...matchDifference(found, run.differences),
    }),
  }
  const { scenarios, unsupported, notChecked, differences, absent } = report
  const exitCode = await publish(resultsOf(report), flags, {
    run: { ...(endedBy === 'budget' && { endedBy }), scenarios, unsupported, notChecked, differences, absent },
    render: (descriptions) => renderApiReport(report, descriptions),
  })
  const problems = [histories.finish(), await saveKnownDifferences({ ...outcome.right, run }, flags)].flatMap(
    (each) => each ?? [],
  )
  for (const problem of problems) reportUsageError(problem)
  if (exitCode === EXIT.held && problems.length > 0) return EXIT.usage
  return exitCode === EXIT.unknown && endedBy === 'budget' ? EXIT.budget : exitCode
}

interface Prepared extends Selection {
  readonly servers: readonly Address[]
  readonly known: KnownDifferences
}

/** Validates the arguments and creates the output directory, so that no mistake shows only after the run. */
const prepare = (hosts: string, flags: ApiTestFlags): Either<string, Prepared> => {
  const servers = parseServers(hosts)
  if (isLeft(servers)) return servers
  const selection = select(flags)
  if (isLeft(selection)) return selection
  const known = readKnownDifferences(flags.expect)
  if (isLeft(known)) return known
  if (flags.writeExpect === STANDARD_OUTPUT)
    return left('--write-expect -: standard output is reserved for the verdict. Pass a file name.')
  const problem = createDirectory(flags.outDir) ?? checkWritable('--write-expect', flags.writeExpect)
  if (problem !== undefined) return left(problem)
  return right({ servers: servers.right, ...selection.right, known: known.right })
}

/** Parses a connect string without a chroot. */
const parseServers = (hosts: string): Either<string, readonly Address[]> => {
  const parsed = parseConnectString(hosts)
  if (isLeft(parsed)) return parsed
  const { servers, chroot } = parsed.right
  return chroot === ''
    ? right(servers)
    : left(`${hosts}: remove the chroot ${chroot}. The test creates and deletes its own top-level nodes`)
}

/** Reads the file of `--expect`, if there is one. */
export const readKnownDifferences = (file: string | undefined): Either<string, KnownDifferences> => {
  if (file === undefined) return right(new Map())
  const text = readTextSync(file)
  if (isRight(text)) return parseKnownDifferences(file, text.right)
  return left(
    `--expect ${showError(text.left)}${text.left.code === 'ENOENT' ? ', or create it with --write-expect' : ''}`,
  )
}

/** Returns an error message if the directory cannot be created. */
const createDirectory = (directory: string | undefined): string | undefined => {
  try {
    if (directory !== undefined) makeDirectorySync(directory)
    return undefined
  } catch (error) {
    return `--out-dir ${directory}: ${problemOf(error)}`
  }
}

/**
 * Returns a command that reproduces a difference. It normally selects the first scenario that showed it, or all
 * possible causes of an unattributed crash or hang.
 *
 * The generated programs and the concurrent clients avoid operations in which earlier phases have found differences, so
 * they run alone only if there were none. Otherwise, and for a difference in the probe of supported operations, the
 * command repeats the selection of this run.
 */
const rerunOf = ({ id, scenarios }: Difference, run: ApiRun, subject: string, flags: ApiTestFlags): string => {
  const { seed, cases, budget, tlsCaFile, tlsKeyFile } = flags
  const option = (name: string, values: readonly string[] = []): readonly string[] =>
    values.length === 0 ? [] : [name, ...values]
  const phase = id.startsWith(`${CLIENTS}/`) ? CLIENTS : scenarios[0]
  const isAlone = phase !== undefined && run.differences.every((each) => each.scenarios.every((name) => name === phase))
  const repetition = [
    ...(isAlone ? ['--scenario', phase] : option('--scenario', flags.scenario)),
    ...option('--seed', [String(seed)]),
    ...(cases === undefined ? [] : ['--cases', String(cases)]),
    ...(flags.expect === undefined ? [] : option('--expect', [flags.expect])),
  ]
  const names = id.endsWith('.unattributed') ? scenarios : scenarios.slice(0, 1)
  return zabCommand(
    'conform',
    subject,
    names.length === 0 || phase === GENERATED ? repetition : option('--scenario', names),
    option('--skip', flags.skip),
    flags.strict === true ? ['--strict'] : [],
    // The budget also decides which timed scenarios run.
    budget === undefined ? [] : ['--budget', `${Math.ceil(budget / 1000)}s`],
    tlsCaFile === undefined ? [] : ['--tls-ca', tlsCaFile],
    tlsKeyFile === undefined ? [] : ['--tls-key', tlsKeyFile],
  )
}

/** Saves client histories. Without a directory, the first history creates a temporary one. */
class HistoryFiles {
  private isUsed = false
  private problem: string | undefined

  constructor(private directory: string | undefined) {}

  readonly save = (name: string, text: string): void => {
    try {
      this.directory ??= mkdtempSync(join(tmpdir(), 'zab-conform-'))
      writeFileSync(join(this.directory, name), text)
      this.isUsed = true
    } catch (error) {
      this.problem ??= `cannot save ${name}: ${problemOf(error)}. Choose another directory with --out-dir`
    }
  }

  /** Prints where the histories are. Returns an error message if one is missing. */
  finish(): string | undefined {
    if (this.isUsed) process.stderr.write(`The client histories are in ${this.directory}\n`)
    return this.problem
  }
}

/** Writes the file of `--write-expect`. Returns an error message on failure. */
const saveKnownDifferences = async (
  { run, endedBy }: ApiTestOutcome,
  { writeExpect: file }: ApiTestFlags,
): Promise<string | undefined> => {
  if (file === undefined) return undefined
  if (endedBy !== undefined || run.scenarios.some(({ outcome }) => outcome.kind === 'NotRun'))
    return `--write-expect ${file}: not written, because the run is incomplete`
  return writeOut('--write-expect', file, renderKnownDifferences(run.differences))
}
