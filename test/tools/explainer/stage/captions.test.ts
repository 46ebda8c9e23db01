/**
 * Compares the headlines of the README's animation with the pictures below them. Its notes are placed by time, so a
 * change of the script or of the simulator's delays can move a note to a picture that contradicts it.
 */
import { expect, it } from 'vitest'
import { changeOfLeader } from '../../../../tools/explainer/run/failover.js'
import type { Preset } from '../../../../tools/explainer/run/scenarios.js'
import { entryOf } from '../../../../tools/explainer/stage/entries.js'
import type { Moment } from '../../../../tools/explainer/stage/narration.js'
import { captionAt, chaptersOf, momentsOf, openPreset, seek } from '../../../../tools/explainer/stage/player.js'
import { unwrap } from '../run/runs.js'

const statusOf = ({ view }: Moment, server: number) => view.servers[server - 1]?.status

/** Returns how each server's log draws an entry, with `-` if it lacks the entry. */
const looksOf = (moment: Moment, zxid: string): string =>
  moment.view.servers.map((server) => entryOf(moment, server, zxid)?.look ?? '-').join(' ')

/** What the picture must show for as long as the caption of a chapter stays. */
const CLAIMS: Readonly<Record<string, (moment: Moment) => boolean>> = {
  proposed: (moment) => statusOf(moment, 3) === 'leader' && /^- \S+ (?:unsynced|stored)$/.test(looksOf(moment, '1:2')),
  confirmed: (moment) => statusOf(moment, 3) === 'leader' && looksOf(moment, '1:2') === '- committed known',
  'cut off': (moment) =>
    statusOf(moment, 3) === 'stale-leader' &&
    looksOf(moment, '1:2') === '- committed known' &&
    moment.view.writes[0]?.outcome === 'acknowledged',
  crash: (moment) => looksOf(moment, '1:3') === '- - stored',
  elected: (moment) => statusOf(moment, 2) === 'candidate',
  promised: ({ view }) => view.servers.map(({ promised }) => promised).join(' ') === '2 2 1',
  synchronized: ({ view }) => view.servers[0]?.adopted === 2,
  committed: (moment) => statusOf(moment, 2) === 'leader' && looksOf(moment, '1:2').endsWith('known committed'),
  truncated: (moment) => ['- - struck', '- - -'].includes(looksOf(moment, '1:3')),
  outcome: (moment) => looksOf(moment, '1:2') === 'known known known' && looksOf(moment, '1:3') === '- - -',
}

/** Returns the chapters whose caption stands above a picture that contradicts it. */
const contradictedIn = (preset: Preset): readonly string[] => {
  const player = unwrap(openPreset(preset))
  expect(chaptersOf(player).map(({ title }) => title)).toEqual(Object.keys(CLAIMS))
  const contradicted = momentsOf(player).flatMap((moment, position) => {
    const { chapter } = captionAt(seek(player, position))
    return chapter === undefined || CLAIMS[chapter]?.(moment) === true ? [] : [chapter]
  })
  return [...new Set(contradicted)]
}

const withNoteMoved = (title: string, byMs: number): Preset => ({
  ...changeOfLeader,
  notes: (changeOfLeader.notes ?? []).map((note) =>
    note.title === title ? { ...note, atMs: note.atMs + byMs } : note,
  ),
})

it('shows what each caption says, in every frame', () => {
  expect(contradictedIn(changeOfLeader)).toEqual([])
})

it.each([
  { title: 'confirmed', byMs: -4, contradicted: ['confirmed'] },
  { title: 'cut off', byMs: 1, contradicted: ['confirmed'] },
  { title: 'crash', byMs: -2, contradicted: ['crash'] },
  { title: 'crash', byMs: -1, contradicted: [] },
])('finds contradictions in $contradicted if the note $title moves by $byMs ms', ({ title, byMs, contradicted }) => {
  expect(contradictedIn(withNoteMoved(title, byMs))).toEqual(contradicted)
})
