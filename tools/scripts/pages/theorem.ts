/** The sections of proofs/README.md that quote the definitions behind the theorem. */
import { showAxioms } from '../../../proofs/lean/specification.js'
import { capitalize, showFormula, showNames } from '../../../proofs/lean/syntax.js'
import { properties } from '../../../spec/properties.js'
import { zab } from '../../../spec/zab.js'
import { markdownTable } from '../../../src/service/format.js'

const code = (text: string): string => `\`\`\`lean\n${text}\n\`\`\``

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

/** Returns the Markdown of each section, keyed by its marker. */
export const theoremSections = (): Readonly<Record<string, string>> => ({
  axioms: code(showAxioms(zab)),
  actions: markdownTable(
    ['Action', 'Models', 'Guards'],
    zab.actions.map(({ name, parameters, standsFor, guards }) => [
      `\`${name} ${showNames(parameters)}\``,
      capitalize(standsFor),
      capitalize(guards.map((guard) => guard.name).join('; ') || 'none'),
    ]),
  ),
  properties: properties
    .map(
      ({ name, why, formula }) =>
        `**${capitalize(name)}.** ${capitalize(why)}.\n\n${code(wrap(showFormula(zab, formula)))}`,
    )
    .join('\n\n'),
})
