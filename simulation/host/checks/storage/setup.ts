/** The settings and the transactions of a solo run. Both come from its seed. */
import { limitsFor } from '../../../../src/configuration/limits.js'
import type { Listed } from '../../../../src/configuration/membership.js'
import type { Configuration, ServerId } from '../../../../src/core/configuration.js'
import type { Entry } from '../../../../src/core/message.js'
import * as Zxids from '../../../../src/core/zxid.js'
import { OPEN } from '../../../../src/service/acl.js'
import { applyRecord } from '../../../../src/service/apply.js'
import { digestOf } from '../../../../src/service/database.js'
import { errorCode } from '../../../../src/service/error.js'
import type { Transaction, TransactionRecord } from '../../../../src/service/transaction.js'
import type { StorageHost } from '../../../../src/storage/open.js'
import type { StorageOptions } from '../../../../src/storage/storage.js'
import { encodeTransaction } from '../../../../src/wire/transaction.js'
import { pick, type Random } from '../../../world/random.js'
import { HOME, hostNameOf, memberAt } from '../../ensemble/installation.js'
import { SMALL_LIMITS } from '../../system/small-limits.js'
import type { Log } from '../contract/logs.js'

export interface Settings extends Omit<StorageOptions, 'log'>, Pick<StorageHost, 'limits'> {}

/** The settings of a server, as opposed to those of a tool. */
export interface ServerSettings extends Settings {
  readonly listed: Listed
}

export const PURGE_INTERVAL_MS = 2000
const STORAGE_LIMITS = ['replayRecords', 'sliceBytes', 'syncBytes', 'transitBytes', 'windowBytes'] as const

const configurationOf = (voters: readonly ServerId[]): Configuration => ({
  version: Zxids.ZERO,
  members: voters.map((id) => memberAt(id, 'participant', hostNameOf(id, 'example'))),
  quorums: { kind: 'Majority', voters },
})

/** Returns the settings after an edit of the server lines. A single voter is a standalone server. */
export const withVoters = (settings: ServerSettings, voters: readonly ServerId[], self = 1): ServerSettings => {
  const standalone = voters.length === 1
  const listed = { ...settings.listed, ensemble: configurationOf(voters), self, standalone }
  return { ...settings, listed, decidesAlone: standalone }
}

export const drawSettings = (random: Random): ServerSettings => {
  const standalone = random.below(4) === 0
  const small = STORAGE_LIMITS.filter(() => random.below(2) === 0).map(
    (name) => [name, pick<number>(random, SMALL_LIMITS[name])] as const,
  )
  return {
    listed: {
      self: 1,
      ensemble: configurationOf(standalone ? [1] : [1, 2, 3]),
      ensembleId: pick(random, ['orders-7f3a', undefined]),
      reconfigEnabled: false,
      standalone,
    },
    decidesAlone: standalone,
    autocreate: true,
    dataDir: HOME,
    dataLogDir: pick(random, [HOME, '/logs']),
    preAllocSizeKiB: pick(random, [0, 1, 8]),
    compression: pick(random, ['none', 'none', 'gz']),
    snapRetainCount: 3,
    purgeIntervalMs: pick(random, [0, PURGE_INTERVAL_MS, PURGE_INTERVAL_MS]),
    limits: { ...limitsFor(2 ** 30), snapshotRetryRecords: 4, ...Object.fromEntries(small) },
  }
}

/** Returns the entry that follows the log in this epoch. Each one changes the tree, so the digest reveals its loss. */
export const drawEntry = (
  random: Random,
  { state, zxid: last }: Log,
  epoch: number,
  path = `/${random.below(4)}`,
): Entry<Transaction> => {
  const zxid = Zxids.zxid(epoch, last.epoch === epoch ? last.counter + 1 : 1)
  // A sector of zeros in a record would hide damage (docs/data-directory.md#damage-looks-like-a-torn-write).
  const data = new Uint8Array(random.below(pick(random, [20, 20, 200, 1500]))).fill(random.between(1, 255))
  const context = { zxid, sessionId: 0x100n, timeMs: 1_700_000_000_000 + zxid.counter }
  const update: TransactionRecord = { type: 'setData', path, data, version: zxid.counter }
  const isNew = applyRecord(state, context, update).result.error !== errorCode.OK
  const record: TransactionRecord = isNew
    ? { type: 'create', path, data, acl: OPEN, ephemeral: false, parentCversion: -1 }
    : update
  const { sessionId, timeMs } = context
  const fields = { sessionId, cxid: 1, timeMs, record, digest: digestOf(applyRecord(state, context, record).database) }
  return { zxid, transaction: { ...fields, bytes: encodeTransaction(zxid, fields) } }
}
