/** Generated schedules vary the timeouts, and reach the situations in which locks and syncs are at risk. */
import * as fc from 'fast-check'
import { right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { syncSituations, watchSyncs } from '../../../simulation/checks/sync-situations.js'
import { termsOf } from '../../../simulation/checks/terms.js'
import { lockTimeoutsMsOf, minSessionTimeoutMsOf, zooCfgOf } from '../../../simulation/host/ensemble/installation.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import { hostSchedule } from '../../../simulation/host/schedule/codec.js'
import { hostSchedules } from '../../../simulation/schedules/host.js'
import { schedules } from '../../../simulation/schedules/schedules.js'
import { faultNames, faultOf } from '../../../simulation/world/faults.js'
import type { Checker } from '../../../simulation/world/options.js'
import { parseScenario, renderScenario } from '../../../simulation/world/scenario/scenario.js'
import { sized } from '../../support/campaign.js'
import { samples as generated } from '../../../simulation/schedules/combinators.js'
import { cover } from '../../support/cover.js'
import { syncsBeforeSlowAdditions } from '../host/aims.js'
import { below } from '../host/tampering.js'

const samples = <A>(arbitrary: fc.Arbitrary<A>, numRuns: number): readonly A[] =>
  generated(arbitrary, 1).take(numRuns).toArray()

describe('the schedules of the world with other timeouts', () => {
  const constraints = { voters: 3, observers: 1, clients: 3, faults: faultNames, timeoutsPercent: 100 }

  it('round-trip through replay tokens', () => {
    for (const {
      options: { faults: _faults, ...options },
      commands,
    } of samples(schedules(constraints), 5))
      expect(parseScenario(renderScenario({ options, commands }))).toEqual(right({ options, commands }))
  })

  it('inject only the enabled faults', () => {
    const commands = samples(schedules({ ...constraints, faults: ['pause'] }), 10).flatMap((each) => each.commands)
    expect(new Set(commands.flatMap((command) => faultOf(command) ?? []))).toEqual(new Set(['pause']))
  })

  it('reach deposed leaders, reconfigurations and changing session timeouts without a violation', {
    tags: 'gate',
  }, () => {
    const classify = cover({
      ...{ syncAtDeposed: 10, resumeAtDeposed: 5, syncDuringReconfiguration: 10 },
      ...{ hasSampleTimeouts: 25, resumesWithOtherTimeout: 30 },
      ...{ followsOtherTerms: 15, inheritsLongerTerms: 15 },
    })
    const reconfiguring = schedules(constraints).filter(({ options }) => options.reconfiguration === true)
    for (const { options, commands } of samples(fc.oneof(schedules(constraints), reconfiguring), sized(24, 100))) {
      const reached = { syncAtDeposed: false, resumeAtDeposed: false, syncDuringReconfiguration: false }
      const terms = { followsOtherTerms: false, inheritsLongerTerms: false }
      const resumptions = new Map<bigint, Set<number>>()
      const monitor: Checker = () => ({
        beforeEffects: watchSyncs((situation) => (reached[situation] = true)),
        stepped: ({ config, event }) => {
          const sent = event.kind === 'Received' && event.packet.type === 'NEWLEADER' ? event.packet.terms : undefined
          terms.followsOtherTerms ||= sent !== undefined && sent.current.leaseMs < termsOf(config.core.timing).leaseMs
          terms.inheritsLongerTerms ||= sent !== undefined && sent.current.leaseMs < sent.running.leaseMs
          if (event.kind !== 'ClientConnect' || event.request.sessionId === 0n) return
          const { sessionId, timeoutMs } = event.request
          resumptions.set(sessionId, new Set(resumptions.get(sessionId)).add(timeoutMs))
        },
      })
      expect(runSchedule({ ...options, monitors: [monitor] }, commands).violation).toBeUndefined()
      const { tickTimeMs, initLimit, syncLimit } = options.timeouts ?? expect.fail()
      classify({
        ...reached,
        ...terms,
        hasSampleTimeouts: tickTimeMs === 2000 && initLimit === 10 && syncLimit === 5,
        resumesWithOtherTimeout: [...resumptions.values()].some(({ size }) => size > 1),
      })
    }
  })
})

describe('the schedules of whole servers', () => {
  it("have the sample's timeouts, and short and long sessions", { tags: 'gate' }, () => {
    const classify = cover({ hasSampleTimeouts: 10, hasShortSession: 40, hasLongSession: 25 })
    for (const schedule of samples(hostSchedules({ voters: 3, observers: 0, faults: ['shortSession'] }), 60)) {
      expect(hostSchedule.is(schedule)).toBe(true)
      const { tickTime, initLimit, syncLimit, minSessionTimeout } = zooCfgOf(schedule)
      const longMs = 3 * (Number(syncLimit) + 1) * Number(tickTime)
      const grantedMs = lockTimeoutsMsOf(schedule).map((ms) => Math.max(ms, minSessionTimeoutMsOf(schedule)))
      classify({
        hasSampleTimeouts: [tickTime, initLimit, syncLimit, minSessionTimeout].join() === '2000,10,5,',
        hasShortSession: grantedMs.some((ms) => ms < longMs),
        hasLongSession: grantedMs.some((ms) => ms >= longMs),
      })
    }
  })

  it('edit only a stopped server, and only to timeouts that suit the others', { tags: 'gate' }, async () => {
    const edit = (tickTimeMs: number) =>
      ({ kind: 'setTimeouts', server: 1, timeouts: { tickTimeMs, initLimit: 10, syncLimit: 5 } }) as const
    const commands = [edit(1000), { kind: 'stop', group: [1] }, edit(2000), edit(1000)] as const
    const ticksMs = new Set<number>()
    const patch = below(({ step }) => ({
      step: (config, ...rest) => (ticksMs.add(config.tickTimeMs), step(config, ...rest)),
    }))
    const { report, violation } = await runHostSchedule(
      { level: 'host', seed: 1, voters: 3, observers: 0, settings: [], commands },
      patch,
    )
    expect(report.commands.map((text) => text.endsWith('(no effect)'))).toEqual([true, false, true, false])
    expect([violation, [...ticksMs]]).toEqual([undefined, [500, 1000]])
  })

  it('reach deposed leaders and reconfigurations with syncs, without a violation', { tags: 'gate' }, async () => {
    const classify = cover({ syncAtDeposed: 25, resumeAtDeposed: 25, syncDuringReconfiguration: 10 })
    const arbitrary = hostSchedules({ voters: 3, observers: 0, faults: ['partition', 'reconfigure'] })
    const drawn = [arbitrary, arbitrary.filter(syncsBeforeSlowAdditions)].flatMap((each) => samples(each, sized(2, 10)))
    for (const { final: _final, recipes: _recipes, ...schedule } of drawn) {
      const { reached, violation } = await runHostSchedule(schedule)
      expect(violation).toBeUndefined()
      classify({
        syncAtDeposed: reached.has(syncSituations.syncAtDeposed),
        resumeAtDeposed: reached.has(syncSituations.resumeAtDeposed),
        syncDuringReconfiguration: reached.has(syncSituations.syncDuringReconfiguration),
      })
    }
  })
})
