/**
 * Chooses the cases with which `zab fuzz` begins, and writes simulation/fuzzing/corpus.ts. It takes about ten minutes.
 *
 *   npx tsx tools/scripts/generate-corpus.ts
 *
 * It runs a long default search, records the branches of `src` that each case takes, and then repeatedly picks the case
 * that adds the most branches per step. It also prints the share of each folder's branches that the search has reached.
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'
import { isLeft } from 'fp-ts/lib/Either.js'
import type * as Runners from '../../simulation/fuzzing/case-runner.js'
import type { Case, Corpus } from '../../simulation/fuzzing/cases.js'
import { DEFAULT_DRAW } from '../../simulation/fuzzing/cases.js'
import type { Level } from '../../simulation/fuzzing/levels.js'
import { LEVELS } from '../../simulation/fuzzing/levels.js'
import type * as Subjects from '../../simulation/fuzzing/subject.js'

const ROOT = new URL('../../', import.meta.url)
const BUILT_SOURCE = new URL('dist/src/', ROOT).href
const OUT = 'simulation/fuzzing/corpus.ts'

const SEED = 2
const CANDIDATES: Readonly<Record<Level, number>> = { world: 600, host: 40 }

/** Returns a hash of the schedules that the generators draw for a corpus. */
export const digestOf = ({ draw }: Runners.CaseRunner, corpus: Corpus): string => {
  const schedules = LEVELS.flatMap((level) => corpus[level].map((number) => draw({ level, seed: corpus.seed, number })))
  return createHash('sha256').update(JSON.stringify(schedules)).digest('hex').slice(0, 16)
}

/** Loads the compiled modules, which run faster than the sources do under tsx. */
const loadRunner = async (): Promise<Runners.CaseRunner> => {
  const load = (name: string): Promise<unknown> => import(new URL(`dist/simulation/fuzzing/${name}.js`, ROOT).href)
  const { makeCaseRunner } = (await load('case-runner')) as typeof Runners
  const target = ((await load('subject')) as typeof Subjects).subjectOf(undefined)
  if (isLeft(target)) throw new Error(target.left)
  return makeCaseRunner(target.right, DEFAULT_DRAW)
}

/** The ranges of code that V8 has counted in one case, by file. An inner range follows the ranges around it. */
type Counted = ReadonlyMap<string, readonly Profiler.CoverageRange[]>

const takeCounts = async (session: Session): Promise<Counted> => {
  const { result } = await session.post('Profiler.takePreciseCoverage')
  return new Map(
    result
      .filter(({ url }) => url.startsWith(BUILT_SOURCE))
      .map(({ url, functions }) => [url.slice(BUILT_SOURCE.length), functions.flatMap(({ ranges }) => ranges)]),
  )
}

/**
 * Returns the offsets at which a branch begins, by file. V8 omits a range that has run as often as the range around it,
 * so no single case lists them all.
 */
const branchesOf = (all: readonly Counted[]): ReadonlyMap<string, ReadonlySet<number>> => {
  const branches = new Map<string, Set<number>>()
  for (const [file, ranges] of all.flatMap((counted) => [...counted])) {
    const offsets = branches.getOrInsert(file, new Set())
    for (const { startOffset } of ranges) offsets.add(startOffset)
  }
  return branches
}

const takenIn = (counted: Counted, branches: ReturnType<typeof branchesOf>): ReadonlySet<string> =>
  new Set(
    [...counted].flatMap(([file, ranges]) =>
      [...(branches.get(file) ?? [])]
        .filter((at) => ranges.findLast(({ startOffset, endOffset }) => startOffset <= at && at < endOffset)?.count)
        .map((at) => `${file}:${at}`),
    ),
  )

interface Candidate extends Case {
  readonly steps: number
  readonly taken: ReadonlySet<string>
}

/** Picks candidates until none adds a branch, and adds their branches to `reached`. */
const pick = (candidates: readonly Candidate[], reached: Set<string>): readonly number[] => {
  const picked: number[] = []
  let rest = candidates
  for (;;) {
    rest = rest
      .map((each) => ({ ...each, taken: each.taken.difference(reached) }))
      .filter(({ taken }) => taken.size > 0)
    const [best] = rest.toSorted((one, other) => other.taken.size / other.steps - one.taken.size / one.steps)
    if (best === undefined) return picked
    picked.push(best.number)
    for (const branch of best.taken) reached.add(branch)
  }
}

const printShares = (branches: ReturnType<typeof branchesOf>, reached: ReadonlySet<string>): void => {
  const all = [...branches].flatMap(([file, offsets]) => [...offsets].map((at) => `${file}:${at}`))
  for (const [folder, own] of Map.groupBy(all.toSorted(), (branch) => branch.split('/', 1)[0]))
    console.log(`src/${folder}: ${own.filter((branch) => reached.has(branch)).length} of ${own.length} branches`)
}

const main = async (): Promise<void> => {
  execFileSync('npm', ['run', '-s', 'build'], { cwd: ROOT, stdio: 'inherit' })
  const session = new Session()
  session.connect()
  await session.post('Profiler.enable')
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })
  const runner = await loadRunner()
  const atLoad = await takeCounts(session)
  const runs: (Case & { readonly steps: number; readonly counted: Counted })[] = []
  for (const level of LEVELS)
    for (let number = 0; number < CANDIDATES[level]; number += 1) {
      const drawn = { level, seed: SEED, number }
      const { run, tally } = await runner.run(drawn)
      if (run.violation !== undefined) throw new Error(`${JSON.stringify(drawn)} violates ${run.violation.clause}`)
      runs.push({ ...drawn, steps: tally.progress.steps, counted: await takeCounts(session) })
      if (number % 20 === 19) console.log(`${level}: ${number + 1} of ${CANDIDATES[level]} schedules`)
    }
  const branches = branchesOf([atLoad, ...runs.map(({ counted }) => counted)])
  const candidatesOf = (level: Level): readonly Candidate[] =>
    runs.filter((run) => run.level === level).map((run) => ({ ...run, taken: takenIn(run.counted, branches) }))
  const reached = new Set(takenIn(atLoad, branches))
  // The world is quicker, so whole servers add only what it does not reach.
  const corpus = { seed: SEED, world: pick(candidatesOf('world'), reached), host: pick(candidatesOf('host'), reached) }
  printShares(branches, reached)
  writeFileSync(
    new URL(OUT, ROOT),
    `/** Generated by tools/scripts/generate-corpus.ts. Do not edit. */
import type { Corpus } from './cases.js'

export const CORPUS: Corpus = ${JSON.stringify(corpus)}

/** Changes when the generators draw other schedules for these cases. */
export const CORPUS_DIGEST = '${digestOf(runner, corpus)}'
`,
  )
  execFileSync('npx', ['biome', 'format', '--write', OUT], { cwd: ROOT, stdio: 'inherit' })
}

if (import.meta.main) await main()
