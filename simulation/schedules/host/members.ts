/** Draws runs of `zab init` and `zab member`, and the faults that accompany them. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import type {
  Colleague,
  Edit,
  HostCommand,
  Interruption,
  MemberCommand,
  MemberTask,
  Moment,
} from '../../host/schedule/schedule.js'
import { EDITS, GENERATED_RUNBOOKS, MOMENTS } from '../../host/schedule/schedule.js'
import { countTo } from '../../world/options.js'
import { between, merged, objects, weighted } from '../combinators.js'
import { type Cast, minorityOf } from './cast.js'
import { all, either, type HostSteps, load, sometimes, stop, syncs, wait, write } from './steps.js'
import { restoreTrouble } from './runbook.js'
import { lastFaults, liveFaults } from './live-faults.js'
import type { Setup } from './setups.js'

/** The members that a schedule expects. A remedy or a lost request can make the actual ones differ. */
interface Plan {
  readonly voters: readonly ServerId[]
  readonly observers: readonly ServerId[]
  /** The highest id that a folder has had. */
  readonly lastId: ServerId
}

/** Makes one or two changes, or replaces three founders one after another. Each change ends before the next begins. */
export const memberChanges = (cast: Cast): HostSteps => {
  const { observers, voters } = cast
  const enabled = new Set([...cast.enabled].filter((name) => name !== 'reconfigure'))
  const castOf = (plan: Plan): Cast => ({
    ...cast,
    enabled,
    servers: countTo(plan.lastId),
    victims: plan.voters.slice(-1),
  })
  const from = (plan: Plan, [next, ...later]: readonly ((plan: Plan) => fc.Arbitrary<MemberCommand>)[]): HostSteps =>
    next === undefined
      ? [restore(cast, plan), lastFaults(castOf(plan))]
      : merged(next(plan), circumstances(plan)).chain((command) => {
          const { colleague } = command
          const after = [command, ...(colleague?.task ? [colleague.task] : [])].reduce(planAfter, plan)
          const members = [...after.voters, ...after.observers]
          const trouble = memberTrouble(castOf(after), command, [...new Set([...plan.voters, ...members])])
          return all([trouble, aftermath(castOf(after), members), from(after, later)])
        })
  const lastId = voters + observers
  const first = { voters: countTo(voters), observers: countTo(lastId).slice(voters), lastId }
  const founders = fc
    .shuffledSubarray([...first.voters], { minLength: Math.min(voters, 3), maxLength: Math.min(voters, 3) })
    .chain((ids) =>
      all(
        from(
          first,
          ids.map((old) => () => replacement(old)),
        ),
      ),
    )
  return weighted(
    [1, founders],
    [3, all(from(first, [memberChange, memberChange]))],
    [6, all(from(first, [memberChange]))],
  )
}

/** Restores the ensemble by the runbook, on the same hosts or with one new host, and sometimes again. */
const restore = ({ enabled }: Cast, { observers, voters }: Plan): HostSteps => {
  const names = GENERATED_RUNBOOKS.filter((name) => enabled.has(name))
  if (names.length === 0) return []
  const plain = objects({ kind: 'operate' }, { runbook: fc.constantFrom(...names), server: fc.constantFrom(...voters) })
  const workstation = merged(
    fc.constantFrom({}, { isMoved: true } as const),
    weighted([1, fc.constant({})], [3, objects({}, { interruptions: interruptionsAfter(...STEPLESS) })]),
  )
  const operation = merged(
    merged(plain, workstation),
    restoreTrouble(enabled, fc.constantFrom(...voters, ...observers)),
  )
  return [operation, sometimes(30, write, operation)]
}

/** Replaces a voter that is live or lost, sometimes under its own name. */
const replacement = (old: ServerId): fc.Arbitrary<MemberCommand> =>
  merged(
    fc.constant({ kind: 'member', action: 'add', old } as const),
    weighted<Partial<MemberCommand>>(
      [4, fc.constant({})],
      [2, fc.constant({ lost: [old] })],
      [2, fc.constantFrom({ lost: [old], host: old }, { host: old })],
    ),
  )

