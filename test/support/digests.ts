/** Checks the digest mismatch counters. Each server compares its tree with the leader's digest in every transaction. */
import { fromBigInt, show } from '../../src/core/zxid.js'
import { connect } from './client.js'
import type { Ensemble } from './ensemble.js'
import { hasZxidRegression } from './log-files.js'
import type { ServerProcess } from './server-process.js'

const NEW_WRITES = 5

/**
 * Rejects if a running server reports a digest mismatch. The error names the zxid of the first mismatch.
 *
 * Before 3.9.3, Apache ZooKeeper followers log duplicate transactions when they synchronize under load
 * (ZOOKEEPER-4394). Replaying the duplicates counts as a mismatch although the tree is correct. For such a server, this
 * function checks only that new writes add no mismatches. An incorrect tree would fail that check too.
 */
export const expectNoMismatch = async (ensemble: Ensemble): Promise<void> => {
  const baselines = new Map<ServerProcess, string | undefined>()
  for (const server of ensemble.running()) {
    if (server.kind === 'apache' && hasZxidRegression(server)) baselines.set(server, await mismatches(server))
  }
  if (baselines.size > 0) await writeMore(ensemble)
  const found: string[] = []
  for (const server of ensemble.running()) {
    const count = await mismatches(server)
    // A server of this implementation repairs itself after a mismatch, which resets its counter.
    const hasLoggedMismatch = server.recentLog().includes('[data.differs]')
    if (count === (baselines.get(server) ?? '0') && !hasLoggedMismatch) continue
    found.push(`server ${server.id} (${server.kind}): digests differ, first after ${firstMismatch(server)}`)
  }
  if (found.length > 0) throw new Error(found.join('\n'))
}

const mismatches = (server: ServerProcess): Promise<string | undefined> => server.metric('zk_digest_mismatches_count')

const writeMore = async (ensemble: Ensemble): Promise<void> => {
  const client = await connect(ensemble.connectString)
  for (let count = 0; count < NEW_WRITES; count++) await client.create('/compared-', '', 'PERSISTENT_SEQUENTIAL')
  await ensemble.waitForSync()
}

/** This implementation logs the zxid as `epoch:counter`, and Apache ZooKeeper logs it as one decimal number. */
const firstMismatch = (server: ServerProcess): string => {
  const [, shown, decimal] =
    / (\d+:\d+) .*\[data\.differs\]|Digests are not matching.*Value:(\d+)/.exec(server.recentLog()) ?? []
  return shown ?? (decimal === undefined ? 'an unknown zxid' : show(fromBigInt(BigInt(decimal))))
}
