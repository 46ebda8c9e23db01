/**
 * Reconfiguration faults in the abstract system. Each has an execution that shows the damage, and an obligation that Z3
 * must refute. The first seven are also faults of the core, in simulation/bugs/catalogue.ts.
 */
import { EMPTY } from '../../../proofs/induction/finite-instances.js'
import type { Script } from '../../../proofs/induction/script.js'
import { propose } from '../../../proofs/induction/violations.js'
import { active, latest, version } from '../../../spec/configurations.js'
import type { Formula } from '../../../spec/logic/formula.js'
import { equal, truth, when } from '../../../spec/logic/formula.js'
import type { System } from '../../../spec/logic/system.js'
import { committed } from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'
import { acknowledge, adopt, commit, delivers, establish, join, lead, promise } from './scripts.js'
import { replicate, start, store } from './scripts.js'

interface Damage {
  /** The voters of each configuration, by version. */
  readonly configurations: Readonly<Record<string, string>>
  readonly script: Script
  /** The property or conjunct that the last state violates. */
  readonly violates: string
}

export interface ReconfigurationFault extends Damage {
  readonly name: string
  readonly action: string
  /** The abstract system with the fault. */
  readonly system: System
  /** The goal of the action's obligation that the fault breaks. */
  readonly breaks: string
}

/** Server 1 is the only voter, and proposes to hand over to server 2. */
const handOver = {
  configurations: { [EMPTY]: '1', '1:1': '2' },
  script: [...lead('1', '1', EMPTY), ...join('2', '1', '1', EMPTY), propose('1:1')],
}

/** The first server delivers the earlier transactions, and the servers then commit and deliver `zxid`. */
const write = (zxid: string, servers: string, ...earlier: readonly string[]): Script => [
  ...delivers(servers.charAt(0), ...earlier),
  ...replicate(zxid, servers),
  ...delivers(servers.charAt(0), zxid),
]

/** The old voter commits a write that the new voter lacks. */
const oldVotersCommit: Damage = {
  ...handOver,
  script: [
    ...[...handOver.script, ...acknowledge('2', '1:1'), ...replicate('1:2', '1'), ...delivers('1', '1:1', '1:2')],
    ...[...lead('2', '2', '1:1'), ...delivers('2', '1:1'), propose('2:1')],
  ],
  violates: 'primary integrity',
}

/** The new voter commits the reconfiguration, and the old voter continues without it. */
const newVotersCommit: Damage = {
  ...handOver,
  script: [
    ...[...handOver.script, ...acknowledge('2', '1:1'), ...commit('1:1', '2'), ...delivers('2', '1:1')],
    ...[...lead('2', '1', EMPTY), propose('2:1')],
  ],
  violates: 'primary integrity',
}

/** The old voter starts an epoch without a write that the new voter has committed. */
const oldVotersStart: Damage = {
  ...handOver,
  script: [
    ...[...handOver.script, ...acknowledge('12', '1:1'), ...commit('1:1', '12'), ...write('1:2', '2', '1:1')],
    ...[...start('2', '1'), ...promise('2', '1', '2'), ...establish('2', '12', '1:1'), ...delivers('1', '1:1')],
    propose('2:1'),
  ],
  violates: 'primary integrity',
}

/** The new voter revives a reconfiguration that the old voter has discarded. */
const newVotersStart: Damage = {
  ...handOver,
  script: [
    ...[...handOver.script, ...store('2', '1', '1:1'), ...lead('2', '1', EMPTY), propose('2:1')],
    ...[...acknowledge('1', '2:1'), ...commit('2:1', '1'), ...start('3', '2'), ...promise('1', '2', '3')],
    ...[...establish('3', '12', '1:1'), ...delivers('2', '1:1')],
  ],
  violates: 'primary integrity',
}

/** No new voter adopts epoch 2, so they later commit a transaction that it has discarded. */
const oldVotersEstablish: Damage = {
  configurations: { [EMPTY]: '1', '1:1': '234' },
  script: [
    ...[...lead('1', '1', EMPTY), ...join('2', '1', '1', EMPTY), propose('1:1'), propose('1:2')],
    ...[...store('1', '1', '1:1'), ...store('2', '1', '1:2'), ...start('2', '134'), ...establish('2', '1', '1:1')],
    ...[...delivers('1', '1:1'), propose('2:1'), ...lead('3', '23', '1:2'), ...delivers('2', '1:1', '1:2')],
  ],
  violates: 'primary integrity',
}

/** Only the new voter adopts epoch 2, so two old voters continue without the reconfiguration. */
const newVotersEstablish: Damage = {
  configurations: { [EMPTY]: '123', '1:1': '4' },
  script: [
    ...[...lead('1', '12', EMPTY), propose('1:1'), ...store('1', '1', '1:1'), ...start('2', '124')],
    ...[...establish('2', '4', '1:1'), ...delivers('4', '1:1'), ...lead('3', '23', EMPTY), propose('3:1')],
  ],
  violates: 'primary integrity',
}

