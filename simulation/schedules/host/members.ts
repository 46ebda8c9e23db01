/** Draws runs of `zab member`, and the faults that accompany them. */
import fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import { type HostCommand, type MemberCommand, type Moment, MOMENTS } from '../../host/schedule/schedule.js'
import { between, merged, objects, weighted } from '../combinators.js'
import { type Cast, countTo, minorityOf } from './cast.js'
import { all, either, type HostSteps, load, sometimes, stop, syncs, wait, write } from './steps.js'
import { lastFaults, liveFaults } from './live-faults.js'

/** The members that a schedule expects. A remedy or a lost request can make the actual ones differ. */
interface Plan {
  readonly voters: readonly ServerId[]
  readonly observers: readonly ServerId[]
  /** The highest id that a folder has had. */
  readonly lastId: ServerId
}

/** Makes two changes, or replaces three founders one after another. Each change ends before the next begins. */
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
      ? lastFaults(castOf(plan))
      : merged(next(plan), memberHabits).chain((command) => {
          const after = planAfter(plan, command)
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
  return weighted([1, founders], [3, all(from(first, [memberChange, memberChange]))])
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

/** Generates any change. Some are mistakes, or meet lost voters, so that the operator must follow a remedy. */
const memberChange = ({ observers, voters }: Plan): fc.Arbitrary<MemberCommand> => {
  const voter = fc.constantFrom(...voters)
  const member = fc.constantFrom(...voters, ...observers, ...observers)
  const addition = fc.constantFrom('add', 'addObserver')
  const plain = weighted<MemberCommand>(
    [2, objects({ kind: 'member', action: 'add' }, { old: voter })],
    [3, objects({ kind: 'member' }, { action: addition })],
    [3, objects({ kind: 'member', action: 'remove' }, { old: member })],
    [1, objects({ kind: 'member' }, { action: addition, old: member })],
    [1, objects({ kind: 'member' }, { action: addition, host: member })],
  )
  const most = Math.max(1, minorityOf(voters.length))
  const lost = objects({}, { lost: fc.shuffledSubarray([...voters], { minLength: 1, maxLength: most }) })
  return weighted([3, voter.chain(replacement)], [4, plain], [2, merged(plain, lost)])
}

/** A short delay leaves a request in flight. */
const interruption = merged(
  objects({}, { after: fc.constantFrom(...MOMENTS) }),
  fc.oneof(fc.constant({}), objects({}, { ms: fc.oneof(between(1, 10), between(1, 1500)) })),
)

const memberHabits: fc.Arbitrary<Pick<MemberCommand, 'installMs' | 'interruptions' | 'keepsOld'>> = merged(
  fc.constantFrom({}, { installMs: 700 }, { installMs: 4000 }),
  merged(
    fc.constantFrom({}, { keepsOld: true } as const),
    weighted(
      [1, fc.constant({})],
      [3, objects({}, { interruptions: fc.array(interruption, { minLength: 1, maxLength: 3 }) })],
    ),
  ),
)

const planAfter = (plan: Plan, { action, host, interruptions = [], old }: MemberCommand): Plan => {
  const [voters, observers] = [plan.voters.filter((id) => id !== old), plan.observers.filter((id) => id !== old)]
  const isVoter = old === undefined ? action === 'add' : plan.voters.includes(old)
  const isAdded = action === 'remove' ? isVoter && voters.length < 3 : host === undefined || host === old
  if (!isAdded) return { ...plan, voters, observers }
  const lastId = plan.lastId + 1 + interruptions.filter(({ after, ms }) => after === 'issue' && ms === undefined).length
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
  return [
    [sometimes(35, either(stopOne(old), stopOne(old), stopOne(anyOne), fault)), load, command],
    command.action === 'remove' ? [] : sometimes(60, strike('start', 'issue', 'Enlist', 'Await')),
    sometimes(80, strike('Promote', 'Remove', 'Remove')),
    // Otherwise the faults end at once.
    [sometimes(50, { kind: 'awaitMoment', moment: 'Done' }), { kind: 'settle' }],
  ]
}

/** Wipes or reinstalls a member, sometimes while all servers restart. A removed host that was kept boots with them. */
const aftermath = (cast: Cast, members: readonly ServerId[]): HostSteps => {
  const wipe = objects({ kind: 'replaceData' }, { server: fc.constantFrom(...members) })
  return sometimes(
    60,
    [
      sometimes(50, stop(cast, cast.servers)),
      either(wipe, merged(wipe, fc.constant({ isReinstalled: true } as const))),
    ],
    [{ kind: 'start', group: cast.servers }, { kind: 'check' }, write],
  )
}
