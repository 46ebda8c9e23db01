/** The fuzzer detects late, missing, duplicate and incorrect watch events from the client history (SESS-6). */
import { describe, expect, it } from 'vitest'
import type { CampaignCase } from '../../../simulation/fuzzing/campaign.js'
import { makeCampaign } from '../../../simulation/fuzzing/campaign.js'
import { probes } from '../../../simulation/fuzzing/coverage/probes.js'
import { checkWatches } from '../../../model/consistency/checkers/watch-triggers.js'
import { faultNames } from '../../../simulation/world/faults.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import { rewriteEffects, rewriteSteps, rewriteStepsWithState } from '../../../simulation/bugs/fault.js'
import * as Watches from '../../../src/service/watch.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { WatchNotification } from '../../../src/service/response.js'

const campaignOf = (program?: Program) =>
  makeCampaign({
    seed: 4,
    constraints: {
      ...{ voters: 3, observers: 1, clients: 3, faults: faultNames },
      workloads: ['watchers', 'watchers', 'random'],
    },
    subject: program === undefined ? {} : { program },
  })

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

const faults: readonly (readonly [string, Program])[] = [
  ['delays events', late],
  ['reorders events', reversed],
  ['fires persistent watches only once', vanishing],
  ['duplicates the events of persistent watches', twiceToPersistent],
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

/** Returns the first case with a violation. */
const find = (program: Program, count: number): CampaignCase | undefined => {
  const campaign = campaignOf(program)
  for (let index = 0; index < count; index += 1) {
    const next = campaign.next()
    if (next.run.violation !== undefined) return next
  }
  return undefined
}

describe('watch fuzzing', () => {
  it.each(faults)('detects from the client history alone that a server %s', (_name, program) => {
    const found = find(program, 40)
    expect(found?.run.violation?.clause).toBe('SESS-6')
    const verdict = found === undefined ? undefined : checkWatches(found.run.world.history())
    expect(verdict).toMatchObject({ kind: 'Violation', clause: 'SESS-6' })
  })
})

describe('the real servers', () => {
  it('deliver every watch event in time, including across reconnections', () => {
    const campaign = campaignOf()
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
