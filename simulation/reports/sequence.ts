/** Sequence diagrams and their Mermaid rendering. See sequence-svg.ts for SVG. */
import type { ServerId } from '../../src/core/configuration.js'

export type SequenceItem =
  | { readonly kind: 'message'; readonly from: ServerId; readonly to: ServerId; readonly text: string }
  /** A note without `server` spans all servers. */
  | { readonly kind: 'note'; readonly server?: ServerId; readonly text: string }

/** Returns the servers that take part in an item. A note about a command or a client has none. */
export const serversOf = (item: SequenceItem): readonly ServerId[] => {
  if (item.kind === 'message') return [item.from, item.to]
  return item.server === undefined ? [] : [item.server]
}

/** Returns the Mermaid source of the diagram, without a code fence. */
export const renderMermaid = (servers: readonly ServerId[], items: readonly SequenceItem[]): string =>
  ['sequenceDiagram', ...servers.map((server) => `  participant S${server}`), ...items.map(draw(servers))].join('\n')

/** Returns a function that formats a message or a note as one Mermaid line. */
const draw =
  (servers: readonly ServerId[]) =>
  (item: SequenceItem): string => {
    if (item.kind === 'message') return `  S${item.from}->>S${item.to}: ${escapeMermaid(item.text)}`
    const first = servers[0] ?? 1
    const position =
      item.server === undefined ? `S${first},S${servers[servers.length - 1] ?? first}` : `S${item.server}`
    return `  Note over ${position}: ${escapeMermaid(item.text)}`
  }

/** Removes or escapes Mermaid syntax: `;` ends a line, `#` starts an entity, `<` a tag and `%%` a directive. */
const escapeMermaid = (text: string): string => text.replace(/[;#\n]|%(?=%)/g, ' ').replaceAll('<', '#lt;')
