/**
 * Damages the files of a server. The damage knows no file format. It stays within the promise of
 * docs/data-directory.md, and avoids the exceptions that the page lists. So the fuzzer omits:
 *
 * - Damage that leaves no majority of intact voters, because the ensemble may then wait for an operator. Once a server
 *   no longer counts as damaged (`Server.isDamaged`), another one may take its place.
 * - The loss of the end of the newest log, if neither the superblock nor a snapshot reveals it. A power cut leaves the
 *   same files, so recovery cannot know that it has lost an acknowledged write.
 * - Damage to a file under a temporary name, because a server may exit if it cannot rename the file. The temporary
 *   data files that a crash leaves behind are damaged on copies of the disk (contract/copies.ts).
 * - Changes to the configuration that an operator could have intended, such as one missing `server.N` line without
 *   reconfiguration. It flips no bit there, because the result could be another valid address or setting.
 */
import { basename, dirname } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { removeDurably, withFile } from '../../../src/storage/files/file-operations.js'
import { filesOf, SUPERBLOCK } from '../../../src/storage/files/names.js'
import { decodeSuperblock, type Superblock } from '../../../src/storage/superblock/superblock.js'
import { LOG_HEADER_SIZE, scanRecord } from '../../../src/wire/log.js'
import { decodeTransaction } from '../../../src/wire/transaction.js'
import { makeRandom } from '../../world/random.js'
import { hashOf } from '../../world/reports/fingerprint.js'
import type { SimulatedDisk } from '../system/disk.js'
import { SECTOR_BYTES } from '../system/disk.js'
import type { Ensemble } from './ensemble.js'
import type { Excuse } from './excuses.js'
import type { Membership } from './installation.js'
import { isDataFile, ZOO_CFG } from './installation.js'
import type { Machine } from '../system/machine.js'
import type { Damage } from '../schedule/schedule.js'
import type { Server } from './server.js'

const NEWLINE = 10

/** Returns whether the damaged and reverted servers, and `others`, are a minority of the voters. */
export const isMinority = (
  { servers }: Ensemble,
  { voters }: Membership,
  others: readonly ServerId[] = [],
): boolean => {
  const lost = servers.filter(
    ({ id, isDamaged, newerDisk }) => isDamaged || newerDisk !== undefined || others.includes(id),
  )
  return 2 * lost.filter(({ id }) => voters.includes(id)).length < voters.length
}

/** Returns the reason why the promise does not cover damage to this server now, if there is one. */
export const excuseForServer = (ensemble: Ensemble, { id }: Server): Excuse | undefined =>
  ensemble.memberships().every((each) => isMinority(ensemble, each, [id])) ? undefined : 'damagedMajority'

/** Returns the reason why the promise does not cover a new directory for this server, if there is one. */
export const excuseForReplacement = (server: Server): Excuse | undefined =>
  server.lostConfiguration.size > 0 ? 'changedConfiguration' : undefined

/**
 * Returns the reason why the promise does not cover another ensemble's data now, if there is one.
 * @param firstWrite the zxid of the first acknowledged write
 */
export const excuseForForeignData = (ensemble: Ensemble, firstWrite: Zxid | undefined): Excuse | undefined => {
  const hasStoredWrite = ({ machine }: Server): boolean =>
    firstWrite !== undefined && !Zxids.isBefore(superblockOf(machine.disk)?.committed ?? Zxids.ZERO, firstWrite)
  const isProtected = ensemble.voters().every((each) => each.isDamaged || hasStoredWrite(each))
  return isProtected || ensemble.schedule.lacksId !== true ? undefined : 'noHistoryId'
}

/** Damage to the bytes of a file from `start` up to `end`. */
interface Change {
  readonly how: Damage['how']
  readonly path: string
  readonly start: number
  readonly end: number
  /** Changes the file, and describes that. */
  readonly apply: () => Promise<string>
}

/** Damages the files, and returns a description of each one that has changed. */
export const damageFiles = async (
  { log }: Ensemble,
  server: Server,
  all: readonly Damage[],
): Promise<readonly string[]> => {
  const { machine } = server
  const { disk } = machine
  // Otherwise a later power cut could undo the last update of the superblock.
  disk.writeBack()
  const descriptions: string[] = []
  for (const [path, damage] of new Map(all.map((each) => [select(machine, each), each]))) {
    if (path === undefined) continue
    const [content, change] = [disk.read(path), planDamage(disk, path, damage)]
    const excuse = isDataFile(path) ? excuseForData(server, change) : excuseForConfiguration(server, change)
    if (excuse !== undefined && log.excuse(excuse)) continue
    descriptions.push(await change.apply())
    server.noteDamage(path)
    if (!isDataFile(path) && !server.lostConfiguration.has(path)) server.lostConfiguration.set(path, content)
  }
  disk.writeBack()
  return descriptions
}

