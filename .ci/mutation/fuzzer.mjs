/**
 * Tests mutants with the fuzzer as the only test.
 *
 * One bundle contains all the mutants, each behind a switch. A first search without any mutant records which cases reach
 * which mutant. A case that does not reach a mutant runs exactly as before, so each mutant needs only the others.
 */
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import path from 'node:path'
import { Worker } from 'node:worker_threads'
import { build } from 'rolldown'
import { instrument, keyOf, rangeOf } from './mutants.mjs'

export const DIRECTORY = 'dist/mutation/fuzzer'
const PROGRAM = path.resolve(DIRECTORY, 'bundle/fuzzer-worker.js')

/** A mutant that runs this much more often than the original code is in an endless loop. */
const hitLimitOf = (hits) => 1000 * hits + 10_000_000
/** A loop that does not pass the mutant ends by one of these limits. The time allows for a busy machine. */
const timeLimitOf = (ms) => 30 * ms + 120_000
const HEAP_MIB = 2048

/** Bundles the fuzzer with the mutants. Returns the id that switches each on, by its key. */
const bundle = async (mutants) => {
  const ids = new Map()
  const sources = new Map()
  for (const [file, own] of Map.groupBy(mutants, ({ file }) => file)) {
    const ranges = new Map(own.map((mutant) => [rangeOf(mutant), mutant.location]))
    const instrumented = await instrument(file, readFileSync(file, 'utf8'), [...ranges.values()])
    // The ids of each file start at 0.
    const code = instrumented.code.replaceAll(/stry(?:MutAct|Cov)_\w+\("[^)]*\)/g, (call) =>
      call.replaceAll(/"(\d+)"/g, `"${sources.size}.$1"`),
    )
    for (const mutant of instrumented.mutants) ids.set(keyOf(mutant), `${sources.size}.${mutant.id}`)
    sources.set(path.resolve(file), code)
  }
  rmSync(path.dirname(PROGRAM), { recursive: true, force: true })
  mkdirSync(DIRECTORY, { recursive: true })
  await build({
    input: path.join(import.meta.dirname, 'fuzzer-worker.mjs'),
    platform: 'node',
    logLevel: 'silent',
    resolve: { extensionAlias: { '.js': ['.ts', '.js'] } },
    plugins: [{ name: 'mutants', load: (file) => sources.get(file) }],
    output: { dir: path.dirname(PROGRAM) },
  })
  return ids
}

/** A thread that runs cases. It starts again after a crash, and for a mutant that takes effect while a module loads. */
class Fuzzer {
  #worker
  #loadedWith

  /** Returns the worker's answer, or `{ verdict }` if the worker crashes or hangs. */
  async ask(question, { loadWith, limitMs = 2 ** 31 - 1 } = {}) {
    if (loadWith !== this.#loadedWith) await this.stop()
    this.#loadedWith = loadWith
    this.#worker ??= new Worker(PROGRAM, {
      env: { ...process.env, ...(loadWith && { __STRYKER_ACTIVE_MUTANT__: loadWith }) },
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MIB },
    })
    this.#worker.postMessage(question)
    try {
      return (await once(this.#worker, 'message', { signal: AbortSignal.timeout(Math.ceil(limitMs)) }))[0]
    } catch (error) {
      await this.stop()
      return { verdict: error.name === 'AbortError' ? 'a timeout' : `a crash (${error.message.split('\n')[0]})` }
    }
  }

  async stop() {
    await this.#worker?.terminate()
    this.#worker = undefined
  }
}

/** Calls `work` for each item, on the first fuzzer that is free. */
const shareOut = (fuzzers, items, work) => {
  const queue = items.values()
  return Promise.all(
    fuzzers.map(async (fuzzer) => {
      for (const item of queue) await work(fuzzer, item)
    }),
  )
}

/** Returns `{ verdict, index }` of the first case that fails with the mutant, or undefined. */
const findKiller = async (fuzzer, id, reaching, isStatic) => {
  // The world's cases are quicker, and the order does not change whether a mutant survives.
  for (const each of reaching.toSorted((one, other) => (one.case.level === 'host') - (other.case.level === 'host'))) {
    const { verdict } = await fuzzer.ask(
      { case: each.case, mutant: id, hitLimit: isStatic ? undefined : hitLimitOf(each.hits[id]) },
      { loadWith: isStatic ? id : undefined, limitMs: timeLimitOf(each.ms) },
    )
    if (verdict !== undefined) return { verdict, index: each.index }
  }
  return undefined
}

/**
 * Runs the first `cases` of `zab fuzz --seed SEED --level LEVEL` on each mutant, and calls `report` with the mutant, the
 * number of cases that reach it, and the result of `findKiller`. Throws if a case fails without a mutant.
 */
export const fuzzMutants = async (mutants, { cases, seed, level, jobs }, report) => {
  const ids = await bundle(mutants)
  const fuzzers = Array.from({ length: jobs }, () => new Fuzzer())
  try {
    const { plan, atLoad, verdict } = await fuzzers[0].ask({ plan: { cases, seed, level } })
    if (verdict !== undefined) throw new Error(`the fuzzer does not start: ${verdict}`)
    const baseline = []
    await shareOut(fuzzers, [...plan.entries()], async (fuzzer, [index, each]) => {
      const answer = await fuzzer.ask({ case: each })
      if (answer.verdict !== undefined) throw new Error(`case ${index + 1} fails without a mutant: ${answer.verdict}`)
      baseline[index] = { ...answer, index, case: each }
    })
    await shareOut(fuzzers, mutants, async (fuzzer, mutant) => {
      const id = ids.get(keyOf(mutant))
      const isStatic = id in atLoad
      const reaching = baseline.filter(({ hits }) => isStatic || id in hits)
      report(mutant, reaching.length, await findKiller(fuzzer, id, reaching, isStatic))
    })
  } finally {
    await Promise.all(fuzzers.map((fuzzer) => fuzzer.stop()))
  }
}
