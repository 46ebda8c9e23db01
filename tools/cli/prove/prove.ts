/**
 * Implements `zab prove` with Z3. The module is loaded on demand because servers do not need it.
 *
 * An *obligation* is one solver query of the proof. Its *unsat core* is the recorded subset of hypotheses
 * that suffices to prove it.
 */
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { isLeft, toError } from 'fp-ts/lib/Either.js'
import { makeDirectorySync } from '../../../src/shell/node/storage/make-directory.js'
import { properties } from '../../../spec/properties.js'
import type { Gap } from '../../../proofs/induction/audit.js'
import { showGap } from '../../../proofs/induction/audit.js'
import type { Cores } from '../../../proofs/induction/cores.js'
import { recordedCoreOf, renderCores } from '../../../proofs/induction/cores.js'
import type { Obligation } from '../../../proofs/induction/obligations.js'
import { hypothesesOf, isInductive } from '../../../proofs/induction/obligations.js'
import type { Proof } from '../../../proofs/induction/proof.js'
import type { Report } from '../../../proofs/induction/report.js'
import {
  isOutOfTime,
  isProved,
  isRefuted,
  renderJson,
  renderGuarantees,
  renderRun,
  renderText,
  renderTheorem,
} from '../../../proofs/induction/report.js'
import { smtFile, smtFileName } from '../../../proofs/induction/smt.js'
import { EXIT } from '../exit-code.js'
import type { Flags } from './flags.js'
import type { Engine } from '../../../proofs/solvers/engine.js'
import { select } from '../../../proofs/solvers/select.js'
import { startZ3Pool } from '../../../proofs/solvers/z3-pool.js'
import { dischargeAll } from '../../../proofs/solvers/discharge.js'
import { printReport, printResult, printText, reportUsageError } from '../output.js'
import type { SetStatus } from '../task.js'
import { reportInterruption, runTask } from '../task.js'
import { findCore, updateCore } from '../../../proofs/solvers/record.js'
import type { Subject } from './subject.js'
import { protocolSubject } from './subject.js'

/** The number of seeds tried per obligation. A stability run (`--seeds`) tries only one seed per round. */
const ATTEMPTS = 2

/** Runs `zab prove` and returns the exit code. */
export const prove = async (flags: Flags, subject = protocolSubject): Promise<number> => {
  // The audit checks that the obligations together form a complete proof.
  const gaps = subject.audit(subject.obligations)
  if (gaps.length > 0) return reportGaps(gaps, flags)
  const selected = select(subject.obligations, flags.only, flags.conjunct)
  if (isLeft(selected)) return reportUsageError(selected.left)
  const obligations = selected.right
  if (flags.smtlib !== undefined) return exportSmtLib(flags.smtlib, subject, obligations, flags)
  const engine = await startZ3Pool(flags.jobs).catch(toError)
  if (engine instanceof Error)
    return reportUsageError(`cannot start Z3 (${engine.message}). Install the npm package z3-solver next to zab.`)
  try {
    return flags.record === true
      ? await record(engine, subject, obligations.filter(isInductive), flags)
      : await proveWithEachSeed(engine, { ...subject, obligations }, flags)
  } finally {
    engine.close()
  }
}

/**
 * Prints the missing or unsound obligations that the audit found, and returns the exit code for an inconclusive proof.
 */
const reportGaps = async (gaps: readonly Gap[], flags: Flags): Promise<number> => {
  const conclusion = `NOT proved: the audit found ${gaps.length} gaps in the proof obligations. Check proofs/induction/obligations.ts, proofs/protocol/locality.ts and spec/properties.ts.`
  await printResult(flags, { proved: false, gaps }, [...gaps.map(showGap), conclusion].join('\n'))
  return EXIT.unknown
}

/** Runs the proof once per seed and prints the reports. Returns the exit code. */
const proveWithEachSeed = async (engine: Engine, subject: Subject, flags: Flags): Promise<number> => {
  const reports: Report[] = []
  const render = flags.seeds > 1 ? renderRun : renderText
  for (let seed = flags.seed; seed < flags.seed + flags.seeds; seed += 1) {
    const task = await runTask(`seed ${seed}: no obligation discharged`, (setStatus) =>
      proveOnce(engine, subject, flags, seed, setStatus),
    )
    if (isLeft(task)) return reportInterruption(flags, task.left)
    reports.push(task.right)
    if (flags.json !== true) await printReport(`${render(task.right)}\n`)
  }
  const coversAllObligations = flags.only === undefined && flags.conjunct === undefined
  if (flags.json === true) {
    const objects = reports.map(renderJson).join(',\n')
    await printText(reports.length > 1 ? `[${objects}]\n` : `${objects}\n`)
  } else if (coversAllObligations && reports.every(isProved)) {
    await printText(`\n${renderTheorem(subject.system, subject.conclusion)}\n\n${renderGuarantees(properties)}\n`)
  }
  return exitCodeOf(reports)
}

