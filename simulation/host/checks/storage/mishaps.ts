/**
 * Each *mishap* changes the files or the settings of a stopped server, and says how it must then start. The
 * expectations come from docs/data-directory.md. Replication hides a wrong one: a needless loss is repaired, and a
 * missed one rarely loses a write.
 */
import { basename, dirname } from 'node:path'
import type { Loss } from '../../../../src/core/effect.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { Zxid } from '../../../../src/core/zxid.js'
import type { Database } from '../../../../src/service/database.js'
import { apply } from '../../../../src/service/apply.js'
import { EPOCH_FILES } from '../../../../src/storage/superblock/epoch-files.js'
import { makeRecordBatch } from '../../../../src/storage/log/log-writer.js'
import { fileName, SUPERBLOCK, VERSION_DIRECTORY } from '../../../../src/storage/files/names.js'
import { snapshotChunks } from '../../../../src/storage/snapshots/snapshots.js'
import { LOG_RECORD_OVERHEAD } from '../../../../src/wire/log.js'
import { pick, type Random } from '../../../world/random.js'
import { excuseForLog, planDamage, superblockOf } from '../../ensemble/damage.js'
import { dataFile, INITIALIZE } from '../../ensemble/installation.js'
import type { SimulatedDisk } from '../../system/disk.js'
import type { Logs } from '../contract/logs.js'
import type { Disk, Harm } from '../contract/promised-disk.js'
import { filesOn, historyOn, neededOn } from './directory.js'
import { drawEntry, type ServerSettings, type Settings, withVoters } from './setup.js'

/** `Whole` means with exactly the promised epochs and history. */
export type StartResult = 'Whole' | 'Incomplete' | 'Refused'

/** A copy of a complete server's disk, which a mishap may change. */
export interface Scene {
  readonly disk: SimulatedDisk
  readonly durable: Disk
  readonly settings: ServerSettings
  readonly logs: Logs
  readonly random: Random
  /** True if a file that only an older snapshot needs may be lost. */
  readonly hasGaps: boolean
  /** The superblock at the server's last start, if it had one. */
  readonly oldSuperblock: Uint8Array | undefined
  /** Returns an epoch that no other history has. */
  readonly newEpoch: () => number
}

export interface Mishap {
  readonly what: string
  readonly allowed: readonly StartResult[]
  /** What an incomplete server may have forgotten. By default, it keeps its promise. */
  readonly harm?: Harm
  /** Present if the server starts with other settings. */
  readonly settings?: Settings
  /** Settings that must start the server whole after it was incomplete or has refused. */
  readonly remedy?: Settings
  /** Present if the mishap changes what the server has promised. */
  readonly durable?: Disk
  /** True if an incomplete server need not record its loss yet, as always without a log (RECV-15.2). */
  readonly mayDefer?: boolean
  /** Present if an incomplete server must have no past, like a new one. */
  readonly blank?: Loss
  readonly isLockFull?: true
  /** True if the snapshot is fuzzy, so that the state is exact only after all entries. */
  readonly isFuzzy?: true
}

type Draw = (scene: Scene) => Mishap | undefined | Promise<Mishap | undefined>

/** Returns how a server starts after a loss. A standalone one refuses, because it has no peer to repair it. */
const lossOf = ({ decidesAlone }: Settings): StartResult => (decidesAlone ? 'Refused' : 'Incomplete')

/** The id that a restore gives an ensemble, with an epoch that no solo run reaches. */
const RESTORED_ID = 'restored-900000-0123abcd-4567ef01'

const withEnsembleId = (settings: ServerSettings, ensembleId: string | undefined): ServerSettings => ({
  ...settings,
  listed: { ...settings.listed, ensembleId },
})

const anyOf = <A>(random: Random, all: readonly A[]): A | undefined => all[random.below(all.length)]

const savedOn = (disk: SimulatedDisk): Zxid => filesOn(disk, 'snapshot').at(-1)?.zxid ?? Zxids.ZERO

const putSnapshot = async (disk: SimulatedDisk, zxid: Zxid, database: Database, isMarked: boolean): Promise<void> => {
  const path = dataFile(fileName('snapshot', zxid))
  await disk.remove(`${path}.gz`)
  disk.put(path, Buffer.concat(Array.from(snapshotChunks(zxid, database, isMarked), (chunk) => Buffer.from(chunk))))
}

