/** Reads back an ensemble that `zab init` generated. A server whose folder was deleted counts as removed. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right, tryCatch } from 'fp-ts/lib/Either.js'
import { showError } from '../../src/service/configuration/error.js'
import type { Secret } from '../../src/service/secret.js'
import type { GENERATED_TIMING } from '../../src/configuration/generated.js'
import type { Settings } from '../../src/configuration/settings.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { problemOf } from '../../src/shell/runtime/problem.js'
import type { ServerSpec } from '../../oracle/runners/launcher/plan.js'
import { type Layout, SYSTEMD_PATHS } from './layout.js'

export interface ExistingEnsemble extends Layout {
  readonly specs: readonly ServerSpec[]
  readonly superDigest: Secret
  /** Undefined if the ensemble uses ZooKeeper's public session passwords. */
  readonly sessionSecrets: Secret | undefined
  readonly timing: Timing
}

/** The timeouts that all servers must share, by their keys in zoo.cfg. */
type Timing = Readonly<Record<keyof typeof GENERATED_TIMING, number>>

const timingOf = (settings: Settings): Timing => ({
  tickTime: settings.tickTimeMs,
  initLimit: settings.initLimit,
  syncLimit: settings.syncLimit,
  leaderSyncLimit: settings.leaderSyncLimit,
  minSessionTimeout: settings.minSessionTimeoutMs,
  maxSessionTimeout: settings.maxSessionTimeoutMs,
})

/** Returns the names of the server folders in `out`, such as `server.3`. */
export const serverFolders = (out: string): readonly string[] =>
  readdirSync(out).filter((name) => /^server\.\d+$/.test(name))

/**
 * Reads every server's zoo.cfg from the output directory. Returns Left if no zoo.cfg exists, or if any is invalid or
 * incomplete.
 */
export const readExistingEnsemble = (out: string): Either<string, ExistingEnsemble> => {
  const specs: ServerSpec[] = []
  let shared: Omit<ExistingEnsemble, 'specs'> | undefined
  for (const folder of serverFolders(out)) {
    const file = path.join(out, folder, 'zoo.cfg')
    const text = tryCatch(() => readFileSync(file, 'utf8'), problemOf)
    if (text._tag === 'Left') return text
    const parsed = parse(text.right, file)
    if (parsed._tag === 'Left') return left(parsed.left.map(showError).join('\n'))
    const { adminServer, ensemble, metricsAddress, secureClientAddress, superDigest } = parsed.right.settings
    const own = ensemble.members.find(({ id }) => folder === `server.${id}`)
    if (own === undefined || secureClientAddress === undefined || superDigest === undefined)
      return left(
        `${file} lacks a setting that zab init wrote. Restore secureClientPort, superDigest and the server.N line for this server`,
      )
    const { electionPort: election, host, id, quorumPort: quorum, role } = own
    const [admin, metrics] = [adminServer?.address.port, metricsAddress?.port]
    specs.push({ id, role, host, client: secureClientAddress.port, quorum, election, admin, metrics })
    const { clientTls, sessionSecrets } = parsed.right.settings
    if (shared !== undefined && shared.sessionSecrets?.reveal() !== sessionSecrets?.reveal())
      return left(
        `sessionSecrets in ${file} differs from another server's folder. Set the current value in all folders`,
      )
    const timing = timingOf(parsed.right.settings)
    if (shared !== undefined && !isDeepStrictEqual(shared.timing, timing))
      return left(
        `the timeouts in ${file} differ from another server's folder. Set the current ${Object.keys(timing).join(', ')} in all folders`,
      )
    const isForSystemd = path.dirname(clientTls?.keyStore?.path ?? '') === SYSTEMD_PATHS.configuration
    shared = { out, isForSystemd, superDigest, sessionSecrets, timing }
  }
  return shared === undefined ? left(`no server folders found in ${out}`) : right({ specs, ...shared })
}
