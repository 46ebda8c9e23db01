/** Tests when `zab member` acts, on scripted reports. The fuzzer runs the whole command against whole servers. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { liveEnsembleOf } from '../../../src/operator/members/live-ensemble.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import {
  afterFailure,
  afterRefresh,
  decide,
  type Run,
  unreadyObserversIn,
} from '../../../src/operator/members/pacing.js'
import { reportsIn, type Situation } from './reports.js'

const ADD: Change = { kind: 'Add', address: { host: 'h4', port: 2281 }, role: 'participant', replaces: undefined }
const NEWCOMER = { id: 4, role: 'observer', host: 'h4', quorumPort: 2888, electionPort: 3888 } as const
const SURVEY_MS = 4000

const seenIn = (situation: Situation) => {
  const live = liveEnsembleOf(reportsIn(situation))
  return live && { live, replacements: [], inspection: undefined }
}

/** Passes through the situations, one per survey. Returns the due steps, and the refreshes with their unready observers. */
const follow = (change: Change, situations: readonly Situation[]): readonly string[] => {
  let run: Run = {}
  return situations.flatMap((situation, index) => {
    const seen = seenIn(situation)
    const { isDue, mustRefresh, step, ...next } = decide(change, run, seen, index * SURVEY_MS)
    const refreshed = mustRefresh ? (seen?.live ?? expect.fail()) : undefined
    run = refreshed === undefined ? next.run : afterRefresh(next.run, refreshed)
    return [
      ...(refreshed
        ? [['refresh', refreshed.configuration.version.counter, ...unreadyObserversIn(refreshed)].join(' ')]
        : []),
      ...(isDue ? [step.kind === 'Refuse' ? step.refusal.code : step.kind] : []),
    ]
  })
}

const repeat = (count: number, situation: Situation): readonly Situation[] => Array<Situation>(count).fill(situation)

it('refreshes the folders once per change, and once more when the new server has served', () => {
  const joined = { observers: [4], version: 6 }
  const situations = [{}, ...repeat(2, { ...joined, down: [4] }), joined, { voters: [1, 2, 3, 4], version: 7 }]
  expect(follow(ADD, situations)).toEqual([
    ...['Enlist', 'refresh 6 4', 'Await', 'Await'],
    ...['refresh 6', 'Promote', 'refresh 7', 'Done'],
  ])
})

it('changes nothing if it refuses at once', () => {
  expect(follow(ADD, repeat(3, { down: [3] }))).toEqual(['voter-down'])
  expect(follow(ADD, repeat(3, { down: [1, 2, 3] }))).toEqual(['no-leader'])
})

it('does not take a voter for dead that returns after an election', () => {
  expect(follow({ kind: 'Remove', id: 3 }, [...repeat(2, { down: [3] }), {}])).toEqual(['too-few-voters'])
  expect(follow({ kind: 'Remove', id: 3 }, repeat(3, { down: [3] }))).toEqual(['refresh 5', 'Remove'])
})

it('does not bring back a new server that another command has removed', () => {
  const steps = follow(ADD, [{ observers: [4], down: [4] }, { version: 6 }])
  expect(steps).toEqual(['refresh 5 4', 'Await', 'refresh 6', 'withdrawn'])
})

it('never writes an older configuration to the folders', () => {
  const steps = follow(ADD, [{ observers: [4], down: [4], version: 6 }, ...repeat(16, { version: 5 })])
  expect(steps).toEqual(['refresh 6 4', 'Await', 'no-leader'])
})

it.each<[string, Situation, number | undefined]>([
  ['keeps its folder while the id is unused', {}, 4],
  ['keeps its folder during an election', { down: [1, 2, 3] }, 4],
  ['drops its folder if another host has joined with that id', { observers: [4], hosts: { 4: 'other' } }, undefined],
  ['drops its folder if a server with that id has been removed', { 2: { lastId: 4 } }, undefined],
])('%s', (_, situation, id) => {
  expect(decide(ADD, { issued: NEWCOMER }, seenIn(situation), 0).run.issued?.id).toBe(id)
})

it('gives up after ten failed requests of one step', () => {
  let run: Run = {}
  const results = Array.from({ length: 10 }, (_, index) => {
    const next = afterFailure(decide(ADD, run, seenIn({}), index).run, 'NOAUTH')
    if (isLeft(next)) return next.left.code
    run = next.right
    return 'again'
  })
  expect(results).toEqual([...Array<string>(9).fill('again'), 'request-failed'])
})

it.each<[string, Change, Situation, delayMs: number]>([
  ['takes the name of a dead voter', { ...ADD, address: { host: 'h3', port: 2281 }, replaces: 3 }, { down: [3] }, 6000],
  ['ends without a member', { kind: 'Remove', id: 4 }, { down: [3] }, 6000],
  ['removes a dead observer', { kind: 'Remove', id: 4 }, { observers: [4], down: [4] }, 0],
  ['removes a ready voter', { kind: 'Remove', id: 4 }, { voters: [1, 2, 3, 4] }, 0],
  ['refreshes without a member', { kind: 'Refresh' }, { down: [3] }, 0],
])('knows how long to wait before it %s', (_, change, situation, delayMs) => {
  const first = decide(change, {}, seenIn(situation), 100)
  const isDueAfter = (ms: number): boolean => decide(change, first.run, seenIn(situation), 100 + ms).isDue
  expect([isDueAfter(delayMs - 1), isDueAfter(delayMs)]).toEqual([false, true])
})

it('does not wait again because only the text of a problem has changed', () => {
  const situations = ['a', 'b', 'c'].map((linesProblem) => ({ 2: { linesProblem } }))
  expect(follow(ADD, situations)).toEqual(['unrecorded'])
})
