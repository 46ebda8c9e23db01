/** Generated schedules are deterministic, contain only enabled faults, and cover all requests and faults. */
import type * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { action, fault, swarm } from '../../../simulation/schedules/commands.js'
import { RAW_PATHS, rawOps, rawRequest } from '../../../simulation/schedules/raw-requests.js'
import type { ScheduleConstraints } from '../../../simulation/schedules/schedules.js'
import { schedules } from '../../../simulation/schedules/schedules.js'
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import type { ClientAction, Command } from '../../../simulation/world/command.js'
import { showCommand } from '../../../simulation/world/command.js'
import type { FaultName } from '../../../simulation/world/faults.js'
import { faultGroups, faultNames, faultOf } from '../../../simulation/world/faults.js'
import type { RawRequest } from '../../../simulation/world/raw-request.js'
import { command as commandCodec } from '../../../simulation/world/scenario/command-codec.js'
import { samples as generated } from '../../../simulation/schedules/combinators.js'
import { cover } from '../../support/cover.js'

const samples = <A>(arbitrary: fc.Arbitrary<A>, numRuns: number, seed = 7): readonly A[] =>
  generated(arbitrary, seed).take(numRuns).toArray()

const drawn = (count: number, changed: Partial<ScheduleConstraints> = {}, seed?: number) =>
  samples(schedules({ voters: 3, observers: 1, clients: 2, faults: faultNames, ...changed }), count, seed)

const faultsIn = (all: readonly { readonly commands: readonly Command[] }[]): ReadonlySet<FaultName> =>
  new Set(all.flatMap(({ commands }) => commands.flatMap((command) => faultOf(command) ?? [])))

describe('schedules', () => {
  it('depend only on the seed', () => {
    expect(drawn(3)).toEqual(drawn(3))
    expect(drawn(1, {}, 8)[0]?.commands).not.toEqual(drawn(1)[0]?.commands)
  })

  it('contain only commands that a replay token accepts, also if the workload deletes nodes', () => {
    const commands = drawn(2, { workloads: ['churn'] }).flatMap((schedule) => schedule.commands)
    expect(commands.filter((command) => !commandCodec.is(command))).toEqual([])
  })

  it('have every option that the caller specifies, except the seed', () => {
    const [{ options } = expect.fail()] = drawn(1, { fixed: { committedWindow: 3, voters: 5, seed: 1 } })
    expect(options).toMatchObject({ committedWindow: 3, voters: 5, observers: 1 })
    expect(options.seed).not.toBe(1)
  })

  it.each(faultNames)('inject no other fault if only %s is enabled', (name) => {
    expect(faultsIn(drawn(30, { faults: [name] }))).toEqual(new Set([name]))
  })

  it('inject no fault if none is enabled, and every fault by default', () => {
    expect(faultsIn(drawn(30, { faults: [] }))).toEqual(new Set())
    expect(faultsIn(drawn(150))).toEqual(new Set(faultNames))
  })

  it('are reconfigurable in a quarter of the cases by default, and respect the selected fault group', {
    tags: 'gate',
  }, () => {
    const count = (faults: readonly FaultName[]): number =>
      drawn(200, { faults }).filter(({ options }) => options.reconfiguration === true && 'joiners' in options).length
    expect(count(faultNames)).toBeGreaterThan(30)
    expect(count(faultNames)).toBeLessThan(70)
    expect([count(faultGroups.operators), count(faultGroups.network)]).toEqual([200, 0])
  })

  it('contain reconfigurations if and only if the world is reconfigurable', () => {
    const hasReconfiguration = (reconfiguration: boolean, seed: number): boolean =>
      drawCommands({ seed, voters: 3, observers: 0, clients: 1, reconfiguration }, 'random', 1000).some(
        ({ kind }) => kind === 'reconfigure',
      )
    const seeds = [1, 2, 3, 4, 5]
    expect(seeds.filter((seed) => hasReconfiguration(true, seed))).toEqual(seeds)
    expect(seeds.filter((seed) => hasReconfiguration(false, seed))).toEqual([])
  })
})

