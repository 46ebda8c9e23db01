/** Each server compares its tree with the digest that the leader puts into every transaction, and counts what differs. */
import { connect } from './client.js'
import type { Ensemble } from './ensemble.js'
import { logGoesBack } from './log-files.js'
import type { ServerProcess } from './server-process.js'

const NEW_WRITES = 5

/**
 * Rejects when a running server has counted a transaction, and says the first one.
 *
 * Apache's followers before 3.9.3 log transactions again and again while they are synchronized under load
 * (ZOOKEEPER-4394), and count those that they later read again, though their tree is right. One whose log shows that
 * may have counted, and must not count new transactions: a tree that is wrong differs after each of them too.
 */
export const expectNoMismatch = async (ensemble: Ensemble): Promise<void> => {
  const excused = new Map<ServerProcess, string | undefined>()
  for (const server of ensemble.running()) {
    if (server.kind === 'apache' && logGoesBack(server)) excused.set(server, await mismatches(server))
  }
  if (excused.size > 0) await writeMore(ensemble)
  const found: string[] = []
  for (const server of ensemble.running()) {
    const count = await mismatches(server)
    if (count === (excused.get(server) ?? '0')) continue
    found.push(`server ${server.id} (${server.kind}): ${count} digests differ, first after ${firstMismatch(server)}`)
  }
  if (found.length > 0) throw new Error(found.join('\n'))
}

const mismatches = (server: ServerProcess): Promise<string | undefined> => server.figure('zk_digest_mismatches_count')

const writeMore = async (ensemble: Ensemble): Promise<void> => {
  const client = await connect(ensemble.connectString)
  for (let count = 0; count < NEW_WRITES; count++) await client.create('/compared-', '', 'PERSISTENT_SEQUENTIAL')
  await ensemble.level()
}

/** Our servers log its zxid in hexadecimal, Apache's in decimal. */
const firstMismatch = (server: ServerProcess): string => {
  const [, ours, apaches] =
    /(0x[0-9a-f]+).*\[data\.differs\]|Digests are not matching.*Value:(\d+)/.exec(server.recentLog()) ?? []
  return ours ?? (apaches === undefined ? 'a zxid that it has not logged' : `0x${Number(apaches).toString(16)}`)
}
