// Tests which items of a journal the narrative selects. Each item is identified by its time.
import { describe, expect, it } from 'vitest'
import type { JournalItem, Weight } from '../../../../simulation/world/reports/journal.js'
import { renderNarrative } from '../../../../simulation/world/reports/narrative.js'

const note = (atMs: number, weight: Weight, server: number, text = 'acts'): JournalItem => ({
  kind: 'note',
  atMs,
  weight,
  server,
  text,
})
const fault = (atMs: number): JournalItem => ({ kind: 'note', atMs, weight: 'essential', text: 'a fault' })
const message = (atMs: number, from: number, to: number): JournalItem => ({ kind: 'message', atMs, from, to, text: '' })
const violation = (atMs: number, text: string): JournalItem => ({
  kind: 'note',
  atMs,
  weight: 'essential',
  isViolation: true,
  text,
})

const selected = (...items: readonly JournalItem[]): readonly number[] =>
  Array.from(renderNarrative(items).matchAll(/\. +(\d+) ms/g), ([, atMs]) => Number(atMs))

/** Server 1 serves from 4 ms on, and server 2 from 6 ms on. */
const startup = [
  note(1, 'helpful', 1),
  note(2, 'helpful', 2),
  note(4, 'essential', 1),
  message(5, 1, 2),
  note(6, 'essential', 2),
]

describe('the narrative', () => {
  it('reduces an uneventful startup to its first leader', () => {
    expect(selected(...startup, violation(9, 'server 2 errs'))).toEqual([4, 9])
  })

  it('shows the startup of a server that fails in it', () => {
    expect(selected(...startup, violation(6, 'server 2 errs'))).toEqual([2, 4, 5, 6, 6])
  })

  it('shows which servers start to serve after a fault', () => {
    expect(selected(fault(0), ...startup, violation(900, 'server 3 errs'))).toEqual([0, 4, 6, 900])
  })

  it('shows only the recent messages of the servers that the violation names', () => {
    const messages = [message(100, 1, 2), message(890, 1, 2), message(895, 1, 3)]
    expect(selected(...messages, violation(900, 'server 2 errs'))).toEqual([890, 900])
  })

  it('keeps a fault and the origin of a zxid in the violation among many later events', () => {
    const early = [fault(1), note(2, 'detail', 3, 'appends 1:2'), note(3, 'detail', 3, 'appends 1:23')]
    const later = Array.from({ length: 30 }, (_, index) => note(100 + index, 'essential', 1))
    const times = selected(...early, ...later, violation(900, '1:2 is lost'))
    expect(times).toHaveLength(20)
    expect(times.slice(0, 3)).toEqual([1, 2, 113])
  })

  it('shows the last phase of each server if the violation names none', () => {
    const phases = [note(1, 'phase', 1), note(2, 'phase', 2), note(3, 'phase', 1)]
    expect(selected(...phases, violation(900, 'no progress'))).toEqual([2, 3, 900])
  })
})
