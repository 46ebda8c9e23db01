/**
 * The checks inside whole servers, by name. They see each step in this order, and the first violation ends the run.
 * A test omits those that would report its injected bug before the check under test.
 *
 * Every run also has the checks from outside: the clients and the operator check what they see, final-phase.ts checks
 * the ensemble after the last fault, and the model then checks the clients' history.
 */
import { checkElections, checkVotes } from '../../checks/elections.js'
import { checkKnowledge } from '../../checks/knowledge/knowledge.js'
import { byDefault, type NamedCheck } from '../../checks/named-checks.js'
import { checkSenders } from '../../checks/senders/senders.js'
import type { VotingOptions } from '../../world/options.js'
import type { Report } from '../../world/world-hooks.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import type { HostHooks } from '../ensemble/observe.js'
import { checkContract } from './contract/contract.js'
import { checkOldPasswords } from './passwords.js'

/** Creates the hooks of one check for one run. */
export type HostChecker = (ensemble: Ensemble) => HostHooks

/** `false` omits a check, and a checker takes its place. */
export type HostCheckSelection = Readonly<Partial<Record<keyof typeof HOST_CHECKS, boolean | HostChecker>>>

/** Applies a checker of the world to whole servers. */
const fromWorld =
  (checker: (options: VotingOptions, report: Report) => HostHooks): HostChecker =>
  ({ schedule, log }) =>
    checker(schedule, (clause, what) => log.report(clause, what))

export const HOST_CHECKS = {
  /** Storage, connections, timers and the engine keep the rules that the theorem assumes of a host. */
  contract: byDefault(checkContract),
  /** A server counts only current votes of known voters, and an incomplete one supports only a first start. */
  elections: byDefault(fromWorld(checkElections)),
  /** Within a round, a server's vote only improves. */
  votes: byDefault(fromWorld(checkVotes)),
  /** Each field of each message to a peer has the value that its clause demands. */
  senders: byDefault(fromWorld(checkSenders)),
  /** A server's leases, syncs and sessions follow from the packets that it has sent and received. */
  knowledge: byDefault(fromWorld(checkKnowledge)),
  /** Every server accepts the password of a live session. */
  passwords: byDefault(checkOldPasswords),
} satisfies Record<string, NamedCheck<HostChecker>>
