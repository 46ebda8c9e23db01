/**
 * Collects violations. The first violation ends the check, unless its clause is listed in `except`. In that case the
 * checker skips the invalid step and continues.
 */
import type { Violation } from '../verdict.js'
import { evidenceOf } from './describe.js'
import type { ProtocolEvent } from './event.js'

/** A violation before its evidence is added. */
export interface ViolationReport {
  readonly property: string
  readonly clauses: readonly string[]
  readonly what: string
  readonly instead?: readonly string[]
  readonly premise?: string
  /** Earlier events that explain the violation. */
  readonly because?: readonly (ProtocolEvent | undefined)[]
}

export interface IgnoredViolations {
  readonly first: Violation
  readonly count: number
}

export class Violations {
  /** The first violation, which ends the check. */
  violation: Violation | undefined
  /** The first occurrence and count of each ignored violation, keyed by clause and property. */
  readonly excepted = new Map<string, IgnoredViolations>()
  /** The event that is being checked. */
  current: ProtocolEvent | undefined
  private isSkipped = false

  /** @param except clauses whose violations are counted but do not end the check */
  constructor(private readonly except: readonly string[]) {}

  /** True if the remaining checks of the current event should be skipped. */
  get isOver(): boolean {
    return this.violation !== undefined || this.isSkipped
  }

  at(event: ProtocolEvent): void {
    this.current = event
    this.isSkipped = false
  }

  /** Resumes checking the current event after an ignored violation. Returns true if a violation was ignored. */
  resume(): boolean {
    const wasSkipped = this.isSkipped
    this.isSkipped = false
    return wasSkipped
  }

  /**
   * Reports a violation at the current event. It ends the check, unless its message was late or its first clause is in
   * `except`.
   */
  refute(found: ViolationReport): void {
    const { current } = this
    if (this.isOver || current === undefined) return
    // A message on a connection that its sender has replaced proves nothing about the sender's present state.
    if (current.detail.kind === 'ReceivedLate') {
      this.isSkipped = true
      return
    }
    const violation = violationAt(current, found)
    const [firstClause] = violation.clauses
    if (firstClause === undefined || !this.except.includes(firstClause)) this.violation = violation
    else this.ignore(`${firstClause} (${found.property})`, violation)
  }

  /** Counts an excepted violation, and skips the remaining checks of the current event. */
  private ignore(kind: string, violation: Violation): void {
    this.isSkipped = true
    const { first, count } = this.excepted.get(kind) ?? { first: violation, count: 0 }
    this.excepted.set(kind, { first, count: count + 1 })
  }
}

/** Completes a report with its evidence, which ends with the event `last`. */
const violationAt = (
  last: ProtocolEvent,
  { property, clauses, what, instead = [], premise, because = [] }: ViolationReport,
): Violation => {
  const events = [...new Set(because)].filter((event) => event !== undefined && event !== last)
  return {
    kind: 'Violation',
    property,
    clauses: [...new Set(clauses)],
    what,
    instead,
    ...(premise === undefined ? {} : { premise }),
    evidence: [...events, last].flatMap((event) => (event === undefined ? [] : [evidenceOf(event)])),
  }
}
