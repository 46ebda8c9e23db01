/** Builds trace files in memory and checks them. */
import * as E from 'fp-ts/lib/Either.js'
import { checkTraces } from '../../../oracle/trace/checker.js'
import { readLine } from '../../../oracle/trace/codec.js'
import type { TraceSource } from '../../../oracle/trace/merge.js'
import type { Verdict } from '../../../oracle/verdict.js'
import type { Level, TraceEventBody } from '../../../src/wire/trace/line.js'

/** The lines of each server's trace file. */
export type Files = ReadonlyMap<number, readonly string[]>

const sourceOf = (name: string, lines: readonly string[]): TraceSource => {
  let line = 0
  return {
    name,
    next: () => {
      const text = lines[line]
      if (text === undefined) return Promise.resolve(undefined)
      line += 1
      const read = readLine(text)
      return E.isLeft(read) ? Promise.reject(new Error(read.left)) : Promise.resolve({ line, value: read.right })
    },
  }
}

export const check = (files: Files): Promise<Verdict> =>
  checkTraces([...files].map(([server, lines]) => sourceOf(`server.${server}`, lines)))

/** Returns the files of voters 1, 2, and so on. Each `start` event begins a new process. */
export const filesOf = (level: Level, servers: readonly (readonly TraceEventBody[])[]): Files => {
  const header = { event: 'trace', version: 1, level, voters: servers.map((_, index) => index + 1) }
  const linesOf = (server: number, events: readonly TraceEventBody[]): readonly string[] => {
    let seq = 0
    return events.flatMap((event) => {
      seq = event.event === 'start' ? 1 : seq + 1
      return [...(seq === 1 ? [header] : []), { server, seq, ...event }].map((line) => JSON.stringify(line))
    })
  }
  return new Map(servers.map((events, index) => [index + 1, linesOf(index + 1, events)]))
}
