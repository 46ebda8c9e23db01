/** Tests the loop of `zab member` on scripted reports. The fuzzer runs it against whole servers. */
import { left, right } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { changeMembers, type Workstation } from '../../../src/operator/members/change-members.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import { reportsIn, type Situation } from './reports.js'

const ADD: Change = { kind: 'Add', address: { host: 'h4', port: 2281 }, role: 'participant', replaces: undefined }
const NEWCOMER = { id: 4, role: 'observer', host: 'h4', quorumPort: 2888, electionPort: 3888 } as const

/** Runs a command while the ensemble passes through the situations, one per survey. Returns its result and effects. */
const run = async (change: Change, situations: readonly Situation[], overrides: Partial<Workstation> = {}) => {
  const effects: string[] = []
  let [surveys, nowMs] = [0, 0]
  const result = await changeMembers(change, {
    survey: async () => reportsIn(situations[surveys++] ?? situations.at(-1) ?? {}),
    issue: async () => right((effects.push('issue'), NEWCOMER)),
    refresh: async ({ configuration }) => void effects.push(`refresh ${configuration.version.counter}`),
    request: async (_, { joining, leaving }) => right(void effects.push(`request ${joining?.role} ${leaving}`)),
    show: () => undefined,
    sleep: async (ms) => void (nowMs += ms),
    nowMs: () => nowMs,
    ...overrides,
  })
  return { effects, code: result._tag === 'Left' ? result.left.code : 'done' }
}

it('writes the folder before the first request, and refreshes the folders once per change', async () => {
  const joined = { observers: [4], version: 6 }
  expect(await run(ADD, [{}, { ...joined, down: [4] }, joined, { voters: [1, 2, 3, 4], version: 7 }])).toEqual({
    code: 'done',
    effects: [
      ...['issue', 'refresh 5', 'request observer undefined'],
      ...['refresh 6', 'request participant undefined', 'refresh 7'],
    ],
  })
})

it('changes nothing if it refuses at once', async () => {
  expect(await run(ADD, [{ down: [3] }])).toEqual({ code: 'voter-down', effects: [] })
  expect(await run(ADD, [{ down: [1, 2, 3] }])).toEqual({ code: 'no-leader', effects: [] })
  expect(await run(ADD, [{}], { issue: async () => left('') })).toEqual({ code: 'no-folder', effects: [] })
})

it('does not take a voter for dead that returns after an election', async () => {
  const result = await run({ kind: 'Remove', id: 3 }, [{ down: [3] }, { down: [3] }, {}])
  expect(result).toEqual({ code: 'too-few-voters', effects: [] })
})

it('issues one folder for all attempts, and gives up if they all fail', async () => {
  const { code, effects } = await run(ADD, [{}], { request: async () => left('NOAUTH') })
  expect({ code, effects }).toEqual({ code: 'request-failed', effects: ['issue', 'refresh 5'] })
})

it('does not bring back a new server that another command has removed', async () => {
  const { code, effects } = await run(ADD, [{ observers: [4], down: [4] }, { version: 6 }])
  expect({ code, effects }).toEqual({ code: 'withdrawn', effects: ['refresh 5', 'refresh 6'] })
})

it('never writes an older configuration to the folders', async () => {
  const { code, effects } = await run(ADD, [{ observers: [4], down: [4], version: 6 }, { version: 5 }])
  expect({ code, effects }).toEqual({ code: 'no-leader', effects: ['refresh 6'] })
})
