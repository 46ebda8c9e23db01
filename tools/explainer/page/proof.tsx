/** The panel that shows which delivery properties and invariants hold. */
import type { Statement } from '../../../spec/logic/system.js'
import { properties } from '../../../spec/properties.js'
import { fixedQuorumInvariant as invariant } from '../../../proofs/protocol/invariant.js'
import type { ViolatedStatements } from '../run/statements.js'
import type { View } from '../run/view.js'
import { verdictOf } from '../run/view.js'
import { Collapsible } from './collapsible.js'

interface Properties {
  readonly view: View
  /** The properties and invariants that were violated in the previous step. */
  readonly before: ViolatedStatements | undefined
}

/** Renders which delivery properties and invariants hold at the current step. */
export const Proof = ({ view, view: { broken }, before }: Properties) => (
  <section class="proof" aria-label="Properties and invariants">
    {broken.size === 0 ? null : (
      <ul>
        {[...broken].map(([name, what]) => (
          <li key={name} class="no">
            <b>{before?.has(name) === true ? 'still violated' : 'newly violated'}</b> {name}
            {before?.has(name) === true ? null : <p>{what}</p>}
          </li>
        ))}
      </ul>
    )}
    <Collapsible summary={summaryOf(view)}>
      {() => (
        <>
          <Statements title="Delivery properties" statements={properties} view={view} />
          <Statements title="Invariants that every step must preserve" statements={invariant} view={view} />
        </>
      )}
    </Collapsible>
  </section>
)

/** Returns the panel's headline. It says that everything holds only if every check has run and passed. */
const summaryOf = (view: View): string => {
  const verdict = verdictOf(view)
  const statements = `${properties.length} delivery properties and ${invariant.length} invariants`
  const { size } = view.broken
  if (size > 0) return `✗ ${statements}: ${size} ${size === 1 ? 'does' : 'do'} not hold`
  if (verdict.kind === 'violated') return `✗ ${verdict.summary}`
  return view.isAbstractChecked ? `✓ ${statements}: all hold` : `${statements}: not checked in a run of this length`
}

/** Returns the state of a statement. After a violation, the abstract state may no longer describe the servers. */
const statusOf = (view: View, name: string): { readonly style: string; readonly label: string } => {
  if (view.broken.has(name)) return { style: 'no', label: 'violated' }
  if (!view.isAbstractChecked) return { style: '', label: 'not checked' }
  return verdictOf(view).kind === 'holds' ? { style: 'yes', label: 'holds' } : { style: '', label: 'not guaranteed' }
}

interface StatementsProperties {
  readonly title: string
  readonly statements: readonly Statement[]
  readonly view: View
}

/** Lists properties or invariants, and marks those that are violated. */
const Statements = ({ title, statements, view }: StatementsProperties) => (
  <>
    <h3>{title}</h3>
    <ul>
      {statements.map(({ name, why }) => (
        <li key={name} class={statusOf(view, name).style}>
          <b>{statusOf(view, name).label}</b> {name}: {why}
        </li>
      ))}
    </ul>
  </>
)
