/** Draws the size of an ensemble, its settings and its limits. */
import * as fc from 'fast-check'
import { RECOMMENDED_TIMINGS } from '../../../src/configuration/generated.js'
import { zooCfgOf } from '../../host/ensemble/installation.js'
import { FREQUENT_PURGES } from '../../host/ensemble/promises.js'
import type { FinalConditions, HostSchedule } from '../../host/schedule/schedule.js'
import { SMALL_LIMITS } from '../../host/system/small-limits.js'
import type { AnyFault } from '../../world/faults.js'
import { between, merged, objects, subset, weighted } from '../combinators.js'
import { sessionTimeouts } from '../timeouts.js'
import type { Enabled } from './swarm.js'

export type Setup = Omit<HostSchedule, 'commands'>

const showPairs = (values: object): string =>
  Object.entries(values)
    .map((pair) => pair.join('='))
    .join(' ')

/** The timeouts of Apache ZooKeeper's sample zoo.cfg, which has none of the other keys. */
export const SAMPLE_TIMING =
  'tickTime=2000 initLimit=10 syncLimit=5 leaderSyncLimit= minSessionTimeout= maxSessionTimeout='

/** Generates the timeouts of `zab init`, a recommended row, those of the sample, or any others. */
const timings: fc.Arbitrary<string> = weighted(
  [4, fc.constant('')],
  [1, fc.constantFrom(...RECOMMENDED_TIMINGS.slice(1).map(showPairs))],
  [2, fc.constant(SAMPLE_TIMING)],
  [
    4,
    fc
      .constantFrom(200, 500, 500, 500, 1000, 2000)
      .chain((tickTime) =>
        objects(
          { tickTime },
          {
            syncLimit: fc.constantFrom(2, 3, 5),
            leaderSyncLimit: fc.constantFrom(0, 10, 30),
            initLimit: fc.constantFrom(10, 40),
            minSessionTimeout: fc.constantFrom<number | ''>('', '', 1.5 * tickTime, 18 * tickTime),
          },
        ),
      )
      .map(showPairs),
  ],
)

/** Lets the clients with locks ask for any session timeouts. */
export const withSessionTimeouts = (setup: Setup): fc.Arbitrary<Setup> => {
  if (setup.hasLocks !== true) return fc.constant(setup)
  const { syncLimit, tickTime } = zooCfgOf(setup)
  const timesMs = sessionTimeouts({ syncLimit: Number(syncLimit), tickTimeMs: Number(tickTime) })
  return timesMs.map((sessionTimeoutsMs) => ({ ...setup, sessionTimeoutsMs }))
}

/** The alternatives for each group of keys. An empty string keeps the generated values. */
const SETTINGS: readonly (readonly string[])[] = [
  ['', 'snapCount=5', 'snapCount=20', 'snapCount=50', 'snapCount=70', 'snapCount=70 snapSizeLimitInKb=64'],
  ['', 'commitLogCount=1', 'commitLogCount=1', 'commitLogCount=2', 'commitLogCount=10'],
  ['', 'snapshotSizeFactor=-1', 'snapshotSizeFactor=1', 'snapshotSizeFactor=1', 'snapshotSizeFactor=1'],
  ['', '', 'autopurge.purgeInterval=0', `autopurge.purgeInterval=${FREQUENT_PURGES}`],
  ['', '', '', 'preAllocSize=0'],
  ['', '', '', 'snapshot.compression.method=gz'],
  ['', 'dataLogDir=/log'],
  ['', 'maxCnxns=50 quorumListenOnAllIPs=true'],
  ['', '', '', 'globalOutstandingLimit=2'],
]

/** Shrinks few, half or all of the limits. Some paths need several small limits, and a small one can block others. */
const smallLimits = (voters: number | undefined): fc.Arbitrary<Partial<Setup>> =>
  fc
    .constantFrom(4, 2, 2, 1)
    .chain((oneIn) =>
      subset(
        Object.entries(SMALL_LIMITS).map(([name, values]) => [
          oneIn,
          fc.tuple(fc.constant(name), fc.constantFrom<number>(...values)),
        ]),
      ),
    )
    // With a small window, the recovery of a lone voter is outside the theorem (proofs/README.md).
    .map((pairs) => pairs.filter(([name]) => voters !== 1 || name !== 'windowBytes'))
    .map((pairs) => ({ limits: Object.fromEntries(pairs) }))

