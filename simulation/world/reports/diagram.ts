/** Renders the end of a run as a Mermaid sequence diagram. */
import type { ServerId } from '../../../src/core/configuration.js'
import { renderMermaid } from '../../reports/sequence.js'
import type { JournalItem } from './journal.js'
import { firstLine } from './narrative.js'

const MAX_ARROWS = 40

/** Returns the most recent journal items, up to the limit. Omits notes with the lowest priority, `detail`. */
export const shownItems = (items: readonly JournalItem[], limit = MAX_ARROWS): readonly JournalItem[] =>
  items.filter((item) => item.kind === 'message' || item.weight !== 'detail').slice(-limit)

/** Returns Mermaid source with an arrow per delivered message and notes for faults and role changes. */
export const diagram = (servers: readonly ServerId[], items: readonly JournalItem[]): string =>
  renderMermaid(
    servers,
    shownItems(items).map((item) => ({ ...item, text: firstLine(item.text) })),
  )
