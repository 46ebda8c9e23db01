/**
 * Tries what a server *would* do with settings and peers that the world lacks, such as ensemble ids, a full tree or a
 * peer that runs Apache ZooKeeper. A server is a value, so a *trial* gives a few events to a copy, and compares the result
 * with a clause. The run itself does not change.
 */
import { rules } from '../../../src/core/rules.js'
import * as server from '../../../src/server/server.js'
import { agedRules } from '../../world/ensemble-age.js'
import type { Program } from '../../world/machines/node.js'
import type { Checker } from '../../world/options.js'
import { makeRandom } from '../../world/random.js'
import { reportException } from '../../world/world-hooks.js'
import { expectEqual } from '../step.js'
import { backlog, fullTree, softQuota } from './capacity.js'
import { forgedEpoch, forgedVote } from './claims.js'
import { otherCharset, wrongTree } from './digests.js'
import { oldDisks } from './floors.js'
import { drawnId, ensembleIds, historyIds, learnerIds, requiredId } from './identity.js'
import { lateJoin } from './join.js'
import { firstAddress, fixedVoters, introductions, reconfigRequests } from './members.js'
import { Copy, type Trial } from './trial.js'

const TRIALS: readonly Trial[] = [
  ...[ensembleIds, requiredId, learnerIds, historyIds, drawnId, oldDisks, lateJoin, wrongTree, otherCharset],
  ...[introductions, reconfigRequests, firstAddress, fixedVoters],
  ...[fullTree, softQuota, backlog, forgedEpoch, forgedVote],
]

/** A trial skips a random number of the steps that allow it. The bound grows with each use, to keep long runs cheap. */
const FIRST_GAP = 4
const GAP_FACTOR = 32

/** Returns the checker that runs the trials on copies of `program`. */
export const checkTrials =
  (program: Program = server): Checker =>
  (options, report) => {
    // The trials assume the default limits.
    if (options.profile !== undefined) return {}
    const random = makeRandom(~options.seed)
    // The world's own rules count their uses, and the report of coverage describes only the runs.
    const uncounted = agedRules(rules, options)
    const plans = TRIALS.map((trial) => ({ trial, gap: FIRST_GAP, skips: random.below(FIRST_GAP) }))
    return {
      stepped: (step) => {
        if (step.after.handOver !== 'NotBegun') return
        for (const plan of plans) {
          if (!plan.trial.isPossible(step) || plan.skips-- > 0) continue
          plan.gap *= GAP_FACTOR
          plan.skips = random.below(plan.gap)
          const config = { ...step.config, core: { ...step.config.core, rules: uncounted } }
          const observed = { ...step, config, report }
          try {
            plan.trial.run({
              step: observed,
              random,
              copy: (state, settings) => new Copy(program, { ...config, ...settings }, state, step.now),
              expect: (clause, subject, actual, expected) =>
                expectEqual(observed, clause, `a copy of server ${step.id}, ${subject}`, actual, expected),
            })
          } catch (error) {
            reportException(report, step.id, error)
          }
        }
      },
    }
  }
