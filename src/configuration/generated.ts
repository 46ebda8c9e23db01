/** The settings that our tools write to zoo.cfg, and those that our pages recommend. The fuzzer runs all of them. */
import type { ServerId } from '../core/configuration.js'
import type { Secret } from '../service/secret.js'

/**
 * The timeouts that `zab start` and `zab init` write to zoo.cfg. A follower abandons a silent
 * leader after 1.5 s, and a leader waits 5 s for a follower. The shortest session is the shortest safe one (SESS-7).
 */
export const GENERATED_TIMING = {
  tickTime: 500,
  initLimit: 40,
  syncLimit: 3,
  leaderSyncLimit: 10,
  minSessionTimeout: 6000,
  maxSessionTimeout: 40_000,
} as const

/** The rows of docs/operate.md, from local SSDs to network disks. */
export const RECOMMENDED_TIMINGS = [
  { tickTime: 500, syncLimit: 3, leaderSyncLimit: 10, initLimit: 40, minSessionTimeout: 6000 },
  { tickTime: 1000, syncLimit: 5, leaderSyncLimit: 10, initLimit: 60, minSessionTimeout: 18_000 },
  { tickTime: 1000, syncLimit: 5, leaderSyncLimit: 20, initLimit: 60, minSessionTimeout: 18_000 },
] as const

/**
 * Returns the settings of `zab init` that concern neither TLS nor HTTP.
 *
 * @param superDigest the digest of the admin's password, which the admin needs when connected to a learner
 * @param sessionSecrets undefined for a server that joins an ensemble without a session secret
 */
export const ensembleSettings = (dataDir: string, superDigest: Secret, sessionSecrets: Secret | undefined) =>
  ({
    dataDir,
    ...GENERATED_TIMING,
    standaloneEnabled: false,
    // Purge old snapshots and logs every hour, so that the disk does not fill up.
    'autopurge.purgeInterval': 1,
    'DigestAuthenticationProvider.superDigest': superDigest.reveal(),
    ...(sessionSecrets && { sessionSecrets: sessionSecrets.reveal() }),
  }) as const

/** Returns the subject of a CA from `zab init`. The time lets operators distinguish the CAs of different ensembles. */
export const authoritySubjectOf = (createdAt: Date): string => `CN=authority ${createdAt.toISOString().slice(0, 19)}`

/** Returns the subject of a server certificate from `zab init`. */
export const serverSubjectOf = (id: ServerId): string => `CN=server-${id}`

/** Returns the id in a server certificate from `zab init`. Other CAs may use such subjects with another meaning. */
export const certifiedIdOf = (subject = '', issuer = ''): ServerId | undefined => {
  const id = /^CN=server-(\d+)$/.exec(subject)?.[1]
  return id !== undefined && /^CN=authority [\d:T-]{19}$/.test(issuer) ? Number(id) : undefined
}
