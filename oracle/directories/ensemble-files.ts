/** The data directories of one ensemble, and quorum checks on them. */
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import { isQuorum, votersOf } from '../../src/core/quorum.js'
import type { Zxid } from '../../src/core/zxid.js'
import { isAfter } from '../../src/core/zxid.js'
import type { ServerFiles } from './server-files.js'

/**
 * When the directories were read or copied.
 * - `Stopped`: after all servers had stopped.
 * - `Live`: while servers ran. Each directory shows one moment, and the recorded commits precede all of these moments.
 * - `Copied`: the directories, and even the files of one directory, may show different moments.
 */
export type Timing = 'Stopped' | 'Live' | 'Copied'

export interface EnsembleFiles {
  readonly servers: readonly ServerFiles[]
  /** Undefined if the voters are unknown, which disables the quorum checks. */
  readonly quorums: QuorumSystem | undefined
  readonly timing: Timing
  /** The zxids of writes that were acknowledged to clients. */
  readonly acknowledged: readonly Zxid[]
}

/** Returns the newest non-empty configuration in any of the directories. */
export const newestConfiguration = (servers: readonly ServerFiles[]): Configuration | undefined =>
  servers.reduce<Configuration | undefined>((newest, { configuration }) => {
    if (configuration === undefined || configuration.members.length === 0) return newest
    return newest === undefined || isAfter(configuration.version, newest.version) ? configuration : newest
  }, undefined)

/** Returns the voters whose directories were not supplied. */
export const missingVoters = ({ quorums, servers }: EnsembleFiles): readonly ServerId[] =>
  quorums === undefined ? [] : votersOf(quorums).filter((id) => !servers.some(({ server }) => server === id))

/**
 * Returns whether the servers that satisfy `holds` form a quorum.
 * Returns `Maybe` if that depends on missing or damaged directories, or on a pending change of the voters. Returns
 * undefined if the voters are unknown or the files were copied at different times.
 */
export const quorumHolds = (
  { timing, quorums, servers }: EnsembleFiles,
  holds: (files: ServerFiles) => boolean,
): 'Yes' | 'Maybe' | 'No' | undefined => {
  if (quorums === undefined || timing === 'Copied') return undefined
  const filesOf = (id: ServerId): ServerFiles | undefined => servers.find(({ server }) => server === id)
  const surely = (id: ServerId): boolean => {
    const files = filesOf(id)
    return files !== undefined && holds(files)
  }
  // A missing or partly unreadable directory might satisfy `holds`.
  const perhaps = (id: ServerId): boolean => {
    const files = filesOf(id)
    return files === undefined || files.isPartial || holds(files)
  }
  if (isQuorum(quorums, surely)) return 'Yes'
  // A change takes effect before any disk has it (RECFG-3). Two of four voters then suffice, if another is removed.
  const isReconfigurable = (newestConfiguration(servers)?.version.counter ?? 0) > 0
  const meetsEveryQuorum = !isQuorum(quorums, (id) => !perhaps(id))
  // Running servers may also have changed the voters after a new member's directory was read.
  const mayHaveOtherVoters = isReconfigurable && (meetsEveryQuorum || timing === 'Live')
  return isQuorum(quorums, perhaps) || mayHaveOtherVoters ? 'Maybe' : 'No'
}
