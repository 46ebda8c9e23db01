/** Tests the step that `zab member` derives from the live members. */
import { expect, it } from 'vitest'
import { liveEnsembleOf } from '../../../src/operator/members/live-ensemble.js'
import {
  type Change,
  type Evidence,
  isReplacementOver,
  nextStep,
  removedBy,
  type ChangeStep,
} from '../../../src/operator/members/next-step.js'
import { messageWith } from '../../support/messages.js'
import { reportsIn, type Situation, textOf } from './reports.js'

const add = (host: string, replaces?: number, role: 'participant' | 'observer' = 'participant'): Change => ({
  kind: 'Add',
  address: { host, port: 2281 },
  role,
  replaces,
})
const remove = (id: number): Change => ({ kind: 'Remove', id })

const summaryOf = (step: ChangeStep): string => {
  switch (step.kind) {
    case 'Enlist':
      return step.leaving === undefined ? 'Enlist' : `Enlist without ${step.leaving.id}`
    case 'Await':
    case 'Promote':
      return `${step.kind} ${step.newcomer.id}`
    case 'Remove':
      return `Remove ${step.isDown ? 'dead ' : ''}${step.member.id}`
    case 'Refuse':
      return step.refusal.code + ('member' in step.refusal ? ` ${step.refusal.member.id}` : '')
    case 'Done':
      return ['Done', ...step.missed.map(({ id }) => id)].join(' ')
  }
}

const liveIn = (situation: Situation) => liveEnsembleOf(reportsIn(situation)) ?? expect.fail()

/** This directory has begun the replacement of `old` by any of the servers 4 and 5. */
const begun = (change: Change): Evidence => ({
  replacements: [4, 5].map((successor) => ({ old: removedBy(change) ?? 0, successor })),
  inspection: undefined,
})

const FIVE = [1, 2, 3, 4, 5]
const FOUR = [1, 2, 3, 4]
const OUTDATED = { configurations: [textOf({ version: 4 })] }
const UNWRITTEN = { linesProblem: 'EROFS' }
const SLOW = { settings: { tickTime: '9000', syncLimit: '5' } }
const blockedTo = (id: number) => ({ paths: FIVE.map((to) => ({ to, problem: to === id ? 'blocked' : undefined })) })

