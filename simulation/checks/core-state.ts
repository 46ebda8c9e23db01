/** Checks the invariants of the core's state (src/core/validate.ts). The world, whole servers and the explorer share it. */
import type { Peer } from '../../src/core/peer.js'
import { validate } from '../../src/core/validate.js'
import type { VotingOptions } from '../world/options.js'
import type { Report, WorldHooks } from '../world/world-hooks.js'

/** Reports the invariants that the state violates, if any. */
export const checkPeer = <T>(peer: Peer<T>, report: Report): void => {
  const names = validate(peer).map((name) => `"${name}"`)
  if (names.length > 0) report('CORE-STATE', `the state of server ${peer.self} violates ${names.join(' and ')}`)
}

/** Applies `checkPeer` after every step that changes the core's state. */
export const checkCoreState = (_options: VotingOptions, report: Report): WorldHooks => ({
  beforeEffects: ({ before, after }) => {
    if (after.peer !== before.peer) checkPeer(after.peer, report)
  },
})
