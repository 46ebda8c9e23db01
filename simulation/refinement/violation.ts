/** The refinement checker's violations and their text format. */

export interface Violation {
  /** The name of the failed action, property, invariant or message predicate. */
  readonly id: string
  /** A description of the step and the reason why it is not allowed. */
  readonly what: string
  readonly clauses: readonly string[]
}

/** Formats a violation on several lines: the message, the concrete step, the clauses and the state changes. */
export const showViolation = ({ what, clauses }: Violation, step: string, changes: readonly string[]): string =>
  [
    what,
    `at this step: ${step}`,
    ...(clauses.length === 0 ? [] : [`${CLAUSES_LABEL}${clauses.join(', ')}`]),
    ...(changes.length === 0
      ? ['this step did not change the abstract state']
      : ['changes to the abstract state in this step:', ...changes.slice(0, MAX_CHANGES).map((line) => `  ${line}`)]),
    ...(changes.length > MAX_CHANGES ? [`  … and ${changes.length - MAX_CHANGES} more`] : []),
  ].join('\n')

const MAX_CHANGES = 20
const CLAUSES_LABEL = 'clauses: '

/** Returns the lines of a message from {@link showViolation}, except for the clause list. */
export const linesWithoutClauses = (message: string): readonly string[] =>
  message.split('\n').filter((line) => !line.startsWith(CLAUSES_LABEL))
