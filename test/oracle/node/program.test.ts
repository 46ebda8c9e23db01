/** Driving the reference core through the node protocol must produce the same runs as calling it directly. */
import { describe, expect, it } from 'vitest'
import { drawCommands } from '../../../model/schedules/workloads/workloads.js'
import { makeReference } from '../../../oracle/node/reference.js'
import type { LineHandler } from '../../../oracle/node/reference.js'
import { nodeProgram } from '../../../oracle/node/program.js'
import { rewriteEvents } from '../../../proofs/faults/fault.js'
import { refinement } from '../../../proofs/refinement.js'
import type { WorldOptions } from '../../../model/simulator/options.js'
import { canSyncFromLog } from '../../../model/simulator/options.js'
import { runSchedule } from '../../../model/simulator/schedule.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { defaultLimits } from '../../../src/core/config.js'

const WINDOW = 5

const inProcess = (): ((server: ServerId, line: string) => ReturnType<LineHandler>) => {
  const nodes = new Map<ServerId, LineHandler>()
  return (server, line) => {
    const node = nodes.get(server) ?? makeReference({ limits: { ...defaultLimits, committedWindow: WINDOW } })
    nodes.set(server, node)
    return node(line)
  }
}

/** The protocol does not describe a loss, so a node has to treat every loss as one of unknown size. */
const direct = rewriteEvents((event) =>
  event.kind === 'Started' && event.durable.loss !== undefined
    ? { ...event, durable: { ...event.durable, loss: { kind: 'Unknown' } } }
    : event,
)

describe('the reference core, driven through the protocol for external programs', () => {
  it('passes all checks and behaves as it does when called directly', () => {
    const program = nodeProgram(inProcess(), () => true)
    for (let seed = 1; seed <= 40; seed += 1) {
      // The node protocol does not support synchronization from the on-disk log.
      if (canSyncFromLog({ seed })) continue
      const options: WorldOptions = {
        seed,
        voters: 3,
        observers: 1,
        clients: 2,
        committedWindow: WINDOW,
        codecs: seed % 4 === 0,
      }
      const commands = drawCommands(options)
      const node = runSchedule({ ...options, observe: refinement({}) }, commands, program)
      expect(node.violation, `seed ${seed}`).toBeUndefined()
      expect(node.world.fingerprint(), `seed ${seed}`).toBe(runSchedule(options, commands, direct).world.fingerprint())
    }
  })
})
