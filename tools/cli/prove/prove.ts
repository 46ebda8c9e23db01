/**
 * Implements `zab prove`. The module is loaded on demand because servers do not need it.
 *
 * An *obligation* is one solver query of the inductive proof. Its *unsat core* is the recorded subset of hypotheses
 * that suffices to prove it.
 */
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { makeDirectorySync } from '../../../src/shell/storage/make-directory.js'
import { properties } from '../../../spec/properties.js'
import { zab } from '../../../spec/zab.js'
import type { Gap } from '../../../proofs/induction/audit.js'
import { audit, showGap } from '../../../proofs/induction/audit.js'
import type { Cores } from '../../../proofs/induction/cores.js'
import { recordedCoreOf, renderCores } from '../../../proofs/induction/cores.js'
import { cuts } from '../../../proofs/induction/cuts.js'
import { invariant } from '../../../proofs/induction/invariant.js'
import type { Obligation } from '../../../proofs/induction/obligations.js'
import { hypothesesOf, obligationsOf } from '../../../proofs/induction/obligations.js'
import { recordedCores } from '../../../proofs/induction/recorded-cores.js'
import type { Report } from '../../../proofs/induction/report.js'
import {
  isProved,
  isRefuted,
  renderJson,
  renderGuarantees,
  renderRun,
  renderText,
} from '../../../proofs/induction/report.js'
import { smtFile, smtFileName } from '../../../proofs/induction/smt.js'
import { EXIT } from '../exit-code.js'
import type { Flags } from './flags.js'
import type { Engine } from '../../../proofs/solvers/engine.js'
import { select, startZ3 } from '../../../proofs/solvers/choose.js'
import { dischargeAll } from '../../../proofs/solvers/discharge.js'
import { countDown } from '../progress-line.js'
import { findCore } from '../../../proofs/solvers/record.js'
import { proveWithLean } from './lean.js'

/** The number of seeds tried per obligation. A stability run (`--seeds`) tries only one seed per round. */
const ATTEMPTS = 2

/** Runs `zab prove` on the complete list of obligations and returns the exit code. */
export const prove = async (flags: Flags, all = obligationsOf(zab, invariant, properties, cuts)): Promise<number> => {
  // The audit checks that the obligations together form a complete induction proof.
  const gaps = audit(zab, invariant, all)
  if (gaps.length > 0) return reportGaps(gaps, flags)
  if (flags.lean === true) return proveWithLean(flags)
  const selected = select(all, flags.only, flags.conjunct)
  if (isLeft(selected)) {
    process.stderr.write(`error: ${selected.left}\n`)
    return EXIT.usage
  }
  const obligations = selected.right
  if (flags.smtlib !== undefined)
    return exportSmtLib(flags.smtlib, obligations, flags.full === true ? {} : recordedCores)
  const engine = await startZ3(flags.engine, flags.jobs)
  // On a signal, kill the solver processes and exit with an inconclusive result.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.once(signal, () => {
      engine.close()
      process.stderr.write('interrupted: the proof is incomplete\n')
      process.exit(EXIT.unknown)
    })
  try {
    return flags.record === true
      ? await record(engine, obligations, flags)
      : await proveWithEachSeed(engine, obligations, flags)
  } finally {
    engine.close()
  }
}

/**
 * Prints the missing or unsound obligations that the audit found, and returns the exit code for an inconclusive proof.
 */
const reportGaps = (gaps: readonly Gap[], { json }: Flags): number => {
  const conclusion = `NOT proved: the audit found ${gaps.length} gaps in the proof obligations. Check proofs/induction/obligations.ts and spec/properties.ts.`
  const text = json === true ? JSON.stringify({ proved: false, gaps }) : [...gaps.map(showGap), conclusion].join('\n')
  process.stdout.write(`${text}\n`)
  return EXIT.unknown
}

