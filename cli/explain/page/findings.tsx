/** What has gone wrong, and what would have prevented it. */
import type { Bug } from '../../../proofs/museum/bug.js'
import { properties } from '../../../spec/properties.js'
import type { Finding } from '../run/finding.js'
import { ClauseText } from './step.js'

const HEADINGS: Readonly<Record<Finding['kind'], string>> = {
  step: 'This was no step of the system that was proved',
  world: 'The proof is about no such world',
  promise: 'A promise is broken',
}

interface Properties {
  readonly findings: readonly Finding[]
  readonly bug: Bug | undefined
  /** The next step in which something goes wrong. */
  readonly ahead: number | undefined
  readonly go: (position: number) => void
}

export const Findings = ({ findings, bug, ahead, go }: Properties) => (
  <>
    {findings.length === 0 ? null : (
      <section class="findings" aria-label="What is wrong">
        {findings.map(({ kind, clause, what }) => (
          <div key={`${kind} ${clause}`} data-finding={kind}>
            <h2>{HEADINGS[kind]}</h2>
            <p>
              <b>{clause}</b>: {sentenceOf(clause, what)}
            </p>
            <Seen promise={clause} />
          </div>
        ))}
        {bug === undefined ? null : (
          <div>
            <h2>Why: {bug.title}</h2>
            {bug.breaks.map((id) => (
              <ClauseText key={id} id={id} />
            ))}
          </div>
        )}
      </section>
    )}
    {ahead === undefined ? null : (
      <p class="ahead">
        In step {ahead + 1} {findings.length === 0 ? 'something' : 'more'} goes wrong.{' '}
        <button type="button" onClick={() => go(ahead)}>
          Go there
        </button>
      </p>
    )}
  </>
)

/** What it means for those who trusted the promise. */
const Seen = ({ promise }: { readonly promise: string }) => {
  const seen = properties.find(({ name }) => name === promise)?.otherwise
  return seen === undefined ? null : <p>An application could see {seen}.</p>
}

/** A finding says more, line by line, for those who look for the fault in code. */
const sentenceOf = (clause: string, what: string): string =>
  (what.split('\n', 1)[0] ?? '').replace(`violated: ${clause} `, '')
