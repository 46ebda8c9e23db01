/**
 * The names of a server's daily backups. `zab backup --keep` writes them, and the server reports the age of the newest.
 * The names are the only record, so deleting a file cannot leave a wrong one behind.
 */
import { sha256 } from '@noble/hashes/sha2.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import type { Zxid } from '../core/zxid.js'
import { historyIdIn } from '../server/peers/history-id.js'
import type { Database } from '../service/database.js'
import type { AutomaticSecret } from '../service/session-key.js'

/** The variable that names the directory of the daily backups. A server with it expects backups from its first start. */
export const BACKUP_DIRECTORY_VARIABLE = 'ZAB_BACKUP_DIR'

/** Returns the default directory of the daily backups, given an absolute dataDir. It lies outside, so it survives a wipe. */
export const backupDirectoryOf = (dataDir: string): string => `${dataDir}-backups`

/** zab-backup.service leaves this file in the directory if any of its commands fails, such as the operator's own copy. */
export const FAILURE_MARK = 'failed'

export interface DailyBackup {
  /** Rises with each backup. It alone gives the order, because the clock may jump. */
  readonly number: number
  /** The wall-clock time, in whole seconds, at which the backup began. */
  readonly atMs: number
  readonly zxid: Zxid
  /** The id of the history, as `seriesIdOf` returns it. */
  readonly id: string | undefined
  /** True if the server has since changed to another history. Only the operator deletes such a backup. */
  readonly isEarlier: boolean
}

/**
 * Returns the id in the names of a history's backups, without characters that `tar` and `scp` treat specially.
 * A standalone server draws no id, so a hash of the session secret that it has drawn stands in for one.
 */
export const seriesIdOf = (database: Database, standaloneSecret: AutomaticSecret | undefined): string | undefined =>
  historyIdIn(database)?.replace(/[^\w-]/g, '_') ??
  (standaloneSecret &&
    sha256(utf8ToBytes(`backups ${standaloneSecret.value.reveal()}`))
      .toHex()
      .slice(0, 16))

/** Returns a name such as `000012-2027-03-01T000712Z-zxid-4.17-id-5f3c.snapshot`. */
export const nameOf = ({ atMs, id, isEarlier, number, zxid }: DailyBackup): string => {
  const time = new Date(atMs).toISOString().replace(/:|\.\d+/g, '')
  const start = `${isEarlier ? 'earlier-' : ''}${String(number).padStart(6, '0')}-${time}`
  return `${start}-zxid-${zxid.epoch}.${zxid.counter}${id === undefined ? '' : `-id-${id}`}.snapshot`
}

const NAME = /^(earlier-)?(\d+)-(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d)Z-zxid-(\d+)\.(\d+)(?:-id-([\w-]+))?\.snapshot$/

/** Returns the backups among the names of a directory, oldest first. Other files are the operator's. */
export const dailyBackupsIn = (names: readonly string[]): readonly DailyBackup[] =>
  names
    .flatMap((name) => {
      const [, earlier, number, hour, minute, second, epoch, counter, id] = NAME.exec(name) ?? []
      const atMs = Date.parse(`${hour}:${minute}:${second}Z`)
      const zxid = { epoch: Number(epoch), counter: Number(counter) }
      const backup = { number: Number(number), atMs, zxid, id, isEarlier: earlier !== undefined }
      return number !== undefined && !Number.isNaN(atMs) && nameOf(backup) === name ? [backup] : []
    })
    .sort((one, other) => one.number - other.number)

/**
 * Returns the age of the newest backup of this history among the names of a directory. It is Infinity if there is none,
 * or if the last attempt has failed. A time in the future counts by its distance, so that a clock that was once ahead
 * cannot silence an alert.
 */
export const backupAgeMs = (names: readonly string[], ownId: string | undefined, nowMs: number): number => {
  const newest = dailyBackupsIn(names).findLast(({ id, isEarlier }) => !isEarlier && (id ?? ownId) === (ownId ?? id))
  return newest === undefined || names.includes(FAILURE_MARK) ? Infinity : Math.abs(nowMs - newest.atMs)
}
