/** Finds the files of a solo run by their names alone. */
import { basename } from 'node:path'
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import { filesOf } from '../../../../src/storage/files/names.js'
import { isSameValue } from '../../../world/equality.js'
import type { SimulatedDisk } from '../../system/disk.js'

export interface HistoryFile {
  readonly path: string
  readonly zxid: Zxid
}

/** Returns the logs or the snapshots, oldest first. */
export const filesOn = (disk: SimulatedDisk, prefix: 'log' | 'snapshot'): readonly HistoryFile[] =>
  disk
    .paths()
    .flatMap((path) => filesOf(prefix, [basename(path, '.gz')]).map(({ zxid }) => ({ path, zxid })))
    .toSorted((one, other) => Zxids.compare(one.zxid, other.zxid))

/** Returns the paths of all logs and snapshots. */
export const historyOn = (disk: SimulatedDisk): readonly string[] =>
  [...filesOn(disk, 'snapshot'), ...filesOn(disk, 'log')].map(({ path }) => path)

/** Returns the paths of the newest snapshot and of the logs that may continue it. */
export const neededOn = (disk: SimulatedDisk): readonly string[] => {
  const [newest, logs] = [filesOn(disk, 'snapshot').slice(-1), filesOn(disk, 'log')]
  const next = Zxids.next(newest[0]?.zxid ?? Zxids.ZERO)
  const later = logs.filter((_, index) => Zxids.isAfter(logs[index + 1]?.zxid ?? Zxids.next(next), next))
  return [...newest, ...later].map(({ path }) => path)
}

/** Returns those of the files on `before` whose content `after` lacks under every name. */
export const findDestroyed = (
  paths: readonly string[],
  before: SimulatedDisk,
  after: SimulatedDisk,
): readonly string[] => {
  const contents = after.paths().map((path) => after.read(path))
  const isKept = (content: Uint8Array): boolean =>
    content.length === 0 || contents.includes(content) || contents.some((other) => isSameValue(other, content))
  return paths.filter((path) => !isKept(before.read(path)))
}
