/** Says how far an exploration is, and tells whether time, memory and the user allow to go on. */
import type { ParallelOptions } from './parallel/explore.js'
import type { Flags } from './flags.js'
import { makeProgressLine } from '../progress-line.js'
import { renderProgress } from './render.js'

export interface BudgetWatch {
  readonly wish: ParallelOptions['mayGoOn']
  readonly end: () => void
}

/** `isElsewhere`: other threads explore. */
export const watchFor = ({ maxSeconds, maxMegabytes }: Flags, isElsewhere: boolean): BudgetWatch => {
  const line = makeProgressLine(process.stderr)
  const begunMs = performance.now()
  let interrupts = 0

  const interrupt = (): void => {
    interrupts += 1
  }
  // In one thread nobody would be there to hear the signal: it ends the process, as usual.
  const signals = isElsewhere ? (['SIGINT', 'SIGTERM'] as const) : []
  for (const signal of signals) process.on(signal, interrupt)

  return {
    wish: (progress) => {
      line.tick((elapsedMs) => renderProgress(progress, elapsedMs / 1000, process.memoryUsage.rss()))
      const isOver = (performance.now() - begunMs) / 1000 >= (maxSeconds ?? Infinity) || interrupts > 0
      const isLarge = process.memoryUsage.rss() >= maxMegabytes * 1e6
      return !isOver && !isLarge ? 'go on' : 'end'
    },
    end: () => {
      for (const signal of signals) process.off(signal, interrupt)
      line.end()
    },
  }
}
