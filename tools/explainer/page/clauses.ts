/** The specification's clauses, bundled with the page as Markdown and parsed on load. */
import { isRight } from 'fp-ts/lib/Either.js'
import type { Clause } from '../../../spec/clauses/parse.js'
import { parseClauses, topics } from '../../../spec/clauses/parse.js'

const files = import.meta.glob<string>(
  ['../../../spec/clauses/*.md', '!../../../spec/clauses/{README,invariants}.md'],
  {
    query: '?raw',
    import: 'default',
    eager: true,
  },
)

const parsed = parseClauses(
  topics.map((topic) => ({ file: `${topic}.md`, text: files[`../../../spec/clauses/${topic}.md`] ?? '' })),
)

export const clauses: ReadonlyMap<string, Clause> = new Map(
  (isRight(parsed) ? parsed.right : []).map((clause) => [clause.id, clause]),
)

/** Returns the text of a clause without its closing safety argument, which is too long for the page. */
export const ruleOf = ({ prose }: Clause): string => prose.split('\n\n**Argument.**')[0] ?? prose

/** Returns the description of a premise such as `DISC-4.newer`, or the name itself if the premise is unknown. */
export const textOfPremise = (name: string): string =>
  clauses.get(name.slice(0, name.indexOf('.')))?.premises.find((premise) => premise.name === name)?.text ?? name
