/** Explains in English why a formula is false in the abstract state. */
import type { Formula } from '../../spec/logic/formula.js'
import type { Fact } from '../../spec/logic/reasons.js'
import { reasonsFor } from '../../spec/logic/reasons.js'
import { nameOf } from '../../spec/logic/structure.js'
import type { Universe } from './universe.js'

/** The texts for a true and a false fact, keyed by symbol name. $1, $2 and $3 are the arguments. */
const TEMPLATES: Readonly<Record<string, readonly [string, string]>> = {
  epochAtMost: ['epoch $1 is at most epoch $2', 'epoch $1 is after epoch $2'],
  atMost: ['$1 is at most $2', '$1 is after $2'],
  promisedTo: ['server $1 has promised epoch $2 to server $3', 'server $1 has not promised epoch $2 to server $3'],
  promised: ['server $1 has promised epoch $2', 'server $1 has not promised epoch $2'],
  left: ['server $1 has promised an epoch after $2', 'server $1 has not promised an epoch after $2'],
  reported: ['server $1 had $3 when it promised epoch $2', 'server $1 did not have $3 when it promised epoch $2'],
  reportedLineage: [
    'server $1 was synchronized with epoch $3 when it promised epoch $2',
    'server $1 was not synchronized with epoch $3 when it promised epoch $2',
  ],
  log: ['server $1 has $2 in its log', 'server $1 does not have $2 in its log'],
  durable: ['server $1 has persisted $2', 'server $1 has not persisted $2'],
  lineage: [
    'the log of server $1 is synchronized with epoch $2',
    'the log of server $1 is not synchronized with epoch $2',
  ],
  started: ['epoch $1 has a leader', 'epoch $1 has no leader'],
  epochHistory: ['$2 is in the history of epoch $1', '$2 is not in the history of epoch $1'],
  adopted: ['server $1 has adopted epoch $2', 'server $1 has not adopted epoch $2'],
  established: ['epoch $1 is established', 'epoch $1 is not established'],
  acknowledged: ['server $1 has acknowledged $2', 'server $1 has not acknowledged $2'],
  committedIn: ['the leader of epoch $1 has committed $2', 'the leader of epoch $1 has not committed $2'],
  committed: ['$1 is committed', '$1 is not committed'],
  delivered: ['server $1 has delivered $2', 'server $1 has not delivered $2'],
}

/** The text for the value of a function, keyed by symbol name. $1 is the argument, and $2 is the value. */
const FUNCTION_TEMPLATES: Readonly<Record<string, string>> = {
  leaderOf: 'the leader of epoch $1 is server $2',
  epochOf: '$1 belongs to epoch $2',
}

/** Limits the facts per report to keep it readable. */
const MAX_FACTS = 4

/** Returns the first facts that determine the formula's truth value. */
export const factsOf = (
  { structure }: Universe,
  formula: Formula,
  bindings: Readonly<Record<string, number>>,
): readonly Fact[] => reasonsFor(structure, formula, bindings).because.slice(0, MAX_FACTS)

/** Describes each distinct fact. Omits a fact whose symbol has no text. */
export const describeFacts = (universe: Universe, facts: readonly Fact[]): readonly string[] => [
  ...new Set(facts.flatMap((fact) => describeFact(universe, fact) ?? [])),
]

const describeFact = (universe: Universe, fact: Fact): string | undefined => {
  const { name, sorts } = fact.symbol
  const names = fact.ids.map((id, index) => showElement(universe, sorts[index] ?? '', id))
  return fact.kind === 'Relation'
    ? fill(TEMPLATES[name]?.[fact.value ? 0 : 1], names)
    : fill(FUNCTION_TEMPLATES[name], [...names, showElement(universe, fact.symbol.result, fact.value)])
}

/** The model numbers epochs from the start of the run, so an epoch's index can differ from its number. */
const showElement = (universe: Universe, sort: string, id: number): string =>
  sort === 'epoch' ? String(universe.numberOf(id)) : nameOf(universe.structure, sort, id)

const fill = (template: string | undefined, names: readonly string[]): string | undefined =>
  template?.replace(/\$(\d)/g, (_, position: string) => names[Number(position) - 1] ?? '')
