/** The program of a worker thread of `zab fuzz`. It runs each case that it receives, and returns the result. */
import { parentPort, workerData } from 'node:worker_threads'
import { isLeft } from 'fp-ts/lib/Either.js'
import { makeCaseRunner } from '../../simulation/fuzzing/case-runner.js'
import type { Case } from '../../simulation/fuzzing/cases.js'
import { resultOf } from '../../simulation/fuzzing/server-search.js'
import { subjectOf } from '../../simulation/fuzzing/subject.js'
import type { FuzzFlags } from './fuzz/flags.js'

const flags = workerData as FuzzFlags
const target = subjectOf(flags.bug)
if (isLeft(target)) throw new Error(target.left)
const runner = makeCaseRunner(target.right, flags)

// A rejection ends this thread, and the search reports that.
parentPort?.on('message', (next: Case) => void runner.run(next).then((done) => parentPort?.postMessage(resultOf(done))))
