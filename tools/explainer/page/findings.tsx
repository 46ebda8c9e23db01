/** The panel that lists violations. */
import type { Bug } from '../../../simulation/museum/bug.js'
import type { Finding } from '../run/frame.js'
import { capitalize } from '../run/vocabulary.js'
import { ClauseText } from './clause.js'

const HEADINGS: Readonly<Record<Finding['kind'], string>> = {
  step: 'The specification does not allow this step',
  property: 'A guarantee is violated',
}

interface Properties {
  readonly findings: readonly Finding[]
  readonly bug: Bug | undefined
  /** The position of the next step at which a new violation occurs. */
  readonly nextPosition: number | undefined
  readonly go: (position: number) => void
}

/** Renders the violations found so far and the clauses that the injected bug breaks. */
export const Findings = ({ findings, bug, nextPosition, go }: Properties) => (
  <>
    {findings.length === 0 ? null : (
      <section class="findings" aria-label="Violations">
        {findings.map(({ kind, clause, what }) => (
          <div key={`${kind} ${clause}`} data-finding={kind}>
            <h2>{HEADINGS[kind]}</h2>
            <p>{capitalize(summaryOf(clause, what))}.</p>
            {kind === 'property' ? <ClauseText id={clause} /> : null}
          </div>
        ))}
        {bug === undefined ? null : (
          <div>
            <h2>Cause: {bug.title}</h2>
            {bug.breaks.map((id) => (
              <ClauseText key={id} id={id} />
            ))}
          </div>
        )}
      </section>
    )}
    {nextPosition === undefined ? null : (
      <p class="ahead">
        {findings.length === 0 ? 'A' : 'Another'} violation occurs at step {nextPosition}.{' '}
        <button type="button" onClick={() => go(nextPosition)}>
          Go to that step
        </button>
      </p>
    )}
  </>
)

/** Returns the first line of a violation. The other lines contain debugging details. */
const summaryOf = (clause: string, what: string): string =>
  (what.split('\n', 1)[0] ?? '').replace(`violated: ${clause} `, '')
