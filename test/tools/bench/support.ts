// Fixtures for a minimal benchmark of the built server.
import path from 'node:path'
import type { BenchOptions, Contender } from '../../../tools/bench/options.js'
import { PHASES } from '../../../tools/bench/options.js'
import { freeRange } from '../../support/ports.js'
import { ROOT } from '../../support/server-process.js'
import { zabProgram } from '../../support/zab-process.js'

export const firstPort = await freeRange()

/** Returns this implementation as a benchmark target. It calls `onStart` with the zoo.cfg path of each server. */
export const zabContender = (name: string, onStart: (zooCfg: string) => void): Contender => ({
  name,
  command: (zooCfg) => {
    onStart(zooCfg)
    return [process.execPath, zabProgram(), 'server', zooCfg]
  },
})

export const shortBench = (change: Pick<BenchOptions, 'ours' | 'dataDir'> & Partial<BenchOptions>): BenchOptions => ({
  phases: new Set(PHASES),
  theirs: undefined,
  floor: {
    name: 'floor',
    command: (zooCfg) => [process.execPath, path.join(ROOT, 'dist/tools/bench/floor.js'), zooCfg],
  },
  rounds: 1,
  servers: 3,
  observers: 0,
  sessions: 4,
  outstanding: 16,
  sizeBytes: 100,
  write: 'create',
  operations: 500,
  seconds: 1,
  warmupSeconds: 0,
  kills: 1,
  starts: 1,
  nodes: 300,
  rate: 100,
  firstPort,
  load: [path.join(ROOT, 'dist/tools/bench/load/main.js')],
  holders: { ours: [process.execPath, path.join(ROOT, 'dist/tools/bench/cache/holder.js')], curator: undefined },
  progress: { step: () => undefined, tick: () => undefined, note: () => undefined, end: () => undefined },
  stop: new AbortController().signal,
  ...change,
})
