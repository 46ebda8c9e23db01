/** Tests that the page of `zab fuzz --html` shows the run and the violation that the terminal reports. */
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { WORLD_CHECKS } from '../../../../simulation/checks/table.js'
import { subjectOf } from '../../../../simulation/fuzzing/subject.js'
import type { CatalogueId } from '../../../../simulation/museum/catalogue.js'
import { catalogue, catalogueIds } from '../../../../simulation/museum/catalogue.js'
import { counterexamples } from '../../../../simulation/museum/counterexamples.js'
import { worldOf } from '../../../../simulation/museum/variation-world.js'
import { plainOptions } from '../../../../simulation/world/options.js'
import type { Scenario } from '../../../../simulation/world/scenario/scenario.js'
import { failureOf } from '../../../../tools/cli/fuzz/diagnose.js'
import { packToken } from '../../../../tools/cli/fuzz/token.js'
import { linkTo, openInReport } from '../../../../tools/explainer/page/link.js'
import { opening } from '../../../../tools/explainer/run/failover.js'
import * as Players from '../../../../tools/explainer/stage/player.js'
import { unwrap } from '../run/runs.js'

// A busy machine must not reach the page's time limit for a replay.
beforeEach(() => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
  return () => clock.mockRestore()
})

/** Replays a scenario in the terminal, and expects its page to open at the same violation. Returns its id. */
const expectAgreement = async (scenario: Scenario): Promise<string> => {
  const { account, token } = failureOf(unwrap(subjectOf(scenario.bug)), scenario)
  const { clause, what, atMs } = account.violation ?? expect.unreachable()
  const { player } = await openInReport({ token }, '')
  const { view, caption } = Players.momentsOf(player)[player.position] ?? expect.unreachable()
  const [finding] = view.findings
  // Only the first line is shown. The others may be a stack trace.
  expect([finding?.clause, finding?.what.split('\n', 1), view.atMs]).toEqual([clause, what.split('\n', 1), atMs])
  expect(caption?.isViolation).toBe(true)
  expect(caption?.rule).toBe(finding?.kind === 'property' ? clause : undefined)
  return clause
}

const counterexampleOf = (bug: CatalogueId): Scenario => {
  const { seed, commands } = counterexamples[bug]
  return { options: plainOptions(worldOf(catalogue[bug].variation, seed)), commands, bug }
}

describe('the page and the terminal', () => {
  it.each(catalogueIds)('agree on the violation of %s', { tags: 'gate' }, async (bug) => {
    await expectAgreement(counterexampleOf(bug))
  })

  // The page has its own instances of two checks, which the bugs above exercise.
  it.each(Object.entries(WORLD_CHECKS).filter(([name]) => name !== 'refinement' && name !== 'votes'))(
    'both run the check %s on the real servers, and show it every command',
    async (name, row) => {
      const spy = vi.spyOn(row, 'checker').mockImplementation((_options, report) => ({
        beforeCommand: (command) => {
          if (command.kind === 'advance' && command.ms === 7) report(name, 'injected')
        },
      }))
      onTestFinished(() => spy.mockRestore())
      const commands = [1, 7].map((ms) => ({ kind: 'advance', ms }) as const)
      expect(await expectAgreement({ options: opening.scenario.options, commands })).toBe(name)
    },
  )
})

describe('the address of a report', () => {
  const reportOf = (bug: CatalogueId) => ({ token: packToken(counterexampleOf(bug)) })
  const [earlier, current] = [reportOf('ZK-962'), reportOf('ZK-1154')]
  const show = async (report: typeof current, hash: string) => {
    const { player } = await openInReport(report, hash)
    return { bug: player.run.bug?.id, preset: player.preset?.id, position: player.position, isLive: player.isLive }
  }

  it('restores a changed run, but only until the report is written again', { tags: 'gate' }, async () => {
    const screen = await openInReport(earlier, '')
    const moved = Players.seek(screen.player, 3)
    const fresh = await show(current, '')
    expect(fresh).toMatchObject({ bug: 'ZK-1154' })
    for (const player of [moved, Players.act(moved, [{ kind: 'heal' }]), unwrap(Players.openPreset(opening))]) {
      const hash = await linkTo({ ...screen, player })
      const { run, preset, position, isLive } = player
      expect(await show(earlier, hash)).toEqual({ bug: run.bug?.id, preset: preset?.id, position, isLive })
      expect(await show(current, hash)).toEqual(fresh)
    }
    expect(await show(current, `#at=3&run=${earlier.token}`)).toEqual(fresh)
  })

  it('leads to a scenario that the documentation names', async () => {
    expect(await show(current, '#scenario=snap')).toMatchObject({ preset: 'snap' })
  })
})
