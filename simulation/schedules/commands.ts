/** Arbitraries for client requests and for single simulator commands. */
import * as fc from 'fast-check'
import type { ClientAction, Command } from '../world/command.js'
import type { FaultName } from '../world/faults.js'
import { merged, objects, weighted } from './combinators.js'
import type { Shape } from './faults.js'
import { faults, targetsOf } from './faults.js'

/** Requests use only a few paths, so that they conflict. */
export const PATHS = ['/a', '/b', '/a/c', '/b/c'] as const

const path = fc.constantFrom(...PATHS)
const value = fc.nat(999)
const watch = fc.constantFrom<{ readonly watch?: true }>({}, {}, { watch: true })
const depth = fc.constantFrom<{ readonly recursive?: true }>({}, { recursive: true })

const rareAction = weighted<ClientAction>(
  [3, objects({}, { op: fc.constantFrom('createContainer', 'createMortal', 'setQuota'), path, value })],
  [3, objects({}, { op: fc.constantFrom('setACL', 'getACL', 'getEphemerals'), path })],
  [3, objects({}, { op: fc.constantFrom('getChildren2', 'getAllChildrenNumber', 'survey'), path })],
  [3, merged(objects({}, { op: fc.constantFrom('addWatch', 'checkWatch', 'removeWatch'), path }), depth)],
  [1, objects({ op: 'auth' }, { value: fc.nat(2) })],
  [1, fc.constant({ op: 'whoAmI' })],
)

/** Generates every type of client request. More than half of the requests are writes. */
export const action = weighted<ClientAction>(
  [16, objects({}, { op: fc.constantFrom('create', 'setData'), path, value })],
  [12, objects({}, { op: fc.constantFrom('createEphemeral', 'createSequential', 'multi'), path, value })],
  [4, objects({ op: 'setDataIf' }, { path, value, version: fc.nat(2) })],
  [4, objects({ op: 'delete' }, { path })],
  [16, merged(objects({}, { op: fc.constantFrom('getData', 'getData', 'getData', 'exists'), path }), watch)],
  [4, merged(objects({ op: 'getChildren' }, { path: fc.constantFrom('/', ...PATHS) }), watch)],
  [4, fc.constant({ op: 'sync' })],
  [1, fc.constant({ op: 'closeSession' })],
  [3, rareAction],
)

/** The relative frequency of each enabled fault. */
type FaultWeights = readonly (readonly [fault: FaultName, weight: number])[]

/** The proportions of the commands in a schedule. */
export interface Mix {
  readonly faults: FaultWeights
  /** The percentage of commands that are faults. */
  readonly faultPercent: number
  /** The multiplier for waits. Longer waits exercise session expiry and idle servers. */
  readonly pace: number
}

/** Generates one of the faults. At least one weight must be positive. */
export const fault = (shape: Shape, weights: FaultWeights): fc.Arbitrary<Command> => {
  const targets = targetsOf(shape)
  return weighted(...weights.map(([name, weight]) => [weight, faults[name](targets)] as const))
}

/** Generates a request, a wait, a fault or a repair. */
export const command = (shape: Shape, mix: Mix): fc.Arbitrary<Command> => {
  const { server, client } = targetsOf(shape)
  const ms = fc.constantFrom(...[1, 3, 10, 30, 100, 300, 1000, 3000].map((each) => each * mix.pace))
  const ordinary = weighted<Command>(
    [16, objects({ kind: 'request' }, { client, action })],
    [10, objects({ kind: 'advance' }, { ms })],
    [3, objects({ kind: 'restart' }, { server })],
    [2, fc.constant({ kind: 'heal' })],
    [1, objects({ kind: 'repair' }, { server })],
  )
  return mix.faults.length === 0
    ? ordinary
    : weighted([100 - mix.faultPercent, ordinary], [mix.faultPercent, fault(shape, mix.faults)])
}

/**
 * Swarm testing: enables a random subset of the allowed faults, each at a random rate. Enabling all faults in every run
 * would hide bugs that need one fault to be frequent or another to be absent. If reconfiguration is allowed, it is
 * always enabled and frequent, because otherwise few runs would reconfigure twice.
 */
export const swarm = (allowed: readonly FaultName[]): fc.Arbitrary<Mix> => {
  const weightOf = (name: FaultName): fc.Arbitrary<number> =>
    // A weight of 0 disables the fault, which happens in half of the runs.
    name === 'reconfigure' ? fc.constantFrom(8, 16, 32) : fc.constantFrom(0, 0, 0, 0, 1, 2, 4, 8)
  return fc.record({
    faults: fc
      .tuple(...allowed.map((name) => weightOf(name).map((weight) => [name, weight] as const)))
      .map((all) => all.filter(([, weight]) => weight > 0))
      .filter((enabled) => enabled.length > 0 || allowed.length === 0),
    faultPercent: fc.constantFrom(5, 15, 30, 40),
    pace: fc.constantFrom(1, 1, 1, 4),
  })
}
