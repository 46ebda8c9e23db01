/** Core-only ensembles for reconfiguration tests, with the refinement checker attached. */
import type { CoreChecker } from '../../../simulation/refinement/core-hooks.js'
import { coreRefinement } from '../../../simulation/refinement/refinement.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules as rulesOfZab } from '../../../src/core/rules.js'
import { ensembleOf, Network } from '../../core/support/network.js'

export const INITIAL_VOTERS: readonly ServerId[] = [1, 2, 3]

export interface CheckedEnsemble {
  readonly network: Network
  /** The first violation, as `id: text`. */
  readonly violation: () => string | undefined
}

const JOINERS: readonly ServerId[] = [4, 5]

/** Creates an ensemble of stopped servers. Joining servers use the initial configuration, which does not list them. */
const makeCheckedEnsemble = (rules: Rules, observe: CoreChecker<unknown>): CheckedEnsemble => {
  const ensemble = ensembleOf(INITIAL_VOTERS)
  const network = new Network(ensemble, { rules, committedWindow: 100, reconfiguration: 'Enabled', joiners: JOINERS })
  let violation: string | undefined
  network.hooks = observe({
    voters: INITIAL_VOTERS,
    observers: JOINERS,
    configuration: ensemble,
    report: (id, what) => {
      violation ??= `${id}: ${what}`
    },
  })
  return { network, violation: () => violation }
}

/** Submits a reconfiguration to `leader`, which proposes it if RECFG-1 allows. */
export const reconfigure = (
  network: Network,
  leader: ServerId,
  voters: readonly ServerId[],
  name: string,
  observers: readonly ServerId[] = [],
): void => {
  const configuration = ensembleOf(voters, observers)
  network.dispatch(leader, { kind: 'Submitted', transaction: name, configuration })
}

export const LEADER = 3
export const NEW_VOTERS: readonly ServerId[] = [3, 4, 5]

/** Returns an ensemble with five running servers and one committed transaction. */
export const runningEnsemble = (
  using: Rules = rulesOfZab,
  observe: CoreChecker<unknown> = coreRefinement({ fullCheckInterval: 10 }),
): CheckedEnsemble => {
  const ensemble = makeCheckedEnsemble(using, observe)
  const { network } = ensemble
  network.start(...INITIAL_VOTERS).elect()
  network.submit(LEADER, 'a').settle()
  network.start(4, 5).elect()
  return ensemble
}

/** Delivers all messages, but completes disk writes only on the servers listed in `working`. */
export const settleWith = (network: Network, ...working: readonly ServerId[]): void => {
  network.autoSync = false
  network.settle()
  for (let round = 0; round < 5; round++) {
    for (const id of working) network.sync(id)
    network.settle()
  }
  network.autoSync = true
}

/** Proposes 1:2 to 1:6 without syncing any disk. Transaction 1:4 is a reconfiguration. */
export const proposeAroundReconfiguration = (network: Network): void => {
  network.autoSync = false
  for (const name of ['b', 'c']) network.submit(LEADER, name)
  reconfigure(network, LEADER, NEW_VOTERS, 'r')
  for (const name of ['d', 'e']) network.submit(LEADER, name)
  network.settle()
}

/** Starts an ensemble and proposes `NEW_VOTERS`. Disk writes complete only on the servers listed in `working`. */
export const withProposedReconfiguration = (using: Rules, ...working: readonly ServerId[]): CheckedEnsemble => {
  const ensemble = runningEnsemble(using)
  ensemble.network.autoSync = false
  reconfigure(ensemble.network, LEADER, NEW_VOTERS, 'r')
  settleWith(ensemble.network, ...working)
  return ensemble
}
