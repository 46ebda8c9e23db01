/** The form of the rows in the table of growth. */
import type { Cost } from './cost.js'
import type { Fixture } from './fixture.js'

export interface Row {
  readonly feature: string
  /** The things that the size counts, in the plural. */
  readonly unit: string
  readonly usual: number
  /** The requests, commands or exports that the row measures. */
  readonly covers: readonly string[]
  /**
   * Prepares an input of this size, runs the feature, and returns the cost of the process that did the work. Throws
   * unless the result is right. The sizes of successive calls never fall, and the calls share the fixture's server.
   */
  readonly run: (size: number, fixture: Fixture) => Promise<Cost>
  /** For a job that no program does in linear time, the plainest way to do it. Its growth replaces the straight line. */
  readonly reference?: Row['run']
}

/** The rows of one interface. */
export interface Suite {
  /** A `Warm` process does all runs of a row. A `Cold` one starts for each run, so its cost includes that start. */
  readonly process: 'Warm' | 'Cold'
  readonly rows: readonly Row[]
  /** The requests, commands or exports that have no row, by reason. */
  readonly withoutRow: Readonly<Record<string, readonly string[]>>
}
