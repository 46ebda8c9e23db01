/**
 * Runs `zab init` and `zab member` on whole servers, and shows each check of their promises a bug.
 *
 * @module-tag gate
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { editingInput } from '../../../simulation/bugs/workstation-catalogue.js'
import { editingRequests } from '../../../simulation/host/clients/requests.js'
import { hostNameOf, memberAt, PORTS } from '../../../simulation/host/ensemble/installation.js'
import type { Procedures } from '../../../simulation/host/operator/procedures.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { Edit, HostCommand, HostSchedule, MemberCommand } from '../../../simulation/host/schedule/schedule.js'
import { EDITS, MOMENTS } from '../../../simulation/host/schedule/schedule.js'
import { issueApplication, issueServer, refreshFolders } from '../../../src/operator/folders/commands.js'
import { changeMembers, type MemberHost } from '../../../src/operator/members/change-members.js'
import { liveEnsembleOf } from '../../../src/operator/members/live-ensemble.js'
import { type Addition, type Change, newcomerOf, removedBy } from '../../../src/operator/members/next-step.js'
import { type MemberRequest, sendRequest } from '../../../src/operator/members/request.js'
import { askForReports } from '../../../src/operator/survey/access.js'
import { check, start, stop, wait, write } from './commands.js'
import { FROM_OUTSIDE } from './selections.js'

const settle = { kind: 'settle' } as const
const unwritable = { kind: 'failFile', server: 1, part: 'zoo.cfg' } as const
const member = (action: MemberCommand['action'], rest: Partial<MemberCommand> = {}): MemberCommand => ({
  kind: 'member',
  action,
  ...rest,
})

/** The checks inside the servers take most of the time, and the campaigns run them. */
const run = (commands: readonly HostCommand[], setup: Partial<HostSchedule> = {}, procedures?: Partial<Procedures>) => {
  const base = { level: 'host', seed: 1, voters: 3, observers: 0, joiners: 4, isGenerated: true, settings: [] } as const
  return runHostSchedule({ ...base, commands, ...setup }, undefined, FROM_OUTSIDE, procedures)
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

  it('makes every kind of edit, and keeps or discards those that stop a command', async () => {
    const kept = EDITS.map((kind) => ({ kind, server: 2 }))
    const discarded = EDITS.map((kind) => ({ kind, server: 1, isDiscarded: true }) as const).slice(0, -1)
    const { reached, violation } = await run([
      member('refresh', { edits: kept }),
      settle,
      member('renew', { edits: discarded }),
    ])
    expect(violation).toBeUndefined()
    expect(reached.has('an edit of a folder stops a command')).toBe(true)
  })

  it('finishes a replacement that is interrupted at every moment', async () => {
    const interruptions = MOMENTS.map((after) => ({ after }))
    const { reached, violation } = await run([member('add', { old: 3, interruptions })])
    expect(violation).toBeUndefined()
    expect(MOMENTS.filter((moment) => !reached.has(`a command is interrupted after ${moment}`))).toEqual([])
  })

  it("leaves a connection after a power cut, which counts against no other address's limit", async () => {
    const commands = [member('add', { interruptions: [{ after: 'Promote', isPowerCut: true }] })]
    const setup = { level: 'host', seed: 1_801_562_332, voters: 3, observers: 0, joiners: 13, settings: [] } as const
    expect((await runHostSchedule({ ...setup, isGenerated: true, commands })).violation).toBeUndefined()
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

  it.each([
    ['the same directory', {}],
    ['a copy of the directory', { hasCopy: true }],
  ] as const)('adds two observers at once, with a colleague in %s', async (name, place) => {
    const colleague = { ...place, task: { action: 'addObserver' } } as const
    const { reached, violation } = await run([
      member('addObserver', { colleague }),
      settle,
      { kind: 'installElsewhere' },
    ])
    expect([violation, reached.has(`a colleague works in ${name}`)]).toEqual([undefined, true])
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

  it('gives a new server the timeouts of the voters, and then promotes it', async () => {
    const timeouts = { tickTimeMs: 1000, initLimit: 10, syncLimit: 5 }
    const edits = [1, 2, 3].map((server) => ({ kind: 'setTimeouts', server, timeouts }) as const)
    const { reached, report, violation } = await run([stop(1, 2, 3), ...edits, settle, member('add')])
    expect([violation, reached.has('zab member refuses with other-settings')]).toEqual([undefined, true])
    expect(report.commands.filter((text) => text.endsWith('(no effect)'))).toEqual([])
    // If the remedy fails, the operator removes the new server, which violates no check.
    expect([reached.has('a command reaches Promote'), reached.has('a command reaches Remove')]).toEqual([true, false])
  })

  it.each<[string, readonly HostCommand[], Partial<HostSchedule>]>([
    ['too-few-voters', [member('remove', { old: 1 })], {}],
    ['voter-down', [stop(1), member('addObserver'), wait(10_000)], {}],
    ['voter-down', [member('add', { old: 1, lost: [1, 2] })], { voters: 5 }],
    ['other-role', [member('addObserver', { old: 1 })], {}],
    ['unknown-server', [member('add', { old: 4 })], {}],
    ['name-in-use', [member('add', { old: 1, host: 1 })], {}],
    ['already-member', [member('addObserver', { host: 1 })], {}],
    ['not-successor', [member('add', { old: 1, host: 5 })], { voters: 5 }],
    ['alias', [member('addObserver', { host: 1, slip: 'alias' })], {}],
    ['no-leader', [stop(1, 2), member('addObserver'), wait(10_000)], {}],
    ['unrecorded', [unwritable, member('add'), wait(65_000)], {}],
    ['sole-voter', [member('add')], { voters: 1 }],
  ])('follows the remedy of %s', async (code, commands, setup) => {
    expect(await outcomeOf(commands, setup)).toEqual(['held', code])
  })
})

type Arguments = Parameters<Procedures['changeMembers']>

/** Gives a procedure with a bug the means of the real one. */
const meansOf = async (...[host, { credentials, out }, observe]: Arguments) => {
  const addresses = [1, 2, 3].map((id) => ({ host: hostNameOf(id, 'example'), port: PORTS.client }))
  const live = liveEnsembleOf(await askForReports(host, addresses)) ?? expect.fail('no leader')
  const { configuration, leader } = live
  const sessionKeyIds = leader.keys.map(({ id }) => id)
  const members = {
    configuration,
    ensembleId: leader.ensembleId,
    lastId: 0,
    sessionKeyIds,
    revocations: new Map(),
    unreadyObservers: [],
  }
  return {
    live,
    refresh: () => refreshFolders(host, out, members),
    issue: (addition: Addition) => {
      const entry = { host: addition.address.host, client: PORTS.client, quorum: undefined, election: undefined }
      return issueServer(host, out, entry, members, newcomerOf(addition, live)?.id)
    },
    send: (request: MemberRequest) => {
      observe({ kind: 'Request', live, request })
      return sendRequest(host, credentials, live, request)
    },
  }
}

type Misstep = (means: Awaited<ReturnType<typeof meansOf>>, change: Change) => unknown

const first = (misstep: Misstep): Partial<Procedures> => ({
  changeMembers: async (...given) => {
    await misstep(await meansOf(...given), given[1].change)
    return changeMembers(...given)
  },
})

const despiteRefusal = (misstep: Misstep): Partial<Procedures> => ({
  changeMembers: async (...given) => {
    const result = await changeMembers(...given)
    if (isLeft(result)) await misstep(await meansOf(...given), given[1].change)
    return result
  },
})

/** Runs the real procedure on a changed host. */
const using = (change: (host: MemberHost) => Partial<MemberHost>): Partial<Procedures> => ({
  changeMembers: (host, ...rest) => changeMembers({ ...host, ...change(host) }, ...rest),
})

const removes = despiteRefusal(({ send }, change) => send({ leaving: removedBy(change) }))
const enlists = despiteRefusal(
  ({ send }, change) => change.kind === 'Add' && send({ joining: memberAt(4, 'observer', change.address.host) }),
)
const enlistsAgain = first(({ live, send }, change) => {
  const newcomer = newcomerOf(change, live)
  return newcomer && send({ joining: { ...newcomer, role: 'observer' } })
})
const movesObserver = first(({ send }) => send({ joining: memberAt(4, 'observer', 'other.example') }))
const issuesFirst = first(({ issue }, change) => change.kind === 'Add' && issue(change))
const trustsNewcomer = first(({ refresh }) => refresh())

const omitsPromotion: Partial<Procedures> = {
  changeMembers: (host, { change, ...rest }, observe) =>
    changeMembers(host, { ...rest, change: change.kind === 'Add' ? { ...change, role: 'observer' } : change }, observe),
}

const sendsNothing = using(({ dial }) => ({
  dial: editingRequests(dial, (request) => (request.op === 'reconfig' ? { op: 'sync', path: '/' } : request)),
}))

const ignoresLines = using(({ dial }) => ({
  dial: editingInput(dial, (text) => text.replace('linesProblem', '_inesProblem')),
}))

/** Omits the replacement or the removal of each file with this name. */
const keeps = (name: string) =>
  using(({ files }) => ({
    files: {
      ...files,
      rename: (from, to) => (to.endsWith(name) ? files.remove(from) : files.rename(from, to)),
      remove: async (path) => (path.endsWith(name) ? undefined : files.remove(path)),
      removeDirectory: async () => undefined,
    },
  }))

const onlyRefreshes: Partial<Procedures> = { renewCertificates: (host, out) => issueApplication(host, out, 'other') }

/** Reads each file with this name without its line for the key that operators add. */
const overlooks = (name: string) =>
  using(({ files }) => ({
    files: {
      ...files,
      readFile: async (path) => {
        const bytes = await files.readFile(path)
        return path.endsWith(name)
          ? Buffer.from(
              Buffer.from(bytes)
                .toString()
                .replace(/^ssl\.handshake.*/m, ''),
            )
          : bytes
      },
    },
  }))

const editing = (kind: Edit['kind']) => [member('refresh', { edits: [{ kind, server: 2 }] })]

describe('the checks of zab init and zab member', () => {
  const repeated = [member('add', { interruptions: [{ after: 'Done' }] })]
  const [five, observer] = [{ voters: 5 }, { observers: 1 }]

  type Row = [string, string, Partial<Procedures>, readonly HostCommand[], Partial<HostSchedule>?]

  it.each<Row>([
    ['ZAB-MEMBER', 'leaves two voters', removes, [member('remove', { old: 1 })]],
    ['ZAB-MEMBER', 'takes a silent voter for a dead one', removes, [member('remove', { old: 1, hidden: 1 })]],
    [
      'ZAB-MEMBER',
      'removes a ready voter while another is down',
      removes,
      [member('remove', { old: 1, lost: [2] })],
      five,
    ],
    ['ZAB-MEMBER', 'replaces a voter with an old one', removes, [member('add', { old: 1, host: 5 })], five],
    ['ZAB-MEMBER', 'adds the alias of a member', enlists, [member('addObserver', { host: 1, slip: 'alias' })]],
    ['ZAB-MEMBER', 'demotes the new voter when it is repeated', enlistsAgain, repeated],
    ['ZAB-MEMBER', 'gives an id to another host', movesObserver, [member('refresh')], observer],
    ['ZAB-MEMBER', 'issues a second folder when it is repeated', issuesFirst, repeated],
    ['ZAB-MEMBER', 'issues a folder before it refuses', issuesFirst, [member('addObserver', { old: 1 })]],
    ['ZAB-MEMBER', 'omits the promotion', omitsPromotion, [member('add')]],
    [
      'ZAB-MEMBER',
      'succeeds although a voter cannot write its zoo.cfg',
      ignoresLines,
      [unwritable, member('add'), wait(15_000)],
    ],
    ['NO-RECOVERY', 'never finishes', sendsNothing, [member('remove', { old: 4 })], observer],
    [
      'ZAB-FOLDERS',
      'leaves a folder with the old members',
      keeps('server.1/zoo.cfg'),
      [member('remove', { old: 4 })],
      observer,
    ],
    [
      'ZAB-FOLDERS',
      'leaves the folder of a removed server',
      keeps('server.4/zoo.cfg'),
      [member('remove', { old: 4 })],
      observer,
    ],
    [
      'ZAB-FOLDERS',
      'leaves a client with the old members',
      keeps('program.properties'),
      [member('remove', { old: 4 })],
      observer,
    ],
    ['ZAB-FOLDERS', 'writes no certificate', keeps('server.4/server.pem'), [member('addObserver')]],
    ['ZAB-FOLDERS', 'gives clients a mistyped host', trustsNewcomer, [member('addObserver', { slip: 'typo' })]],
    ['ZAB-FOLDERS', 'overwrites an edit of a folder', overlooks('zoo.cfg'), editing('folderSetting')],
    ['ZAB-FOLDERS', 'loses an edit of the source', overlooks('settings.cfg'), editing('commonSetting')],
    ['ZAB-FOLDERS', 'leaves a folder with the old authorities', keeps('2/authority.pem'), editing('authority')],
    ['ZAB-FOLDERS', 'renews no certificate', onlyRefreshes, [member('renew')]],
  ])('report %s only if the command %s', async (clause, _, procedures, commands, setup) => {
    const verdictOf = async (used?: Partial<Procedures>) => (await run(commands, setup, used)).violation
    expect([(await verdictOf(procedures))?.clause, await verdictOf()]).toEqual([clause, undefined])
  })
})
