/** Tests that the explainer sends a write where the user wants it, and names each dropped write and each stale read. */
import { readFileSync } from 'node:fs'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { parseScenario } from '../../../../simulation/world/scenario/scenario.js'
import { opening } from '../../../../tools/explainer/run/failover.js'
import { play } from '../../../../tools/explainer/run/play.js'
import { boot, connect, heal, isolate, wait, write } from '../../../../tools/explainer/run/presets/script.js'
import { NO_SCRIPT, narrate } from '../../../../tools/explainer/stage/narration.js'
import type { Player } from '../../../../tools/explainer/stage/player.js'
import { act, momentsOf, openPreset, tick, undo } from '../../../../tools/explainer/stage/player.js'
import { sendWaiting, sendWrite } from '../../../../tools/explainer/stage/send-write.js'
import { unwrap } from '../run/runs.js'

describe('a write of an isolated leader', () => {
  it.each([
    { mode: 'TRUNC', meanwhile: [] },
    { mode: 'SNAP', meanwhile: [...connect(0, 2), ...write('/kept')] },
  ])('is named when $mode is sent, and again when it is dropped', ({ mode, meanwhile }) => {
    const commands = [...boot(3), isolate(3), ...write('/lost'), wait(3200), ...meanwhile, heal, wait(1500)]
    const moments = narrate(unwrap(play({ ...opening.scenario, commands })), NO_SCRIPT)
    const holdsIt = moments.map(({ view }) => view.logs.rows.get(3)?.has('1:2'))
    const [proposedAt, droppedAt] = [holdsIt.indexOf(true), holdsIt.lastIndexOf(true) + 1]
    const kinds = moments.flatMap(({ fates }) => fates[0]?.kind ?? [])
    expect([...new Set(kinds)]).toEqual(['sent', 'proposed', 'doomed', 'dropped'])
    expect(moments.at(-1)?.fates[0]).toMatchObject({
      ...{ proposedAt, droppedAt, storedBy: [3], obstacle: 'no-quorum' },
      successor: { id: 2, epoch: 2 },
    })
    const naming = moments.filter(({ caption }) => caption?.headline.includes('/lost'))
    expect(naming.map(({ caption }) => caption?.event)).toMatchObject([{ mode, learner: 3 }, { kind: 'Dropped' }])
    expect(naming.at(-1)?.view.position).toBe(droppedAt)
  })

  it('is explained in the caption if it is the newest of those that are dropped together', () => {
    const commands = [...boot(3), isolate(3), ...write('/a'), ...write('/b'), wait(3200), heal, wait(1500)]
    const events = narrate(unwrap(play({ ...opening.scenario, commands })), NO_SCRIPT).map(
      ({ caption }) => caption?.event,
    )
    expect(events.filter((event) => event?.kind === 'Dropped')).toMatchObject([
      { writes: [{ id: 0 }, { id: 1 }], fate: { proposal: { zxid: { epoch: 1, counter: 3 } } } },
    ])
  })
})

describe("the user's write", () => {
  const start = (): Player => unwrap(openPreset(opening))

  it.each([1, 2, 3])('goes to server %i', (server) => {
    const sent = sendWrite(start(), server)
    if (isLeft(sent)) expect.fail(sent.left.reason)
    expect(momentsOf(sent.right)[sent.right.position]?.view.writes).toMatchObject([{ server, outcome: 'pending' }])
  })

  it('reaches an isolated leader while playback moves towards the timeouts', () => {
    const isolated = tick(act(start(), [{ kind: 'move', client: 0, server: 1 }, wait(200), isolate(3)]), 1000)
    const sent = sendWrite(isolated, 3)
    if (isLeft(sent)) expect.fail(sent.left.reason)
    const [before, after] = [isolated, sent.right].map((player) => momentsOf(player)[player.position]?.view)
    expect(after?.writes).toMatchObject([{ server: 3 }])
    expect(after?.atMs).toBeLessThan((before?.atMs ?? 0) + 300)
  })

  it.each([
    { state: 'is down', fault: { kind: 'crash', server: 1 } },
    { state: 'is frozen', fault: { kind: 'pause', server: 1, ms: 10_000 } },
  ] as const)('goes nowhere, and changes nothing, if its server $state', ({ fault }) => {
    const player = act(start(), [fault])
    const titles = momentsOf(player).map(({ view }) => view.title)
    const sent = sendWrite(player, 1)
    if (!isLeft(sent)) expect.fail('the write was sent')
    expect(momentsOf(sent.left.player).map(({ view }) => view.title)).toEqual(titles)
    expect(sent.left.player).toMatchObject({ position: player.position, isPlaying: true, undoable: player.undoable })
  })

  it.each([1, 2])('waits for the election, and then commits, if server %i cannot reach its leader', (server) => {
    const isolated = act(start(), [isolate(3)])
    const refused = sendWrite(isolated, server)
    if (!isLeft(refused)) expect.fail('the write was sent')
    let { player } = refused.left
    expect(player).toMatchObject({ position: isolated.position, waiting: [server] })
    expect(undo(player)).toMatchObject({ position: isolated.position, waiting: [] })
    for (let ticks = 0; ticks < 1000 && player.waiting.length > 0; ticks += 1) {
      player = tick(player, 100)
      const sent = sendWaiting(player)
      if (sent !== undefined) player = isLeft(sent) ? expect.fail(sent.left.reason) : sent.right
    }
    const last = momentsOf(act(player, [wait(100)])).at(-1)
    expect(last?.view.writes.filter(({ what }) => what.includes('/yours'))).toMatchObject([
      { server, outcome: 'acknowledged', proposal: { leader: 2 } },
    ])
  })
})

it('narrates the stale read of the example, and the read after the sync', () => {
  const example = readFileSync(new URL('../../../../docs/examples/stale-read.json', import.meta.url), 'utf8')
  const moments = narrate(unwrap(play(unwrap(parseScenario(example)))), NO_SCRIPT)
  expect(moments.flatMap(({ caption }) => (caption?.event?.kind === 'Read' ? [caption.event.read] : []))).toMatchObject(
    [
      { client: 1, server: 1, path: '/ready', isFound: false, missed: { client: 0, what: 'create /ready' } },
      { client: 1, server: 1, path: '/ready', isFound: true, missed: undefined },
    ],
  )
})
