/** Generated schedules crash servers halfway through a truncation, which only `isHalfway` in spec/zab.ts allows. */
import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { makeCampaign } from '../fuzzing/campaign.js'
import type { CampaignOptions } from '../fuzzing/campaign.js'
import { refinement, situations } from '../../../simulation/refinement/refinement.js'
import { cover } from '../../support/cover.js'

const CASES = 6

const CAMPAIGN = {
  seed: 1,
  constraints: {
    ...{
      voters: 3,
      observers: 0,
      clients: 2,
      faults: ['crash', 'crashAtSync', 'isolation', 'reset', 'slowDisk', 'move'],
    },
    workloads: ['crashesInTruncation'],
    fixed: { reconfiguration: false, joiners: 0 },
  },
} as const satisfies Omit<CampaignOptions, 'subject'>

it('reaches such a crash in most schedules, and the specification allows it', { tags: 'gate' }, () => {
  const classify = cover({ isHalfway: 50 })
  const events = new Set<string>()
  const checker = refinement({ count: (event) => events.add(event) })
  const campaign = makeCampaign({ ...CAMPAIGN, subject: { checks: { refinement: checker } } })
  for (let cases = 0; cases < CASES; cases += 1) {
    events.clear()
    expect(campaign.next().run.violation).toBeUndefined()
    classify({ isHalfway: events.has(situations.halfway) })
  }
})

const built = (file: string): string => JSON.stringify(new URL(`../../../dist/${file}`, import.meta.url).href)

/** Runs the same campaign on the built code, but removes `isHalfway` from the guard while Node loads it. */
const WITH_NARROW_GUARD = `
  import { registerHooks } from 'node:module'
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context)
      return url === ${built('spec/zab.js')} ? { ...loaded, source: String(loaded.source).replace('|| isHalfway', '') } : loaded
    },
  })
  const { runSchedule } = await import(${built('simulation/checks/schedule.js')})
  const { sample } = await import(${built('simulation/schedules/combinators.js')})
  const { schedules } = await import(${built('simulation/schedules/schedules.js')})
  const { seedOfCase } = await import(${built('simulation/world/random.js')})
  const { seed, constraints } = ${JSON.stringify(CAMPAIGN)}
  let violation
  for (let cases = 0; cases < ${CASES}; cases += 1) {
    const { options, commands } = sample(schedules(constraints), seedOfCase(seed, cases))
    violation ??= runSchedule({ ...options, checks: { refinement: true } }, commands).violation
  }
  console.log(violation?.clause)
`

it('fails these schedules if a write must always end in the history of the epoch', { tags: 'gate' }, () => {
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', WITH_NARROW_GUARD], {
    encoding: 'utf8',
  })
  expect(output.trim()).toBe('synchronize')
})
