/** The form of a table of checks. The world has one (table.ts), and whole servers have another. */

/** A row of a table. `Checker` is the type of the functions that start a check at that level. */
export interface NamedCheck<Checker> {
  readonly checker: Checker
  /** Whether a run has the check if its selection does not name it. */
  readonly isDefault: boolean
}

/** Returns the row of a check that every run has, unless its selection omits it. */
export const byDefault = <Checker>(checker: Checker): NamedCheck<Checker> => ({ checker, isDefault: true })

/** Returns the row of a check that a run has only if its selection names it. */
export const onRequest = <Checker>(checker: Checker): NamedCheck<Checker> => ({ checker, isDefault: false })

/**
 * Returns the checkers of one run, in the order of the table. In `selection`, `true` adds a check, `false` omits it,
 * and a checker takes its place.
 */
export const selectCheckers = <Checker extends object>(
  table: Readonly<Record<string, NamedCheck<Checker>>>,
  selection: Readonly<Partial<Record<string, boolean | Checker>>> = {},
): readonly Checker[] =>
  Object.entries(table).flatMap(([name, { checker, isDefault }]) => {
    const choice = selection[name] ?? isDefault
    if (choice === false) return []
    return [choice === true ? checker : choice]
  })
