/** Tests that a link restores the run and the step that the page shows. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { packToken } from '../../../../tools/cli/fuzz/token.js'
import { linkTo, openLink } from '../../../../tools/explainer/page/link.js'
import { changeOfLeader, opening } from '../../../../tools/explainer/run/failover.js'
import { bugPresets } from '../../../../tools/explainer/run/scenarios.js'
import type { Player } from '../../../../tools/explainer/stage/player.js'
import * as Players from '../../../../tools/explainer/stage/player.js'
import { sendWrite } from '../../../../tools/explainer/stage/send-write.js'
import { writeRowsOf } from '../../../../tools/explainer/stage/write-list.js'
import { unwrap } from '../run/runs.js'

const summaryOf = (player: Player) => ({
  position: player.position,
  start: player.start,
  preset: player.preset?.id,
  isLive: player.isLive,
  isPlaying: player.isPlaying,
  showsAnswer: player.showsAnswer,
  caption: Players.captionAt(player),
  steps: Players.momentsOf(player).map(({ view, caption }) => [
    view.atMs,
    view.title,
    view.findings.length,
    caption?.headline,
  ]),
})

const reopen = async (player: Player): Promise<Player> =>
  (await openLink(await linkTo({ player, showsDetails: false, speed: 1 }))).player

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

  it('restores the narration of a recording that the user has changed', () => {
    const recording = unwrap(Players.openPreset(changeOfLeader))
    const crash = Players.chaptersOf(recording).find(({ title }) => title === 'crash')?.position ?? 0
    const player = Players.act(Players.seek(recording, crash), [{ kind: 'crash', server: 1 }])
    expect(Players.momentsOf(player)[crash]?.caption?.chapter).toBe('crash')
    return expect(reopen(player).then(summaryOf)).resolves.toEqual(summaryOf(player))
  })

  it('restores the writes of the user that are sent, waiting and given up', async () => {
    const crashed = Players.act(unwrap(Players.openPreset(opening)), [{ kind: 'crash', server: 1 }])
    const sent = Players.act(sendWrite(sendWrite(crashed, 3), 1), [{ kind: 'isolate', server: 3 }])
    const player = sendWrite(Players.act(sent, [{ kind: 'restart', server: 1 }]), 2)
    const rows = writeRowsOf(await reopen(player))
    expect(rows.map(({ fate }) => fate.kind)).toEqual(['waiting', 'unproposed', 'sent'])
    expect(rows).toEqual(writeRowsOf(player))
  })

  it('of release 0.2.0 keeps its waiting writes, and ignores a write that does not fit the run', async () => {
    const writes = 'waiting=2&waiting=9&waiting=1&write=x&write=0-1-999'
    const { player } = await openLink(`#run=${packToken(opening.scenario)}&at=40&live&${writes}`)
    expect(player.userWrites).toMatchObject([2, 1].map((server) => ({ server, askedAt: 40 })))
  })

  it('restores the view, the speed and an answer', async () => {
    const player = { ...Players.seek(unwrap(Players.openPreset(changeOfLeader)), 99), showsAnswer: true }
    const opened = await openLink(await linkTo({ player, showsDetails: true, speed: 0.5 }))
    expect([summaryOf(opened.player), opened.showsDetails, opened.speed]).toEqual([summaryOf(player), true, 0.5])
  })

  it.each([
    { hash: '#scenario=change-of-leader&at=70', expected: { position: 70, preset: changeOfLeader, isLive: false } },
    { hash: `#run=${packToken(opening.scenario)}&at=12&live`, expected: { position: 12, isLive: true } },
  ])('of release 0.1.0 opens paused at step $expected.position', async ({ hash, expected }) => {
    expect(await openLink(hash)).toMatchObject({ player: { ...expected, isPlaying: false }, showsDetails: false })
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
