/** Parses invariants.md. */

/** A documented property that holds in every state. */
export interface Invariant {
  /** For example `H1` or `TOTAL-ORDER`. */
  readonly id: string
  readonly title: string
  readonly prose: string
  /** The clauses in its sentence "Ensured by …", if it has one. A violation does not show which of them has failed. */
  readonly ensuredBy: readonly string[]
}

/** Returns one invariant per `### ID — Title` section of the Markdown text. */
export const parseInvariants = (text: string): readonly Invariant[] =>
  text.split(/^(?=#{2,3} )/m).flatMap((part) => {
    const [heading = '', ...lines] = part.split('\n')
    const [, id, title] = /^### (\S+) — (\S.*)$/.exec(heading) ?? []
    const prose = lines.join('\n').trim()
    const ensuredBy = /ensured by [^.]*/i.exec(prose)?.[0].match(/\b[A-Z]+-\d+/g) ?? []
    return id === undefined || title === undefined ? [] : [{ id, title, prose, ensuredBy }]
  })