/** Generates any task. Some are mistakes, so that the operator must follow a remedy. */
const anyTask = ({ observers, voters }: Plan): fc.Arbitrary<MemberTask> => {
  const voter = fc.constantFrom(...voters)
  const member = fc.constantFrom(...voters, ...observers, ...observers)
  const addition = fc.constantFrom('add', 'addObserver')
  const named = merged(objects({}, { action: addition, host: member }), fc.constantFrom({}, { slip: 'alias' } as const))
  return weighted<MemberTask>(
    [2, objects({ action: 'add' }, { old: voter })],
    [3, objects({}, { action: addition })],
    [3, objects({ action: 'remove' }, { old: member })],
    [1, objects({}, { action: addition, old: member })],
    [1, named],
    [1, objects({ action: 'add' }, { old: voter, host: voter })],
    [
      1,
      merged(objects({ slip: 'typo' }, { action: addition }), fc.oneof(fc.constant({}), objects({}, { old: voter }))),
    ],
  )
}

/** Generates any change. Some meet lost voters. */
const memberChange = (plan: Plan): fc.Arbitrary<MemberCommand> => {
  const { voters } = plan
  const plain = merged(fc.constant({ kind: 'member' } as const), anyTask(plan))
  const most = Math.max(1, minorityOf(voters.length))
  const lost = objects({}, { lost: fc.shuffledSubarray([...voters], { minLength: 1, maxLength: most }) })
  return weighted([3, fc.constantFrom(...voters).chain(replacement)], [5, plain], [2, merged(plain, lost)])
}

/** Generates an interruption. A command has about five effects per file, and a delay leaves a request in flight. */
const interruptionAfter = (...moments: readonly Moment[]): fc.Arbitrary<Interruption> =>
  fc.constantFrom(...moments).chain((after): fc.Arbitrary<Interruption> => {
    if (after === 'exit') return fc.constant({ after, isPowerCut: true })
    const delay = weighted<Partial<Interruption>>(
      [1, fc.constant({})],
      [1, objects({}, { ms: fc.oneof(between(1, 10), between(1, 1500)) })],
      [3, objects({}, { effects: fc.oneof(between(1, 15), between(1, 60), between(1, 150)) })],
    )
    return merged(merged(fc.constant({ after }), delay), fc.constantFrom({}, { isPowerCut: true } as const))
  })

const interruptionsAfter = (...moments: readonly Moment[]) =>
  fc.array(interruptionAfter(...moments), { minLength: 1, maxLength: 3 })

/** The moments of a command that has no steps. */
const STEPLESS: readonly Moment[] = ['start', 'start', 'start', 'exit']

/** Interrupts the `zab init` of most generated ensembles. */
export const withInitInterruptions = (setup: Setup): fc.Arbitrary<Setup> =>
  setup.isGenerated
    ? weighted([1, fc.constant(setup)], [3, objects(setup, { initInterruptions: interruptionsAfter(...STEPLESS) })])
    : fc.constant(setup)

const delaysAndInterruptions = merged(
  fc.constantFrom({}, { installMs: 700 }, { installMs: 4000 }),
  weighted([1, fc.constant({})], [3, objects({}, { interruptions: interruptionsAfter('start', ...MOMENTS) })]),
)

/** Renews the certificates or refreshes the folders. */
const upkeep: fc.Arbitrary<MemberTask> = objects(
  {},
  { action: fc.constantFrom('renew', 'renew', 'refresh'), interruptions: interruptionsAfter(...STEPLESS) },
)

/** Generates a second operator. Most start at once, so that two commands draw ids and send requests together. */
const colleagues = (plan: Plan): fc.Arbitrary<Colleague> =>
  merged(
    weighted<Colleague>(
      [1, fc.constant({})],
      [1, objects({}, { task: upkeep })],
      [4, objects({}, { task: merged(anyTask(plan), delaysAndInterruptions) })],
    ),
    merged(
      fc.constantFrom({}, { hasCopy: true } as const),
      weighted([3, fc.constant({})], [2, objects({}, { after: fc.constantFrom(...MOMENTS) })]),
    ),
  )

/** Generates up to six edits, half of the time. Several often meet in one folder, because an ensemble has few. */
const editsBefore = ({ observers, voters }: Plan): fc.Arbitrary<Pick<MemberCommand, 'edits'>> => {
  const edit: fc.Arbitrary<Edit> = merged(
    objects({}, { kind: fc.constantFrom(...EDITS), server: fc.constantFrom(...voters, ...observers) }),
    weighted([2, fc.constant({})], [1, fc.constant({ isDiscarded: true } as const)]),
  )
  return weighted([1, fc.constant({})], [1, objects({}, { edits: fc.array(edit, { minLength: 1, maxLength: 6 }) })])
}

