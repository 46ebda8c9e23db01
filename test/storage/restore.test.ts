/** Tests the state with which a restored ensemble starts. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import { OPEN } from '../../src/service/acl.js'
import { applyRecord } from '../../src/service/apply.js'
import { configurationIn } from '../../src/service/configuration-node.js'
import { empty, reapableOf, withConfigurationText } from '../../src/service/database.js'
import { ID_PATH } from '../../src/service/path.js'
import { findWithUsage } from '../../src/service/quota.js'
import { keys } from '../../src/collections/sorted-map.js'
import type { TransactionRecord } from '../../src/service/transaction.js'
import { find } from '../../src/service/tree.js'
import { restoredDatabase, restoreDirectory } from '../../src/storage/restore.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { configurationOf, listing, open } from './support/harness.js'

const [SAVED, RESTORED] = [zxid(1, 9), zxid(1001, 9)]
const STATS = '/zookeeper/quota/locks/zookeeper_stats'
const NODE = { data: new Uint8Array(0), acl: OPEN, parentCversion: -1 }

const create = (path: string, ephemeral = false): TransactionRecord => ({ type: 'create', ...NODE, path, ephemeral })

it('ends all sessions, drops the id of the history, updates quotas, and keeps containers and sequence counters', () => {
  const records: readonly (readonly [bigint, TransactionRecord])[] = [
    [1n, { type: 'createSession', timeoutMs: 6000 }],
    [2n, { type: 'createSession', timeoutMs: 6000 }],
    [1n, { type: 'createContainer', ...NODE, path: '/locks' }],
    [1n, create('/zookeeper/quota/locks')],
    [1n, create('/zookeeper/quota/locks/zookeeper_limits')],
    [1n, create(STATS)],
    [1n, create('/locks/held', true)],
    [3n, create('/locks/orphan', true)],
    [1n, create(ID_PATH)],
  ]
  const backup = records.reduce(
    (database, [sessionId, record]) => applyRecord(database, { zxid: SAVED, timeMs: 1, sessionId }, record).database,
    empty,
  )
  const restored = restoredDatabase(backup, RESTORED)
  expect([restored.lastProcessed, restored.sessions.size]).toEqual([RESTORED, 0])
  expect(find(restored.tree, '/locks')).toMatchObject({ children: { size: 0 }, stat: { cversion: 2, pzxid: RESTORED } })
  expect([backup, restored].map(({ tree }) => find(tree, ID_PATH) !== undefined)).toEqual([true, false])
  expect(keys(reapableOf(restored))).toEqual(['/locks'])
  const usage = [backup, restored].map(({ tree }) => Buffer.from(findWithUsage(tree, STATS)?.data ?? []).toString())
  expect(usage).toEqual(['count=3,bytes=0', 'count=1,bytes=0'])
})

it.each([
  ['removes the old members', false, undefined],
  [
    'with reconfiguration, replaces the old members by the listed ones (RECFG-9)',
    true,
    configurationOf(zxid(1001, 0), [1, 2, 3]),
  ],
])('%s', async (_, reconfigEnabled, expected) => {
  const backup = withConfigurationText(empty, 'server.1=one:2888:3888\nversion=100000009', SAVED)
  const [dataDir, listed] = [temporaryDirectory(), listing([1, 2, 3], { reconfigEnabled })]
  const directory = { host: nodeHost, fileSystem: nodeHost.files, dataDirectory: join(dataDir, 'version-2') }
  mkdirSync(directory.dataDirectory)
  await restoreDirectory(directory, backup, RESTORED, { server: 1 }, listed)
  const { recovered, storage } = await open(nodeHost.files, { dataDir, dataLogDir: dataDir, listed })
  await storage.close()
  const { database, label, superblock } = recovered
  expect([label, configurationIn(database)]).toEqual(['intact', expected])
  expect(superblock.configuration).toEqual(expected ?? listed.ensemble)
})
