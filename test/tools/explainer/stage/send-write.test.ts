/** Sends the user's write at every step after a fault, and compares its row in the list with the servers' trees. */
import { describe, expect, it } from 'vitest'
import type { Command } from '../../../../simulation/world/command.js'
import * as Trees from '../../../../src/service/tree.js'
import { opening, playgrounds } from '../../../../tools/explainer/run/failover.js'
import { crash, heal, isolate, repair, restart, wait } from '../../../../tools/explainer/run/presets/script.js'
import { FREEZE_MS } from '../../../../tools/explainer/run/vocabulary.js'
import { explainFate } from '../../../../tools/explainer/stage/describe-writes.js'
import type { Moment } from '../../../../tools/explainer/stage/narration.js'
import type { Player } from '../../../../tools/explainer/stage/player.js'
import * as Players from '../../../../tools/explainer/stage/player.js'
import { sendWrite } from '../../../../tools/explainer/stage/send-write.js'
import { pathOf } from '../../../../tools/explainer/stage/user-paths.js'
import type { WriteRow } from '../../../../tools/explainer/stage/write-list.js'
import { writeRowsOf } from '../../../../tools/explainer/stage/write-list.js'
import { inFullRun, sampled } from '../../../support/campaign.js'
import { unwrap } from '../run/runs.js'

const { act, captionAt, invitedServerOf, momentsOf, stepForward } = Players

const start = (preset = opening): Player => unwrap(Players.openPreset(preset))
const freeze = (server: number): Command => ({ kind: 'pause', server, ms: FREEZE_MS })
const momentOf = (player: Player): Moment => momentsOf(player)[player.position] ?? expect.fail('no moment')
const usersRowsOf = (player: Player): readonly WriteRow[] => writeRowsOf(player).filter(({ number }) => number)

/** Returns the player before and after each press of Step, until the condition holds. */
const stepsUntil = (player: Player, isDone: (player: Player) => boolean, limit = 300): readonly Player[] => {
  if (isDone(player)) return [player]
  if (limit === 0) return expect.fail('the condition never holds')
  return [player, ...stepsUntil(stepForward(player, true), isDone, limit - 1)]
}

const stepUntil = (player: Player, isDone: (player: Player) => boolean): Player =>
  stepsUntil(player, isDone).at(-1) ?? player

/** Returns whether a leader of the second epoch has acknowledged a write. */
const hasRecovered = (player: Player): boolean =>
  momentOf(player).view.writes.some(({ outcome, proposal }) => outcome === 'acknowledged' && proposal?.zxid.epoch === 2)

const isSettled = (player: Player): boolean =>
  usersRowsOf(player).every(({ fate }) => ['committed', 'doomed', 'dropped', 'unproposed'].includes(fate.kind))

/** Steps until the user's writes are settled under a new leader. Then repairs the fault, and lets all catch up. */
const finish = (player: Player, remedy: Command): Player =>
  act(
    stepUntil(player, (each) => hasRecovered(each) && isSettled(each)),
    [remedy, wait(2000)],
  )

/** Checks that the user's writes lead the list, that each was sent at most once, and that its fate is true and stable. */
const expectTrueRows = (player: Player): void => {
  const { userWrites, run } = player
  const rows = writeRowsOf(player).slice(0, userWrites.length)
  expect(usersRowsOf(player)).toEqual(rows)
  expect(rows).toMatchObject(userWrites.map(({ number, server }) => ({ number, server })).toReversed())
  const allRows = momentsOf(player)
    .slice(userWrites[0]?.askedAt)
    .flatMap(({ view: { position } }) => usersRowsOf({ ...player, position }))
  for (const { number = 0, fate } of rows) {
    const { servers = [] } = run.frames.at(-1) ?? {}
    const exists = servers.map(({ state }) => state && Trees.find(state.database.tree, pathOf(number)) !== undefined)
    expect(['committed', 'dropped', 'unproposed']).toContain(fate.kind)
    expect(exists).toEqual(servers.map(() => fate.kind === 'committed'))
    const kinds = allRows.flatMap((row) => (row.number === number ? [row.fate.kind] : []))
    const changes = kinds.filter((kind, index) => kind !== kinds[index - 1]).join(' ')
    expect(changes).toMatch(/^(waiting )?(sent )?(unproposed|proposed committed|(proposed )?(doomed )?dropped)$/)
  }
}

const showFate = ({ fate }: WriteRow): string => (fate.kind === 'unproposed' ? fate.cause : fate.kind)

