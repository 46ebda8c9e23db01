/** Builds trace files in memory and checks them. */
import * as E from 'fp-ts/lib/Either.js'
import { checkTraces } from '../../../oracle/trace/checker.js'
import { readLine } from '../../../oracle/trace/line.js'
import type { Trace } from '../../../oracle/trace/checker.js'
import type { Verdict } from '../../../oracle/verdict.js'
import type { TraceEventBody } from '../../../oracle/trace/line.js'

/** The lines of each server's trace file. */
export type Files = ReadonlyMap<number, readonly string[]>

async function* traceOf(source: string, lines: readonly string[]): Trace {
  for (const [index, text] of lines.entries()) {
    const read = readLine(text)
    if (E.isLeft(read)) throw new Error(read.left)
    yield { place: { source, unit: 'line', position: index + 1 }, line: read.right }
  }
}

export const check = (files: Files): Promise<Verdict> =>
  checkTraces([...files].map(([server, lines]) => traceOf(`server.${server}`, lines)))

/** Returns the files of voters 1, 2, and so on. Each `start` event begins a new process. */
export const filesOf = (servers: readonly (readonly TraceEventBody[])[]): Files => {
  const header = { event: 'trace', version: 1, voters: servers.map((_, index) => index + 1) }
  const linesOf = (server: number, events: readonly TraceEventBody[]): readonly string[] => {
    let seq = 0
    return events.flatMap((event) => {
      seq = event.event === 'start' ? 1 : seq + 1
      return [...(seq === 1 ? [header] : []), { server, seq, ...event }].map((line) => JSON.stringify(line))
    })
  }
  return new Map(servers.map((events, index) => [index + 1, linesOf(index + 1, events)]))
}
