/**
 * Configurations, and the quorums that a decision needs while the membership changes. Only zab.ts uses this file.
 *
 * A reconfiguration is a transaction, and its zxid is the *version* of the new configuration. Fixed membership is the
 * case of one configuration, whose version is zxid ⟨0, 0⟩.
 *
 * A `quorum` is any set of servers. It may contain a quorum of several configurations, or of none. No function leads
 * from a transaction or an epoch to a configuration, because that would leave the decidable fragment.
 */
import type { Formula, Term } from './logic/formula.js'
import { all, and, choose, different, equal, functionOf, not, or, relation, some } from './logic/formula.js'
import { variable, when } from './logic/formula.js'
import { symbolsOf } from './logic/substitute.js'
import type { Definition, Guard, Statement } from './logic/system.js'
import { add, defineFunction, guard } from './logic/system.js'
import type { Epoch, Transaction } from './symbols.js'
import { atMost, epochAtMost, member, n, q, r, t } from './symbols.js'

export type Configuration = 'configuration'

export const [c, d] = [variable('c', 'configuration'), variable('d', 'configuration')]

// --- rigid symbols

/** `reconfigures(t)`: transaction t changes the membership. */
export const reconfigures = relation('reconfigures', 'transaction')
/** The zxid of the transaction that proposes a configuration. */
export const version = functionOf('version', ['configuration'], 'transaction')
/** `quorumOf(q, c)`: the servers of q include a quorum of configuration c. */
export const quorumOf = relation('quorumOf', 'quorum', 'configuration')

export const rigidSymbols = [reconfigures, version, quorumOf].map(({ symbol }) => symbol)

export const axioms: readonly Statement[] = [
  {
    name: 'a version is a reconfiguration',
    why: 'a transaction that proposes a configuration changes the membership',
    formula: all(c)(reconfigures(version(c))),
  },
  {
    name: 'versions are unique',
    why: 'a transaction proposes at most one configuration',
    formula: all(c, d)(when(equal(version(c), version(d))).then(equal(c, d))),
  },
  {
    name: 'quorums of one configuration intersect',
    why: 'two quorums of different configurations may be disjoint (QUO-1, RECFG-10)',
    formula: all(q, r, c)(when(quorumOf(q, c), quorumOf(r, c)).then(some(n)(and(member(n, q), member(n, r))))),
  },
]

// --- ghost state

/** `superseded(c)`: some leader has committed a configuration that follows c. */
export const superseded = relation('superseded', 'configuration')
/** The least epoch that has superseded a configuration. */
export const supersededIn = functionOf('supersededIn', ['configuration'], 'epoch')
/** The version of the configuration that superseded it in that epoch. */
export const successorOf = functionOf('successorOf', ['configuration'], 'transaction')

export const stateSymbols = [superseded, supersededIn, successorOf].map(({ symbol }) => symbol)

/** States that an epoch up to this one has superseded the configuration. */
export const isSupersededBy = (epoch: Term<Epoch>, configuration: Term<Configuration>): Formula =>
  and(superseded(configuration), epochAtMost(supersededIn(configuration), epoch))

// --- decisions

/** The parameters of every decision: C and S in spec/clauses/reconfiguration.md. They differ while S is pending. */
export const [active, latest] = [variable('active', 'configuration'), variable('latest', 'configuration')]

/**
 * Returns the guards under which `quorum` may decide about a history (RECFG-3, RECFG-6). It needs a quorum of the last
 * two configurations in that history. The last one suffices only if `isLatestCommitted`.
 */
export const decisionGuards = (
  quorum: Term<'quorum'>,
  inHistory: (zxid: Term<Transaction>) => Formula,
  isLatestCommitted: Formula,
): readonly Guard[] => [
  guard(
    'both configurations are in the history',
    and(inHistory(version(active)), inHistory(version(latest)), atMost(version(active), version(latest))),
  ),
  guard(
    'they are its last configurations',
    all(t)(when(inHistory(t), reconfigures(t)).then(or(atMost(t, version(active)), equal(t, version(latest))))),
  ),
  guard('only a committed configuration decides alone', when(equal(active, latest)).then(isLatestCommitted)),
  guard('a quorum of the active configuration', quorumOf(quorum, active)),
  guard('a quorum of the latest configuration', quorumOf(quorum, latest)),
]

/** Returns whether a guard restricts the configurations or quorums of an action. One configuration satisfies them all. */
export const isAboutConfigurations = ({ formula }: Guard): boolean =>
  rigidSymbols.some(({ name }) => symbolsOf(formula).has(name))

/** Returns the ghost updates of a step in which the leader of `epoch` commits `latest` (RECFG-5). */
export const supersedeActive = (epoch: Term<Epoch>): readonly Definition[] => {
  const isEarliest = and(equal(c, active), different(active, latest), not(isSupersededBy(epoch, active)))
  return [
    add(superseded, c)(isEarliest),
    defineFunction(supersededIn, c)(choose(isEarliest, epoch, supersededIn(c))),
    defineFunction(successorOf, c)(choose(isEarliest, version(latest), successorOf(c))),
  ]
}
