/** The data that the page carries in script elements of JSON. The page itself loads nothing. */

/** A clause or an invariant. The fields that end in `Html` are rendered from the specification's Markdown. */
export interface Rule {
  readonly titleHtml: string
  readonly textHtml: string
  /** The description of each premise, by name. */
  readonly premisesHtml: Readonly<Record<string, string>>
  /** The keys in `Rules.listings` of the declarations that cite the rule, the most relevant first. */
  readonly code: readonly string[]
}

/** The source text of one declaration. */
export interface Listing {
  readonly line: number
  readonly text: string
}

export interface Rules {
  readonly byId: Readonly<Record<string, Rule>>
  /** The key is `file#name`. */
  readonly listings: Readonly<Record<string, Listing>>
}

/** The shortest counterexample of a museum bug. */
export interface ShortestTrace {
  /** The bounds of the search, such as "with 2 servers and no restarts". */
  readonly within: string
  readonly steps: readonly string[]
}

/** The run of a report of `zab fuzz --html`. */
export interface Report {
  readonly token: string
  /** The command line that wrote the report. */
  readonly command: string
  readonly seed: number
  /** `held`, `unknown`, or `violated: ` and an id. */
  readonly verdict: string
  /** A sentence that limits the verdict, such as that a replay differs from the recorded run. */
  readonly warning?: string | undefined
}

export interface Embedded {
  readonly rules: Rules
  /** By the id of the bug. It lacks the bugs that exploration cannot detect. */
  readonly shortest: Readonly<Record<string, ShortestTrace>>
  readonly report: Report
}

/** Returns the script element for a value. Its text has no `<`, so the value cannot end the element. */
export const embed = <Id extends keyof Embedded>(id: Id, value: Embedded[Id]): string =>
  `<script type="application/json" id="${id}">${JSON.stringify(value).replaceAll('<', '\\u003c')}</script>`
