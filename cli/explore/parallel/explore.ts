/** An exploration by several threads, each with a partition of the states. */
import { startThread as openThread } from '../../../oracle/runners/thread.js'
import type { Bounds } from '../../../proofs/exploration/system/bounds.js'
import { makeModel } from '../../../proofs/exploration/model.js'
import type { ExplorationCounterexample, Exploration, Progress } from '../../../proofs/exploration/explore.js'
import type { Coordination } from '../../../proofs/exploration/engine/parallel/searcher.js'
import {
  FIGURES,
  REASONS,
  isComplete,
  levelOf,
  makeCoordination,
  rowWidth,
  stop,
} from '../../../proofs/exploration/engine/parallel/searcher.js'
import { makeRingMemory } from '../../../proofs/exploration/engine/parallel/ring.js'
import type { SharedTable } from '../../../proofs/exploration/engine/parallel/shared-table.js'
import { makeSharedTable, tableBytes, tableSize } from '../../../proofs/exploration/engine/parallel/shared-table.js'
import type { Reductions } from '../../../proofs/exploration/reductions.js'
import { pathOf } from '../../../proofs/exploration/engine/path.js'
import type { Rules } from '../../../src/core/rules.js'
import type { Found, FromWorker, Start, ToWorker } from './protocol.js'

// --- model

export interface ParallelOptions {
  readonly bounds: Bounds
  readonly rules: Rules
  /** Name of the rules, if they are those of a bug. */
  readonly rulesName: string | undefined
  readonly reductions: Reductions
  readonly maxStates: number
  /** Memory that may be used in all, about. */
  readonly maxBytes: number
  readonly partitions: number
  readonly mayGoOn: (progress: Progress) => 'go on' | 'end'
}

/** Fractions of the memory that the tables get, and bytes that a value is reckoned with. */
const TABLES = {
  servers: { fraction: 1 / 8, bytes: 1024 },
  items: { fraction: 1 / 256, bytes: 256 },
  channels: { fraction: 1 / 64, bytes: 512 },
  abstract: { fraction: 1 / 4, bytes: 128 },
} as const

/** The memory is reserved at once, and used as it fills. */
const makeTables = (bytes: number): Start['tables'] =>
  Object.fromEntries(
    Object.entries(TABLES).map(([name, { fraction, bytes: each }]) => {
      const values = 2 ** Math.ceil(Math.log2((fraction * bytes) / each))
      return [name, makeSharedTable({ values, bytes: fraction * bytes })]
    }),
  )

