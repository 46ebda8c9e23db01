/** Finds the clauses and premises that a source file cites, so that its listing can link to their definitions. */
import { readProjectFile } from '../../../src/host/node/project.js'
import { readClauses } from '../../cli/clauses/clause-files.js'
import { RULES, targetsOf } from '../pages/references.js'

/** A range of a source text, as offsets, and the definition of what it names. */
export interface Citation {
  readonly start: number
  readonly end: number
  /** A path and an anchor, relative to the repository root. */
  readonly target: string
}

const targets = targetsOf(readClauses(), readProjectFile)

/** Matches a clause (`DISC-4`), one of its steps (`DISC-4.2`) or one of its premises (`DISC-4.newer`). */
const CITATION = /\b([A-Z]+-\d+)(?:\.\w+)?/g

/** Returns the citations in order. A step leads to its clause, and so does a premise in the file that defines it. */
export const citationsIn = (file: string, source: string): readonly Citation[] =>
  [...source.matchAll(CITATION)].flatMap(({ 0: name, 1: clause = '', index: start }) => {
    const premise = file === RULES ? undefined : targets.get(name)
    const target = premise ?? targets.get(clause)
    return target === undefined ? [] : [{ start, end: start + name.length, target }]
  })
