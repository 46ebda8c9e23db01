/**
 * Damages the files of a server. The damage knows no file format. It stays within the promise of
 * docs/data-directory.md: it affects a minority of the voters, and avoids the exceptions that the page lists.
 */
import { basename, dirname } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { removeDurably, withFile } from '../../src/shell/storage/file-operations.js'
import { filesOf, SUPERBLOCK } from '../../src/shell/storage/names.js'
import { decodeSuperblock, type Superblock } from '../../src/shell/storage/superblock.js'
import { LOG_HEADER_SIZE, scanRecord } from '../../src/wire/log.js'
import { decodeTransaction } from '../../src/wire/transaction.js'
import { makeRandom } from '../world/random.js'
import { hashOf } from '../world/reports/fingerprint.js'
import type { SimulatedDisk } from './disk.js'
import type { Ensemble } from './ensemble.js'
import type { Membership } from './installation.js'
import { isDataFile, ZOO_CFG } from './installation.js'
import type { Machine } from './machine.js'
import type { Damage } from './schedule.js'
import type { Server } from './server.js'

const BLOCK_BYTES = 512
const NEWLINE = 10

/** Returns whether the damaged servers, and `others`, are a minority of the voters. */
export const isMinority = ({ servers }: Ensemble, { voters }: Membership, others: readonly ServerId[] = []): boolean =>
  2 * servers.filter(({ id, isDamaged }) => (isDamaged || others.includes(id)) && voters.includes(id)).length <
  voters.length

/**
 * Returns whether the promise covers damage to this server now. During a reconfiguration, both memberships count. An
 * observer that is being promoted, and a new voter that is still empty, count as damaged (docs/reconfiguration.md).
 */
export const canDamage = (ensemble: Ensemble, server: Server): boolean => {
  const empty = ensemble.servers.flatMap(({ hasServed, id }) =>
    id > ensemble.schedule.voters && !hasServed ? [id] : [],
  )
  const others = [server.id, ...ensemble.membership.observers, ...empty]
  return ensemble.memberships().every((each) => isMinority(ensemble, each, others))
}

/** Damages the files, and returns a description of each one that has changed. */
export const damageFiles = async (server: Server, all: readonly Damage[]): Promise<readonly string[]> => {
  const { machine } = server
  const { disk } = machine
  // Otherwise a later power cut could undo the last update of the superblock.
  disk.writeBack()
  const recorded = superblockOf(disk)?.committed ?? Zxids.ZERO
  const descriptions: string[] = []
  for (const [path, damage] of new Map(all.map((each) => [select(machine, each), each]))) {
    // A flipped bit in the configuration can leave any other valid setting, which a server must obey.
    if (path === undefined || (damage.how === 'flip' && !isDataFile(path))) continue
    const { how, permille = 0 } = damage
    const content = disk.read(path)
    const position = Math.floor(((content.findLastIndex((byte) => byte !== 0) + 1) * permille) / 1000)
    // A text file is shortened to whole lines, because a parser rejects most other cuts.
    const cut = isDataFile(path) ? position : content.lastIndexOf(NEWLINE, position) + 1
    const start = { zero: position - (position % BLOCK_BYTES), shorten: cut, empty: 0, delete: 0, flip: position }[how]
    const bytes = overwrite(how, content.subarray(start), permille)
    if (losesOnlyUnrecordedEnd(disk, path, [start, start + (bytes?.length ?? Infinity)], recorded)) continue
    if (how === 'shorten' && looksLikePlannedChange(disk, content.subarray(cut))) continue
    if (hidesLostLines(server, path, how)) continue
    if (how === 'delete') await removeDurably(disk, dirname(path), basename(path))
    else
      await withFile(disk, path, (file) =>
        bytes === undefined ? file.truncate(start) : file.write(bytes, bytes.length, start),
      )
    server.isDamaged = true
    if (!isDataFile(path) && !server.lostConfiguration.has(path)) server.lostConfiguration.set(path, content)
    descriptions.push(describe(how, basename(path), start, content.length))
  }
  disk.writeBack()
  return descriptions
}

/** Returns the bytes that replace the start of `content`, or undefined if the damage removes all of it. */
const overwrite = (how: Damage['how'], content: Uint8Array, permille: number): Uint8Array | undefined => {
  if (how === 'flip') return Uint8Array.from(content.subarray(0, 1), (byte) => byte ^ (1 << (permille % 8)))
  return how === 'zero' ? new Uint8Array(Math.min(BLOCK_BYTES, content.length)) : undefined
}

