/** Programs for the tests of `zab fuzz --node`, which run in the test's process. */
import { right } from 'fp-ts/lib/Either.js'
import { expect } from 'vitest'
import type { NodeAction, NodeEvent, Nodes } from '../../../oracle/node/protocol.js'
import type { NodeRun } from '../../../oracle/node/run-nodes.js'
import { runNodes } from '../../../oracle/node/run-nodes.js'
import { STAGE } from '../../../simulation/schedules/stages.js'
import type { Command } from '../../../simulation/world/command.js'

type TimedEvent = NodeEvent & { readonly now: number }
export type Handler = (event: TimedEvent, server: number) => readonly NodeAction[]

export const nodesOf = (handle: Handler): Nodes => ({
  // The simulator has written the line from such an event.
  call: (server, line) => Promise.resolve(right(JSON.stringify(handle(JSON.parse(line) as TimedEvent, server)))),
  stderrOf: () => '',
})

/** Runs the commands with all checks of the last stage. */
export const runAll = async (handle: Handler, commands: readonly Command[], voters = 3): Promise<NodeRun> => {
  const options = { seed: 1, voters, observers: 0, clients: 1 }
  return (await runNodes(nodesOf(handle), STAGE.everything, { options, commands })) ?? expect.unreachable()
}

export const COMMIT: Command = { kind: 'next', of: 'commit', count: 1 }

/**
 * Reports no broadcast. Each server proposes its values twice to server 1, which removes the duplicates. A server
 * delivers a value well after all have written it. This is correct without faults.
 */
export const retryingSequencer = (): Handler => {
  const proposed = new Set<string>()
  const logs = new Map<number, string[]>([1, 2, 3].map((server) => [server, []]))
  return (event, server) => {
    if (event.type === 'submit') return [1, 1].map((to) => ({ type: 'send', to, message: event.value }))
    if (event.type === 'timer') return [{ type: 'deliver', value: logs.get(server)?.shift() ?? '' }]
    if (event.type !== 'receive') return []
    const value = String(event.message)
    if (Array.isArray(event.message)) {
      logs.get(server)?.push(value)
      return [
        { type: 'write', record: value },
        { type: 'timer', after: 50, timer: null },
      ]
    }
    if (proposed.has(value)) return []
    proposed.add(value)
    return [1, 2, 3].map((to) => ({ type: 'send', to, message: [value] }))
  }
}

/** Replaces each action of a program. */
export const withActions =
  (handle: Handler, replace: (action: NodeAction, server: number) => readonly NodeAction[]): Handler =>
  (event, server) =>
    handle(event, server).flatMap((action) => replace(action, server))
