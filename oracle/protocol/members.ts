/** The parts of a configuration that the checker needs: voters, observers and quorums. */
import type { Configuration, Member, ServerId } from '../../src/core/configuration.js'
import { staticConfiguration } from '../../src/core/configuration.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import type { Zxid } from '../../src/core/zxid.js'
import { ZERO } from '../../src/core/zxid.js'

export interface Members {
  readonly voters: readonly ServerId[]
  readonly observers: readonly ServerId[]
  /** Defaults to majority quorums. */
  readonly quorums?: QuorumSystem
}

/** Returns the members' quorum system, which defaults to majorities. */
export const quorumsOf = ({ voters, quorums }: Members): QuorumSystem => quorums ?? { kind: 'Majority', voters }

/** Returns a configuration with empty addresses, which the checker does not use. */
export const asConfiguration = (members: Members, version: Zxid = ZERO): Configuration => ({
  ...staticConfiguration(members.voters, members.observers),
  version,
  quorums: quorumsOf(members),
})

/** Returns the voters, observers and quorums of a configuration. */
export const membersIn = ({ members, quorums }: Configuration): Members => {
  const idsOf = (wanted: Member['role']) => members.flatMap(({ id, role }) => (role === wanted ? [id] : []))
  return { voters: idsOf('participant'), observers: idsOf('observer'), quorums }
}

/** Bounds the cost of enumerating quorums, because n voters have 2^n subsets. */
const MAX_VOTERS = 15

/** Returns whether the ensemble has more voters than the checker supports. */
export const hasTooManyVoters = ({ voters }: Pick<Members, 'voters'>): boolean => voters.length > MAX_VOTERS

export const TOO_MANY = `cannot check an ensemble with more than ${MAX_VOTERS} voters`
