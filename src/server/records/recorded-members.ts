/** Records each committed configuration on the disk, and remembers the servers that it has removed. RECFG-1, RECV-15. */
import { isReplicated, type Member } from '../../core/configuration.js'
import { isEnabled } from '../../core/membership.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { MAX_MEMBERS } from '../../membership/configuration-text.js'
import type { ServerConfig } from '../config.js'
import { type Outcome, outcome, type View } from '../part.js'

export interface RecordedMembers {
  /** The version of the committed configuration that this process has last recorded. */
  readonly version: Zxid
  /** The members of that configuration, and the removed servers that this process knows. */
  readonly known: readonly Member[]
}

export const initial = (config: ServerConfig): RecordedMembers => ({
  version: Zxids.ZERO,
  known: config.removedMembers ?? [],
})

/** Returns whether the server serves with a committed configuration that this process has not recorded. */
export const isDue = ({ config, server: { peer, service } }: View, { version }: RecordedMembers): boolean => {
  const { committed } = peer.configuration
  if (service.kind === 'NotServing' || !isEnabled(config.core)) return false
  return isReplicated(committed) && !Zxids.equals(committed.version, version)
}

/** Records the committed configuration. */
export const record = ({ server }: View, { known }: RecordedMembers): Outcome<RecordedMembers> => {
  const configuration = server.peer.configuration.committed
  const { members, version } = configuration
  const removed = known.filter(({ id }) => members.every((member) => member.id !== id))
  // The server lines come first, because a start rewrites them only for a configuration that it has not recorded.
  return outcome({ version, known: [...members, ...removed.slice(0, MAX_MEMBERS)] }, [
    { kind: 'ConfigurationCommitted', configuration },
    { kind: 'RecordMembers', configuration },
  ])
}
