/** The sections of spec/protocol/README.md that quote the definitions behind the theorem. */
import { properties } from '../../../spec/properties.js'
import { protocol } from '../../../spec/protocol/system.js'
import { markdownTable } from '../../../src/service/format.js'
import { capitalize } from '../../explainer/run/vocabulary.js'
import { showFormula } from './formula.js'
import type { Targets } from './references.js'

const code = (text: string): string => `\`\`\`text\n${text}\n\`\`\``

const MAX_LINE_LENGTH = 100

/** Breaks a formula into lines after its quantifier and, where a line would be too long, after an arrow. */
const wrap = (formula: string): string => {
  // Split at each space that follows a comma or an arrow, then refill the lines greedily.
  const [quantifier = '', ...parts] = formula.split(/(?<=[,→]) /)
  const body = parts.reduce<readonly string[]>((lines, part) => {
    const joined = `${lines.at(-1) ?? ''} ${part}`
    return lines.length === 0 || joined.length > MAX_LINE_LENGTH ? [...lines, part] : lines.with(-1, joined)
  }, [])
  return [quantifier, ...body].join('\n  ')
}

/** Reads a file, given its path from the repository root. */
type Read = (file: string) => string

/** Returns a link to a function of the core, given as `FILE:NAME`. Throws if that file does not define it. */
const linkToFunction = (read: Read, reference: string): string => {
  const [file = '', name = ''] = reference.split(':')
  if (!read(`src/core/${file}`).includes(`const ${name} =`))
    throw new Error(`spec/protocol names ${name}, but src/core/${file} does not define it`)
  return `[${name}](../../src/core/${file})`
}

/** Returns a link to a clause. Throws if there is no such clause. */
const linkToClause = (targets: Targets, id: string): string => {
  const target = targets.get(id)
  if (target === undefined) throw new Error(`spec/protocol names the clause ${id}, which does not exist`)
  return `[${id}](../../${target})`
}

/** Returns the Markdown of each section, keyed by its marker. */
export const theoremSections = (read: Read, targets: Targets): Readonly<Record<string, string>> => ({
  axioms: code(protocol.axioms.map(({ name, formula }) => `${name}: ${showFormula(formula)}`).join('\n')),
  actions: markdownTable(
    ['Action', 'Models', 'Clauses', 'Code'],
    protocol.actions.map(({ name, standsFor, clauses, implementedBy }) => [
      `\`${name}\``,
      capitalize(standsFor),
      clauses.map((id) => linkToClause(targets, id)).join(', '),
      implementedBy.map((reference) => linkToFunction(read, reference)).join(', '),
    ]),
  ),
  properties: properties
    .map(
      ({ name, why, formula }) => `**${capitalize(name)}.** ${capitalize(why)}.\n\n${code(wrap(showFormula(formula)))}`,
    )
    .join('\n\n'),
})
