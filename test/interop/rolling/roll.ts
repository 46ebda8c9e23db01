/** Performs a rolling restart under load. Each server switches implementation or version and keeps its data. */
import { expect } from 'vitest'
import { connect } from '../../support/client.js'
import { expectNoMismatch } from '../../support/digests.js'
import type { Ensemble } from '../../support/ensemble.js'
import type { ServerProcess } from '../../support/server-process.js'
import { expectEqualTrees } from '../../support/trees.js'
import { untilTrue } from '../../support/wait.js'
import { startWriting } from '../../support/writer.js'

const CLIENTS = 3
/** The number of writes in flight per client. */
const PIPELINED = 4

/** Creates the replacement for a stopped server. */
export type Successor = (server: ServerProcess) => ServerProcess

/**
 * Performs one rolling restart for each `Successor`. Restarting a server can interrupt a client's writes twice: when
 * the client's server stops, and when the server that it moves to loses the leader. Rejects if a write fails for
 * another reason, or if an acknowledged write or a writer's session is lost.
 * @param afterRestart runs whenever all servers serve again. `restarts` counts from 1.
 * @returns The number of acknowledged writes and the number of writes with an unknown outcome.
 */
export const roll = async (
  first: Ensemble,
  successors: readonly Successor[],
  afterRestart?: (ensemble: Ensemble, restarts: number) => Promise<void>,
): Promise<{ readonly acknowledged: number; readonly unknown: number }> => {
  await first.start()
  const clients = await Promise.all(Array.from({ length: CLIENTS }, () => connect(first.connectString)))
  const writers = await Promise.all(
    clients.map(async (client, index) => {
      await client.create(`/load-${index}`)
      await client.create(`/session-${index}`, '', 'EPHEMERAL')
      return startWriting(client, `/load-${index}`, PIPELINED)
    }),
  )
  const count = (): number => writers.reduce((sum, writer) => sum + writer.acknowledged().length, 0)
  let ensemble = first
  let restarts = 0
  for (const successor of successors)
    for (const id of await leaderLast(ensemble)) {
      const before = count()
      await untilTrue('the clients are writing', () => count() > before + 20)
      await ensemble.server(id).stop()
      ensemble = ensemble.with(successor(ensemble.server(id)))
      ensemble.server(id).start()
      await ensemble.waitUntilServing()
      restarts += 1
      await afterRestart?.(ensemble, restarts)
    }
  await Promise.all(writers.map((writer) => writer.stop()))
  const unknown = writers.reduce((sum, writer) => sum + writer.unknown(), 0)
  expect(unknown).toBeLessThanOrEqual(2 * restarts * CLIENTS * PIPELINED)
  const tree = await expectEqualTrees(ensemble)
  expect(writers.flatMap((writer) => writer.acknowledged()).filter((path) => !tree.has(path))).toEqual([])
  expect(clients.map((_, index) => tree.has(`/session-${index}`))).not.toContain(false)
  await expectNoMismatch(ensemble)
  return { acknowledged: count(), unknown }
}

/** Restarting the leader last causes only one leader change. */
const leaderLast = async (ensemble: Ensemble): Promise<readonly number[]> => {
  const leader = await ensemble.leader()
  return [...ensemble.servers.filter((server) => server !== leader), leader].map(({ id }) => id)
}
