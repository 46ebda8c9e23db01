/**
 * Runs `zab member` on whole servers, and shows each check of its promises a bug.
 *
 * @module-tag gate
 */
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { Procedure } from '../../../simulation/host/operator/member-operator.js'
import { runHostSchedule } from '../../../simulation/host/run.js'
import type { HostCommand, HostSchedule, MemberCommand } from '../../../simulation/host/schedule/schedule.js'
import { MOMENTS } from '../../../simulation/host/schedule/schedule.js'
import { changeMembers, type Workstation } from '../../../simulation/host/operator/member-loop.js'
import { liveEnsembleOf } from '../../../src/operator/members/live-ensemble.js'
import { newcomerOf } from '../../../src/operator/members/next-step.js'
import { check, start, stop, wait, write } from './commands.js'

const settle = { kind: 'settle' } as const
const unwritable = { kind: 'failFile', server: 1, part: 'zoo.cfg' } as const
const member = (action: MemberCommand['action'], rest: Partial<MemberCommand> = {}): MemberCommand => ({
  kind: 'member',
  action,
  ...rest,
})

/** The checks inside the servers take most of the time, and the campaigns run them. */
const run = (commands: readonly HostCommand[], setup: Partial<HostSchedule> = {}, procedure?: Procedure) => {
  const base = { level: 'host', seed: 1, voters: 3, observers: 0, joiners: 4, isGenerated: true, settings: [] } as const
  return runHostSchedule(
    { ...base, commands, ...setup },
    undefined,
    'outside',
    procedure && { changeMembers: procedure },
  )
}

/** Returns the violation or `held`, followed by the codes of the refusals. */
const outcomeOf = async (commands: readonly HostCommand[], setup?: Partial<HostSchedule>) => {
  const { reached, report, violation } = await run(commands, setup)
  expect(report.commands.filter((text) => text.endsWith('(no effect)'))).toEqual([])
  return [violation ?? 'held', ...[...reached].flatMap((name) => /refuses with (.*)/.exec(name)?.[1] ?? [])]
}

describe('the operator of zab member', () => {
  it('replaces all founders, and a wiped disk, a reinstallation and a removed host do no harm', async () => {
    const commands: readonly HostCommand[] = [
      ...[write, member('add', { old: 1, lost: [1], keepsOld: true }), settle],
      ...[member('add', { old: 3, keepsOld: true }), write, settle],
      ...[member('add', { old: 2, lost: [2], host: 2 }), settle, write],
      ...[{ kind: 'replaceData', server: 4 } as const, start(4), check],
      ...[stop(1, 3, 4, 5, 6), { kind: 'replaceData', server: 5, isReinstalled: true } as const],
    ]
    expect(await outcomeOf(commands)).toEqual(['held'])
  })

  it('finishes a replacement that is interrupted at every moment', async () => {
    const interruptions = MOMENTS.map((after) => ({ after }))
    const { reached, violation } = await run([member('add', { old: 3, interruptions })])
    expect(violation).toBeUndefined()
    expect(MOMENTS.filter((moment) => !reached.has(`zab member is interrupted after ${moment}`))).toEqual([])
  })

  it('finishes an addition whose interrupted request commits while the repeated command runs', async () => {
    const commands: readonly HostCommand[] = [
      member('add', { interruptions: [{ after: 'Enlist', ms: 1 }] }),
      { kind: 'awaitMoment', moment: 'Enlist' },
      ...[1, 2].map((server) => ({ kind: 'pause', server, ms: 800 }) as const),
    ]
    // The seed decides which server delays the request, and when the operator repeats the command.
    for (const seed of [1, 4, 5]) expect(await outcomeOf(commands, { seed })).toEqual(['held'])
  })

  it('succeeds only when a voter with a slow disk has written its zoo.cfg', async () => {
    const slow = { kind: 'slowDisk', server: 1, factor: 4000 } as const
    const commands = [
      member('remove', { old: 4 }),
      { kind: 'awaitMoment', moment: 'Remove' } as const,
      slow,
      wait(3000),
    ]
    expect(await outcomeOf(commands, { observers: 1 })).toEqual(['held'])
  })

  it('reinstalls an observer that was down while all voters were replaced', async () => {
    const replacements = [1, 2, 3].flatMap((old) => [member('add', { old }), wait(20_000)])
    expect(await outcomeOf([stop(4), ...replacements], { observers: 1 })).toEqual(['held'])
  })

  it.each<[string, readonly HostCommand[], Partial<HostSchedule>]>([
    ['too-few-voters', [member('remove', { old: 1 })], {}],
    ['voter-down', [stop(1), member('addObserver'), wait(10_000)], {}],
    ['voter-down', [member('add', { old: 1, lost: [1, 2] })], { voters: 5 }],
    ['other-role', [member('addObserver', { old: 1 })], {}],
    ['not-member', [member('add', { old: 4 })], {}],
    ['name-in-use', [member('add', { old: 1, host: 1 })], {}],
    ['already-member', [member('addObserver', { host: 1 })], {}],
    ['no-leader', [stop(1, 2), member('addObserver'), wait(10_000)], {}],
    ['unrecorded', [unwritable, member('add'), wait(65_000)], {}],
    ['sole-voter', [member('add')], { voters: 1 }],
  ])('follows the remedy of %s', async (code, commands, setup) => {
    expect(await outcomeOf(commands, setup)).toEqual(['held', code])
  })
})