const describe = (how: Damage['how'], name: string, start: number, length: number): string => {
  if (how === 'zero') return `zero the block at byte ${start} of ${name}`
  if (how === 'flip') return `flip a bit in byte ${start} of ${name}`
  return how === 'shorten' ? `shorten ${name} from ${length} to ${start} bytes` : `${how} ${name}`
}

const familyOf = (path: string): string => basename(path).split('.', 1).join()

/** Returns the file to damage, if there is any. The server never reads the files that a repair has set aside. */
const select = ({ disk, written }: Machine, { family, age = 0, isConfiguration }: Damage): string | undefined => {
  const recency = [...written]
  const files = disk
    .paths()
    .filter((path) => isDataFile(path) !== (isConfiguration === true) && !/^(?:damaged|replaced)-/.test(familyOf(path)))
    .toReversed()
    .toSorted((one, other) => recency.indexOf(other) - recency.indexOf(one))
  // Rendezvous hashing keeps the choice stable while a schedule shrinks and other families come and go.
  const rank = (name: string): number => makeRandom(hashOf(name) ^ Number(family)).below(2 ** 32)
  const chosen =
    typeof family === 'number' ? files.map(familyOf).sort((one, other) => rank(one) - rank(other))[0] : family
  const candidates = files.filter((path) => chosen === undefined || familyOf(path) === chosen)
  return candidates[age % candidates.length]
}

/** Returns undefined if the superblock is missing or invalid. */
export const superblockOf = (disk: SimulatedDisk): Superblock | undefined =>
  decodeSuperblock(disk.read(disk.paths().find((each) => basename(each) === SUPERBLOCK) ?? ''))

/**
 * The documented exception: "a server notices missing server lines only while it has its superblock". Returns true if
 * the damage would leave the server with neither.
 */
const hidesLostLines = (server: Server, path: string, how: Damage['how']): boolean => {
  if (isDataFile(path)) return basename(path) === SUPERBLOCK && server.lostConfiguration.size > 0
  return how === 'shorten' && (server.hasForeignData || superblockOf(server.machine.disk)?.server !== server.id)
}

/**
 * The documented exception: "a log that lost its end before the superblock recorded that end". Returns true if the file
 * is the last log with records, no intact record follows the damaged bytes, and all lost records are unrecorded.
 */
const losesOnlyUnrecordedEnd = (
  disk: SimulatedDisk,
  path: string,
  [start, end]: readonly [number, number],
  recorded: Zxid,
): boolean => {
  const names = disk.paths().map((each) => basename(each))
  const logs = filesOf('log', names).map(({ name }) => `${dirname(path)}/${name}`)
  if (logs.findLast((log) => recordsOf(disk.read(log)).length > 0) !== path) return false
  const affected = recordsOf(disk.read(path)).filter(({ next }) => next > start)
  return affected.length > 0 && affected.every(({ offset, zxid }) => offset < end && Zxids.isAfter(zxid, recorded))
}

/**
 * The documented exception: without reconfiguration, an operator removes observers, or one voter, by deleting their
 * lines. Returns true if the lost end of a file consists of such lines.
 */
const looksLikePlannedChange = (disk: SimulatedDisk, lost: Uint8Array): boolean => {
  const text = new TextDecoder()
  const lines = text.decode(lost).trimEnd().split('\n')
  const isStatic = disk.paths().includes(ZOO_CFG) && text.decode(disk.read(ZOO_CFG)).includes('reconfigEnabled=false')
  const voters = lines.filter((line) => !line.includes(':observer'))
  return isStatic && lines.every((line) => line.startsWith('server.')) && voters.length <= 1
}

/** Returns the positions and zxids of the valid records at the start of a log. */
const recordsOf = (log: Uint8Array) => {
  const records: { readonly offset: number; readonly next: number; readonly zxid: Zxid }[] = []
  for (;;) {
    const offset = records.at(-1)?.next ?? LOG_HEADER_SIZE
    const scan = scanRecord(log, offset, true)
    if (scan.kind !== 'Record') return records
    const entry = decodeTransaction(scan.payload)
    if (isLeft(entry)) return records
    records.push({ offset, next: scan.next, zxid: entry.right.zxid })
  }
}

/** Replaces the data files of a stopped server with those of another machine, or by default with none. */
export const replaceData = async ({ machine: { disk } }: Server, source?: Machine): Promise<void> => {
  for (const path of disk.paths().filter(isDataFile)) await disk.remove(path)
  disk.writeBack()
  for (const path of source?.disk.paths().filter(isDataFile) ?? []) {
    await disk.makeDirectory(dirname(path))
    disk.put(path, source?.disk.read(path) ?? new Uint8Array(0))
  }
}
