/** Changes the tree in a learner's memory, as a flipped bit or a bug would. Only its digests reveal that (SM-5). */
import type { Loss } from '../../../src/core/effect.js'
import type { Server } from '../../../src/server/server.js'
import type { Driver, Host } from '../../../src/host/host.js'

/** The simulator's record of the server. */
interface Victim {
  confirmDivergence: (() => boolean) | undefined
  readonly hasDiverged: boolean
  readonly noteDivergence: () => void
  readonly noteRestart: (loss: Loss | undefined) => void
}

/**
 * Returns a host that changes the tree only in a step that detects the change. A learner could otherwise become the
 * leader with a wrong tree, and then need an operator. The checkers do not see that step, because its only
 * effect must be the restart.
 */
export const diverging = (host: Host, victim: Victim): Host => ({
  ...host,
  wrapDriver: (plain) => {
    const checked = host.wrapDriver?.(plain) ?? plain
    const step: Driver['step'] = (config, server, event, now) => {
      if (event.kind === 'Started' && victim.hasDiverged) victim.noteRestart(event.durable.loss)
      const { confirmDivergence } = victim
      if (confirmDivergence !== undefined && 'leader' in server.service) {
        const result = plain.step(config, withWrongDigest(server), event, now)
        if (result.server.trust.mismatches > server.trust.mismatches && 'leader' in result.server.service) {
          victim.confirmDivergence = undefined
          if (confirmDivergence()) {
            victim.noteDivergence()
            return result
          }
        }
      }
      return checked.step(config, server, event, now)
    }
    return { step, perform: (effect) => (effect.kind === 'Suspect' ? plain : checked).perform(effect) }
  },
})

const withWrongDigest = ({ database, ...server }: Server): Server => ({
  ...server,
  database: { ...database, tree: { ...database.tree, digest: database.tree.digest + 1n } },
})