/** Returns the exit code of the worst report. */
export const exitCodeOf = (reports: readonly Report[]): number => {
  const unproved = reports.filter((report) => !isProved(report))
  if (unproved.length === 0) return EXIT.held
  if (unproved.some(isRefuted)) return EXIT.violated
  return unproved.every(isOutOfTime) ? EXIT.budget : EXIT.unknown
}

/** Sends every obligation to the solver, starting from the given seed, and returns the timed results. */
const proveOnce = async (
  engine: Engine,
  { system, cores, obligations }: Subject,
  flags: Flags,
  seed: number,
  setStatus: SetStatus,
): Promise<Report> => {
  const startMs = performance.now()
  const counts = { discharged: 0, refuted: 0, unknown: 0, skipped: 0 }
  const results = await dischargeAll(
    engine,
    system,
    obligations,
    // Without recorded cores, every obligation uses all of its hypotheses.
    flags.full === true ? {} : cores,
    // With `--seeds`, each seed must succeed by itself. Otherwise an obligation is retried with another seed.
    { seed, timeoutMs: flags.timeout, seeds: flags.seeds > 1 ? 1 : ATTEMPTS },
    ({ verdict }) => {
      counts[verdict] += 1
      setStatus(
        `seed ${seed}: ${counts.discharged} of ${obligations.length} obligations discharged, ${counts.refuted} refuted`,
      )
    },
  )
  const seconds = (performance.now() - startMs) / 1000
  return { engine: engine.name, seed, results, seconds, asked: obligations.length }
}

/** Updates the unsat cores of the given obligations. Keeps the cores of all other obligations that still exist. */
const record = async (
  engine: Engine,
  subject: Subject,
  obligations: readonly Obligation[],
  flags: Flags,
): Promise<number> => {
  const file = path.join(flags.root, subject.coresFile)
  if (!existsSync(file))
    throw new Error(`${file} was not found. Run this command in a project checkout, or pass --root.`)
  // `--full` also searches again where the recorded core is still valid.
  const search = flags.full === true ? findCore : updateCore
  const found = new Map<string, Cores[string] | undefined>()
  const task = await runTask('no unsat core found', (setStatus) =>
    Promise.all(
      obligations.map(async (obligation) => {
        found.set(obligation.name, await search(engine, subject, obligation))
        setStatus(`${found.size} of ${obligations.length} unsat cores searched`)
      }),
    ),
  )
  if (isLeft(task)) return reportInterruption(flags, `${task.left}. Nothing was recorded`)
  writeFileSync(file, renderCores(mergeWithRecorded(subject, found)))
  const unproved = obligations.map(({ name }) => name).filter((name) => found.get(name) === undefined)
  const lines = unproved.map((name) => `not proved, so its hypotheses were not recorded: ${name}\n`)
  const recorded = found.size - unproved.length
  await printResult(flags, { recorded, unproved }, `${lines.join('')}${recorded} unsat cores recorded`)
  return unproved.length === 0 ? EXIT.held : EXIT.unknown
}

/** The unsat core of each obligation by name, or undefined for an obligation that was not proved. */
type FoundCores = ReadonlyMap<string, Cores[string] | undefined>

/** Returns the cores of all current obligations. A search result replaces the recorded core, even if it found none. */
const mergeWithRecorded = ({ obligations, cores }: Proof, found: FoundCores): Cores =>
  Object.fromEntries(
    obligations.flatMap(({ name }) => {
      const core = found.has(name) ? found.get(name) : cores[name]
      return core === undefined ? [] : [[name, core] as const]
    }),
  )

/** Writes one SMT-LIB file per obligation. An obligation without a recorded core gets all of its hypotheses. */
const exportSmtLib = async (
  directory: string,
  proof: Subject,
  obligations: readonly Obligation[],
  flags: Flags,
): Promise<number> => {
  const cores = flags.full === true ? {} : proof.cores
  makeDirectorySync(directory)
  for (const obligation of obligations) {
    const hypotheses = recordedCoreOf(cores, obligation) ?? hypothesesOf(obligation)
    writeFileSync(path.join(directory, smtFileName(obligation)), smtFile(proof.system, obligation, hypotheses))
  }
  const files = obligations.length
  await printResult(flags, { directory, files }, `wrote ${files} files to ${directory}`)
  return EXIT.held
}
