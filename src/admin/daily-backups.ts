/**
 * The names of a server's daily backups. `zab backup --keep` writes them, and the server reports the age of the newest.
 * The names are the only record, so deleting a file cannot leave a wrong one behind.
 */
import type { Zxid } from '../core/zxid.js'

/** Returns the directory of the daily backups, given an absolute dataDir. It lies outside, so it survives a wipe. */
export const backupDirectoryOf = (dataDir: string): string => `${dataDir}-backups`

export interface DailyBackup {
  /** Rises with each backup. It alone gives the order, because the clock may jump. */
  readonly number: number
  /** The wall-clock time, in whole seconds, at which the backup began. */
  readonly atMs: number
  readonly zxid: Zxid
  /** The id of the history, as `idInName` returns it. */
  readonly id: string | undefined
  /** True if the server has since changed to another history. Only the operator deletes such a backup. */
  readonly isEarlier: boolean
}

/** Returns the id of a history without characters that `tar` and `scp` treat specially. */
export const idInName = (historyId: string): string => historyId.replace(/[^\w-]/g, '_')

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
 * Returns the age of the newest backup, or Infinity if there is none. A time in the future counts by its distance, so
 * that a clock that was once ahead cannot silence an alert.
 */
export const backupAgeMs = (backups: readonly DailyBackup[], nowMs: number): number =>
  Math.abs(nowMs - (backups.findLast(({ isEarlier }) => !isEarlier)?.atMs ?? Infinity))