describe.each([
  { fault: isolate(3), remedy: heal, expected: ['dropped', 'timed-out', 'minority'] },
  { fault: crash(3), remedy: restart(3), expected: ['down'] },
  { fault: freeze(3), remedy: repair(3), expected: ['frozen'] },
])('after the fault $fault.kind of the leader', { tags: 'gate' }, ({ fault, remedy, expected }) => {
  it.each([3, ...inFullRun(1)])('writes on both sides end truly at every step, with the client at server %i', (at) => {
    const faulty = act(start(), [{ kind: 'move', client: 0, server: at }, wait(200), fault])
    const fates = stepsUntil(faulty, hasRecovered).map((step) => {
      const player = finish(sendWrite(sendWrite(step, 3), 1), remedy)
      expectTrueRows(player)
      return usersRowsOf(player).map(showFate)
    })
    expect([...new Set(fates.map(([majority]) => majority))]).toEqual(['committed'])
    expect([...new Set(fates.map(([, minority]) => minority))]).toEqual(expected)
  })

  it('a write ends truly at whichever of its steps the fault occurs', () => {
    for (const server of [1, 3])
      for (const step of sampled(2, stepsUntil(sendWrite(start(), server), isSettled))) {
        const recovered = stepUntil(act(Players.seek(step, step.position), [fault]), hasRecovered)
        expectTrueRows(act(stepUntil(act(recovered, [remedy]), isSettled), [wait(2000)]))
      }
  })

  it('a write to a follower has a row at once, skips no step, and is sent by Step', () => {
    const faulty = act(start(), [fault])
    const asked = sendWrite(faulty, 1)
    expect([asked.position, usersRowsOf(asked)]).toMatchObject([faulty.position, [{ fate: { kind: 'waiting' } }]])
    const steps = stepsUntil(asked, isSettled)
    expect(steps.flatMap((step) => momentOf(step).caption?.chapter ?? [])).toHaveLength(4)
    expect(usersRowsOf(Players.undo(steps.at(-1) ?? asked))).toEqual([])
  })
})

it.each([1, 2, 3])('names server %i, and then its leader, in the reason for the commit of its write', (server) => {
  const [row] = usersRowsOf(stepUntil(sendWrite(start(), server), isSettled))
  const named = explainFate(row?.fate ?? expect.fail('no row'), server).match(/(?<=Server )\d/g)
  expect(named?.map(Number)).toEqual([...new Set([server, 3])])
})

describe('the isolation of the leader', () => {
  it.each([opening, ...inFullRun(...playgrounds)])(
    'pauses $id, and the invited write is named as dropped',
    (preset) => {
      const leader = preset.scenario.options.voters
      // The isolation falls on the steps of an automatic write, which may be dropped too.
      const before = stepsUntil(start(preset), (player) => momentOf(player).view.writes[0]?.outcome === 'acknowledged')
      for (const step of sampled(3, before)) {
        const invited = act(step, [isolate(leader)])
        expect([invited.isPlaying, invitedServerOf(sendWrite(invited, 1))]).toEqual([false, leader])
        const sent = sendWrite(invited, leader)
        expect([sent.isPlaying, invitedServerOf(sent)]).toEqual([true, undefined])
        expect(captionAt(finish(sent, heal)).event).toMatchObject({
          kind: 'Dropped',
          writes: [{ what: 'create /yours1' }],
          fate: { storedBy: [leader], obstacle: 'no-quorum' },
        })
      }
    },
  )

  it('drops no write if the user sends none', () => {
    const { fates } = momentOf(finish(act(start(), [isolate(3)]), heal))
    expect(new Set(fates.map(({ kind }) => kind))).toEqual(new Set(['committed']))
  })

  it('still takes the write while playback moves towards the timeouts', () => {
    const playing = Players.tick(Players.togglePlayback(act(start(), [isolate(3)])), 1000)
    expect(usersRowsOf(finish(sendWrite(playing, 3), heal)).map(showFate)).toEqual(['dropped'])
  })

  it('commits the write if the links are back before the election', () => {
    const proposed = act(sendWrite(act(start(), [isolate(3)]), 3), [wait(100)])
    expect(usersRowsOf(act(proposed, [heal, wait(100)]))).toMatchObject([
      { fate: { kind: 'committed', obstacle: 'no-quorum', heir: undefined } },
    ])
  })
})

describe('in a healthy ensemble', () => {
  it('writes in quick succession each go to their server, and get a response', () => {
    const servers = [1, 2, 1, 2, 1, 3, 1, 2, 1]
    const asked = servers.reduce(sendWrite, start())
    const player = stepUntil(asked, (each) => usersRowsOf(each).every(({ outcome }) => outcome === 'acknowledged'))
    expect(momentOf(player).view.writes.map(({ server }) => server)).toEqual(servers)
  })

  it.each([true, false])('a write leaves isPlaying %s', (isPlaying) => {
    expect(sendWrite({ ...start(), isPlaying }, 1).isPlaying).toBe(isPlaying)
  })

  it('a write is given up if no client can connect', () => {
    const { scenario } = opening
    const alone = start({ ...opening, scenario: { ...scenario, options: { ...scenario.options, clients: 0 } } })
    expect(usersRowsOf(stepUntil(sendWrite(alone, 1), isSettled)).map(showFate)).toEqual(['unreachable'])
  })
})
