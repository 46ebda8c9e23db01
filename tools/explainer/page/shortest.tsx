/** The panel that shows the shortest counterexample for a museum bug. */
import { Collapsible } from './collapsible.js'
import { readEmbedded } from './embedded.js'
import { pluralize } from '../../../src/text/quantities.js'

const traces = readEmbedded('shortest') ?? {}

/** Renders the shortest counterexample for a bug id. Renders nothing if exploration cannot detect the bug. */
export const ShortestCounterexample = ({ bug }: { readonly bug: string }) => {
  const { within, steps = [] } = traces[bug] ?? {}
  return steps.length === 0 ? null : (
    <Collapsible class="shortest" summary={`Shortest counterexample: ${pluralize(steps.length, 'event')}`}>
      {() => (
        <>
          <p>A breadth-first search found this trace {within}. No shorter trace exists within these bounds.</p>
          <ul>
            {steps.map((step, index) => (
              <li key={index}>{step}</li>
            ))}
          </ul>
        </>
      )}
    </Collapsible>
  )
}
