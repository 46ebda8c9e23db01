/** A program that reports only deliveries gets five checks, and its runs say which others they lack. */
import { expect, it } from 'vitest'
import type { NodeAction } from '../../../oracle/node/protocol.js'
import { COMMIT, retryingSequencer, runAll, withActions } from './programs.js'

type Fault = (action: NodeAction, server: number) => readonly NodeAction[]

const atServer3 =
  (replace: (value: string) => readonly string[]): Fault =>
  (action, server) =>
    action.type === 'deliver' && server === 3
      ? replace(action.value).map((value) => ({ type: 'deliver', value }))
      : [action]

it('accepts retried proposals, and lists primary order as not checked', async () => {
  expect(await runAll(retryingSequencer(), [COMMIT])).toMatchObject({
    violation: undefined,
    notChecked: ['LOCAL-PRIMARY-ORDER', 'GLOBAL-PRIMARY-ORDER', 'PRIMARY-INTEGRITY', 'UNIQUE-PRIMARY'],
  })
})

it.each<readonly [string, string, Fault]>([
  ['AGREEMENT', 'delivers another value', atServer3((value) => [value === 'v1' ? 'v6' : value])],
  ['TOTAL-ORDER', 'delivers a retried value twice', atServer3((value) => [value, value])],
  ['INTEGRITY', 'corrupts a value', atServer3((value) => [`${value}!`])],
  [
    'DURABILITY',
    'is the only one to write',
    (action, server) => (action.type === 'write' && server !== 3 ? [] : [action]),
  ],
  ['LIVENESS', 'delivers nothing', atServer3(() => [])],
])('reports %s if a server %s', async (clause, _, fault) => {
  expect((await runAll(withActions(retryingSequencer(), fault), [COMMIT])).violation?.clause).toBe(clause)
})

it('checks everything if the program reports broadcasts', async () => {
  const announce: Fault = (action) =>
    action.type === 'send' && action.to === 3
      ? [{ type: 'broadcast', value: String(action.message), epoch: 1 }, action]
      : [action]
  const run = await runAll(withActions(retryingSequencer(), announce), [COMMIT])
  expect(run).toMatchObject({ violation: undefined, notChecked: [] })
})

it.each(['broadcast', 'epoch'] as const)('ends a wait for a %s at the first write of a value', async (of) => {
  const { entries, commandStarts } = await runAll(retryingSequencer(), [{ kind: 'next', of, count: 1 }])
  const actions = entries.slice(0, commandStarts[1]).flatMap((entry) => (entry.kind === 'step' ? entry.actions : []))
  expect(actions.filter(({ type }) => type === 'write')).toEqual([{ type: 'write', record: 'v1' }])
})