/** Runs the production loop on a changed workstation. */
const using =
  (change: (workstation: Workstation) => Partial<Workstation>): Procedure =>
  (wanted, workstation) =>
    changeMembers(wanted, { ...workstation, ...change(workstation) })

const liveAt = async ({ survey }: Workstation) => liveEnsembleOf(await survey()) ?? expect.fail('no leader')

const removesDespiteRefusal: Procedure = async (change, workstation) => {
  const result = await changeMembers(change, workstation)
  if (isLeft(result) && change.kind === 'Remove')
    await workstation.request(await liveAt(workstation), { leaving: change.id })
  return result
}

const enlistsAgain: Procedure = async (change, workstation) => {
  const live = await liveAt(workstation)
  const newcomer = newcomerOf(change, live)
  if (newcomer !== undefined) await workstation.request(live, { joining: { ...newcomer, role: 'observer' } })
  return changeMembers(change, workstation)
}

const issuesFirst: Procedure = async (change, workstation) => {
  await workstation.issue(await liveAt(workstation), undefined)
  return changeMembers(change, workstation)
}

const omitsPromotion: Procedure = (change, workstation) =>
  changeMembers(change.kind === 'Add' ? { ...change, role: 'observer' } : change, workstation)

const skipsRefresh = using(() => ({ refresh: async () => {} }))
const sendsNothing = using(() => ({ request: async () => right(undefined) }))
const ignoresLines = using(({ survey }) => ({
  survey: async () => (await survey()).map((report) => ({ ...report, linesProblem: undefined })),
}))

describe('the checks of zab member', () => {
  const repeated = [member('add', { interruptions: [{ after: 'Done' }] })]

  it.each<[string, string, Procedure, readonly HostCommand[], Partial<HostSchedule>?]>([
    ['ZAB-MEMBER', 'leaves two voters', removesDespiteRefusal, [member('remove', { old: 1 })]],
    [
      'ZAB-MEMBER',
      'removes a ready voter while another is down',
      removesDespiteRefusal,
      [member('remove', { old: 1, lost: [2] })],
      { voters: 5 },
    ],
    ['ZAB-MEMBER', 'demotes the new voter when it is repeated', enlistsAgain, repeated],
    ['ZAB-MEMBER', 'issues a second folder when it is repeated', issuesFirst, repeated],
    ['ZAB-MEMBER', 'issues a folder before it refuses', issuesFirst, [member('addObserver', { old: 1 })]],
    ['ZAB-MEMBER', 'omits the promotion', omitsPromotion, [member('add')]],
    ['ZAB-MEMBER', 'refreshes no folder', skipsRefresh, [member('add')]],
    [
      'ZAB-MEMBER',
      'succeeds although a voter cannot write its zoo.cfg',
      ignoresLines,
      [unwritable, member('add'), wait(15_000)],
    ],
    ['NO-RECOVERY', 'never finishes', sendsNothing, [member('add')]],
  ])('report %s only if the command %s', async (clause, _, procedure, commands, setup) => {
    const verdictOf = async (used?: Procedure) => (await run(commands, setup, used)).violation
    expect([(await verdictOf(procedure))?.clause, await verdictOf()]).toEqual([clause, undefined])
  })
})
