/** The event log panel. */
import type { InteractiveRun } from '../run/play.js'
import { titleOf } from '../run/view.js'

/** The number of steps shown before and after the current step. They are few, so that the next panel stays in view. */
const STEPS_BEFORE = 2
const STEPS_AFTER = 3

interface Properties {
  readonly run: InteractiveRun
  readonly position: number
  readonly go: (position: number) => void
}

/** Renders the titles of nearby steps as buttons that jump to those steps. */
export const EventLog = ({ run, position, go }: Properties) => {
  const from = Math.max(0, position - STEPS_BEFORE)
  return (
    <section class="event-log" aria-labelledby="event-log-title">
      <h2 id="event-log-title">Event log</h2>
      <ol>
        {run.frames.slice(from, position + STEPS_AFTER + 1).map((frame, index) => (
          <li key={from + index} aria-current={from + index === position ? 'step' : undefined}>
            <button type="button" onClick={() => go(from + index)}>
              <small>Step {from + index}</small>
              <small>{frame.atMs} ms</small>
              <span>{titleOf(frame, run.frames[from + index - 1])}</span>
            </button>
          </li>
        ))}
      </ol>
    </section>
  )
}
