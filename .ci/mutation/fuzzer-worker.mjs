/** The thread in which fuzzer.mjs runs cases of `zab fuzz`. Stryker's switches and counters are in a global object. */
import { parentPort } from 'node:worker_threads'
import { makeCaseRunner } from '../../simulation/fuzzing/case-runner.js'
import { casesOf, DEFAULT_DRAW } from '../../simulation/fuzzing/cases.js'
import { CORPUS } from '../../simulation/fuzzing/corpus.js'
import { LEVELS } from '../../simulation/fuzzing/levels.js'
import { subjectOf } from '../../simulation/fuzzing/subject.js'

const stryker = (globalThis.__stryker__ ??= {})
const coverage = (stryker.mutantCoverage ??= { static: {}, perTest: {} })
// A simulation replaces the clocks.
const nowMs = performance.now.bind(performance)

const runner = makeCaseRunner(subjectOf(undefined).right, DEFAULT_DRAW)

const answer = async ({ plan, case: next, mutant, hitLimit }) => {
  if (plan !== undefined) {
    const cases = casesOf(plan.seed, { index: 1, count: 1 }, plan.level === undefined ? LEVELS : [plan.level], CORPUS)
    return { plan: cases.take(plan.cases).toArray(), atLoad: coverage.static }
  }
  const hits = {}
  coverage.perTest.case = hits
  Object.assign(stryker, { currentTestId: 'case', activeMutant: mutant, hitLimit, hitCount: hitLimit && 0 })
  const startMs = nowMs()
  const { run } = await runner.run(next)
  return { verdict: run.violation?.clause, hits, ms: nowMs() - startMs }
}

parentPort.on('message', async (question) => parentPort.postMessage(await answer(question)))
