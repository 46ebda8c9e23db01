/** Warns about differences between the addresses in zoo.cfg and the replicated ones. */
import type { StartConfiguration } from '../configuration/start-configuration.js'
import type { Configuration } from '../core/configuration.js'
import { hasSameAddresses, hasWildcardHost, renderServerLine } from '../membership/server-line.js'
import type { Log } from '../host/runtime/log.js'

/** Warns if some members have a client address and others have none. */
export const warnAboutClientAddresses = ({ members }: Configuration, log: Pick<Log, 'warn'>): void => {
  const missing = members.filter(({ clientAddress }) => clientAddress === undefined)
  if (missing.length === 0 || missing.length === members.length) return
  log.warn(
    `/zookeeper/config has no client address for ${missing.map(({ id }) => `server.${id}`).join(', ')}, so Curator ` +
      'uses only the other members. Remedy: see docs/hand-written.md#client-addresses',
    'configuration.address',
  )
}

/** Warns about each committed address that is a wildcard, or that zoo.cfg overrides (RECFG-9). */
export const warnAboutAddresses = (
  configuration: StartConfiguration,
  committed: Configuration,
  log: Pick<Log, 'warn'>,
): void => {
  // This server's own line may be only a listen address.
  const peers = configuration.ensemble.members.filter(({ id }) => id !== configuration.self)
  const remedy =
    configuration.isGenerated === true
      ? 'install zoo.cfg from the current folder of this server. To move a member, run "zab member add HOST --replace ID"'
      : 'start all servers with the right address in zoo.cfg, and then send that line with "reconfig -add"'
  for (const member of committed.members) {
    const isOverridden = peers.some((peer) => peer.id === member.id && !hasSameAddresses(peer, member))
    if (!isOverridden && !hasWildcardHost(member)) continue
    log.warn(
      `/zookeeper/config has server.${member.id}=${renderServerLine(member)}, but ` +
        `${isOverridden ? 'this server dials the address in zoo.cfg' : 'peers cannot dial a wildcard host'}. Remedy: ` +
        remedy,
      'configuration.address',
    )
  }
}
