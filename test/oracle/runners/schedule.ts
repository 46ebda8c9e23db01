/** Draws a fault schedule of `zab conform` in advance, so that a test knows which faults it contains. */
import { makeRandom } from '../../../simulation/world/random.js'
import { IDS } from '../../../oracle/runners/peer/ensemble.js'
import type { Script, TimedMove } from '../../../oracle/runners/peer/walk.js'
import { faultsAfter, nextMove, NO_FAULTS } from '../../../oracle/runners/peer/walk.js'

export const drawSchedule = (seed: number, durationMs: number): Script => {
  const random = makeRandom(seed)
  const moves: TimedMove[] = []
  for (let [faults, elapsedMs] = [NO_FAULTS, 0]; elapsedMs < durationMs;) {
    const next = nextMove(random, IDS, faults)
    moves.push(next)
    faults = faultsAfter(faults, next.move)
    elapsedMs += next.afterMs
  }
  return { seed, moves }
}