it.each<[string, Change, Situation, string]>([
  ['begins a replacement with an observer', add('h4', 3), { down: [3] }, 'Enlist'],
  ['keeps a dead voter until its successor is in sync', add('h4', 3), { observers: [4], down: [3, 4] }, 'Await 4'],
  ['removes a dead voter before the promotion', add('h4', 3), { observers: [4], down: [3] }, 'Remove dead 3'],
  ['promotes after that removal', add('h4', 3), { voters: [1, 2], observers: [4] }, 'Promote 4'],
  ['promotes before it removes a live voter', add('h4', 3), { observers: [4] }, 'Promote 4'],
  ['treats a silent predecessor as alive', add('h4', 3), { observers: [4], silent: [3] }, 'Promote 4'],
  ['removes a live voter after the promotion', add('h4', 3), { voters: FOUR }, 'Remove 3'],
  ['removes a voter that has died since the promotion', add('h4', 3), { voters: FOUR, down: [3] }, 'Remove dead 3'],
  ['keeps a live voter until its successor follows', add('h4', 3), { voters: FOUR, down: [4] }, 'voter-down 4'],
  ['changes nothing when it is repeated at the end', add('h4', 3), { voters: [1, 2, 4] }, 'Done'],
  ['replaces an observer once its successor serves', add('h5', 4, 'observer'), { observers: [4, 5] }, 'Remove 4'],
  ['adds an observer to a sole voter', add('h2', undefined, 'observer'), { voters: [1] }, 'Enlist'],
  ['leaves an observer as it is', add('h4', undefined, 'observer'), { observers: [4] }, 'Done'],
  ['recognizes a host in another spelling', add('H4.'), { observers: [4] }, 'Promote 4'],

  ['gives the name of a dead voter to a new id', add('h3', 3), { down: [3] }, 'Enlist without 3'],
  ['finds that new id again', add('h3', 3), { voters: [1, 2], observers: [4], hosts: { 4: 'h3' } }, 'Promote 4'],
  ['refuses the name of a live voter', add('h3', 3), {}, 'name-in-use'],
  ['refuses the name of a silent voter', add('h3', 3), { silent: [3] }, 'name-in-use'],

  ['waits for an observer that reports a problem', add('h4'), { observers: [4], 4: { problem: 'disk' } }, 'Await 4'],
  ['promotes no server with other settings', add('h4'), { observers: [4], 4: SLOW }, 'other-settings 4'],
  ['keeps a dead voter in that case', add('h4', 3), { observers: [4], down: [3], 4: SLOW }, 'other-settings 4'],
  ['promotes with the new value of a rolling change', add('h4'), { observers: [4], 2: SLOW, 4: SLOW }, 'Promote 4'],
  ['promotes with its old value', add('h4'), { observers: [4], 1: SLOW, 2: SLOW }, 'Promote 4'],
  [
    'promotes a server that reports no settings',
    add('h4'),
    { observers: [4], 4: { settings: undefined } },
    'Promote 4',
  ],
  ['waits for a path to the observer', add('h4'), { observers: [4], 2: blockedTo(4) }, 'Await 4'],
  ['waits for a path from the observer', add('h4'), { observers: [4], 4: blockedTo(2) }, 'Await 4'],
  ['waits for untested paths', add('h4'), { observers: [4], 4: { paths: [] } }, 'Await 4'],
  ['adds no voter beside a dead one', add('h4'), { down: [3] }, 'voter-down 3'],
  ['replaces none of two dead voters', add('h6', 4), { voters: FIVE, down: [4, 5] }, 'voter-down 5'],
  ['adds no server if it cannot ask a voter', add('h4'), { silent: [2] }, 'voter-silent 2'],
  ['adds no server if a voter cannot write its lines', add('h4'), { 2: UNWRITTEN }, 'unrecorded 2'],
  ['replaces a voter that cannot write its lines', add('h4', 2), { 2: UNWRITTEN }, 'Enlist'],
  ['promotes only after all voters have the observer', add('h4'), { observers: [4], 2: OUTDATED }, 'unrecorded 2'],
  ['succeeds only if every voter has the change', add('h4'), { voters: FOUR, 2: OUTDATED }, 'unrecorded 2'],
  ['does not succeed while a voter is down', add('h4'), { voters: FOUR, down: [2] }, 'voter-down 2'],
  ['completes an addition to a sole voter by another command', add('h2'), { voters: [1, 2] }, 'Done'],
  ['adds a third voter', add('h3'), { voters: [1, 2] }, 'Enlist'],
  ['does not wait for paths to a dead voter', add('h4'), { observers: [4], down: [3] }, 'voter-down 3'],
  ['refuses to grow a sole voter', add('h2'), { voters: [1] }, 'sole-voter'],
  ['refuses to replace one of two voters', add('h3', 2), { voters: [1, 2] }, 'too-few-voters 2'],
  ['never demotes a voter', add('h3', undefined, 'observer'), {}, 'already-member 3'],
  ['takes no older member for a successor', add('h1', 5), { voters: FIVE }, 'already-member 1'],
  ['takes no earlier replacement for a successor', add('h4', 2), { voters: [1, 2, 4], down: [2] }, 'already-member 4'],
  ['replaces no server that is not a member', add('h4', 9), {}, 'not-member'],
  [
    'waits for a voter that is writing its lines',
    add('h4'),
    { voters: FOUR, 2: { isWritingLines: true } },
    'unrecorded 2',
  ],
  ['replaces no voter by an observer', add('h4', 3, 'observer'), {}, 'other-role'],
  ['replaces no observer by a voter', add('h5', 4), { observers: [4] }, 'other-role'],

  ['needs more than half of the others', remove(2), { voters: FIVE, down: [2, 3], silent: [4] }, 'voter-down 3'],
  ['removes one of four ready voters', remove(4), { voters: FOUR }, 'Remove 4'],
  ['keeps three ready voters', remove(3), {}, 'too-few-voters 3'],
  ['keeps a silent one of three voters', remove(3), { silent: [3] }, 'too-few-voters 3'],
  ['keeps a ready voter while another is down', remove(4), { voters: FIVE, down: [5] }, 'voter-down 5'],
  ['keeps a ready voter while another is silent', remove(4), { voters: FIVE, silent: [5] }, 'voter-silent 5'],
  ['keeps a ready voter while a path is broken', remove(1), { voters: FOUR, 2: blockedTo(3) }, 'broken-path'],
  ['removes a ready voter that the others cannot reach', remove(3), { voters: FOUR, 2: blockedTo(3) }, 'Remove 3'],
  ['removes a dead one of three voters', remove(3), { down: [3] }, 'Remove dead 3'],
  ['removes one of two dead voters', remove(4), { voters: FIVE, down: [4, 5] }, 'Remove dead 4'],
  ['keeps a sick voter that the quorum needs', remove(2), { 2: { problem: 'data' }, silent: [3] }, 'voter-silent 3'],
  ['removes an observer while a voter is down', remove(4), { observers: [4], down: [3] }, 'Remove 4'],
  ['names a voter that has the change, but does not serve', remove(4), { 3: { problem: 'electing' } }, 'Done 3'],
  ['names the members that have missed a change', remove(4), { observers: [5], down: [3, 5] }, 'Done 3 5'],
  ['waits for an observer that has not applied the change', remove(4), { observers: [5], 5: OUTDATED }, 'unrecorded 5'],
])('%s', (_, change, situation, expected) => {
  expect(summaryOf(nextStep(change, liveIn(situation), begun(change)))).toBe(expected)
})