/** Runs the proof once per seed and prints each report. Returns the exit code. */
const proveWithEachSeed = async (engine: Engine, obligations: readonly Obligation[], flags: Flags): Promise<number> => {
  const reports: Report[] = []
  for (let seed = flags.seed; seed < flags.seed + flags.seeds; seed += 1) {
    const report = await proveOnce(engine, obligations, flags, seed)
    reports.push(report)
    const render = flags.json === true ? renderJson : flags.seeds > 1 ? renderRun : renderText
    process.stdout.write(`${render(report)}\n`)
  }
  const coversAllObligations = flags.only === undefined && flags.conjunct === undefined
  if (coversAllObligations && flags.json !== true && reports.every(isProved))
    process.stdout.write(`\n${renderGuarantees(properties)}\n`)
  return reports.some(isRefuted) ? EXIT.violated : reports.every(isProved) ? EXIT.held : EXIT.unknown
}

/** Sends every obligation to the solver, starting from the given seed, and returns the timed results. */
const proveOnce = async (
  engine: Engine,
  obligations: readonly Obligation[],
  flags: Flags,
  seed: number,
): Promise<Report> => {
  const startMs = performance.now()
  const countdown = countDown(process.stderr, 'obligations', obligations.length)
  const results = await dischargeAll(
    engine,
    zab,
    obligations,
    // Without recorded cores, every obligation uses all of its hypotheses.
    flags.full === true ? {} : recordedCores,
    // With `--seeds`, each seed must succeed by itself. Otherwise an obligation is retried with another seed.
    { seed, timeoutMs: flags.timeout, seeds: flags.seeds > 1 ? 1 : ATTEMPTS },
    countdown.done,
  )
  countdown.end()
  const seconds = (performance.now() - startMs) / 1000
  return { engine: engine.name, seed, results, seconds, asked: obligations.length }
}

/** Records new unsat cores for the given obligations. Keeps the cores of all other obligations that still exist. */
const record = async (engine: Engine, obligations: readonly Obligation[], flags: Flags): Promise<number> => {
  const file = path.join(flags.root, 'proofs', 'induction', 'recorded-cores.ts')
  if (!existsSync(file))
    throw new Error(`${file} was not found. Run this command in a project checkout, or pass --root.`)
  // `--full` ignores the recorded cores.
  const found = await findCores(engine, obligations, flags.full === true ? {} : recordedCores)
  writeFileSync(file, renderCores(mergeWithRecorded(found)))
  const unproved = [...found.keys()].filter((name) => found.get(name) === undefined)
  const lines = unproved.map((name) => `not proved, so its hypotheses were not recorded: ${name}\n`)
  process.stdout.write(`${lines.join('')}${found.size - unproved.length} unsat cores recorded\n`)
  return unproved.length === 0 ? EXIT.held : EXIT.unknown
}

/** The unsat core of each obligation by name, or undefined for an obligation that was not proved. */
type FoundCores = ReadonlyMap<string, Cores[string] | undefined>

/** Searches for the unsat cores of all obligations concurrently, and shows the progress. */
const findCores = async (engine: Engine, obligations: readonly Obligation[], previous: Cores): Promise<FoundCores> => {
  const countdown = countDown(process.stderr, 'unsat cores', obligations.length)
  const found = await Promise.all(
    obligations.map(async (obligation) => {
      const core = await findCore(engine, zab, obligation, previous)
      countdown.done()
      return [obligation.name, core] as const
    }),
  )
  countdown.end()
  return new Map(found)
}

/** Returns the cores of all current obligations. A search result replaces the recorded core, even if it found none. */
const mergeWithRecorded = (found: FoundCores): Cores =>
  Object.fromEntries(
    obligationsOf(zab, invariant, properties, cuts).flatMap(({ name }) => {
      const core = found.has(name) ? found.get(name) : recordedCores[name]
      return core === undefined ? [] : [[name, core] as const]
    }),
  )

/** Writes one SMT-LIB file per obligation. An obligation without an entry in `cores` gets all of its hypotheses. */
const exportSmtLib = (directory: string, obligations: readonly Obligation[], cores: Cores): number => {
  makeDirectorySync(directory)
  for (const obligation of obligations) {
    const hypotheses = recordedCoreOf(cores, obligation) ?? hypothesesOf(obligation)
    writeFileSync(path.join(directory, smtFileName(obligation)), smtFile(zab, obligation, hypotheses))
  }
  process.stdout.write(`wrote ${obligations.length} files to ${directory}\n`)
  return EXIT.held
}