/** Works out which bytes of a file the damage affects. It changes nothing yet. */
export const planDamage = (disk: SimulatedDisk, path: string, { how, permille = 0 }: Damage): Change => {
  const content = disk.read(path)
  const position = Math.floor(((content.findLastIndex((byte) => byte !== 0) + 1) * permille) / 1000)
  // A text file is shortened to whole lines, because a parser rejects most other cuts.
  const cut = isDataFile(path) ? position : content.lastIndexOf(NEWLINE, position) + 1
  const start = {
    zero: position - (position % SECTOR_BYTES),
    shorten: cut,
    empty: 0,
    delete: 0,
    spoil: 0,
    flip: position,
  }[how]
  const bytes = overwrite(how, content.subarray(start), permille)
  const apply = async (): Promise<string> => {
    if (how === 'delete') await removeDurably(disk, dirname(path), basename(path))
    else if (how === 'spoil') disk.spoil(path)
    else
      await withFile(disk, path, (file) =>
        bytes === undefined ? file.truncate(start) : file.write(bytes, bytes.length, start),
      )
    return describe(how, basename(path), start, content.length)
  }
  return { how, path, start, end: start + (bytes?.length ?? Infinity), apply }
}

/** Returns the bytes that replace the start of `content`, or undefined if the damage removes all of it. */
const overwrite = (how: Damage['how'], content: Uint8Array, permille: number): Uint8Array | undefined => {
  if (how === 'flip') return Uint8Array.from(content.subarray(0, 1), (byte) => byte ^ (1 << (permille % 8)))
  return how === 'zero' ? new Uint8Array(Math.min(SECTOR_BYTES, content.length)) : undefined
}

const describe = (how: Damage['how'], name: string, start: number, length: number): string => {
  if (how === 'zero') return `zero the block at byte ${start} of ${name}`
  if (how === 'spoil') return `make ${name} unreadable`
  if (how === 'flip') return `flip a bit in byte ${start} of ${name}`
  return how === 'shorten' ? `shorten ${name} from ${length} to ${start} bytes` : `${how} ${name}`
}

const familyOf = (path: string): string => basename(path).split('.', 1).join()

/** Returns whether a repair has set the file aside. The server never reads such a file. */
export const isSetAside = (path: string): boolean => /^(?:damaged|replaced)-/.test(basename(path))

/** Returns whether the file has yet to get its final name, such as `superblock.tmp` or `saving-snapshot.100000004`. */
export const isTemporary = (path: string): boolean => /\.tmp$|^[a-z]+-(?:log|snapshot)\./.test(basename(path))

/** Returns the file to damage, if there is any. */
const select = ({ disk, written }: Machine, { family, age = 0, isConfiguration }: Damage): string | undefined => {
  const recency = [...written]
  const files = disk
    .paths()
    .filter((path) => isDataFile(path) !== (isConfiguration === true))
    .filter((path) => !isSetAside(path) && !isTemporary(path))
    .toReversed()
    .toSorted((one, other) => recency.indexOf(other) - recency.indexOf(one))
  // Rendezvous hashing keeps the choice stable while a schedule shrinks and other families come and go.
  const rank = (name: string): number => makeRandom(hashOf(name) ^ Number(family)).below(2 ** 32)
  const chosen =
    typeof family === 'number' ? files.map(familyOf).sort((one, other) => rank(one) - rank(other))[0] : family
  const candidates = files.filter((path) => chosen === undefined || familyOf(path) === chosen)
  return candidates[age % candidates.length]
}

/** The decoded superblocks by their bytes, which the simulated disk never modifies. */
const superblocks = new WeakMap<Uint8Array, Superblock | undefined>()

/** Returns undefined if the superblock is missing or invalid. */
export const superblockOf = (disk: SimulatedDisk): Superblock | undefined => {
  const bytes = disk.read(disk.paths().find((each) => basename(each) === SUPERBLOCK) ?? '')
  return superblocks.getOrInsertComputed(bytes, decodeSuperblock)
}

/** Returns the reason why a server need not notice this damage to a data file, if there is one. */
const excuseForData = (server: Server, change: Change): Excuse | undefined => {
  const { disk } = server.machine
  if (basename(change.path) === SUPERBLOCK && server.lostConfiguration.size > 0) return 'changedConfiguration'
  if (leavesImport(server, disk, change)) return 'repeatedImport'
  // A running server may yet replace a damaged superblock.
  return excuseForLog(disk, change, superblockOf(disk)?.committed ?? (server.isRunning ? Zxids.ZERO : undefined))
}

