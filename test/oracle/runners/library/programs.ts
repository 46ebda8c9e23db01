/** Runs adapters in this process, which is much faster than `zab fuzz --node`. */
import { left, right } from 'fp-ts/lib/Either.js'
import { onTestFinished } from 'vitest'
import type { NodeAction, Nodes } from '../../../../oracle/node/protocol.js'
import type { Adapter } from '../../../../oracle/runners/library/adapter.js'
import type { TimedEvent } from '../../../../oracle/runners/library/program.js'
import { runProgram } from '../../../../oracle/runners/library/program.js'

export type Program = (event: TimedEvent) => Promise<readonly NodeAction[]>

export const start = (records: readonly unknown[] = [], seed = 1): TimedEvent => ({
  type: 'start',
  id: 1,
  servers: [1, 2, 3],
  seed,
  records,
  now: 0,
})

/** Returns a function that passes one event to the adapter. It rejects once the program has failed. */
export const launch = (adapter: Adapter): Program => {
  let give: (event: TimedEvent | undefined) => void
  let respond: (actions: readonly NodeAction[]) => void
  let fail: (error: unknown) => void
  const read = () => new Promise<TimedEvent | undefined>((resolve) => (give = resolve))
  const ended = runProgram(adapter, { read, respond: (actions) => respond(actions), log: () => undefined }).catch(
    (error: unknown) => fail(error),
  )
  onTestFinished(() => {
    give(undefined)
    return ended
  })
  return (event) =>
    new Promise((resolve, reject) => {
      // As on a pipe, only JSON arrives.
      respond = (actions) => resolve(JSON.parse(JSON.stringify(actions)) as NodeAction[])
      fail = reject
      give(event)
    })
}

export const nodesOf = (adapter: Adapter): Nodes => {
  const programs = new Map<number, Program>()
  return {
    call: (server, line) => {
      const program = programs.get(server) ?? launch(adapter)
      programs.set(server, program)
      return program(JSON.parse(line) as TimedEvent).then(
        (actions) => right(JSON.stringify(actions)),
        (error: unknown) => left(String(error)),
      )
    },
    stderrOf: () => '',
  }
}