const HOWS = ['flip', 'flip', 'zero', 'shorten', 'shorten', 'empty', 'delete', 'spoil'] as const

/** Damages a file. Returns undefined if a crash could leave the same result. */
const damage = async ({ disk, random }: Scene, path: string | undefined): Promise<string | undefined> => {
  if (path === undefined) return undefined
  const permille = 999 - random.below(pick(random, [1000, 1000, 50]))
  const change = planDamage(disk, path, { how: pick(random, HOWS), permille })
  return excuseForLog(disk, change, superblockOf(disk)?.committed) === undefined ? change.apply() : undefined
}

const damageHistory: Draw = async (scene) => {
  const { disk, hasGaps, random, settings } = scene
  const [needed, snapshots] = [neededOn(disk), filesOn(disk, 'snapshot')]
  const path = anyOf(random, random.below(2) === 0 ? needed : historyOn(disk))
  // Each snapshot that a purge keeps can replace the later ones (RECV-8).
  const hasSubstitute = path === snapshots.at(-1)?.path && snapshots.length > 1 && !hasGaps
  const isHarmless = hasSubstitute || !needed.some((each) => each === path)
  const what = await damage(scene, path)
  return what === undefined ? undefined : { what, allowed: isHarmless ? ['Whole'] : ['Whole', lossOf(settings)] }
}

/** Flips a bit in the last record. No crash does that, so it must not pass for a torn write (RECV-11). */
const flipLastRecord: Draw = ({ disk, durable: { log }, random, settings }) => {
  const path = filesOn(disk, 'log').at(-1)?.path
  if (path === undefined || log.last === undefined || !Zxids.isAfter(log.zxid, savedOn(disk))) return undefined
  const bytes = Uint8Array.from(disk.read(path))
  const length = log.last.entry.transaction.bytes.length + LOG_RECORD_OVERHEAD
  const start = bytes.findLastIndex((byte) => byte !== 0) + 1 - length
  const offset = start + pick(random, [random.below(12), random.below(60), random.below(length), length - 1])
  // Setting a bit cannot zero the record's part of a sector.
  const changed = (bytes[offset] ?? 0) | (1 << random.below(8))
  if (changed === bytes[offset]) return undefined
  disk.put(path, bytes.with(offset, changed))
  return { what: `flip a bit in byte ${offset - start} of the last record`, allowed: [lossOf(settings)] }
}

/** Installs a valid snapshot of another history, which the digests in the superblock and in the log must reveal. */
const replaceSnapshot: Draw = async ({ disk, durable: { log }, logs, random, settings }) => {
  const { committed = Zxids.ZERO, digest } = superblockOf(disk) ?? {}
  const saved = savedOn(disk)
  const isRecorded = digest !== undefined && Zxids.equals(committed, log.zxid)
  const hasTail = !settings.decidesAlone && Zxids.isAfter(log.zxid, Zxids.max(committed, saved))
  if (!isRecorded && !hasTail) return undefined
  const base = logs.endingAt(saved) ?? logs.empty
  const { transaction } = drawEntry(random, base, 1, '/foreign')
  await putSnapshot(disk, saved, apply(base.state, { zxid: saved, transaction }).database, true)
  return { what: 'replace the newest snapshot with that of another tree', allowed: [lossOf(settings)] }
}

const restoreSuperblock: Draw = ({ disk, oldSuperblock, settings }) => {
  if (oldSuperblock === undefined) return undefined
  disk.put(dataFile(SUPERBLOCK), oldSuperblock)
  return { what: 'restore an older superblock', allowed: ['Whole', lossOf(settings)], harm: 'Damage', mayDefer: true }
}

const damageSuperblock: Draw = async (scene) => {
  const what = await damage(scene, dataFile(SUPERBLOCK))
  return what === undefined ? undefined : { what, allowed: [lossOf(scene.settings)], harm: 'Damage' }
}

