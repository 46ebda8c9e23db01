/** The operations that both mappings (mapping.ts, protocol-mapping.ts) perform on behalf of one server. */
import type { ServerId } from '../../src/core/configuration.js'
import type { AbstractSystem, Parameters } from './abstract-system.js'
import type { QuorumRequirement } from './quorums.js'

/** The abstract system as seen from one server. Every description gets the server as its subject. */
export interface Actor {
  readonly system: AbstractSystem
  readonly reader: AbstractSystem['reader']
  readonly server: ServerId
  /** The server's index in the abstract system. */
  readonly node: number
  readonly perform: (action: string, description: string, parameters: Parameters) => void
  readonly performWithQuorum: (
    action: string,
    description: string,
    parameters: Parameters,
    among: readonly ServerId[],
    required: QuorumRequirement,
  ) => void
  readonly violated: (id: string, description: string, clauses: readonly string[]) => void
}

/** Binds the abstract system's operations to one server, so that every violation message starts with that server. */
export const actorOf = (system: AbstractSystem, server: ServerId): Actor => ({
  system,
  reader: system.reader,
  server,
  node: system.reader.nodeOf(server),
  perform: (action, description, parameters) => system.perform(action, `server ${server} ${description}`, parameters),
  performWithQuorum: (action, description, parameters, among, required) => {
    const attempt = `server ${server} ${description} from [${among.join(', ')}]`
    const chosen = system.chooseQuorum(action, attempt, parameters, among, required)
    if (chosen !== undefined) system.perform(action, attempt, chosen)
  },
  violated: (id, description, clauses) => system.violated({ id, what: `server ${server} ${description}`, clauses }),
})
