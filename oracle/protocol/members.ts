/** The parts of a configuration that the checker needs: voters, observers and quorums. */
import type { Configuration, Member, ServerId } from '../../src/core/configuration.js'
import type { QuorumSystem } from '../../src/core/quorum.js'

export interface Members {
  /** The ids of the servers that count toward quorums. */
  readonly voters: readonly ServerId[]
  /** The ids of the other servers (OBS-1). */
  readonly observers: readonly ServerId[]
  /** Defaults to majority quorums. */
  readonly quorums?: QuorumSystem
}

/** Returns the members' quorum system, which defaults to majorities. */
export const quorumsOf = ({ voters, quorums }: Members): QuorumSystem => quorums ?? { kind: 'Majority', voters }

/** Returns the voters, observers and quorums of a configuration. */
export const membersIn = ({ members, quorums }: Configuration): Members => {
  const idsOf = (wanted: Member['role']) => members.flatMap(({ id, role }) => (role === wanted ? [id] : []))
  return { voters: idsOf('participant'), observers: idsOf('observer'), quorums }
}
