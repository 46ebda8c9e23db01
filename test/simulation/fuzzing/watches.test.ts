/** The fuzzer detects late, missing, duplicate and incorrect watch events from the client history (SESS-6). */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Run } from '../../../simulation/checks/schedule.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { ScheduleConstraints } from '../../../simulation/schedules/schedules.js'
import { schedules } from '../../../simulation/schedules/schedules.js'
import { shrinkRun } from '../../../simulation/schedules/simplify.js'
import type { Library } from '../../../simulation/world/command.js'
import { libraries } from '../../../simulation/world/command.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { UNTRUSTED, equals, ZERO } from '../../../src/core/zxid.js'
import * as server from '../../../src/server/server.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import { makeCampaign } from './campaign.js'
import { probes } from '../../../simulation/fuzzing/coverage/probes.js'
import { checkWatches } from '../../../model/consistency/checkers/watch-triggers.js'
import { faultNames } from '../../../simulation/world/faults.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import { rewriteEffects, rewriteEvents, rewriteSteps, rewriteStepsWithState } from '../../../simulation/bugs/fault.js'
import * as Watches from '../../../src/service/watch.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { WatchNotification } from '../../../src/service/response.js'
import { watcherType } from '../../../src/service/watcher-type.js'
import { isCompleted, isWrite } from '../../../model/consistency/history/history.js'
import { SEED, sized } from '../../support/campaign.js'
import { cover } from '../../support/cover.js'

const CONSTRAINTS: ScheduleConstraints = {
  ...{ voters: 3, observers: 1, clients: 3, faults: faultNames },
  workloads: ['watchers', 'watchers', 'random'],
}

type WatchEffect = Extract<ServerEffect, { readonly kind: 'ClientSend' }> & { readonly message: WatchNotification }
const isWatchEffect = (effect: ServerEffect): effect is WatchEffect =>
  effect.kind === 'ClientSend' && effect.message.kind === 'WatchNotification'
const isReply = (effect: ServerEffect): boolean => effect.kind === 'ClientSend' && effect.message.kind === 'Reply'

/** Builds a server that replaces each watch event with the result of `change`. */
const mapWatchEffects = (change: (fired: WatchEffect) => readonly ServerEffect[]): Program =>
  rewriteEffects((effect) => (isWatchEffect(effect) ? change(effect) : [effect]))

/** Delays watch events until after the next response. */
const late = rewriteStepsWithState<readonly ServerEffect[]>([], (_before, _event, step, held) => {
  const others = step.effects.filter((effect) => !isWatchEffect(effect))
  const all = [...held, ...step.effects.filter(isWatchEffect)]
  return others.some(isReply) ? [{ ...step, effects: [...others, ...all] }, []] : [{ ...step, effects: others }, all]
})

/** Buffers watch events until there are at least two, then sends them in reverse order. */
const reversed = rewriteStepsWithState<readonly ServerEffect[]>([], (_before, _event, step, held) => {
  const fired = [...held, ...step.effects.filter(isWatchEffect)]
  const others = step.effects.filter((effect) => !isWatchEffect(effect))
  return fired.length < 2
    ? [{ ...step, effects: others }, fired]
    : [{ ...step, effects: [...fired.toReversed(), ...others] }, []]
})

/** Removes persistent watches after they fire once. */
const vanishing: Program = rewriteSteps((_, __, step) => {
  let { watches } = step.server
  for (const { connection, message } of step.effects.filter(isWatchEffect))
    for (const path of ['/', '/a', '/b', message.path])
      for (const kind of ['persistent', 'recursive'] as const)
        watches = Watches.unregister(watches, kind, path, connection)
  return { ...step, server: { ...step.server, watches } }
})

/** Duplicates an event if it was triggered only by a persistent watch. */
const twiceToPersistent: Program = rewriteSteps((before, _, step) => {
  const isOnlyPersistent = ({ connection, message: { path } }: WatchEffect): boolean =>
    !(['data', 'child'] as const).some((kind) => Watches.has(before.watches, kind, path, connection))
  return {
    ...step,
    effects: step.effects.flatMap((effect) =>
      isWatchEffect(effect) && isOnlyPersistent(effect) ? [effect, effect] : [effect],
    ),
  }
})

