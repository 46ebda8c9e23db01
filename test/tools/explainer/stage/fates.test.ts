/** Tests that the explainer gives each write its true fate, and names each dropped write and each stale read. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { isSameValue } from '../../../../simulation/world/equality.js'
import { parseScenario } from '../../../../simulation/world/scenario/scenario.js'
import * as Sequences from '../../../../src/core/sequence.js'
import * as Zxids from '../../../../src/core/zxid.js'
import * as Trees from '../../../../src/service/tree.js'
import { opening } from '../../../../tools/explainer/run/failover.js'
import type { ClientWrite, Frame } from '../../../../tools/explainer/run/frame.js'
import { play } from '../../../../tools/explainer/run/play.js'
import { boot, connect, heal, isolate, wait, write } from '../../../../tools/explainer/run/presets/script.js'
import { allPresets, apachePresets } from '../../../../tools/explainer/run/scenarios.js'
import { NO_SCRIPT, narrate } from '../../../../tools/explainer/stage/narration.js'
import { momentsOf, openPreset } from '../../../../tools/explainer/stage/player.js'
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

/** Returns the servers whose own history has the write as an entry. A crashed server has only what is on its disk. */
const holdersOf = ({ servers }: Frame, { proposal }: ClientWrite): readonly number[] =>
  servers
    .filter(
      ({ state, isUp, disk }) =>
        state !== undefined &&
        Sequences.toArray(state.peer.history.entries).some(
          ({ zxid, transaction }) =>
            isSameValue([zxid, transaction], [proposal?.zxid, proposal?.transaction]) &&
            (isUp || !Zxids.isAfter(zxid, disk.durableZxid)),
        ),
    )
    .map(({ id }) => id)

/** Returns whether the last leader has a create in its log, or its node in the tree. */
const isAtLeader = (frame: Frame, write: ClientWrite): boolean => {
  const leader = frame.servers.find(({ id }) => id === frame.leader?.id)
  const node = leader?.state && Trees.find(leader.state.database.tree, write.what.replace('create ', ''))
  return holdersOf(frame, write).includes(leader?.id ?? 0) || isSameValue(node?.stat.czxid, write.proposal?.zxid)
}

describe.each(allPresets)('in the scenario $id', { tags: 'gate' }, (preset) => {
  it('each write ends with the fate that the logs show, and no prediction or drop is revoked', () => {
    const player = unwrap(openPreset(preset))
    const [moments, last] = [momentsOf(player), player.run.frames.at(-1) ?? expect.fail('no frame')]
    for (const write of last.writes) {
      const fate = moments.at(-1)?.fates[write.id]
      const [holders, hasLeader] = [holdersOf(last, write), isAtLeader(last, write)]
      if (fate?.kind === 'committed') expect(hasLeader).toBe(true)
      else if (fate?.kind === 'lost') expect(hasLeader).toBe(false)
      else if (fate?.kind === 'stray') expect(holders).toEqual(fate.heldBy)
      else expect([fate?.kind, holders, hasLeader]).toEqual(['dropped', [], false])
      if (write.outcome === 'acknowledged') expect(fate?.kind).toBe('committed')
      if (write.outcome === 'lost') expect(fate?.kind).toBe('lost')
      const kinds = moments.map(({ fates }) => fates[write.id]?.kind)
      if (kinds.includes('doomed') || kinds.includes('dropped'))
        expect(new Set(kinds.slice(kinds.indexOf('dropped')))).toEqual(new Set(['dropped']))
    }
  })
})

it('names the 50 writes of lost-writes when a synchronization skips them, and when a leader lacks them', {
  tags: 'gate',
}, () => {
  const captions = apachePresets
    .filter(({ id }) => id === 'lost-writes')
    .flatMap((preset) => momentsOf(unwrap(openPreset(preset))))
    .flatMap(({ caption }) => (caption?.isViolation === true && caption.chapter !== 'outcome' ? [caption] : []))
  const headline: unknown = expect.stringMatching(/\b50\b.*\b2:1\b.*\b2:50\b/)
  expect(captions).toMatchObject([
    { chapter: 'violation', headline },
    { chapter: 'loss', headline },
  ])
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
