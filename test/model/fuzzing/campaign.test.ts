/** Tests the coverage, determinism and bug detection of a fuzzing campaign. */
import { beforeAll, describe, expect, it } from 'vitest'
import type { Campaign, CampaignOptions, CampaignCase } from '../../../model/fuzzing/campaign.js'
import { makeCampaign, seedOfCase } from '../../../model/fuzzing/campaign.js'
import { makeExecutor } from '../../../model/fuzzing/execute.js'
import { probes } from '../../../model/fuzzing/coverage/probes.js'
import { shrinkRun } from '../../../model/schedules/simplify.js'
import { faultNames } from '../../../model/simulator/faults.js'
import { faults } from '../../../proofs/faults/catalogue.js'

const optionsWith = (changed: Partial<CampaignOptions> = {}): CampaignOptions => ({
  seed: 6,
  constraints: {
    ...{ voters: 3, observers: 1, clients: 3, faults: faultNames },
    workloads: ['random', 'bursts', 'cornerCases', 'cornerCases'],
  },
  subject: {},
  ...changed,
})

const casesOf = (campaign: Campaign, count: number): readonly CampaignCase[] =>
  Array.from({ length: count }, () => campaign.next())

describe('a fuzzing campaign', () => {
  const campaign = makeCampaign(optionsWith())
  let cases: readonly CampaignCase[] = []

  beforeAll(() => {
    cases = casesOf(campaign, 150)
  })

  it('reaches nearly all coverage probes', () => {
    const reached = [...campaign.reached().probes].flatMap(([name, count]) => (count > 0 ? [name] : []))
    expect(Object.keys(probes).length).toBeGreaterThanOrEqual(35)
    expect(reached.length).toBeGreaterThanOrEqual(32)
    for (const probe of ['pipeline', 'uncommittedTail', 'twoLeaders', 'trunc', 'snapUnderLoad', 'window'] as const)
      expect(reached).toContain(probes[probe])
  })

  it('counts cases, steps, commits and simulated time', () => {
    const { cases: count, steps, commits, simulatedMs } = campaign.progress()
    expect(count).toBe(150)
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
    for (const { run, scenario } of cases.slice(0, 20)) {
      const again = makeExecutor({})(scenario.options, scenario.commands)
      expect(again.world.fingerprint()).toBe(run.world.fingerprint())
    }
  })

  it('is deterministic for a given seed', () => {
    const fingerprints = (some: readonly CampaignCase[]) => some.map(({ run }) => run.world.fingerprint())
    expect(fingerprints(casesOf(makeCampaign(optionsWith()), 30))).toEqual(fingerprints(cases.slice(0, 30)))
  })

  it('gives each case a distinct seed', () => {
    expect(new Set(Array.from({ length: 20_000 }, (_, n) => seedOfCase(7, n))).size).toBe(20_000)
  })

  it('splits the cases among shards without gaps or overlap', () => {
    const shards = [1, 2, 3].map((index) => makeCampaign(optionsWith({ shard: { index, count: 3 } })))
    const interleaved = [...shards, ...shards].map((shard) => shard.next().scenario)
    expect(interleaved).toEqual(cases.slice(0, 6).map(({ scenario }) => scenario))
  })
})

describe('an injected bug', () => {
  it('is detected, and still violates the same clause after shrinking', async () => {
    const subject = faults['follower acknowledges a proposal before it is durable']
    const campaign = makeCampaign(optionsWith({ subject }))
    const found = casesOf(campaign, 40).find(({ run }) => run.violation?.clause === 'RECV-6')
    expect(found).toBeDefined()
    if (found === undefined) return
    const execute = makeExecutor(subject)
    const best = await shrinkRun(found.run, ({ options, commands }) => execute(options, commands))
    expect(execute(best.options, best.commands).violation?.clause).toBe('RECV-6')
    expect(best.commands.length).toBeLessThan(6)
  })
})
