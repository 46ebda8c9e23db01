/** The event log panel. */
import type { Timeline } from '../run/timeline.js'
import { titlesOf } from '../run/timeline.js'

/** The number of steps shown before and after the current step. They are few, so that the next panel stays in view. */
const STEPS_BEFORE = 2
const STEPS_AFTER = 3

interface Properties {
  readonly timeline: Timeline
  readonly position: number
  readonly go: (position: number) => void
}

/** Renders the titles of nearby steps as buttons that jump to those steps. */
export const EventLog = ({ timeline, position, go }: Properties) => {
  const from = Math.max(0, position - STEPS_BEFORE)
  return (
    <section class="event-log" aria-labelledby="event-log-title">
      <h2 id="event-log-title">Event log</h2>
      <ol start={from}>
        {titlesOf(timeline, from, position + STEPS_AFTER + 1).map(({ title, atMs }, index) => (
          <li key={from + index} aria-current={from + index === position ? 'step' : undefined}>
            <button type="button" onClick={() => go(from + index)}>
              <small>{atMs === undefined ? from + index + 1 : `${atMs} ms`}</small>
              <span>{title}</span>
            </button>
          </li>
        ))}
      </ol>
    </section>
  )
}
