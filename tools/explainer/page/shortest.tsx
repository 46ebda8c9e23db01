/** The panel that shows the shortest counterexample for a museum bug. */
import { Collapsible } from './collapsible.js'
import { pluralize } from '../../../src/text/quantities.js'

const files = import.meta.glob<string>('../../../simulation/museum/shortest/*.txt', {
  query: '?raw',
  import: 'default',
  eager: true,
})

/** Renders the shortest counterexample for a bug id. Renders nothing if exploration cannot detect the bug. */
export const ShortestCounterexample = ({ bug }: { readonly bug: string }) => {
  const [within, steps] = partsOf(files[`../../../simulation/museum/shortest/${bug}.txt`] ?? '')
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

/**
 * Returns the description of the search bounds and the numbered steps. Parses a report written by
 * simulation/museum/exploration-report.ts. A long step continues on indented lines.
 */
const partsOf = (text: string): readonly [within: string, steps: readonly string[]] => [
  // The bounds are the paragraph that starts with "Trace with".
  /^Trace (with .*(?:\n\S.*)*)/m.exec(text)?.[1]?.replaceAll('\n', ' ') ?? '',
  // A step is a numbered line, plus any lines that are indented by six spaces.
  [...text.matchAll(/^ *\d+\. (.*(?:\n {6}.*)*)/gm)].map(([, step = '']) => step.replace(/\n +/g, ' ')),
]
