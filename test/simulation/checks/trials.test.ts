/** The trials report wrong rules for settings and peers that no world has, and leave the run unchanged. */
import { describe, expect, it } from 'vitest'
import { rewriteConfig, rewriteEffects, rewriteEvents } from '../../../simulation/bugs/fault.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { checkTrials } from '../../../simulation/checks/trials/trials.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import type { Checker } from '../../../simulation/world/options.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { Notified } from '../../../src/server/event.js'

const wait: Command = { kind: 'advance', ms: 1000 }
const write: Command = { kind: 'request', client: 0, action: { op: 'createSequential', path: '/n', value: 0 } }
const restart = (server: number): readonly Command[] => [{ kind: 'crash', server }, { kind: 'restart', server }, wait]
const COMMANDS = [wait, write, wait, ...restart(3), write, ...restart(1)]

const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1)

const run = (seed: number, trials: Checker | boolean) =>
  runSchedule(
    { seed, voters: 3, observers: 1, clients: 1, reconfiguration: seed % 2 === 0, checks: { trials } },
    COMMANDS,
  )

/** Returns the first violation in a few runs, in which only the copies have the bug. */
const verdictOf = (program: Program): string | undefined =>
  SEEDS.values()
    .map((seed) => run(seed, checkTrials(program)).violation?.clause)
    .find((clause) => clause !== undefined)

const overlooks = (change: Partial<Notified>): Program =>
  rewriteEvents((event) => (event.kind === 'Notified' ? { ...event, ...change } : event))

const omits = (kind: ServerEffect['kind']): Program =>
  rewriteEffects((effect) => (effect.kind === kind ? [] : [effect]))

const faults: readonly (readonly [name: string, clause: string, program: Program])[] = [
  ['overlooks an ensemble id', 'RECV-16', overlooks({ ensembleId: undefined })],
  ['does not record that it requires its id', 'RECV-16', omits('RecordIdRequired')],
  ['draws no id for its history', 'RECV-16', rewriteConfig((config) => ({ ...config, drawnHistoryId: undefined }))],
  ['overlooks floors', 'ELEC-16', overlooks({ disk: undefined })],
  ['does not store the use of its secret', 'SESS-10', omits('RecordSecret')],
  ['serves with a wrong tree', 'SM-5', omits('Suspect')],
  ['changes the voters without a member', 'RECFG-1', overlooks({ hasFixedVoters: false })],
  [
    'lets its tree exceed the limit by one byte',
    'LIMITS',
    rewriteConfig((config) => ({ ...config, limits: { ...config.limits, treeBytes: config.limits.treeBytes + 1 } })),
  ],
  [
    'does not warn of a soft quota',
    'LIMITS',
    rewriteEffects((effect) => (effect.kind === 'Log' && effect.line[2] === 'quota.exceeded' ? [] : [effect])),
  ],
  ['keeps the connection of a refused peer', 'EDGE-2', omits('Disconnect')],
]

describe('the trials', { tags: 'gate' }, () => {
  it.each(faults)('report a server that %s', (_name, clause, program) => {
    expect(verdictOf(program)).toBe(clause)
  })

  it('accept a server that repeats its log lines and notifications', () => {
    const repeats = rewriteEffects((effect) => (['Log', 'Notify'].includes(effect.kind) ? [effect, effect] : [effect]))
    expect(verdictOf(repeats)).toBeUndefined()
  })

  it('do not change the run', () => {
    expect(run(2, true).world.fingerprint()).toBe(run(2, false).world.fingerprint())
  })
})
