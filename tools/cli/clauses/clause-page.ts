/**
 * Renders the detail page of one clause or invariant.
 *
 * A *clause* is a numbered rule of the specification. A *premise* is a named condition of a clause, and `evidence`
 * counts how often each premise was true and false in simulations.
 */
import type { Citation, Coverage, Sources } from '../../../spec/clauses/citations.js'
import { declarationsIn } from '../../../spec/clauses/declarations.js'
import type { Invariant } from '../../../spec/clauses/invariants.js'
import type { SourceText } from '../../../spec/clauses/parse.js'
import { stepsCitedIn } from '../../../spec/clauses/steps.js'
import type { Evidence } from './clause-table.js'
import { showVerdicts } from './clause-table.js'

/** Renders the text of a clause, followed by the code, premises, lemmas and tests that cite it. */
export const renderClause =
  ({ code: sources, tests: suites }: Pick<Sources, 'code' | 'tests'>, evidence: Evidence) =>
  ({ clause, code, tests, lemmas }: Coverage): string => {
    const steps = stepsCitedIn(sources).filter((citation) => citation.clause === clause.id)
    return [
      `${clause.id} — ${clause.title}`,
      `${clause.sources.join(', ')} · ${clause.force} · ${clause.status} · ${clause.file}:${clause.line}`,
      '',
      clause.prose,
      ...section(
        'Steps in code',
        steps
          .toSorted((a, b) => a.step - b.step)
          .map(({ step, file, line, name }) => `${step}. ${file}:${line} ${name}`),
      ),
      ...section('Code', code.flatMap(locationsOf(sources, lineOfDeclaration))),
      ...section(
        'Premises',
        clause.premises.flatMap(({ name, text }) => [
          `${name} — ${text}`,
          ...(evidence === undefined ? [] : [`  ${showVerdicts(evidence.get(name))}`]),
        ]),
      ),
      ...section(
        'Decided by',
        clause.decisions.map(({ name, file, text }) => `${file} ${name} — ${text}`),
      ),
      ...section('Abstract system', lemmas),
      ...section('Tests', tests.flatMap(locationsOf(suites, lineOfTitle))),
    ].join('\n')
  }

/** Renders the id, title and text of an invariant. */
export const renderInvariant = ({ id, title, prose }: Invariant): string =>
  [`${id} — ${title}`, 'invariant · spec/clauses/invariants.md', '', prose].join('\n')

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', `${title}:`, ...lines.map((line) => `  ${line}`)]

/** Returns `file:line name` for each cited name, or only the file if the citation has no names. */
const locationsOf =
  (sources: readonly SourceText[], lineOf: (text: string, name: string) => number) =>
  ({ file, names }: Citation): readonly string[] => {
    const text = sources.find((source) => source.file === file)?.text ?? ''
    return names.length === 0 ? [file] : names.map((name) => `${file}:${lineOf(text, name)} ${name}`)
  }

/** Returns the line number of a declaration, or 1 if it is missing. `head` is its zero-based line index. */
const lineOfDeclaration = (text: string, name: string): number =>
  (declarationsIn(text).find((declaration) => declaration.name === name)?.head ?? 0) + 1

/**
 * Returns the line number of a test title. The source may escape quotes and backslashes, so the search uses only the
 * text before the first such character.
 */
const lineOfTitle = (text: string, title: string): number => {
  const prefix = title.split(/['"`\\]/)[0] ?? title
  return text.split('\n').findIndex((line) => line.includes(prefix)) + 1
}
