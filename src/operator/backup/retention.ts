/**
 * Decides when to save a daily backup, and which ones to delete. A *series* is the backups of one history. These rules
 * keep bad backups from replacing good ones:
 *
 * - Each day, in UTC, has one backup, so repeated runs change nothing.
 * - A backup is deleted only in exchange for a newer one, and never for its age, so a clock that jumps costs one
 *   backup. A clock that alternates between two days costs two.
 * - Only the current series counts toward the limit, so an empty or restored ensemble deletes nothing.
 * - A history whose series has ended never begins another, so two ensembles in one directory cannot fill it in turns.
 */
import type { DailyBackup } from '../../admin/daily-backups.js'
import { isAfter } from '../../core/zxid.js'

const DAY_MS = 86_400_000

const dayOf = (timeMs: number): number => Math.floor(timeMs / DAY_MS)

/** Returns the current series. */
const currentOf = (backups: readonly DailyBackup[]): readonly DailyBackup[] =>
  backups.filter(({ isEarlier }) => !isEarlier)

/** Returns the newest backup if it is of this day. All lists in this file begin with the oldest backup. */
export const todaysBackup = (backups: readonly DailyBackup[], nowMs: number): DailyBackup | undefined => {
  const newest = currentOf(backups).at(-1)
  return newest !== undefined && dayOf(newest.atMs) === dayOf(nowMs) ? newest : undefined
}

/** Returns the current series if `next` ends it, by having another id or a lower zxid. Otherwise returns no backup. */
export const endedBy = (next: DailyBackup, backups: readonly DailyBackup[]): readonly DailyBackup[] => {
  const current = currentOf(backups)
  const newest = current.at(-1)
  if (newest === undefined) return []
  // The backups of 0.2.0 have no id if the server is standalone, or if no leader of that release had drawn one.
  const isContinued = (newest.id === undefined || newest.id === next.id) && !isAfter(newest.zxid, next.zxid)
  return isContinued ? [] : current
}

/** Returns the id of the history that has taken over the directory from the one with this id, if any. */
export const successorOf = (id: string | undefined, backups: readonly DailyBackup[]): string | undefined => {
  const present = currentOf(backups).at(-1)?.id
  const hasEnded = id !== undefined && backups.some((backup) => backup.isEarlier && backup.id === id)
  return hasEnded && present !== id ? present : undefined
}

/** Returns the backups to delete so that `count` remain: first those whose day has a later one, and then the oldest. */
export const surplusOf = (backups: readonly DailyBackup[], count: number): readonly DailyBackup[] => {
  const current = currentOf(backups)
  const lastOfDay = new Map(current.map((backup) => [dayOf(backup.atMs), backup]))
  const isRepeated = (backup: DailyBackup): boolean => lastOfDay.get(dayOf(backup.atMs)) !== backup
  const ranked = [...current.filter(isRepeated), ...current.filter((backup) => !isRepeated(backup))]
  return ranked.slice(0, Math.max(0, current.length - count))
}