it.each<[string, Change, Situation, string]>([
  ['removes no voter in favor of another voter', add('h4', 2), { voters: FIVE }, 'not-successor 4'],
  ['removes no dead voter in favor of another voter', add('h4', 2), { voters: FOUR, down: [2] }, 'not-successor 4'],
  ['removes no observer in favor of another', add('h5', 4, 'observer'), { observers: [4, 5] }, 'not-successor 5'],
  ['continues a replacement whose successor does not vote yet', add('h4', 2), { observers: [4] }, 'Promote 4'],
  ['finds a replacement complete', add('h4', 2), { voters: [1, 3, 4] }, 'Done'],
])('without a record of the replacement, %s', (_, change, situation, expected) => {
  const replacements = [
    { old: 3, successor: 4 },
    { old: 2, successor: 5 },
  ]
  expect(summaryOf(nextStep(change, liveIn(situation), { replacements, inspection: undefined }))).toBe(expected)
})

const SECOND_PORT: Change = { kind: 'Add', address: { host: 'H1.', port: 2282 }, role: 'observer', replaces: undefined }

it.each<[string, Change, Situation, neighbours: readonly number[], isOccupied: boolean, string]>([
  ['accepts an unused host', add('h4'), {}, [], false, 'Enlist'],
  ['refuses another name of a member', add('h4'), {}, [1], true, 'alias 1'],
  ['refuses another name of a member that is down', add('h5'), { observers: [4], down: [4] }, [4], false, 'alias 4'],
  ['refuses another name of the live server that it replaces', add('h4', 3), {}, [3], true, 'alias 3'],
  ['refuses an address at which a server responds', add('h4'), {}, [], true, 'address-in-use'],
  ['accepts the IP address of the dead server that it replaces', add('h4', 3), { down: [3] }, [3], false, 'Enlist'],
  ['refuses that IP address while the server runs', add('h4', 3), { 3: { problem: 'x' } }, [3], true, 'address-in-use'],
  ['accepts the name of a sick server', add('h3', 3), { 3: { problem: 'x' } }, [3], true, 'Enlist without 3'],
  ["accepts another port under a member's name", SECOND_PORT, {}, [1, 2], false, 'Enlist'],
])('%s', (_, change, situation, ids, isOccupied, expected) => {
  const live = liveIn(situation)
  const neighbours = live.configuration.members.filter(({ id }) => ids.includes(id))
  const inspection = { neighbours, isOccupied, isResolved: true }
  expect(summaryOf(nextStep(change, live, { replacements: [], inspection }))).toBe(expected)
})

it.each<[string, Change, Situation, boolean]>([
  ['the old server has left', { kind: 'Refresh' }, { voters: [1, 2, 4] }, true],
  ['the operator cancels the successor', remove(4), {}, true],
  ['the operator keeps both servers', add('h4'), { voters: FOUR }, true],
  ['the operator changes another server', add('h5'), { voters: FIVE }, false],
])('decides whether a replacement is over if %s', (_, change, situation, expected) => {
  expect(isReplacementOver({ old: 3, successor: 4 }, change, liveIn(situation))).toBe(expected)
})

it('refuses an ensemble that takes its members from zoo.cfg', () => {
  const configurations = [textOf({}).replace(/version=.*/, 'version=0')]
  const live = liveEnsembleOf(reportsIn({ voters: [1], 1: { configurations } })) ?? expect.fail()
  expect(summaryOf(nextStep(remove(3), live, begun(remove(3))))).toBe('not-reconfigurable')
})

it.each<[string, Situation]>([
  ['no server responds', { down: [1, 2, 3] }],
  ['the leader has lost its quorum', { 1: { problem: 'no quorum' } }],
  ['two servers lead', { 2: { role: 'leader' } }],
  ['a change is pending', { 1: { configurations: [textOf({}), textOf({ version: 6 })] } }],
  ['a follower knows a later change than the leader', { 1: OUTDATED }],
])('finds no live ensemble if %s', (_, situation) => {
  expect(liveEnsembleOf(reportsIn(situation))).toBeUndefined()
})

it('ignores a server of another ensemble', () => {
  const other = { ensembleId: 'other', configurations: [textOf({ version: 9 })] }
  expect(liveEnsembleOf(reportsIn({ 3: other }))?.reports.map(({ id }) => id)).toEqual([1, 2])
})

it.each<[string, Situation, problem: unknown]>([
  ['does not run', { down: [4] }, undefined],
  ['does not respond', { silent: [4] }, messageWith('port')],
  ['has a problem', { 4: { problem: 'PROBLEM' } }, 'PROBLEM'],
  ['is unknown to the leader', { 1: { members: [] } }, messageWith('synchronizing')],
  ['is unreachable', { 2: blockedTo(4) }, messageWith(2, 4, 'blocked')],
])('says why it waits for a new server that %s', (_, situation, problem) => {
  const step = nextStep(add('h4'), liveIn({ observers: [4], ...situation }), begun(add('h4')))
  expect(step).toMatchObject({ kind: 'Await', problem })
})