const circumstances = (plan: Plan): fc.Arbitrary<Omit<MemberCommand, 'action' | 'kind'>> =>
  merged(
    merged(merged(delaysAndInterruptions, editsBefore(plan)), fc.constantFrom({}, { keepsOld: true } as const)),
    weighted([3, fc.constant({})], [2, objects({}, { colleague: colleagues(plan) })]),
  )

/** Returns the members that a task should leave. A removal that would leave fewer than three voters adds one. */
const planAfter = (plan: Plan, { action, host, interruptions = [], old, slip }: MemberTask): Plan => {
  if (action === 'renew' || action === 'refresh') return plan
  const [voters, observers] = [plan.voters.filter((id) => id !== old), plan.observers.filter((id) => id !== old)]
  const isVoter = old === undefined ? action === 'add' : plan.voters.includes(old)
  const isAdded = action === 'remove' ? isVoter && voters.length < 3 : host === undefined || old !== undefined
  if (!isAdded) return { ...plan, voters, observers }
  const unused = interruptions.filter(({ after, effects, ms }) => after === 'issue' && (effects ?? ms) === undefined)
  const lastId = plan.lastId + 1 + unused.length + Number(slip === 'typo')
  return isVoter
    ? { voters: [...voters, lastId], observers, lastId }
    : { voters, observers: [...observers, lastId], lastId }
}

/** Runs the command beside a writer. Faults strike at its steps, and the old member may leave or return. */
const memberTrouble = (cast: Cast, command: MemberCommand, involved: readonly ServerId[]): HostSteps => {
  const { syncLimit, tickMs } = cast
  const anyOne = fc.constantFrom(...involved)
  const old = command.old === undefined ? anyOne : fc.constant(command.old)
  const stopOne = (server: fc.Arbitrary<ServerId>): HostSteps => server.chain((id) => all(stop(cast, [id])))
  const startAll: HostCommand = { kind: 'start', group: involved }
  const fault = either(
    { kind: 'killLeader' },
    { kind: 'isolateLeader', count: 1 },
    stopOne(old),
    stopOne(anyOne),
    startAll,
    objects({ kind: 'pause' }, { server: anyOne, ms: fc.constantFrom(2 * tickMs, 12_000) }),
    objects({ kind: 'failFile', part: 'zoo.cfg' }, { server: anyOne }),
    objects({ kind: 'replaceData' }, { server: anyOne }),
    ...[1, 2, 3].map(() => either([], ...liveFaults(cast))),
  )
  const strike = (...moments: readonly Moment[]): HostSteps => [
    objects({ kind: 'awaitMoment' }, { moment: fc.constantFrom(...moments) }),
    [
      sometimes(30, syncs),
      sometimes(50, wait(1, 3, 10, 400)),
      fault,
      load,
      wait(10, tickMs, (syncLimit + 2) * tickMs, 8000),
    ],
    sometimes(60, { kind: 'heal' }, startAll),
  ]
  /** The leader still counts a server that has just frozen, or that only the workstations cannot reach. */
  const silent = fc.oneof(old, old, anyOne)
  const start = weighted(
    [3, all([sometimes(35, either(stopOne(old), stopOne(old), stopOne(anyOne), fault)), load, command])],
    [
      1,
      all([
        load,
        either(objects(command, { hidden: silent }), [
          objects({ kind: 'pause', ms: 12_000 }, { server: silent }),
          command,
        ]),
      ]),
    ],
  )
  return [
    start,
    command.action === 'remove' ? [] : sometimes(60, strike('start', 'issue', 'Enlist', 'Await')),
    sometimes(80, strike('Promote', 'Remove', 'Remove')),
    // Otherwise the faults end at once.
    [sometimes(50, { kind: 'awaitMoment', moment: 'Done' }), { kind: 'settle' }],
  ]
}

/**
 * Uses the folders, and wipes or reinstalls a member, sometimes while all servers restart. A removed host that was kept
 * boots with them.
 */
const aftermath = (cast: Cast, members: readonly ServerId[]): HostSteps => {
  const edits = editsBefore({ voters: members, observers: [], lastId: 0 })
  const wipe = objects({ kind: 'replaceData' }, { server: fc.constantFrom(...members) })
  return [
    sometimes(25, merged(merged(fc.constant({ kind: 'member' } as const), upkeep), edits), { kind: 'settle' }),
    sometimes(40, { kind: 'installElsewhere' }),
    sometimes(
      60,
      [
        sometimes(50, stop(cast, cast.servers)),
        either(wipe, merged(wipe, fc.constant({ isReinstalled: true } as const))),
      ],
      [{ kind: 'start', group: cast.servers }, { kind: 'check' }, write],
    ),
  ]
}