/** Forgets the restored watches of these kinds. */
const forgetsRestored = (...kinds: readonly Watches.WatchKind[]): Program =>
  rewriteSteps((_, __, step) => {
    let { watches } = step.server
    for (const effect of step.effects)
      if (effect.kind === 'ClientSend' && effect.restoredAt !== undefined)
        for (const path of ['/', '/a', '/b', '/a/c'])
          for (const kind of kinds) watches = Watches.unregister(watches, kind, path, effect.connection)
    return { ...step, server: { ...step.server, watches } }
  })

/** Drops the events of this type that a restoration must send. They have no zxid. */
const dropsMissed = (type: WatchNotification['type']): Program =>
  mapWatchEffects((fired) => (fired.message.type === type && equals(fired.message.zxid, UNTRUSTED) ? [] : [fired]))

const faults: readonly (readonly [string, Program])[] = [
  ['delays events', late],
  ['reorders events', reversed],
  ['fires persistent watches only once', vanishing],
  ['duplicates the events of persistent watches', twiceToPersistent],
  ['forgets restored one-shot watches', forgetsRestored('data', 'child')],
  ['forgets restored persistent watches', forgetsRestored('persistent', 'recursive')],
  ...(['NodeCreated', 'NodeDataChanged', 'NodeDeleted', 'NodeChildrenChanged'] as const).map(
    (type) => [`drops a missed ${type}`, dropsMissed(type)] as const,
  ),
  ['drops all events', mapWatchEffects(() => [])],
  ['drops the events for one path', mapWatchEffects((fired) => (fired.message.path === '/a' ? [] : [fired]))],
  ['duplicates all events', mapWatchEffects((fired) => [fired, fired])],
  [
    'sends the wrong event type',
    mapWatchEffects((fired) =>
      fired.message.type === 'NodeCreated'
        ? [{ ...fired, message: { ...fired.message, type: 'NodeDataChanged' as const } }]
        : [fired],
    ),
  ],
]

/** Returns the first run with a violation. It omits the caches, which have their own check. */
const find = async (program: Program, count: number, arbitrary = schedules(CONSTRAINTS)): Promise<Run | undefined> => {
  for (const { options, commands } of await fc.sample(arbitrary, { seed: 4, numRuns: count })) {
    const run = runSchedule(
      options,
      commands.filter(({ kind }) => kind !== 'cache'),
      program,
    )
    if (run.violation !== undefined) return run
  }
  return undefined
}

describe('watch fuzzing', () => {
  it.each(faults)('detects from the client history alone that a server %s', async (_name, program) => {
    const found = await find(program, 40)
    expect(found?.violation?.clause).toBe('SESS-6')
    const verdict = found === undefined ? undefined : checkWatches(found.world.history())
    expect(verdict).toMatchObject({ kind: 'Violation', clause: 'SESS-6' })
  })
})

/** Builds a server whose responses to setWatches have the zxid that `zxidOf` returns. */
const withRestoredZxid = (zxidOf: (zxids: { readonly own: Zxid; readonly relative: Zxid }) => Zxid): Program =>
  rewriteSteps((before, event, step) => {
    const effects = step.effects.map((effect): ServerEffect => {
      if (effect.kind !== 'ClientSend' || effect.message.kind !== 'Reply' || effect.restoredAt === undefined)
        return effect
      const pending = SortedMaps.get(before.connections, effect.connection)?.pending ?? Sequences.empty()
      const requests = [...Sequences.toArray(pending), ...(event.kind === 'ClientRequested' ? [event.request] : [])]
      const [relative = ZERO] = requests.flatMap(({ request }) =>
        'relativeZxid' in request ? request.relativeZxid : [],
      )
      return { ...effect, message: { ...effect.message, zxid: zxidOf({ own: effect.restoredAt, relative }) } }
    })
    return { ...step, effects }
  })

