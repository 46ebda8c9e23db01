/** Turns of the event loop for the tests of ports. */
import { type LoopTurn, makeLoopTurn } from '../../src/host/runtime/loop-turn.js'
import { hostLimits } from './limits.js'

/** Returns turns that never count as long, so that a stall of the machine changes nothing in a port. */
export const quickTurns = (): LoopTurn => ({
  ...makeLoopTurn(hostLimits),
  isLong: () => false,
  isDelayingAccepts: () => false,
})
