/** Simulates a long-running ensemble by making leaders skip the first zxid counters of each epoch (ensemble-age.ts). */
import * as Zxids from '../../../src/core/zxid.js'
import type { EnsembleAge } from '../ensemble-age.js'
import type { Program } from './node.js'

/**
 * Wraps the program so that each leader's first proposal has the counter `countersUsed + 1`. After each step, it
 * patches the leader's state as if the leader had already proposed the counter `countersUsed`.
 */
export const agedProgram = (program: Program, { countersUsed = 0 }: EnsembleAge): Program =>
  countersUsed === 0
    ? program
    : {
        initial: program.initial,
        step: (config, before, event, now) => {
          const result = program.step(config, before, event, now)
          const { peer } = result.server
          const { role } = peer
          // The leader periodically copies `lastProposed` to `lagMark`, and drops followers that have not acknowledged
          // it by the next check. No follower can acknowledge a skipped counter, so move the mark back to counter 0.
          if (role.kind === 'Leading' && role.lagMark.counter === countersUsed) {
            const lagMark = Zxids.newLeaderZxid(role.lagMark.epoch)
            return { ...result, server: { ...result.server, peer: { ...peer, role: { ...role, lagMark } } } }
          }
          // Skip counters only once per epoch: counter 0 means that the leader has proposed nothing yet.
          if (role.kind !== 'Leading' || role.phase.kind !== 'Broadcasting' || role.phase.lastProposed.counter !== 0)
            return result
          const phase = { ...role.phase, lastProposed: Zxids.zxid(role.phase.epoch, countersUsed) }
          return { ...result, server: { ...result.server, peer: { ...peer, role: { ...role, phase } } } }
        },
      }
