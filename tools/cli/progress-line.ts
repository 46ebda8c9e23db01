/** Progress output. On a terminal, one line is redrawn in place. In a log, a new line is printed periodically. */
import { plainValue } from '../../src/text/plain-text.js'
import { draw, type Output, type Stroke } from './terminal.js'

export interface ProgressLine {
  /** Updates the line, unless the last update was too recent. */
  readonly tick: (text: (elapsedMs: number) => string) => void
  /** Updates the line immediately. */
  readonly show: (text: string) => void
  /** Prints a permanent message. */
  readonly note: (text: string) => void
  /** Erases the line on a terminal. */
  readonly end: () => void
}

const REDRAW_MS = 200
const LOG_MS = 10_000

/** Creates a progress line. `logMs` is the interval between updates when the output is not a terminal. */
export const makeProgressLine = (
  output: Output,
  clockMs: () => number = () => performance.now(),
  logMs = LOG_MS,
): ProgressLine => {
  const isTerminal = output.isTTY === true
  const erase: readonly Stroke[] = isTerminal ? [{ kind: 'EraseLine' }] : []
  const startedMs = clockMs()
  let shownMs = startedMs
  const show = (text: string): void => {
    const line = plainValue(text)
    // Truncate the text, because a wrapped line cannot be redrawn.
    draw(output, [...erase, isTerminal ? line.slice(0, (output.columns ?? 80) - 1) : `${line}\n`])
  }
  return {
    tick: (text) => {
      const nowMs = clockMs()
      if (nowMs - shownMs < (isTerminal ? REDRAW_MS : logMs)) return
      shownMs = nowMs
      show(text(nowMs - startedMs))
    },
    show,
    note: (text) => draw(output, [...erase, `${text}\n`]),
    end: () => {
      if (isTerminal) draw(output, erase)
    },
  }
}

/**
 * Progress of a task with several steps. Redirected output gets one line per step. A terminal also shows progress
 * within each step.
 */
export interface ProgressSteps {
  /** Starts a new step. */
  readonly step: (text: string) => void
  /** Shows progress within the current step. */
  readonly tick: (text: string) => void
  /** Prints a permanent message. */
  readonly note: (text: string) => void
  readonly end: () => void
}

/** Creates a progress display for a task with several steps. */
export const makeSteps = (output: Output): ProgressSteps => {
  const isTerminal = output.isTTY === true
  const line = makeProgressLine(output)
  let current = ''
  return {
    step: (text) => {
      current = text
      line.show(current)
    },
    tick: (text) => {
      if (isTerminal) line.show(`${current}: ${text}`)
    },
    note: (text) => {
      line.note(text)
      if (isTerminal) line.show(current)
    },
    end: line.end,
  }
}