describe('busy clients', () => {
  /** Returns each command other than a wait or a request, with the time at which it runs. */
  const timesOf = (commands: readonly Command[]): readonly (readonly [atMs: number, command: Command])[] => {
    let atMs = 0
    return commands.flatMap((command) => {
      if (command.kind === 'advance') atMs += command.ms
      return command.kind === 'advance' || command.kind === 'request' ? [] : [[atMs, command] as const]
    })
  }

  it('add requests to some schedules, and change neither the world nor the time of a fault', () => {
    const classify = cover({ isBusy: 25, isUnchanged: 25 })
    const quiet = drawn(20)
    for (const [index, { options, commands }] of drawn(20, { busyPercent: 50 }).entries()) {
      const original = quiet[index] ?? expect.fail()
      classify({
        isBusy: commands.length > original.commands.length,
        isUnchanged: commands.length === original.commands.length,
      })
      expect([options, timesOf(commands)]).toEqual([original.options, timesOf(original.commands)])
      expect(commands.filter((command) => !commandCodec.is(command))).toEqual([])
    }
  })

  it('leave the schedules of a service profile unchanged', () => {
    const service = { faults: [], servicePercent: 100 }
    expect(drawn(1, { ...service, busyPercent: 100 })).toEqual(drawn(1, service))
  })
})

describe('requests', () => {
  /** Adding an action causes a compile error until it is listed here. */
  const everyAction: Readonly<Record<ClientAction['op'], true>> = {
    ...{ create: true, createEphemeral: true, createSequential: true, createContainer: true, createMortal: true },
    ...{ setData: true, setDataIf: true, multi: true, setQuota: true, delete: true, setACL: true },
    ...{ exists: true, getData: true, getChildren: true, getChildren2: true, getACL: true, getEphemerals: true },
    ...{ getAllChildrenNumber: true, survey: true, addWatch: true, checkWatch: true, removeWatch: true },
    ...{ sync: true, auth: true, whoAmI: true, closeSession: true },
  }

  it('cover every action', () => {
    expect(Object.fromEntries(samples(action, 3000).map(({ op }) => [op, true]))).toEqual(everyAction)
  })
})

describe('raw requests', () => {
  const send = (request: RawRequest): Command => ({ kind: 'rawSend', slot: 0, request })

  it.each(rawOps)('of type %s are valid JSON commands that print on one line', (op) => {
    for (const command of samples(rawRequest([op], RAW_PATHS), 30).map(send)) {
      expect(commandCodec.is(command)).toBe(true)
      expect(JSON.parse(JSON.stringify(command))).toEqual(command)
      expect(showCommand(command)).not.toMatch(/\p{C}/u)
    }
  })

  it('print every field that differs from its default', () => {
    const acl = [{ permissions: 3, id: { scheme: 'ip', id: '10.0.0.1' } }]
    const operations = [
      { op: 'create', path: '/a', data: '', flags: 0 },
      { op: 'setData', path: '/a', version: 3 },
      { op: 'createTTL', path: '/b\0', data: 'xy', acl, flags: 7, ttlMs: 9 },
    ] as const
    expect(showCommand(send({ op: 'multi', operations }))).toContain(
      'multi [create /a, setData /a version 3, createTTL /b\\u{0} (2 bytes) flags 7 9 ms acl [ip:10.0.0.1:rw]]',
    )
  })
})

describe('faults', () => {
  const commandsOf = (name: FaultName, count: number): readonly Command[] =>
    samples(fault({ servers: 5, clients: 2 }, [[name, 1]]), count)

  it.each(faultNames)('of type %s are valid, printable commands that map back to that type', (name) => {
    for (const command of commandsOf(name, 20)) {
      expect([faultOf(command), commandCodec.is(command)]).toEqual([name, true])
      expect(JSON.parse(JSON.stringify(command))).toEqual(command)
      expect(showCommand(command)).not.toBe('')
    }
  })

  it('include every kind of reconfiguration', () => {
    const requests = commandsOf('reconfigure', 1000).filter((command) => command.kind === 'reconfigure')
    expect(requests.filter(({ leaving }) => leaving === undefined).length).toBeGreaterThan(5)
    for (const version of ['last', 'unknown', undefined])
      expect(requests.filter((request) => request.version === version).length).toBeGreaterThan(10)
    for (const list of ['voters', 'observers', 'leaving'] as const)
      expect(requests.filter((request) => (request[list] ?? []).length > 1).length).toBeGreaterThan(5)
  })
})

describe('swarm testing', () => {
  it('varies the enabled faults between runs', () => {
    const mixes = samples(swarm(faultNames), 40)
    for (const name of faultNames.filter((each) => each !== 'reconfigure')) {
      const enabled = mixes.filter(({ faults }) => faults.some(([each]) => each === name)).length
      expect(enabled).toBeGreaterThan(5)
      expect(enabled).toBeLessThan(35)
    }
  })
})
