/** Maps configurations to their indices in the model, and keeps the symbols of spec/configurations.ts up to date. */
import type { ServerId } from '../../src/core/configuration.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import { isQuorum } from '../../src/core/quorum.js'
import { quorumOf, reconfigures, version } from '../../spec/configurations.js'
import type { Change, Structure } from '../../spec/logic/structure.js'
import { assign, grow, nameOf, setRelation } from '../../spec/logic/structure.js'

export interface ConfigurationTable {
  /** Returns the configuration that a transaction proposes, and adds it on first use. Transaction 0 gives 0. */
  readonly idOf: (transaction: number) => number
  /** Records that the transaction proposes a configuration with these quorums. */
  readonly define: (transaction: number, system: QuorumSystem) => void
  /** Records which configurations a new element of the sort `quorum` has a quorum of. */
  readonly addQuorum: (quorum: number, members: readonly ServerId[]) => void
}

/** Creates the table for a structure that has the configuration 0 and no quorums yet. */
export const makeConfigurationTable = (
  structure: Structure,
  onGrowth: (change: Change) => void,
): ConfigurationTable => {
  const ids = new Map([[0, 0]])
  const systems = new Map<number, QuorumSystem>()
  const quorums = new Map<number, readonly ServerId[]>()
  const idOf = (transaction: number): number => {
    const known = ids.get(transaction)
    if (known !== undefined) return known
    const id = grow(structure, 'configuration', nameOf(structure, 'transaction', transaction))
    ids.set(transaction, id)
    onGrowth({ kind: 'Element', sort: 'configuration', id })
    return id
  }
  const relate = (quorum: number, members: readonly ServerId[], id: number, system: QuorumSystem): void => {
    const isMember = (server: ServerId): boolean => members.includes(server)
    setRelation(structure, quorumOf.symbol, [quorum, id], isQuorum(system, isMember))
  }
  return {
    idOf,
    define: (transaction, system) => {
      const id = idOf(transaction)
      assign(structure, version.symbol, [id], transaction)
      setRelation(structure, reconfigures.symbol, [transaction], true)
      systems.set(id, system)
      for (const [quorum, members] of quorums) relate(quorum, members, id, system)
    },
    addQuorum: (quorum, members) => {
      quorums.set(quorum, members)
      for (const [id, system] of systems) relate(quorum, members, id, system)
    },
  }
}
