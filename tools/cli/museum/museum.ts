/** Implements `zab museum`. This module is loaded on demand, because servers do not need it. */
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue, catalogueIds as ids, findId } from '../../../simulation/museum/catalogue.js'
import { counterexamples } from '../../../simulation/museum/counterexamples.js'
import type { BugCounterexample } from '../../../simulation/museum/counterexample.js'
import { isReproducible, findCounterexample, renderCounterexamples } from '../../../simulation/museum/record.js'
import { EXIT } from '../exit-code.js'
import { printResult, reportUsageError } from '../output.js'
import { makeProgressLine } from '../progress-line.js'
import { reportInterruption, runTask } from '../task.js'
import type { SearchMethod } from './bug-report.js'
import { bugReportOf } from './bug-report.js'
import { wrapIndented } from '../../../simulation/reports/columns.js'
import { explorationTargets } from '../../../simulation/museum/exploration-targets.js'
import { zabCommand } from '../invocation.js'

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

/**
 * Runs `zab museum` and returns the exit code. Without options, it lists all bugs or reports on the given one. Rejects
 * if `--record` is used outside a checkout.
 */
export const museum = async (id: string | undefined, flags: Flags): Promise<number> => {
  const only = id === undefined ? undefined : findId(id)
  if (id !== undefined && only === undefined)
    return reportUsageError(`unknown bug ${id}. Choose one of ${ids.join(', ')}`)
  if (flags.record === true) return record(only === undefined ? ids : [only], flags)
  if (only !== undefined) return explain(only, flags)
  await printResult(flags, { bugs: ids.map(bugToJson) }, renderList())
  return EXIT.held
}

/** Prints the report on one bug. Returns exit code 0 if its counterexample still reproduces the bug. */
const explain = async (id: CatalogueId, flags: Flags): Promise<number> => {
  const task = await runTask(`searching for ${id}`, (setStatus) =>
    bugReportOf(id, flags.by, setStatus, flags.mermaid === true),
  )
  if (isLeft(task)) return reportInterruption(flags, task.left)
  const { text, isReproduced } = task.right
  await printResult(flags, { ...bugToJson(id), isReproduced, report: text }, text)
  return isReproduced ? EXIT.held : EXIT.violated
}

/**
 * Rewrites the file of saved counterexamples, and returns the exit code. It searches for a new counterexample for each
 * chosen bug whose saved one no longer reproduces it. If only one bug is chosen, it always searches.
 */
const record = async (chosen: readonly CatalogueId[], flags: Flags): Promise<number> => {
  const { root, seed } = flags
  const file = path.join(root, 'simulation', 'museum', 'counterexamples.ts')
  if (!existsSync(file))
    throw new Error(`${file} does not exist. Run this command in a checkout of the project, or pass --root.`)
  const isOneBugNamed = chosen.length <= 1
  const isKept = (id: CatalogueId): boolean =>
    !chosen.includes(id) || (!isOneBugNamed && isReproducible(catalogue[id], counterexamples[id]))
  const line = makeProgressLine(process.stderr)
  const missing: string[] = []
  const entries: (readonly [string, BugCounterexample])[] = []
  for (const id of ids) {
    line.tick(() => `${entries.length} of ${ids.length} counterexamples`)
    const found = isKept(id) ? counterexamples[id] : await findCounterexample(catalogue[id], startTimeLimit, seed)
    if (found === undefined) missing.push(id)
    // If the search found nothing, the old counterexample stays in the file.
    entries.push([id, found ?? counterexamples[id]])
  }
  line.end()
  writeFileSync(file, renderCounterexamples(entries))
  const text =
    missing.length === 0 ? 'recorded' : `incomplete: the time limit ended the search for ${missing.join(', ')}`
  await printResult(flags, { timedOut: missing }, text)
  return missing.length === 0 ? EXIT.held : EXIT.budget
}

/** Starts the clock for one search, and returns a predicate that is true once its time is up. */
const startTimeLimit = (): (() => boolean) => {
  const startMs = performance.now()
  return () => performance.now() - startMs > RECORD_TIMEOUT_MS
}

/** Returns the id, kind and title of each bug. */
const renderList = (): string =>
  [
    ...ids.flatMap((id) => [`${id} (${catalogue[id].kind})`, ...wrapIndented(catalogue[id].title, '  ')]),
    '',
    `For details of one bug, run: ${zabCommand('museum', 'ZK-4643')}`,
    `To let the fuzzer find it, run: ${zabCommand('fuzz', '--bug', 'ZK-4643')}`,
  ].join('\n')

/** Returns the description of a bug for `--json`. */
const bugToJson = (id: CatalogueId): object => {
  const { title, kind, breaks } = catalogue[id]
  const target = explorationTargets[id]
  return {
    id,
    title,
    kind,
    breaks,
    ...(target.kind === 'Detectable' ? { bounds: target.bounds } : { undetectable: target.reason }),
  }
}
