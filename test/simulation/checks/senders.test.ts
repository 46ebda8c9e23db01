/** Records one run, and shows the check of senders a wrong value in each field that has a rule. */
import { beforeAll, describe, expect, it } from 'vitest'
import { makeCheckedWorld } from '../../../simulation/checks/checked-world.js'
import * as Fields from '../../../simulation/checks/senders/fields.js'
import { checkSenders } from '../../../simulation/checks/senders/senders.js'
import type { Command } from '../../../simulation/world/command.js'
import { isObject } from '../../../simulation/world/equality.js'
import type { WorldOptions } from '../../../simulation/world/options.js'
import type { WorldStep } from '../../../simulation/world/world-hooks.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import { secret } from '../../../src/service/secret.js'

const OPTIONS: WorldOptions = {
  ...{ seed: 1, voters: 3, observers: 1, clients: 1, reconfiguration: true, joiners: 1 },
  configure: (config) => ({ ...config, drawnSecret: secret(`secret of ${config.core.self}`) }),
}

const wait: Command = { kind: 'advance', ms: 1000 }

/** Server 1 follows. A client resumes its session there, and a second observer joins. */
const COMMANDS: readonly Command[] = [
  ...[wait, { kind: 'move', client: 0, server: 1 } as const, wait],
  { kind: 'request', client: 0, action: { op: 'create', path: '/a', value: 0 } },
  { kind: 'reconfigure', client: 0, voters: [1, 2, 3], observers: [4, 5] },
]

const steps: WorldStep[] = []

beforeAll(() => {
  const world = makeCheckedWorld({ ...OPTIONS, monitors: [() => ({ beforeEffects: (step) => void steps.push(step) })] })
  for (const command of COMMANDS) world.run(command)
  // This client never sends a request, so its session expires.
  const connection = world.driver.open(1, { deliver: () => undefined, setPaused: () => undefined })
  const request = {
    protocolVersion: 0,
    lastZxidSeen: ZERO,
    timeoutMs: 1000,
    sessionId: 0n,
    password: new Uint8Array(16),
  }
  world.driver.receive(1, { kind: 'ClientOpened', connection, address: '10.0.0.1' })
  world.driver.receive(1, { kind: 'ClientConnect', connection, request: { ...request, readOnly: undefined } })
  world.run({ kind: 'advance', ms: 4000 })
  expect(world.violation()).toBeUndefined()
})

/** Returns the clause of the first violation, if the servers send these effects in place of each recorded one. */
const verdictOf = (change: (effect: ServerEffect) => readonly ServerEffect[]): string | undefined => {
  const clauses: string[] = []
  const { beforeEffects } = checkSenders(OPTIONS, (clause) => void clauses.push(clause))
  for (const step of steps)
    if (clauses.length === 0) beforeEffects?.({ ...step, effects: step.effects.flatMap(change) })
  return clauses[0]
}

/** Returns another value of the same shape. A list loses its first item. */
const distort = (value: unknown): unknown => {
  if (typeof value === 'number') return value + 1000
  if (typeof value === 'bigint') return value + 1000n
  if (typeof value === 'boolean') return !value
  if (typeof value === 'function') return () => 'other'
  if (value === undefined) return []
  if (Array.isArray(value)) return value.slice(1)
  return isObject(value)
    ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, distort(each)]))
    : 'other'
}

/** Returns a copy of plain data in which `change` has replaced the value at the path. */
const updated = <A>(value: A, [key, ...rest]: readonly string[], change: (found: unknown) => unknown): A => {
  // The result may be ill-typed, as that of a bug can be.
  if (key === undefined) return change(value) as A
  if (!isObject(value) || (rest.length > 0 && value[key] === undefined)) return value
  return Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: updated(value[key], rest, change) })
}

type Selector = (effect: ServerEffect) => boolean

const packet =
  (type: string, side?: string): Selector =>
  (effect) =>
    effect.kind === 'Send' && effect.packet.type === type && effect.side === (side ?? effect.side)

type Table = Readonly<Record<string, { readonly clause: string } | string>>
type Part = readonly [name: string, fields: Table, isSelected: Selector, path: readonly string[]]

describe.each<Part>([
  ['a notification', Fields.NOTIFICATION, ({ kind }) => kind === 'Notify', ['notification']],
  ["a leader's PING", { ...Fields.LEADER_PING, grant: 'below' }, packet('PING', 'learner'), ['packet']],
  ["a learner's PING", { ...Fields.LEARNER_PING, grant: 'below' }, packet('PING', 'leader'), ['packet']],
  ['a grant', Fields.GRANT, packet('PING'), ['packet', 'grant']],
  ['an active session', Fields.TOUCH, packet('PING'), ['packet', 'touched', '0']],
  ['the terms', Fields.TERMS, packet('NEWLEADER'), ['packet', 'terms']],
  ['a forwarded request', Fields.FORWARDED, packet('REQUEST'), ['packet', 'request']],
  ...Object.entries<Table>(Fields.PACKETS)
    .filter(([, fields]) => Object.values(fields).some(isObject))
    .map(([type, fields]): Part => [type, fields, packet(type), ['packet']]),
])('in %s', (_, fields, isSelected, path) => {
  const rules = Object.entries(fields).flatMap(([field, row]) => (typeof row === 'string' ? [] : [[field, row.clause]]))

  it.each(rules)('reports a wrong %s as %s', (field, clause) => {
    const change = (effect: ServerEffect) => [isSelected(effect) ? updated(effect, [...path, field], distort) : effect]
    expect(verdictOf(change)).toBe(clause)
  })
})

it('reports a PING to a synchronized learner without a grant', () => {
  expect(verdictOf((effect) => [updated(effect, ['packet', 'grant'], () => undefined)])).toBe('SESS-7')
})

it('reports NEWLEADER without terms', () => {
  expect(verdictOf((effect) => [updated(effect, ['packet', 'terms'], () => undefined)])).toBe('SESS-7')
})

it('reports a SYNC that answers no request', () => {
  expect(verdictOf((effect) => (packet('SYNC')(effect) ? [effect, effect] : [effect]))).toBe('READ-2')
})

it('accepts the recorded run, also with repeated notifications', () => {
  expect(verdictOf((effect) => (effect.kind === 'Notify' ? [effect, effect] : [effect]))).toBeUndefined()
})
