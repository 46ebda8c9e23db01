/** Tests the coverage, determinism and bug detection of a fuzzing campaign. */
import { beforeAll, describe, expect, it } from 'vitest'
import type { Campaign, CampaignOptions, CampaignCase } from './campaign.js'
import { makeCampaign } from './campaign.js'
import { seedOfCase } from '../../../simulation/world/random.js'
import { makeExecutor } from '../../../simulation/fuzzing/execute.js'
import { shrinkRun } from '../../../simulation/schedules/simplify.js'
import { faultNames } from '../../../simulation/world/faults.js'
import { unreachedProbes, unseenPremiseOutcomes } from '../../../simulation/fuzzing/campaign.js'
import { faults } from '../../../simulation/bugs/catalogue.js'
import { sized } from '../../support/campaign.js'

const optionsWith = (changed: Partial<CampaignOptions> = {}): CampaignOptions => ({
  seed: 1,
  // The defaults of `zab fuzz`.
  constraints: {
    voters: 3,
    observers: 1,
    clients: 3,
    faults: faultNames,
    servicePercent: 33,
    busyPercent: 25,
    timeoutsPercent: 40,
  },
  subject: {},
  ...changed,
})

const casesOf = (campaign: Campaign, count: number): readonly CampaignCase[] =>
  Array.from({ length: count }, () => campaign.next())

/** The premises of the three phases, of reconfiguration, of a vote's sender and of the fence. */
const REQUIRED_PREMISES = /^(?:DISC-|SYNC-|BCAST-|RECFG-|ELEC-9\.sender|ELEC-10\.fenced)/

/** The outcomes of those premises that a simulation cannot reach. */
const UNREACHABLE = [
  // Only a peer that violates the protocol sends a message of another epoch, or leaves a gap.
  'SYNC-2.accepted: false',
  'SYNC-11.consecutive: false',
  'BCAST-2.currentEpoch: false',
  'BCAST-2.next: false',
  'BCAST-5.currentEpoch: false',
  'BCAST-6.next: false',
  // Only Apache ZooKeeper sends a proposal twice, or stores a snapshot at ⟨e, 0⟩ that the leader does not have.
  'BCAST-2.duplicate: true',
  'SYNC-6.lineage: true',
  'SYNC-6.lineage: false',
  // A quorum must lose a committed transaction, which the fault model excludes.
  'SYNC-9.possible: false',
  // The ensemble must use all its epochs. Every leader then stops, so the run would fail its liveness check.
  'DISC-2.epochLeft: false',
]

/** Returns the probes, and the reachable premise outcomes, that the campaign has missed so far. */
const gapsOf = ({ reached }: Campaign): readonly string[] => [
  ...unreachedProbes(reached()),
  ...unseenPremiseOutcomes(reached()).filter((name) => REQUIRED_PREMISES.test(name) && !UNREACHABLE.includes(name)),
]

/** About as many schedules as `zab fuzz --level world` runs in a minute on a slow machine. */
const MAX_CASES = 200
const REPEATED_CASES = sized(5, 20)

describe('a fuzzing campaign', () => {
  const campaign = makeCampaign(optionsWith())
  const cases: CampaignCase[] = []
  let gapsAfterHundred: readonly string[] = []

  beforeAll(() => {
    cases.push(...casesOf(campaign, 100))
    gapsAfterHundred = gapsOf(campaign)
    while (cases.length < MAX_CASES && gapsOf(campaign).length > 0) cases.push(campaign.next())
  })

  it('reaches both outcomes of every premise of discovery in 100 schedules', () => {
    expect(gapsAfterHundred.filter((gap) => gap.startsWith('DISC-'))).toEqual([])
  })

  it('reaches every probe and every reachable premise outcome in a default run, without a violation', () => {
    expect(cases.flatMap(({ run }) => run.violation ?? [])).toEqual([])
    expect(gapsOf(campaign)).toEqual([])
  })

  it('misses the rare cases of discovery if it injects no faults', () => {
    const calm = makeCampaign(optionsWith({ constraints: { voters: 3, observers: 1, clients: 3, faults: [] } }))
    casesOf(calm, 3)
    expect(gapsOf(calm)).toEqual(expect.arrayContaining(['DISC-4.same: false', 'DISC-5.followerAhead: true']))
  })

  it('reaches none of the outcomes that are listed as unreachable', () => {
    expect(unseenPremiseOutcomes(campaign.reached())).toEqual(expect.arrayContaining(UNREACHABLE))
  })

  it('counts cases, steps, commits and simulated time', () => {
    const { cases: count, steps, commits, simulatedMs } = campaign.progress()
    expect(count).toBe(cases.length)
    expect(steps).toBeGreaterThan(count)
    expect(commits).toBeGreaterThan(count)
    expect(simulatedMs).toBeGreaterThan(1000 * count)
  })

  it('records which clauses and premises it covers', () => {
    const { clauses, premises } = campaign.reached()
    for (const clause of ['BCAST-5', 'SYNC-4', 'DISC-2', 'ELEC-3', 'OBS-2'])
      expect(clauses.get(clause)).toBeGreaterThan(0)
    expect(premises.get('ELEC-3.better')?.true).toBeGreaterThan(0)
    expect(premises.get('ELEC-3.better')?.false).toBeGreaterThan(0)
  })

  it('produces cases that replay with the same fingerprint', () => {
    for (const { run, scenario } of cases.slice(0, REPEATED_CASES)) {
      const again = makeExecutor({})(scenario.options, scenario.commands)
      expect(again.world.fingerprint()).toBe(run.world.fingerprint())
    }
  })

  it('is deterministic for a given seed', () => {
    const fingerprints = (some: readonly CampaignCase[]) => some.map(({ run }) => run.world.fingerprint())
    expect(fingerprints(casesOf(makeCampaign(optionsWith()), REPEATED_CASES))).toEqual(
      fingerprints(cases.slice(0, REPEATED_CASES)),
    )
  })

  it('gives each case a distinct seed', () => {
    expect(new Set(Array.from({ length: 20_000 }, (_, n) => seedOfCase(7, n))).size).toBe(20_000)
  })
})

describe('an injected bug', () => {
  it('is detected, and still violates the same clause after shrinking', async () => {
    const subject = faults['follower acknowledges a proposal before it is durable']
    const campaign = makeCampaign(optionsWith({ subject }))
    const found = casesOf(campaign, 10).find(({ run }) => run.violation?.clause === 'RECV-6')
    expect(found).toBeDefined()
    if (found === undefined) return
    const execute = makeExecutor(subject)
    const best = await shrinkRun(found.run, ({ options, commands }) => execute(options, commands))
    expect(execute(best.options, best.commands).violation?.clause).toBe('RECV-6')
    expect(best.commands.length).toBeLessThan(6)
  })
})