describe('the caches of other libraries (SESS-9)', () => {
  /** Returns the violation in the first of 40 schedules that has one, if only this library connects. */
  const findWith = async (library: Library, program: Program): Promise<string | undefined> => {
    const constraints = { voters: 3, observers: 0, clients: 2, faults: [], workloads: ['watchers'] } as const
    for (const { options, commands } of await fc.sample(schedules(constraints), { seed: 1, numRuns: 40 })) {
      const own = commands.map((command) => (command.kind === 'cache' ? { ...command, library } : command))
      const { violation } = runSchedule(options, own, program)
      if (violation !== undefined) return `${violation.clause}: ${violation.what}`
    }
    return undefined
  }

  it.each([
    [
      'java',
      'loses an event',
      "the server's zxid, as from Apache ZooKeeper",
      withRestoredZxid(({ own }) => own),
      'never',
    ],
    ['go', 'gets a false event', 'the relativeZxid', withRestoredZxid(({ relative }) => relative), 'false'],
    ['node', 'gets a false event', 'the zxid 0', withRestoredZxid(() => ZERO), 'false'],
  ] as const)(
    'detect that the %s client %s if setWatches returns %s',
    async (library, _harm, _fault, program, word) => {
      expect(await findWith(library, program)).toMatch(new RegExp(`^SESS-6: .*${library} .*${word}`))
    },
  )

  it.each(libraries)('let the %s client accept the real servers', async (library) => {
    expect(await findWith(library, server)).toBeUndefined()
  })
})

describe('busy clients', () => {
  const busySchedules = schedules({ ...CONSTRAINTS, workloads: ['random'], busyPercent: 100 })

  it('get watch events during their own writes, and lose their connections during calls', async () => {
    const classify = cover({ hasEventDuringWrite: 40, hasInterruptedCall: 20 })
    const isCorrect = fc.property(busySchedules, ({ options, commands }) => {
      const { violation, world } = runSchedule(options, commands)
      const { calls, events = [] } = world.history()
      const writes = calls.filter(isWrite).filter(isCompleted)
      classify({
        hasEventDuringWrite: events.some(({ session, receivedAt }) =>
          writes.some(
            (call) => call.session === session && call.invoked < receivedAt && receivedAt < call.outcome.returned,
          ),
        ),
        hasInterruptedCall: calls.some(({ outcome }) => outcome.kind === 'unknown'),
      })
      expect(violation).toBeUndefined()
    })
    await fc.assert(isCorrect, { seed: SEED, numRuns: sized(12, 60), plugins: [fc.unbiased()], endOnFailure: true })
  })

  it('expose a removeWatches that removes every kind of watch, and shrink to a few commands', async () => {
    const program = rewriteEvents((event) => {
      if (event.kind !== 'ClientRequested' || event.request.request.op !== 'removeWatches') return event
      const request = { ...event.request.request, watcherType: watcherType.any }
      return { ...event, request: { ...event.request, request } }
    })
    const found = (await find(program, 40, busySchedules)) ?? expect.fail('no schedule exposes the bug')
    expect(found.violation?.clause).toBe('SESS-6')
    const simplest = await shrinkRun(found, ({ options, commands }) => runSchedule(options, commands, program))
    expect(simplest.commands.length).toBeLessThan(10)
  })
})

describe('the real servers', () => {
  it('deliver every watch event in time, including across reconnections', () => {
    const campaign = makeCampaign({ seed: 4, constraints: CONSTRAINTS, subject: {} })
    for (let index = 0; index < 80; index += 1) {
      const { run } = campaign.next()
      expect(run.violation).toBeUndefined()
      expect(checkWatches(run.world.history())).toEqual({ kind: 'Consistent' })
    }
    expect(campaign.reached().probes.get(probes.watchFired)).toBeGreaterThan(100)
    expect(campaign.reached().probes.get(probes.watchesRestored)).toBeGreaterThan(10)
    expect(campaign.reached().probes.get(probes.missedChangeReported)).toBeGreaterThan(5)
  })
})
