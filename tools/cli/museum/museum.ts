/**
 * Implements `zab museum`. This module is loaded on demand, because servers do not need it.
 *
 * The *museum* is a catalogue of known bugs. A *detector* injects one bug and searches for it, by fuzzing or by
 * exhaustive exploration.
 */
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { CatalogueId } from '../../../proofs/museum/catalogue.js'
import { catalogue, catalogueIds as ids, findId } from '../../../proofs/museum/catalogue.js'
import { counterexamples } from '../../../proofs/museum/counterexamples.js'
import type { BugCounterexample } from '../../../proofs/museum/counterexample.js'
import { isReproducible, findCounterexample, renderCounterexamples } from '../../../proofs/museum/record.js'
import { EXIT } from '../exit-code.js'
import type { ProgressSteps } from '../progress-line.js'
import { countDown, makeSteps } from '../progress-line.js'
import type { BugResult, Detector } from '../../../proofs/museum/detection.js'
import { SEARCH_TIMEOUT_MS, exploration, fuzzing, isDetectedAsExpected } from '../../../proofs/museum/detection.js'
import { renderJson, renderText } from './table.js'
import type { SearchMethod } from './bug-report.js'
import { bugReportOf } from './bug-report.js'

export interface Flags {
  readonly seed: number
  readonly json?: true
  readonly by?: SearchMethod
  readonly mermaid?: true
  readonly record?: true
  readonly root: string
}

/** The time limit for one counterexample search. */
const RECORD_TIMEOUT_MS = 60_000

const clockMs = (): number => performance.now()

/**
 * Runs `zab museum` and returns the exit code. Given a bug id, it reports on that bug. Otherwise it searches for every
 * bug. Throws if `--record` is used outside a checkout.
 */
export const museum = (
  id: string | undefined,
  flags: Flags,
  explore: Detector = exploration,
): number | Promise<number> => {
  const only = id === undefined ? undefined : findId(id)
  if (id !== undefined && only === undefined) {
    process.stderr.write(`error: unknown bug ${id}. Choose one of ${ids.join(', ')}\n`)
    return EXIT.usage
  }
  if (flags.record === true) return record(only === undefined ? ids : [only], flags)
  const progress = makeSteps(process.stderr)
  return only === undefined ? runAll(flags, fuzzing(flags.seed), explore, progress) : printReport(only, flags, progress)
}

/**
 * Runs both detectors on every bug and prints the results. Returns exit code 0 if each bug was detected as expected.
 */
const runAll = ({ seed, json }: Flags, fuzz: Detector, explore: Detector, progress: ProgressSteps): number => {
  const results = ids.map((id, index): BugResult => {
    /** Returns the time limit and the progress callback for one search. `method` labels the progress line. */
    const searchOptions = (method: string): Parameters<Detector>[1] => ({
      budgetMs: SEARCH_TIMEOUT_MS,
      clockMs,
      tick: (text) => progress.tick(`${method}, ${text}`),
    })
    progress.step(`${index + 1} of ${ids.length}, ${id}`)
    return { id, exploration: explore(id, searchOptions('exploration')), fuzzing: fuzz(id, searchOptions('fuzzing')) }
  })
  progress.end()
  process.stdout.write(`${json === true ? renderJson(seed, results) : renderText(results)}\n`)
  return results.every(isDetectedAsExpected) ? EXIT.held : EXIT.violated
}

/** Prints the report on one bug. Returns exit code 0 if its counterexample still reproduces the bug. */
const printReport = (id: CatalogueId, { by, mermaid }: Flags, progress: ProgressSteps): number => {
  const { text, isReproduced } = bugReportOf(id, by, progress, mermaid === true)
  process.stdout.write(text)
  return isReproduced ? EXIT.held : EXIT.violated
}

/**
 * Rewrites the file of saved counterexamples, and returns the exit code. It searches for a new counterexample for each
 * chosen bug whose saved one no longer reproduces it. If only one bug is chosen, it always searches.
 */
const record = async (chosen: readonly CatalogueId[], { root, seed }: Flags): Promise<number> => {
  const file = path.join(root, 'proofs', 'museum', 'counterexamples.ts')
  if (!existsSync(file))
    throw new Error(`${file} does not exist. Run this command in a checkout of the project, or pass --root.`)
  const isOneBugNamed = chosen.length <= 1
  const isKept = (id: CatalogueId): boolean =>
    !chosen.includes(id) || (!isOneBugNamed && isReproducible(catalogue[id], counterexamples[id]))
  const countdown = countDown(process.stderr, 'counterexamples', ids.length, clockMs)
  const missing: string[] = []
  const entries: (readonly [string, BugCounterexample])[] = []
  for (const id of ids) {
    const found = isKept(id) ? counterexamples[id] : await findCounterexample(catalogue[id], startTimeLimit, seed)
    if (found === undefined) missing.push(id)
    countdown.done()
    // If the search found nothing, the old counterexample stays in the file.
    entries.push([id, found ?? counterexamples[id]])
  }
  countdown.end()
  writeFileSync(file, renderCounterexamples(entries))
  process.stdout.write(missing.length === 0 ? 'recorded\n' : `no counterexample found for ${missing.join(', ')}\n`)
  return missing.length === 0 ? EXIT.held : EXIT.violated
}

/** Starts the clock for one search, and returns a predicate that is true once its time is up. */
const startTimeLimit = (): (() => boolean) => {
  const startMs = clockMs()
  return () => clockMs() - startMs > RECORD_TIMEOUT_MS
}