/** Overwrites an epoch file. A lower or invalid value is harmless, and a higher one shows an old superblock. */
const changeEpochFile: Draw = ({ disk, durable, random, settings }) => {
  const name = pick(random, EPOCH_FILES)
  const text = pick(random, ['', '0', 'x', `${durable.acceptedEpoch + 1}`, `${durable.acceptedEpoch + 1}`])
  disk.put(dataFile(name), new TextEncoder().encode(text))
  const what = `write "${text}" to ${name}`
  if (Number(text) > 0)
    return { what, allowed: [lossOf(settings)], durable: { ...durable, acceptedEpoch: Number(text) } }
  return { what, allowed: ['Whole'] }
}

/** Gives the newest log or snapshot a higher zxid in its name, which then claims transactions that the file lacks. */
const renameFile: Draw = async ({ disk, durable, hasGaps, random, settings }) => {
  const prefix = pick(random, ['log', 'snapshot'] as const)
  const file = filesOn(disk, prefix).at(-1)
  if (file === undefined || hasGaps || !neededOn(disk).includes(file.path)) return undefined
  const name = fileName(prefix, Zxids.next(durable.log.zxid)) + (file.path.endsWith('.gz') ? '.gz' : '')
  await disk.rename(file.path, `${dirname(file.path)}/${name}`)
  return { what: `rename ${basename(file.path)} to ${name}`, allowed: [lossOf(settings)], harm: 'Damage' }
}

const addStrayFile: Draw = ({ disk, durable, random }) => {
  const later = Zxids.toBigInt(Zxids.next(durable.log.zxid)).toString(16)
  const name = pick(random, [`log.${later}.bak`, `snapshot.${later}~`, `old-log.${later}`, `snapshot.x${later}`, 'log'])
  disk.put(dataFile(name), Uint8Array.of(1))
  return { what: `add the file ${name}`, allowed: ['Whole'] }
}

/** Turns the files into Apache ZooKeeper's, which have neither a superblock nor our mark in a snapshot. */
const importFiles: Draw = async ({ disk, logs, settings }) => {
  await disk.remove(dataFile(SUPERBLOCK))
  for (const { zxid } of filesOn(disk, 'snapshot'))
    await putSnapshot(disk, zxid, (logs.endingAt(zxid) ?? logs.empty).state, false)
  const outcome = settings.listed.ensembleId === undefined ? 'Whole' : lossOf(settings)
  const remedy = withEnsembleId(settings, undefined)
  return { what: "turn the files into Apache ZooKeeper's", allowed: [outcome], mayDefer: true, remedy }
}

/** After a rollback, Apache ZooKeeper adopts an epoch. Only a write in that epoch shows that no log is lost. */
const continueHistory: Draw = ({ disk, durable, logs, newEpoch, random, settings }) => {
  if (settings.decidesAlone || !logs.isDelivered(durable.log)) return undefined
  const epoch = newEpoch()
  for (const name of EPOCH_FILES) disk.put(dataFile(name), new TextEncoder().encode(`${epoch}`))
  const adopted = { ...durable, acceptedEpoch: epoch, currentEpoch: epoch }
  const what = `let Apache ZooKeeper adopt epoch ${epoch}`
  if (random.below(3) === 0) return { what, allowed: ['Incomplete'], durable: adopted, mayDefer: true }
  const [entry, batch] = [drawEntry(random, durable.log, epoch), makeRecordBatch()]
  batch.add(entry.transaction.bytes)
  disk.put(`${settings.dataLogDir}/${VERSION_DIRECTORY}/${fileName('log', entry.zxid)}`, batch.withHeader())
  return {
    what: `${what}, and write in it`,
    allowed: [settings.listed.ensembleId === undefined ? 'Whole' : 'Incomplete'],
    durable: { ...adopted, log: logs.extend(durable.log, entry) ?? durable.log },
    mayDefer: true,
  }
}

const declare: Draw = ({ disk }) => {
  disk.put(INITIALIZE, new Uint8Array(0))
  return { what: 'declare the ensemble new', allowed: ['Whole'] }
}

