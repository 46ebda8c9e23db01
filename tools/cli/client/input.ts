/** Reads input lines so that Ctrl-C can interrupt a blocked read. */
import { linesOf, STANDARD_INPUT } from '../../../src/host/node/lines.js'

/** Yields the lines of a file or standard input. Ends without an error when `stop` is aborted. */
export async function* linesUntil(stop: AbortSignal, file: string, maxBytes?: number): AsyncGenerator<string, void> {
  const end = (): void => void process.stdin.destroy()
  if (file === STANDARD_INPUT) stop.addEventListener('abort', end)
  try {
    for await (const line of linesOf(file, maxBytes)) {
      if (stop.aborted) return
      yield line
    }
  } catch (error) {
    if (!stop.aborted) throw error
  } finally {
    stop.removeEventListener('abort', end)
  }
}