/** Generates conditions whose faults are enabled. */
const finalConditions = (enabled: Enabled): fc.Arbitrary<FinalConditions> => {
  const choices: readonly (readonly [AnyFault, oneIn: number, FinalConditions])[] = [
    ['slowDisk', 4, { hasSlowDisks: true }],
    ['slowLink', 2, { hasSlowLinks: true }],
    ['busyLink', 2, { hasNarrowLinks: true }],
    ['failingDns', 3, { lacksDns: true }],
    ['shutdown', 3, { stop: 'signal' }],
    ['crash', 3, { stop: 'powerCut' }],
  ]
  return subset(choices.filter(([name]) => enabled.has(name)).map(([, oneIn, each]) => [oneIn, fc.constant(each)])).map(
    (chosen) => chosen.reduce((conditions, each) => ({ ...conditions, ...each }), {}),
  )
}

/** An interrupted command or a remedy can use up further ids, and each id has its own machine. */
const GENERATED = { isGenerated: true, joiners: 13 } as const
/** A zoo.cfg from Apache ZooKeeper has no `ensembleId`. `setups` removes its `sessionSecrets` too. */
const PLAIN = { lacksId: true } as const

export const setups = (voters: number | undefined, observers: number, enabled: Enabled): fc.Arbitrary<Setup> => {
  const isGenerated = enabled.has('memberCommand')
  const reconfiguration =
    isGenerated || enabled.has('reconfigure') ? [] : [['', 'reconfigEnabled=false', 'reconfigEnabled=false']]
  const settings = fc.tuple(timings, ...[...SETTINGS, ...reconfiguration].map((values) => fc.constantFrom(...values)))
  const dynamic = { hasDynamicFile: true } as const
  const options: readonly (readonly Partial<Setup>[])[] = [
    isGenerated
      ? [GENERATED]
      : enabled.has('reconfigure')
        ? [1, 1, 2].flatMap((joiners) => [{ joiners }, { joiners, hasEarlyJoiners: true }])
        : [enabled.has('editVoters') || enabled.has('replaceVoter') ? { joiners: 1 } : {}],
    isGenerated
      ? [{}]
      : [{}, ...(enabled.has('configurationDamage') ? [dynamic, dynamic, dynamic, dynamic] : [dynamic])],
    [enabled.has('shortSession') ? { hasLocks: true } : {}],
    // About half of all schedules thus have a plain zoo.cfg.
    isGenerated ? [{}] : [{}, {}, PLAIN, PLAIN, PLAIN],
    [{}, { networkMicros: 100 }, { networkMicros: 5000 }],
    [{}, { syncMicros: 200 }, { syncMicros: 10_000 }],
    enabled.has('steadySlowDisk') ? [1, 2, 3].map((slowDiskOf) => ({ slowDiskOf })) : [{}],
    [enabled.has('tornSectors') ? { tearsSectors: true } : {}],
    [{}, {}, {}, { memoryKiB: 16_384 }],
    [{}, {}, { isDeclared: true }],
    // Most copies repeat the moments of other schedules.
    [{ copyPercent: 25 }, { copyPercent: 25 }, { copyPercent: 25 }, {}],
  ]
  const required = objects(
    { level: 'host' },
    {
      seed: fc.nat(0xffff_ffff),
      voters: voters === undefined ? weighted([6, fc.constant(3)], [1, fc.constant(5)]) : fc.constant(voters),
      observers: weighted([3, fc.constant(0)], [1, fc.nat(observers)]),
      settings: settings.map((all) => all.filter((pairs) => pairs !== '')),
    },
  )
  // The final phase costs as much as the commands do.
  const phase = fc.oneof(fc.constant({}), objects({}, { final: finalConditions(enabled) }))
  const limited = merged(merged(required, phase), weighted([1, fc.constant({})], [3, smallLimits(voters)]))
  const firstCut = weighted(
    [2, fc.constant({})],
    [Number(enabled.has('crash')), objects({}, { firstCut: between(1, 200) })],
  )
  return options
    .reduce<fc.Arbitrary<Setup>>(
      (setup, each) => merged(setup, fc.constantFrom(...each)),
      merged(limited, firstCut).map(fitLargeWrites),
    )
    .map((setup) => (setup.lacksId ? { ...setup, settings: [...setup.settings, 'sessionSecrets='] } : setup))
}

/**
 * A learner may lose its lease if one write exceeds its small buffers, and its leader drops it if writes wait for
 * initLimit. A schedule with large writes in its final phase therefore keeps the default limits, and a long initLimit.
 */
const fitLargeWrites = (setup: Setup): Setup => {
  const { limits: _, settings, ...rest } = setup
  return setup.final?.hasNarrowLinks
    ? { ...rest, settings: settings.map((pairs) => pairs.replace('initLimit=10', 'initLimit=40')) }
    : setup
}
