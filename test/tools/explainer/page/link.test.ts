/** Tests that a link restores the run and the step that the page shows. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { packToken } from '../../../../tools/cli/fuzz/token.js'
import { linkTo, openLink } from '../../../../tools/explainer/page/link.js'
import { opening } from '../../../../tools/explainer/run/failover.js'
import { bugPresets } from '../../../../tools/explainer/run/scenarios.js'
import type { Player } from '../../../../tools/explainer/stage/player.js'
import * as Players from '../../../../tools/explainer/stage/player.js'
import { unwrap } from '../run/runs.js'

const summaryOf = (player: Player) => ({
  position: player.position,
  isLive: player.isLive,
  caption: Players.captionAt(player),
  steps: Players.momentsOf(player).map(({ view }) => [view.atMs, view.title, view.findings.length]),
})

const reopen = async (player: Player): Promise<Player> => (await openLink(await linkTo(player))).player

describe('a link', () => {
  it('restores a live run with a frozen server, which then continues', { tags: 'gate' }, async () => {
    const started = Players.tick(unwrap(Players.openPreset(opening)), 4000)
    const player = Players.stepBack(
      Players.tick(Players.act(started, [{ kind: 'pause', server: 1, ms: 3_600_000 }]), 15_000),
      true,
    )
    const reopened = await reopen(player)
    expect(summaryOf(reopened)).toEqual(summaryOf(player))
    expect(Players.tick(Players.togglePlayback(reopened), 10_000).isPlaying).toBe(true)
  })

  it('restores a replayed token, including the steps of its final checks', async () => {
    const [token = ''] = bugPresets.filter(({ id }) => id === 'bug-ZK-1291').map(({ scenario }) => packToken(scenario))
    const player = Players.seek((await openLink(`#run=${token}`)).player, Infinity)
    expect(player.preset).toBeUndefined()
    expect(summaryOf(await reopen(player))).toEqual(summaryOf(player))
  })

  it.each([
    { kind: 'advance', ms: 0xffff_ffff },
    { kind: 'next', count: 0xffff_ffff },
  ] as const)('opens the first scenario with a message if the command $kind does not end in time', async (command) => {
    let nowMs = 0
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 100))
    onTestFinished(() => clock.mockRestore())
    const { player, problem } = await openLink(`#run=${packToken({ ...opening.scenario, commands: [command] })}`)
    expect([player.preset, problem]).toEqual([opening, expect.any(String)])
  })
})