const LOOK_MS = 100
const WORKER = new URL(`./worker${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url)

// --- operations

export const exploreInParallel = async (options: ParallelOptions): Promise<Exploration> => {
  const { bounds, rules, reductions, partitions: count } = options
  const model = makeModel({ bounds, rules, reductions })
  const tables = makeTables(options.maxBytes)
  const width = rowWidth(model.width)
  const coordination = makeCoordination(
    Array.from({ length: count }, () => Array.from({ length: count }, () => makeRingMemory(width))),
  )
  const found: Found[] = []
  const partitions = Array.from({ length: count }, (_, index) =>
    startThread(startOf(options, index, tables, coordination), (one) => found.push(one)),
  )
  try {
    await Promise.all(partitions.map(({ ready }) => ready))
    await runToTheEnd(options, partitions, tables, coordination)
    const [first] = found
    const steps = first === undefined ? undefined : await stepsTo(partitions, first)
    const counterexample: ExplorationCounterexample | undefined =
      first === undefined || steps === undefined
        ? undefined
        : { violation: first.violation, path: pathOf(model, steps) }
    const progress = progressOf(coordination, tables)
    return {
      ...progress,
      // The level after the last one has no states.
      depth: isComplete(coordination) ? progress.depth - 1 : progress.depth,
      verdict: counterexample !== undefined ? 'Violated' : isComplete(coordination) ? 'Held' : 'Ended',
      reductions,
      ...(counterexample === undefined ? {} : { counterexample }),
      distinct: {
        servers: sizeOf(tables, 'servers'),
        abstract: sizeOf(tables, 'abstract'),
        channels: sizeOf(tables, 'channels'),
      },
    }
  } finally {
    await Promise.all(partitions.map(({ end }) => end()))
  }
}

const startOf = (
  { bounds, rulesName, reductions, maxStates, partitions }: ParallelOptions,
  index: number,
  tables: Start['tables'],
  coordination: Coordination,
): Start => ({
  index,
  bounds,
  rules: rulesName,
  reductions,
  tables,
  coordination,
  maxStates: Math.ceil(maxStates / partitions),
})

const runToTheEnd = async (
  options: ParallelOptions,
  partitions: readonly PartitionThread[],
  tables: Start['tables'],
  coordination: Coordination,
): Promise<void> => {
  const watch = setInterval(() => {
    if (options.mayGoOn(progressOf(coordination, tables)) === 'end') stop(coordination, REASONS.asked)
  }, LOOK_MS)
  try {
    await Promise.all(partitions.map(({ run }) => run()))
  } finally {
    clearInterval(watch)
  }
}

const sizeOf = (tables: Start['tables'], name: keyof typeof TABLES): number => {
  const table = tables[name]
  return table === undefined ? 0 : tableSize(table)
}

const progressOf = (
  { figures, ...coordination }: Coordination,
  tables: Readonly<Record<string, SharedTable>>,
): Progress => {
  const sum = (which: number): number => figures.reduce((all, one, at) => (at % FIGURES === which ? all + one : all), 0)
  return {
    states: sum(0),
    transitions: sum(1),
    depth: levelOf({ figures, ...coordination }),
    queue: sum(2),
    bytes: sum(3) + Object.values(tables).reduce((all, table) => all + tableBytes(table), 0),
  }
}

/** The steps from the initial state, by asking each partition for its states. */
const stepsTo = async (partitions: readonly PartitionThread[], { parent, step }: Found): Promise<readonly number[]> => {
  const steps = [step]
  for (let state = parent; ; ) {
    const partition = partitions[state % partitions.length]
    if (partition === undefined) throw new RangeError(`there is no state ${state}`)
    const reached = await partition.parentOf(state)
    if (reached.parent < 0) return steps.reverse()
    steps.push(reached.step)
    state = reached.parent
  }
}

// --- how: threads

interface PartitionThread {
  readonly ready: Promise<void>
  readonly run: () => Promise<void>
  readonly parentOf: (state: number) => Promise<{ readonly parent: number; readonly step: number }>
  readonly end: () => Promise<void>
}

/** A thread answers one question at a time. */
const startThread = (start: Start, report: (found: Found) => void): PartitionThread => {
  const worker = openThread(WORKER, { workerData: start })
  let settle: { resolve: (answer: FromWorker) => void; reject: (error: Error) => void } | undefined

  worker.on('message', (message: FromWorker) => {
    switch (message.kind) {
      case 'Found':
        return report(message.found)
      case 'Failed':
        process.stderr.write(`${message.what}\n`)
        return
      case 'Ready':
      case 'Stopped':
      case 'Parent':
        settle?.resolve(message)
    }
  })
  worker.on('error', (error) => {
    stop(start.coordination, REASONS.full)
    settle?.reject(error instanceof Error ? error : new Error(String(error)))
  })

  const answer = (): Promise<FromWorker> =>
    new Promise((resolve, reject) => {
      settle = { resolve, reject }
    })
  const ask = (message: ToWorker): Promise<FromWorker> => {
    const answered = answer()
    worker.postMessage(message)
    return answered
  }
  const done = async (asked: Promise<FromWorker>): Promise<void> => {
    await asked
  }
  return {
    ready: done(answer()),
    run: () => done(ask({ kind: 'Run' })),
    parentOf: async (state) => {
      const reached = await ask({ kind: 'Parent', state })
      if (reached.kind !== 'Parent') throw new Error(`a thread answers ${reached.kind}`)
      return reached
    },
    end: async () => {
      await worker.terminate()
    },
  }
}