/** Returns the name and size of each snapshot. A server's own snapshot is larger than ZooKeeper's, because of its mark. */
export const snapshotKeysOf = (disk: SimulatedDisk, paths = disk.paths()): readonly string[] =>
  paths.flatMap((path) => (familyOf(path) === 'snapshot' ? `${path} ${disk.read(path).length}` : []))

/** Returns whether the damage leaves a server without an id with no superblock, and only imported snapshots. */
export const leavesImport = ({ importedSnapshots }: Server, disk: SimulatedDisk, { how, path }: Change): boolean => {
  const hasSuperblock = disk
    .paths()
    .some((each) => basename(each) === SUPERBLOCK && (each !== path || how !== 'delete'))
  if (hasSuperblock || new TextDecoder().decode(disk.read(ZOO_CFG)).includes('ensembleId')) return false
  const left = snapshotKeysOf(
    disk,
    disk.paths().filter((each) => each !== path),
  )
  return left.length > 0 && left.every((key) => importedSnapshots.includes(key))
}

/**
 * Returns the reason why a server need not notice this damage, if it affects the end of the log.
 * @param recorded the committed zxid in the superblock
 */
export const excuseForLog = (disk: SimulatedDisk, change: Change, recorded: Zxid | undefined): Excuse | undefined => {
  const { how, path, start, end } = change
  // No crash flips a bit, spoils a file or destroys the superblock, so the result is no earlier valid state.
  if (how === 'flip' || how === 'spoil' || recorded === undefined) return undefined
  const names = disk.paths().map((each) => basename(each))
  const logs = filesOf('log', names).map(({ name }) => `${dirname(path)}/${name}`)
  // The log that came with a leader's snapshot is about to become the newest one.
  const isNewest =
    familyOf(path) === 'installed-log' || path === logs.findLast((log) => recordsOf(disk.read(log)).length > 0)
  if (!isNewest) return undefined
  const affected = recordsOf(disk.read(path)).filter(({ next }) => next > start)
  const last = affected.at(-1)
  if (last === undefined) return undefined
  // Recovery notices the loss of a committed record only if no snapshot contains it.
  const saved = snapshotsOf(disk).at(-1) ?? Zxids.ZERO
  const known = Zxids.max(recorded, superblockOf(disk)?.adopted ?? recorded)
  const isNoticed = ({ zxid }: typeof last): boolean => Zxids.isAfter(zxid, saved) && !Zxids.isAfter(zxid, known)
  if (!Zxids.isAfter(last.zxid, known) || affected.some(isNoticed)) return undefined
  // A record that a snapshot contains was durable, so a hole in it is no torn write.
  return last.offset >= end && affected.some(({ zxid }) => !Zxids.isAfter(zxid, saved)) ? undefined : 'unrecordedEnd'
}

/** Returns the reason why a server need not notice this damage to its configuration, if there is one. */
const excuseForConfiguration = (server: Server, { how, path, start }: Change): Excuse | undefined => {
  const { disk } = server.machine
  if (how === 'flip') return 'changedConfiguration'
  if (how !== 'shorten') return undefined
  if (server.hasForeignData || superblockOf(disk)?.identity.server !== server.id) return 'changedConfiguration'
  const text = new TextDecoder()
  const lost = text.decode(disk.read(path).subarray(start)).trimEnd().split('\n')
  const isStatic = text.decode(disk.read(ZOO_CFG)).includes('reconfigEnabled=false')
  const voters = lost.filter((line) => !line.includes(':observer'))
  const isPlanned = lost.every((line) => line.startsWith('server.')) && voters.length <= 1
  return isStatic && isPlanned ? 'plannedChange' : undefined
}

/** Returns the highest zxid in the superblock, in the names of the snapshots and at the valid start of each log. */
export const evidenceOf = (disk: SimulatedDisk): Zxid => {
  const paths = disk.paths().filter((path) => isDataFile(path) && basename(path).startsWith('log.'))
  const logged = paths.flatMap((path) => recordsOf(disk.read(path))).map(({ zxid }) => zxid)
  return [...logged, ...snapshotsOf(disk)].reduce(Zxids.max, superblockOf(disk)?.committed ?? Zxids.ZERO)
}

/** Returns the zxids in the names of the snapshots, oldest first. */
const snapshotsOf = (disk: SimulatedDisk): readonly Zxid[] => {
  const names = disk.paths().map((path) => basename(path, '.gz'))
  return filesOf('snapshot', names).map(({ zxid }) => zxid)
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