/** Wipes the disk. The server may then take part in a first start only if the operator allows that (ELEC-10.3). */
const wipe: Draw = async ({ disk, random, settings }) => {
  for (const path of disk.paths()) await disk.remove(path)
  const [autocreate, isDeclared] = [random.below(2) === 0, random.below(2) === 0]
  if (isDeclared) disk.put(INITIALIZE, new Uint8Array(0))
  const ensembleId = pick(random, [settings.listed.ensembleId, settings.listed.ensembleId, RESTORED_ID])
  const mayBeNew = ensembleId !== RESTORED_ID && (autocreate || isDeclared)
  const first: Loss = isDeclared ? { kind: 'Empty', firstStart: 'Quorum' } : { kind: 'Empty' }
  return {
    what: `wipe the disk${isDeclared ? ', declare it new' : ''}, and start with ${JSON.stringify({ autocreate, ensembleId })}`,
    allowed: [mayBeNew ? 'Incomplete' : lossOf(settings)],
    blank: mayBeNew ? first : { kind: 'Empty', firstStart: 'Never' },
    settings: { ...withEnsembleId(settings, ensembleId), autocreate },
  }
}

const changeVoters: Draw = ({ durable, random, settings }) => {
  const voters = pick<readonly number[]>(random, [[1], [1, 2], [1, 2, 3], [1, 2, 3, 4], [1, 4, 5], [1, 2, 3, 4, 5]])
  const what = `start with the voters ${voters.join(', ')}`
  const changed = withVoters(settings, voters)
  // A standalone server without a transaction may join an ensemble as an empty one.
  const asMember = durable.log.last === undefined ? 'Incomplete' : 'Refused'
  if (settings.decidesAlone)
    return { what, allowed: [voters.length === 1 ? 'Whole' : asMember], blank: { kind: 'Empty' }, settings: changed }
  const isOneStep = voters.length > 1 && !voters.includes(5)
  return { what, allowed: [isOneStep ? 'Whole' : 'Refused'], settings: changed, remedy: settings }
}

const changeServerId: Draw = ({ settings }) => ({
  what: 'start as server 2',
  allowed: [settings.decidesAlone ? 'Whole' : 'Incomplete'],
  harm: 'Damage',
  settings: withVoters(settings, settings.decidesAlone ? [2] : [1, 2, 3], 2),
})

const changeEnsembleId: Draw = ({ random, settings }) => {
  const ensembleId = pick(random, ['staging-91c0', RESTORED_ID, undefined])
  return {
    what: `start with the ensembleId ${ensembleId ?? 'removed'}`,
    allowed: [settings.listed.ensembleId === undefined && ensembleId !== RESTORED_ID ? 'Whole' : 'Refused'],
    settings: withEnsembleId(settings, ensembleId),
    remedy: settings,
  }
}

/** Starts without any logs. Only a recorded commit after the newest snapshot reveals that. */
const changeLogDirectory: Draw = ({ disk, settings }) => {
  if (!Zxids.isAfter(superblockOf(disk)?.committed ?? Zxids.ZERO, savedOn(disk))) return undefined
  return {
    what: 'start with an empty dataLogDir',
    allowed: [settings.dataLogDir === settings.dataDir ? 'Refused' : lossOf(settings)],
    settings: { ...settings, dataLogDir: '/unmounted' },
    mayDefer: true,
    remedy: settings,
  }
}

const openWithTool: Draw = ({ settings }) => ({
  what: 'open the directory without a zoo.cfg',
  allowed: ['Whole'],
  settings: { ...settings, listed: undefined },
})

/** Starts on a disk that is too full for the lock. Only a purge helps (docs/troubleshooting.md#disk-full). */
const fillDisk: Draw = ({ random, settings }) => {
  const purgeIntervalMs = pick(random, [0, 1000, 1000])
  return {
    what: `start with a disk that is too full for the lock, ${purgeIntervalMs > 0 ? 'with' : 'without'} purges`,
    allowed: [purgeIntervalMs > 0 ? 'Whole' : 'Refused'],
    settings: { ...settings, purgeIntervalMs },
    isLockFull: true,
  }
}

/** The mishaps after which a solo run may continue with a repair. */
export const DAMAGES: readonly [Draw, ...Draw[]] = [damageHistory, damageHistory, damageSuperblock]

export const MISHAPS: readonly [Draw, ...Draw[]] = [
  ...DAMAGES,
  ...[damageHistory, damageHistory, damageHistory, changeEpochFile, renameFile, addStrayFile, importFiles, wipe],
  ...[flipLastRecord, flipLastRecord, flipLastRecord, replaceSnapshot, restoreSuperblock, continueHistory, declare],
  ...[changeVoters, changeVoters, changeServerId, changeEnsembleId, changeLogDirectory, openWithTool, fillDisk],
]
