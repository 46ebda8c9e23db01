/** A thread of an exploration: one partition of the states. */
import { parentPort, workerData } from 'node:worker_threads'
import { makeModel } from '../../../proofs/exploration/model.js'
import { REASONS, makeSearcher, runSearcher, stop } from '../../../proofs/exploration/engine/parallel/searcher.js'
import { NoRoomError, shared } from '../../../proofs/exploration/engine/parallel/shared-table.js'
import { parentOf, stepOf } from '../../../proofs/exploration/engine/seen.js'
import { rulesNamed } from '../variations.js'
import { codec } from './codec.js'
import type { FromWorker, Start, ToWorker } from './protocol.js'

const start = workerData as Start // The other end is our own (explore.ts).
const { index, bounds, reductions, coordination } = start
const say = (message: FromWorker): void => parentPort?.postMessage(message)

const rules = rulesNamed(start.rules)
if (rules === undefined) throw new RangeError(`no rules ${start.rules ?? ''}`)
const model = makeModel({ bounds, rules, reductions }, shared(start.tables, codec, new Set(['abstract'])))
const searcher = makeSearcher(model, coordination, index, {
  maxStates: start.maxStates,
  subsumes: reductions.subsumption,
})
const { partition } = searcher

const begin = (): void => {
  partition.begin()
  partition.advance()
}

const run = (): void => {
  try {
    runSearcher(searcher, (found) => say({ kind: 'Found', found }))
  } catch (error) {
    if (!(error instanceof NoRoomError || error instanceof RangeError)) throw error
    stop(coordination, REASONS.full)
    say({ kind: 'Failed', what: error.message })
  }
  say({ kind: 'Stopped' })
}

parentPort?.on('message', (message: ToWorker) => {
  switch (message.kind) {
    case 'Run':
      return run()
    case 'Parent': {
      const place = Math.floor(message.state / coordination.rings.length)
      return say({ kind: 'Parent', parent: parentOf(partition.seen, place), step: stepOf(partition.seen, place) })
    }
    case 'End':
      return parentPort?.close()
  }
})
begin()
say({ kind: 'Ready' })
