/** Warns about differences between the members in zoo.cfg and the replicated ones. */
import { isReconfigurable } from '../../configuration/membership.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import type { Configuration, Member } from '../../core/configuration.js'
import { isQuorum, votersOf } from '../../core/quorum.js'
import { equals, show, ZERO } from '../../core/zxid.js'
import { hasWildcardHost } from '../../service/configuration/server-line.js'
import type { Log } from '../runtime/log.js'

/** Formats the version and members, as in `1:0 with servers 1, 2, 3 (observer)`. */
export const showConfiguration = ({ members, version }: Configuration): string =>
  `${show(version)} with servers ${members.map(showMember).join(', ')}`

const showMember = ({ id, role }: Member): string => (role === 'observer' ? `${id} (observer)` : String(id))

/**
 * Warns if the voters in zoo.cfg are not a quorum of `committed`. If those voters lost their disks, they would form a
 * second ensemble.
 */
export const warnIfOutdated = (
  configuration: StartConfiguration,
  committed: Configuration | undefined,
  log: Pick<Log, 'warn'>,
): void => {
  if (committed === undefined || !isReconfigurable(configuration) || configuration.zooCfgToRewrite !== undefined) return
  const listed = votersOf(configuration.ensemble.quorums)
  if (isQuorum(committed.quorums, (id) => listed.includes(id))) return
  log.warn(
    `zoo.cfg omits some voters of configuration ${showConfiguration(committed)}. After a disk loss, this server could bootstrap ` +
      'a second ensemble. Remedy: list all current members in zoo.cfg; no restart is needed',
    'configuration.outdated',
  )
}

/** Warns about each wildcard host in `committed`. An Apache ZooKeeper leader or a sole member can commit one. */
export const warnAboutWildcards = (
  configuration: StartConfiguration,
  { members, version }: Configuration,
  log: Pick<Log, 'warn'>,
): void => {
  if (!isReconfigurable(configuration) || equals(version, ZERO)) return
  for (const { id } of members.filter(hasWildcardHost))
    log.warn(
      `configuration ${show(version)} lists server ${id} with a wildcard host, so only peers that list it in zoo.cfg ` +
        `can reach it. Remedy: send a reconfig request that adds server.${id} again with its host name`,
      'configuration.wildcard',
    )
}
