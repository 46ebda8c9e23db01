/**
 * Finds the functions of the core that perform each action of spec/zab.ts, by watching simulated runs.
 *
 * The refinement check turns a step of the core into actions. A handler has the same shape as a step, so the same mapping
 * applies to each call of one. A handler *performs* an action if its call has that action, and no call within it has.
 */
import { patchCore } from '../../../simulation/bugs/fault.js'
import { makeCheckedWorld } from '../../../simulation/checks/checked-world.js'
import type { Schedule } from '../../../simulation/checks/schedule.js'
import { completeWrite, emptyDisk, issueWrite } from '../../../simulation/refinement/disk.js'
import { actionNames, functionOf } from '../../../simulation/refinement/mapping.js'
import type { Observation } from '../../../simulation/refinement/observation.js'
import { contextOfStep, observeMessage, observeStep } from '../../../simulation/refinement/observe.js'
import { append, crash, heal, isolate, reset, restart } from '../../../simulation/schedules/episodes.js'
import type { Command } from '../../../simulation/world/command.js'
import type { PlainOptions } from '../../../simulation/world/options.js'
import type { Effect } from '../../../src/core/effect.js'
import { committedZxid, lastZxid } from '../../../src/core/history.js'
import type { Peer, Step } from '../../../src/core/peer.js'
import * as Zxids from '../../../src/core/zxid.js'
import { markdownTable } from '../../../src/text/tables.js'
import type { CoreFunction, Tracer } from './traced-core.js'
import { tracedStep } from './traced-core.js'

export interface Performance {
  readonly action: string
  readonly performer: CoreFunction
  readonly caller: CoreFunction | undefined
}

/** The functions of spec/zab.ts, in their order. */
const ACTIONS: readonly string[] = actionNames.flatMap((name) => (name === 'propose' ? [name, 'logProposal'] : name))

const OPTIONS: PlainOptions = { seed: 1, voters: 3, observers: 1, clients: 1 }

const wait = (ms: number): Command => ({ kind: 'advance', ms })

/** Together, these runs have DIFF, TRUNC, SNAP, an observer, a lost disk and a reconfiguration. Server 3 leads first. */
const SCHEDULES: readonly Schedule[] = [
  {
    options: OPTIONS,
    commands: [
      ...[wait(1000), { kind: 'move', client: 0, server: 3 } as const, wait(500)],
      // Server 1 misses a write, and server 3 logs one alone.
      ...[crash(1), append(0), wait(100), isolate(3), append(0), wait(15), crash(3, 'none')],
      ...[reset(3, 2), reset(3, 4), heal, restart(1), wait(2000), restart(3), wait(2000)],
      ...[{ kind: 'replaceDisk', server: 1 } as const, wait(3000)],
    ],
  },
  {
    options: { ...OPTIONS, reconfiguration: true },
    commands: [wait(1000), { kind: 'reconfigure', client: 0, voters: [4], observers: [] }, wait(1000)],
  },
]

/** Runs the schedules, and returns each call that has performed an action. Throws on a violation. */
export const performancesIn = (read: (file: string) => string): readonly Performance[] => {
  const performances: Performance[] = []
  /** The handlers that are running, each with the actions of the calls within it. */
  const stack: { readonly handler: CoreFunction; readonly inner: Set<string> }[] = []
  const tracer: Tracer = (callee, parameters, call) => {
    const before = parameters.find(isPeer)
    // step.ts only builds outcomes for the handlers.
    if (before === undefined || callee.file === 'src/core/step.ts') return call()
    const inner = new Set<string>()
    stack.push({ handler: callee, inner })
    const result = call()
    stack.pop()
    const outer = stack.at(-1)
    const actions = isStep(result) ? observeCall(before, result).flatMap((seen) => functionOf(seen) ?? []) : []
    for (const action of new Set(actions).difference(inner))
      performances.push({ action, performer: callee, caller: outer?.handler })
    for (const action of [...actions, ...inner]) outer?.inner.add(action)
    return result
  }
  const { program } = patchCore(tracedStep(read, tracer))
  for (const { options, commands } of SCHEDULES) {
    const world = makeCheckedWorld(options, program)
    for (const command of commands) world.run(command)
    const violation = world.violation()
    if (violation !== undefined) throw new Error(`a run for the table of actions has failed: ${violation.what}`)
  }
  return performances
}

const isPeer = (value: unknown): value is Peer<unknown> =>
  typeof value === 'object' && value !== null && 'role' in value && 'history' in value

const isStep = (value: unknown): value is Step<unknown> =>
  typeof value === 'object' && value !== null && 'effects' in value

/** Returns what the refinement check would observe for the call, once its writes are durable. */
const observeCall = (before: Peer<unknown>, { state, effects }: Step<unknown>): readonly Observation[] => {
  const isOwn = ({ kind }: Observation): boolean => {
    // A proposal needs more than the leader's append, and a delivery of nothing new is no step.
    if (kind === 'Proposed') return effects.some((effect) => effect.kind === 'Proposed')
    return kind !== 'Delivered' || !Zxids.equals(committedZxid(before.history), committedZxid(state.history))
  }
  return [...observeStep(before, state).filter(isOwn), ...effects.flatMap((each) => observeEffect(before, state, each))]
}

const observeEffect = (
  before: Peer<unknown>,
  after: Peer<unknown>,
  effect: Effect<unknown>,
): readonly Observation[] => {
  const context = contextOfStep(before, after)
  if (effect.kind === 'Send') return observeMessage(effect.to, context.epoch, effect.message)
  if (effect.kind !== 'Persist') return []
  const write = { ...context, durable: effect.durable }
  const isRepair = before.incomplete !== undefined && before.incomplete.firstStartEpoch === undefined
  if (isRepair && write.durable.kind === 'CurrentEpoch')
    return [{ kind: 'Repaired', epoch: context.epoch, zxid: lastZxid(after.history) }]
  const issued = issueWrite({ disk: emptyDisk, writes: [] }, write)
  // The flush is the work of the disk.
  return [...issued.observations, ...completeWrite(after.self, issued, write).observations].filter(
    ({ kind }) => kind !== 'Flushed',
  )
}

/** Returns the table for spec/README.md, with one row per action and function. */
export const renderActions = (performances: readonly Performance[]): string =>
  markdownTable(
    ['Action', 'Performed by', 'In the file', 'Called by'],
    ACTIONS.flatMap((action) => {
      const link = `[${action}](zab.ts#${action})`
      const own = performances.filter((each) => each.action === action)
      const performers = distinct(own.map(({ performer }) => performer))
      if (performers.length === 0) return [[link, 'the host', '', '']]
      return performers.map((performer) => {
        const callers = own.flatMap((each) => (each.performer.name === performer.name ? (each.caller ?? []) : []))
        return [
          link,
          linkTo(performer),
          performer.file.replace('src/core/', ''),
          distinct(callers).map(linkTo).join(', '),
        ]
      })
    }),
  )

const linkTo = ({ file, name }: CoreFunction): string => `[${name}](../${file}#${name})`

/** Sorts by name, so that the timing of the run does not change the table. */
const distinct = (functions: readonly CoreFunction[]): readonly CoreFunction[] =>
  [...new Map(functions.map((each) => [linkTo(each), each])).values()].toSorted((one, other) =>
    one.name.localeCompare(other.name, 'en'),
  )
