/** Checks that a new server would get the settings that the running servers have. Pure. */
import path from 'node:path'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import type { Settings } from '../../configuration/settings.js'
import type { ServerId } from '../../core/configuration.js'
import { reportedIdOf, sessionKeysOf } from '../../service/session-key.js'
import { FILES } from './layout.js'
import { type OrRefusal, refuse } from './refusal.js'
import { type Roster, serverIn, serversWith } from './roster.js'
import { differingKeys, type Values } from './settings.js'
import type { Source } from './source.js'
import { settingsOf } from './zoo-cfg.js'

/**
 * Refuses unless the server `id` would get the same timeouts and secrets as every member. If settings.cfg overrides one
 * for a member, a change is unfinished, so the common value may be outdated.
 * @param before the roster without the new server
 * @param sessionKeyIds those of the leader, if there is one
 */
export const checkNewServer = (
  source: Source,
  id: ServerId,
  before: Roster,
  sessionKeyIds?: readonly string[],
): OrRefusal<void> => {
  const [file, store] = [FILES.settings, FILES.trustStore].map((name) => path.join(source.ensemble.out, name))
  const newcomer = serverIn(source.ensemble, id)
  const own = newcomer ? settingsOf(source, newcomer) : refuse('bad-request', `there is no server ${id}`)
  if (isLeft(own)) return own
  for (const member of serversWith(before, 'member')) {
    const other = settingsOf({ ...source, ensemble: { ...source.ensemble, ...before } }, member)
    if (isLeft(other)) return other
    const [key] = differingKeys(sharedValuesOf(own.right), sharedValuesOf(other.right))
    if (key !== undefined)
      return refuse(
        'unsettled',
        `server ${member.member.id} has its own ${key}. Give all servers the current value in ${file}`,
      )
  }
  const { clientTls, quorumTls, sessionSecrets } = own.right
  if (sessionKeyIds !== undefined && sessionKeyIds.join() !== sessionKeysOf(sessionSecrets).map(reportedIdOf).join())
    return refuse('unsettled', `sessionSecrets is not the leader's. Set the current value in ${file}`)
  const needsLists = [clientTls, quorumTls].some((tls) => tls?.usesRevocationLists === true)
  return needsLists && !source.trusted.some((block) => block.includes('X509 CRL-----'))
    ? refuse(
        'unsettled',
        `the settings enable revocation lists, but ${store} has none. See docs/hand-written.md#revocation-lists`,
      )
    : right(undefined)
}

/** Returns the values that are equal on all servers, except during a change. */
const sharedValuesOf = (settings: Settings): Values =>
  new Map(
    Object.entries({
      sessionSecrets: settings.sessionSecrets?.reveal(),
      tickTime: settings.tickTimeMs,
      initLimit: settings.initLimit,
      syncLimit: settings.syncLimit,
      leaderSyncLimit: settings.leaderSyncLimit,
      minSessionTimeout: settings.minSessionTimeoutMs,
      maxSessionTimeout: settings.maxSessionTimeoutMs,
      'ssl.crl': settings.clientTls?.usesRevocationLists === true,
      'ssl.quorum.crl': settings.quorumTls?.usesRevocationLists === true,
    }).map(([key, value]) => [key, String(value)]),
  )
