/** Converts the evidence of a violation to a sequence diagram. */
import type { SequenceItem } from '../../simulation/reports/sequence.js'
import { renderMermaid, serversOf } from '../../simulation/reports/sequence.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Evidence, Violation } from '../verdict.js'

export interface EvidenceDiagram {
  readonly servers: readonly ServerId[]
  /** One item per piece of evidence that involves a server. `number` is its position in the evidence, from 1. */
  readonly items: readonly (SequenceItem & { readonly number: number })[]
}

/** Longer diagrams keep only their last items, which are closest to the violation. */
const MAX_ITEMS = 40

/** Returns the diagram, or undefined if the evidence involves fewer than two servers. */
export const diagramOf = ({ evidence }: Violation): EvidenceDiagram | undefined => {
  const items = evidence.flatMap((piece, index) => {
    const item = itemOf(piece)
    return item === undefined ? [] : [{ ...item, number: index + 1 }]
  })
  const shown = items.slice(-MAX_ITEMS)
  const servers = [...new Set(shown.flatMap(serversOf))].sort((one, other) => one - other)
  return servers.length < 2 ? undefined : { servers, items: shown }
}

/** Returns Mermaid source. A note marks the violation, because Mermaid cannot colour a single item. */
export const renderDiagram = ({ servers, items }: EvidenceDiagram): string =>
  renderMermaid(servers, [...items, { kind: 'note', text: IMPOSSIBLE }])

/** The note below the last item. */
export const IMPOSSIBLE = 'the last event is the violation'

/**
 * Returns an arrow for evidence between two servers, or a note for one server. The label omits the servers, because the
 * diagram already shows them.
 */
const itemOf = ({ text, from, to }: Evidence): SequenceItem | undefined => {
  if (from !== undefined && to !== undefined && from !== to)
    return { kind: 'message', from, to, text: without(text, `server ${from} sends `, ` to server ${to}`) }
  const server = from ?? to
  return server === undefined ? undefined : { kind: 'note', server, text: without(text, `server ${server} `, '') }
}

/** Removes the prefix `start` and the suffix `end`, if the text has both and something remains. */
const without = (text: string, start: string, end: string): string =>
  text.startsWith(start) && text.endsWith(end) && text.length > start.length + end.length
    ? text.slice(start.length, text.length - end.length)
    : text