/** The voters of two pending configurations commit both, and the old voter continues without them. */
const twoPending: Damage = {
  configurations: { [EMPTY]: '1', '1:1': '2', '1:2': '3' },
  script: [
    ...[...handOver.script, ...join('3', '1', '1', EMPTY), ...replicate('1:2', '23'), ...delivers('2', '1:1')],
    ...[...lead('2', '1', EMPTY), propose('2:1')],
  ],
  violates: 'primary integrity',
}

/** Server 2 starts an epoch with configurations that are not in its log, and drops a committed write. */
const foreignConfigurations: Damage = {
  configurations: { [EMPTY]: '1', '1:2': '2', '1:3': '2' },
  script: [
    ...[...lead('1', '1', EMPTY), ...write('1:1', '1'), ...start('2', '2'), ...promise('1', '2', '2')],
    ...[...adopt('2', '2', EMPTY), ...establish('2', '1', EMPTY), propose('2:1')],
  ],
  violates: 'primary integrity',
}

/** Epoch 3 commits the reconfiguration. The leader of epoch 1 then commits 1:2, although epoch 2 lacks it. */
const laterEpochCommits: Damage = {
  configurations: { [EMPTY]: '123', '1:1': '4' },
  script: [
    ...[...lead('1', '12', EMPTY), ...join('4', '1', '1', EMPTY), propose('1:1'), propose('1:2')],
    ...[...acknowledge('14', '1:2'), ...start('2', '23'), ...lead('3', '124', '1:2'), ...commit('1:2', '4')],
  ],
  violates: 'later epochs contain committed transactions',
}

/** Returns the fault that replaces a guard, by default with one that always holds. */
const fault = (
  name: string,
  [action, guard, breaks]: readonly [string, string, string],
  damage: Damage,
  formula: Formula = truth,
): ReconfigurationFault => {
  const actions = zab.actions.map((each) => ({
    ...each,
    guards: each.guards.map((old) => (each.name === action && old.name === guard ? { name: guard, formula } : old)),
  }))
  return { name, action, breaks, system: { ...zab, actions }, ...damage }
}

const [OLD, NEW] = ['a quorum of the active configuration', 'a quorum of the latest configuration']
const [LAST, ALONE] = ['they are its last configurations', 'only a committed configuration decides alone']
const R1 = 'a configuration commits its successor'
const CONSULTED = 'each reported configuration is consulted or superseded'
const [R2B, R2C] = ['current configurations establish an epoch', 'current configurations commit a proposal']
const SUPERSEDES = 'the step supersedes at most the active configuration'
const IS_COMMITTED = 'the active configuration is committed'

// biome-ignore format: one line per fault
export const reconfigurationFaults: readonly ReconfigurationFault[] = [
  fault('commit uses only the old configuration', ['commit', NEW, R2C], oldVotersCommit),
  fault('commit uses only the new configuration', ['commit', OLD, R1], newVotersCommit),
  fault('discovery uses only the old configuration', ['startEpoch', NEW, CONSULTED], oldVotersStart),
  fault('discovery uses only the new configuration', ['startEpoch', OLD, CONSULTED], newVotersStart),
  fault('establishment uses only the old configuration', ['establish', NEW, R2B], oldVotersEstablish),
  fault('establishment uses only the new configuration', ['establish', OLD, R1], newVotersEstablish),
  fault('leader allows concurrent reconfigurations', ['propose', 'no other reconfiguration is pending', 'one pending reconfiguration'], twoPending),
  fault('commit ignores the pending configuration', ['commit', LAST, SUPERSEDES], oldVotersCommit),
  fault('discovery ignores the pending configuration', ['startEpoch', LAST, CONSULTED], oldVotersStart),
  fault('establishment ignores the pending configuration', ['establish', LAST, SUPERSEDES], oldVotersEstablish),
  fault('commit activates an uncommitted configuration', ['commit', ALONE, IS_COMMITTED], newVotersCommit),
  fault('discovery activates an uncommitted configuration', ['startEpoch', ALONE, IS_COMMITTED], newVotersStart),
  fault('establishment activates an uncommitted configuration', ['establish', ALONE, IS_COMMITTED], newVotersEstablish),
  fault('discovery uses truncated configurations', ['startEpoch', 'both configurations are in the history', IS_COMMITTED], foreignConfigurations),
  fault('commit relies on the commit of a later epoch', ['commit', ALONE, IS_COMMITTED], laterEpochCommits, when(equal(active, latest)).then(committed(version(latest)))),
]
