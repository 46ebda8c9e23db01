/**
 * Exercises the production storage of one server without an ensemble. An ensemble needs seconds to reach one truncation or
 * one repair, and then hides a wrong result. A solo run plays the core instead: it sends the writes of many elections, stops
 * storage at any disk operation, and compares each start and each read with the promised history.
 */
import { basename } from 'node:path'
import type { Durable } from '../../../../src/core/effect.js'
import * as Zxids from '../../../../src/core/zxid.js'
import { secret } from '../../../../src/service/secret.js'
import { itemsOf } from '../../../../src/service/snapshot.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { showStorageError } from '../../../../src/storage/error.js'
import { DRAFT, SUPERBLOCK } from '../../../../src/storage/files/names.js'
import type { Storage } from '../../../../src/storage/storage.js'
import type { SnapshotCopy } from '../../../../src/wire/quorum.js'
import { encodeSnapshot } from '../../../../src/wire/snapshot.js'
import { isSameValue } from '../../../world/equality.js'
import { makeRandom, pick } from '../../../world/random.js'
import type { Violation } from '../../../world/state.js'
import { isTemporary, planDamage, superblockOf } from '../../ensemble/damage.js'
import { dataFile } from '../../ensemble/installation.js'
import { keepSectors, keepSome, loseUnsynced, makeDisk, type SimulatedDisk, type Survival } from '../../system/disk.js'
import { EventLoop } from '../../system/event-loop.js'
import { entriesAfter, isPrefix, type Log, Logs, upTo } from '../contract/logs.js'
import { diskOf, type Harm, latest, newDisk, type PromisedDisk } from '../contract/promised-disk.js'
import { checkContinuation, FLAWS } from './apache.js'
import { filesOn, findDestroyed, historyOn, neededOn } from './directory.js'
import { checkEpochFiles, checkIdleFiles, checkPurged, checkRange } from './idle-checks.js'
import { findWrongBackup } from './live-backup.js'
import { DAMAGES, MISHAPS, type Scene } from './mishaps.js'
import { drawEntry, drawSettings, PURGE_INTERVAL_MS, type ServerSettings } from './setup.js'
import { checkMishap, checkStart } from './starts.js'
import { type Bench, type StoragePatch, StorageProcess } from './storage-process.js'

/** The number of last steps that a violation shows. */
const SHOWN_STEPS = 12
const BACKUPS = 2

/** Runs a solo run of this many starts and a last one, on its own simulated time. The result depends only on the arguments. */
export const runSolo = async (
  seed: number,
  starts: number,
  patch: StoragePatch = (host) => host,
): Promise<Pick<Violation, 'clause' | 'what'> | undefined> => {
  const loop = new EventLoop(seed)
  const steps: string[] = []
  let clause = 'TOTAL'
  const fail = (violated: string, what: string): never => {
    clause = violated
    throw new Error(`storage ${what}`)
  }
  const note = (step: string): void => void steps.push(step)
  const solo = new Solo({ loop, random: makeRandom(~seed), logs: new Logs(), patch, note, fail })
  try {
    await loop.run(() => solo.run(starts))
    return undefined
  } catch (error) {
    const reason = error instanceof Error ? (clause === 'TOTAL' ? error.stack : error.message) : String(error)
    const server = solo.settings.decidesAlone ? 'a standalone server' : 'a voter'
    return {
      clause,
      what: `in a solo run of ${server}, ${reason}. The last steps: ${steps.slice(-SHOWN_STEPS).join('; ')}`,
    }
  }
}

/** A disk without a process, and what the next start must find on it. */
interface Crashed {
  readonly disk: SimulatedDisk
  readonly promised: PromisedDisk
}

/** The ways in which a process can end at once. */
const CRASHES = [
  ['a kill', (disk) => disk.copy()],
  ['a power cut that loses all unsynced changes', (disk) => disk.restart(loseUnsynced)],
  ['a power cut that keeps some changes', (disk, seed) => disk.restart(keepSome(seed))],
  ['a power cut that keeps some sectors', (disk, seed) => disk.restart(keepSectors(seed))],
] as const satisfies readonly (readonly [string, (disk: SimulatedDisk, seed: number) => SimulatedDisk])[]

const ALARMS = ['storage.damaged', 'snapshot.differs', 'snapshot.unusable'] as const

/** One process of the server. */
interface Boot {
  readonly process: StorageProcess
  /** Set when the process has crashed. Storage continues on the old disk, and no check looks at it. */
  crashed?: Crashed
  /** True once a disk operation has failed. */
  hasErred: boolean
}

type Running = Boot & { readonly storage: Storage }

class Solo {
  readonly settings: ServerSettings
  /** The highest epoch of the imagined ensemble. */
  private epoch = 0
  private oldSuperblock: Uint8Array | undefined
  private committed: Log
  /** True if a file that only an older snapshot or a learner needs may be lost. */
  private hasGaps = false
  /** The disk as damage has left it, until the repair. */
  private damaged: { readonly disk: SimulatedDisk; readonly harm: Harm } | undefined
  /** The snapshot that the process has loaded. */
  private loaded = Zxids.ZERO

  constructor(private readonly bench: Bench) {
    this.settings = drawSettings(bench.random)
    this.committed = bench.logs.empty
  }

  async run(starts: number): Promise<void> {
    let crashed: Crashed = { disk: makeDisk(), promised: newDisk(this.bench.logs) }
    for (let count = 0; count < starts; count += 1) crashed = await this.runProcess(crashed)
    await this.runProcess(crashed, (boot) => this.share(boot))
  }

  // --- Processes

  /** Starts storage on the disk, checks its recovery, runs `serve` and ends the process. */
  private async runProcess({ disk, promised }: Crashed, serve = (boot: Running) => this.serve(boot)): Promise<Crashed> {
    const { bench } = this
    const boot: Boot = { process: new StorageProcess(bench, disk, promised), hasErred: false }
    bench.note('start')
    this.mayArmFault(boot, 8, 30)
    const started = await boot.process.start(this.settings)
    boot.process.fault = undefined
    if (typeof started === 'string')
      return boot.hasErred ? this.crash(boot) : bench.fail('RECOVERABLE', `refuses to start: ${started}`)
    const running = Object.assign(boot, { storage: started.storage })
    if (boot.crashed === undefined) {
      const found = diskOf(bench.logs, started)
      if (this.settings.decidesAlone && found !== undefined) this.commit(found.log)
      checkStart(bench, promised, started, promised.durable.loss ? (this.damaged?.harm ?? 'None') : 'None')
      const alarm = ALARMS.find((event) => boot.process.events.has(event))
      if (alarm !== undefined && this.damaged === undefined && !this.hasGaps)
        bench.fail('RECV-15', `logs ${alarm} about intact files`)
      boot.process.promised = { durable: found ?? promised.durable, unsynced: [] }
      this.loaded = filesOn(disk, 'snapshot').at(-1)?.zxid ?? Zxids.ZERO
      this.oldSuperblock = superblockOf(disk) && disk.read(dataFile(SUPERBLOCK))
      await serve(running)
    }
    const crashed = this.isOver(boot) ? (boot.crashed ?? this.crash(boot)) : await this.stop(running)
    await started.storage.close()
    return crashed
  }

  private async serve(boot: Running): Promise<void> {
    const { random } = this.bench
    await this.join(boot)
    for (let count = random.between(4, 16); count > 0 && !this.isOver(boot); count -= 1) {
      const kind = pick(random, STEPS)
      if (kind !== 'write') await this.settle(boot)
      if (this.isOver(boot)) return
      await this[kind](boot)
    }
    await this.settle(boot)
  }

  /** Shares the files with other programs: with backups while they change, and with Apache ZooKeeper. */
  private async share(boot: Running): Promise<void> {
    const { bench, settings } = this
    await this.join(boot)
    for (let count = 0; count < BACKUPS && !this.isOver(boot) && !boot.hasErred; count += 1) {
      if (this.hasGaps) return
      this.append(boot)
      await this.settle(boot)
      bench.note('take a backup beside appends and a snapshot')
      boot.process.splitsWrites = true
      const [problem] = await Promise.all([findWrongBackup(bench, boot.process, settings), this.keepWriting(boot)])
      boot.process.splitsWrites = false
      await this.settle(boot)
      if (problem !== undefined) bench.fail('RECOVERABLE', `has a backup that ${problem}`)
    }
    if (settings.decidesAlone || this.isOver(boot) || boot.hasErred) return
    for (const flaw of FLAWS) await checkContinuation(bench, this.sceneOf(boot), flaw)
  }

  private async keepWriting(boot: Running): Promise<void> {
    const { loop, random } = this.bench
    for (let count = 0; count < 6; count += 1) {
      await loop.sleep(random.below(8))
      this.commit(boot.process.promised.durable.log)
      if (random.below(4) === 0) boot.storage.saveSnapshot(this.committed.zxid, this.committed.state)
      this.append(boot)
    }
  }

  /** Ends a process whose storage works. */
  private async stop(boot: Running): Promise<Crashed> {
    const { bench } = this
    const { process, storage } = boot
    const how = pick(bench.random, [
      'crash',
      'close',
      'close',
      'damage',
      'damage',
      'suspect',
      'lock',
      'truncate',
    ] as const)
    if (how === 'damage' && !this.settings.decidesAlone) return this.damage(boot)
    if (how === 'suspect' && !this.settings.decidesAlone) return this.suspect(boot)
    if (how === 'lock') {
      bench.note('lose the lock')
      process.lockError = { kind: 'LockLost', path: this.settings.dataDir, reason: 'another process holds it' }
      await bench.loop.sleep(this.settings.limits.timeoutMs + 1)
      if (process.failure?.kind !== 'LockLost') bench.fail('RECV-14', 'continues without its lock')
    }
    if (how === 'truncate' && storage.recorded.counter > 0) {
      const zxid = upTo(this.logOf(boot), storage.recorded).last?.previous.zxid ?? Zxids.ZERO
      bench.note(`truncate to ${Zxids.show(zxid)}, before the recorded commit`)
      storage.persist(Number.MAX_SAFE_INTEGER, { kind: 'Truncate', zxid }, undefined)
      await process.idle()
      if (process.failure?.kind !== 'CannotTruncate') bench.fail('SYNC-9', 'does not refuse to truncate a commit')
    }
    if (how !== 'close') return this.crash(boot)
    this.append(boot)
    storage.saveSnapshot(this.committed.zxid, this.committed.state)
    storage.prepareEpoch('acceptedEpoch')
    bench.note('start a snapshot and a draft, and close')
    await storage.close()
    const temporary = process.disk.paths().find(isTemporary)
    if (temporary !== undefined && !boot.hasErred) bench.fail('DISK-USE', `leaves ${basename(temporary)} behind`)
    if (process.promised.unsynced.length > 0 || process.openFiles > 0 || !storage.canReopen)
      bench.fail('RECV-14', 'closes without completing its writes and closing its files')
    return this.crash(boot)
  }

  private crash({ process: { disk, promised } }: Boot, moment = ''): Crashed {
    const { note, random } = this.bench
    const [what, crash] = pick<(typeof CRASHES)[number]>(random, CRASHES)
    note(what + moment)
    return { disk: crash(disk, random.below(2 ** 32)), promised }
  }

  /** In one case out of `rarity`, aims a crash or an error at one of the next operations. */
  private mayArmFault(boot: Boot, rarity: number, operations: number): void {
    const { note, random } = this.bench
    const { process } = boot
    if (random.below(rarity) > 0 || this.isOver(boot)) return
    const aim = process.operations + random.between(1, operations)
    process.fault = (operation) => {
      if (process.operations !== aim) return false
      if (random.below(2) === 0) boot.crashed ??= this.crash(boot, ` before ${operation}`)
      if (boot.crashed !== undefined) return false
      note(`ENOSPC at ${operation}`)
      return (boot.hasErred = true)
    }
  }

  private isOver({ process, crashed }: Boot): boolean {
    return crashed !== undefined || process.failure !== undefined
  }

  /** Waits until storage is idle, and checks that it has completed every request, unless a fault has stopped it. */
  private async settle(boot: Running): Promise<void> {
    const { bench } = this
    const { process, storage } = boot
    await process.idle()
    process.fault = undefined
    if (boot.crashed !== undefined) return
    if (process.failure !== undefined && !boot.hasErred)
      bench.fail('RECV-14', `fails on a healthy disk: ${showStorageError(process.failure)}`)
    if (process.failure !== undefined) return
    if (process.promised.unsynced.length > 0 || !storage.isIdle || storage.backlog.bytes > 0)
      bench.fail('HOST-3', 'has stopped working, although it has not completed its writes')
    if (!boot.hasErred) checkIdleFiles(bench, process, this.settings)
  }

  // --- The history

  private logOf({ process }: Boot): Log {
    return latest(process.promised).log
  }

  private commit(log: Log): void {
    if (!this.bench.logs.deliver(log)) this.bench.fail('RECOVERABLE', 'has lost a committed transaction')
    if (isPrefix(this.committed, log)) this.committed = log
  }

  /** Returns a random prefix of the log that contains `shortest`. */
  private between(shortest: Log, log: Log): Log {
    const entries = entriesAfter(log, shortest.zxid)
    return upTo(log, entries[this.bench.random.below(entries.length + 1)]?.zxid ?? shortest.zxid)
  }

  private extend(log: Log, epoch: number, count: number): Log {
    const { logs, random } = this.bench
    return count === 0 ? log : this.extend(logs.extend(log, drawEntry(random, log, epoch)) ?? log, epoch, count - 1)
  }

  private persist(boot: Running, write: Durable<Transaction>, what: string, snapshot?: Log): void {
    if (this.isOver(boot)) return
    this.bench.note(what)
    boot.process.persist(boot.storage, write, snapshot?.state)
  }

  // --- Steps

  /** Promises a new epoch, takes the history of its leader, and adopts the epoch. */
  async join(boot: Running): Promise<void> {
    const { bench, settings } = this
    const { random } = bench
    const { process, storage } = boot
    const own = this.logOf(boot)
    this.epoch = Math.max(this.epoch, latest(process.promised).acceptedEpoch)
    const kept = isPrefix(this.committed, own) ? this.between(this.committed, own) : this.committed
    const hasMissedEpoch = !settings.decidesAlone && random.below(2) === 0
    const missed = hasMissedEpoch ? this.extend(kept, (this.epoch += 1), random.between(1, 4)) : kept
    const leader = settings.decidesAlone ? own : missed
    this.commit(leader)
    const epoch = (this.epoch += 1)
    process.events.delete('storage.set-aside')
    await this.prepare(boot, 'acceptedEpoch')
    this.mayArmFault(boot, 4, pick(random, [10, 30, 60]))
    this.persist(boot, { kind: 'AcceptedEpoch', epoch }, `promise epoch ${epoch}`)
    if (!settings.decidesAlone) this.synchronize(boot, own, leader)
    if (!settings.decidesAlone) storage.recordMembers(settings.listed.ensemble)
    if (process.fault === undefined) await this.prepare(boot, 'currentEpoch')
    this.persist(boot, { kind: 'CurrentEpoch', epoch }, `adopt epoch ${epoch}`)
    await this.settle(boot)
    if (this.isOver(boot)) return
    checkEpochFiles(bench, process)
    if (this.damaged === undefined)
      return process.events.has('storage.set-aside') ? bench.fail('DISK-USE', 'sets intact files aside') : undefined
    const [destroyed] = findDestroyed(historyOn(this.damaged.disk), this.damaged.disk, process.disk)
    if (destroyed !== undefined) bench.fail('RECV-15', `does not keep ${basename(destroyed)} when it is repaired`)
    this.damaged = undefined
  }

  /** Sometimes lets storage draft the next superblock. A draft that fails or changes must have no effect. */
  private async prepare(boot: Running, name: 'acceptedEpoch' | 'currentEpoch'): Promise<void> {
    const { note, random } = this.bench
    const { disk } = boot.process
    if (random.below(2) === 0) return
    await this.settle(boot)
    note(`prepare ${name}`)
    boot.storage.prepareEpoch(name)
    const how = pick(random, ['none', 'none', 'fail', 'flip', 'delete'] as const)
    const endRefusal = how === 'fail' ? disk.refuse('sync', DRAFT, 'EIO') : undefined
    await boot.process.idle()
    endRefusal?.()
    if (how === 'fail') note(`EIO at sync ${DRAFT}`)
    else if (how !== 'none' && disk.read(dataFile(DRAFT)).length > 0)
      note(await planDamage(disk, dataFile(DRAFT), { how, permille: random.below(1000) }).apply())
  }

  private synchronize(boot: Running, own: Log, leader: Log): void {
    const { logs, random } = this.bench
    if (random.below(8) === 0) {
      this.receive(boot, leader)
      boot.storage.discardIncoming()
    }
    let common = own
    while (!isPrefix(common, leader)) common = common.last?.previous ?? logs.empty
    const needsSnapshot = latest(boot.process.promised).loss !== undefined && own !== logs.empty
    if (leader !== logs.empty && (needsSnapshot || random.below(own === logs.empty ? 2 : 5) === 0))
      return this.install(boot, leader)
    if (common !== own)
      this.persist(boot, { kind: 'Truncate', zxid: common.zxid }, `truncate to ${Zxids.show(common.zxid)}`)
    const entries = entriesAfter(leader, common.zxid)
    if (entries.length > 0) this.persist(boot, { kind: 'Append', entries }, `append up to ${Zxids.show(leader.zxid)}`)
  }

  /** Installs a snapshot of one of the leader's last states, and the entries after it. */
  private install(boot: Running, leader: Log): void {
    const { random } = this.bench
    const snapshot = upTo(leader, entriesAfter(leader, Zxids.ZERO).at(-random.between(1, 5))?.zxid ?? leader.zxid)
    const { state, zxid } = snapshot
    if (random.below(4) > 0) this.receive(boot, snapshot).end(state)
    const what = `install snapshot ${Zxids.show(zxid)} and the log up to ${Zxids.show(leader.zxid)}`
    this.persist(boot, { kind: 'Snapshot', zxid, entries: entriesAfter(leader, zxid) }, what, snapshot)
  }

  /** Passes the bytes of a leader's snapshot to storage, but does not end the transfer. */
  private receive({ storage }: Running, { state, zxid }: Log): SnapshotCopy {
    this.bench.note(`receive snapshot ${Zxids.show(zxid)}`)
    const copy = storage.receiveSnapshot(zxid, { pause: () => undefined, resume: () => undefined })
    for (const chunk of encodeSnapshot(itemsOf(state))) {
      // A socket reuses its buffer.
      const buffer = Uint8Array.from(chunk)
      copy.write(buffer)
      buffer.fill(0)
    }
    return copy
  }

  private append(boot: Running): void {
    const own = this.logOf(boot)
    const log = this.extend(own, latest(boot.process.promised).currentEpoch, this.bench.random.between(1, 4))
    this.persist(boot, { kind: 'Append', entries: entriesAfter(log, own.zxid) }, `append up to ${Zxids.show(log.zxid)}`)
  }

  /** Appends entries without waiting, so that the next write can share their fsync. */
  write(boot: Running): void {
    this.mayArmFault(boot, 16, 6)
    this.append(boot)
  }

  /** Tears one append in several ways, on copies of the disk. */
  async tear(boot: Running): Promise<void> {
    const { bench, settings } = this
    const { random } = bench
    const { process } = boot
    const prefix: Survival = () => random.between(1, 999) / 1000
    const sectors: Survival = () => () => random.below(3) > 0
    let torn: readonly Crashed[] = []
    process.fault = (operation) => {
      if (torn.length === 0 && operation.startsWith('sync log.'))
        torn = [prefix, sectors, sectors].map((kept) => ({
          disk: process.disk.restart(kept),
          promised: process.promised,
        }))
      return false
    }
    this.append(boot)
    await this.settle(boot)
    if (settings.decidesAlone) bench.logs.deliver(this.logOf(boot))
    bench.note('on copies, tear that append')
    for (const { disk, promised } of torn) {
      const started = await new StorageProcess(bench, disk, promised).start(settings)
      if (typeof started === 'string') return bench.fail('RECOVERABLE', `refuses to start: ${started}`)
      await started.storage.close()
      checkStart(bench, promised, started, 'None')
    }
  }

  /** Saves a snapshot of a committed state, while more entries follow. */
  async save(boot: Running): Promise<void> {
    const { bench } = this
    this.commit(this.between(this.committed, this.logOf(boot)))
    const { state, zxid } = this.committed
    bench.note(`save snapshot ${Zxids.show(zxid)}`)
    this.mayArmFault(boot, 6, 16)
    for (let count = pick(bench.random, [1, 1, 2]); count > 0; count -= 1) boot.storage.saveSnapshot(zxid, state)
    this.append(boot)
    // An election may truncate or replace the history while the snapshot is being written.
    if (bench.random.below(6) === 0 && boot.process.fault === undefined) return this.interrupt(boot)
    await this.settle(boot)
    const isSaved = filesOn(boot.process.disk, 'snapshot').some((file) => Zxids.equals(file.zxid, zxid))
    if (!isSaved && !this.isOver(boot) && !boot.hasErred) bench.fail('DISK-USE', 'does not write a snapshot')
  }

  private async interrupt(boot: Running): Promise<void> {
    while (boot.process.promised.unsynced.length > 0 && !this.isOver(boot)) await this.bench.loop.sleep(0.05)
    if (!this.isOver(boot)) await this.join(boot)
  }

  /** Records a commit, a floor and a secret. */
  async record(boot: Running): Promise<void> {
    const { bench } = this
    const { process, storage } = boot
    this.commit(this.between(this.committed, this.logOf(boot)))
    const { state: database, zxid } = this.committed
    const floor = Zxids.zxid(this.epoch, 1 + zxid.counter)
    const [floors, text] = [new Map([[2, floor]]), `secret of ${Zxids.show(zxid)}`]
    bench.note(`record the commit ${Zxids.show(zxid)}`)
    storage.recordCommitted({ database, floors, occasion: 'Periodic', unapplied: entriesAfter(this.logOf(boot), zxid) })
    storage.recordSecret({ value: secret(text), isInUse: true })
    await this.settle(boot)
    const stored = superblockOf(process.disk.restart(loseUnsynced))
    const hasCommit = Zxids.equals(stored?.committed ?? Zxids.ZERO, zxid) && Zxids.equals(storage.recorded, zxid)
    // Only a member has floors.
    const hasFloor = this.settings.decidesAlone || isSameValue(stored?.floors?.get(2), floor)
    if (!hasCommit || !hasFloor || stored?.sessionSecret?.value.reveal() !== text)
      bench.fail('RECV-10', 'does not make its record durable')
  }

  /** Another program removes a file. The next record must leave a disk from which the server starts whole (RECV-14). */
  async lose(boot: Running): Promise<void> {
    const { bench } = this
    const { random } = bench
    const { disk, events } = boot.process
    await this.record(boot)
    // After a truncation, recovery may again read a log that was lost while it was needless.
    if (events.delete('storage.lost') && !this.hasGaps) bench.fail('RECV-14', 'reports the loss of an intact file')
    const needed = [dataFile(SUPERBLOCK), ...neededOn(disk)]
    const paths = random.below(4) === 0 ? historyOn(disk) : needed
    const path = paths[random.below(paths.length)] ?? ''
    if (disk.read(path).length === 0) return
    const how = pick(random, ['delete', 'shorten', 'replace'] as const)
    if (how === 'replace') disk.put(path, new Uint8Array(disk.read(path).length))
    else await planDamage(disk, path, { how, permille: random.below(1000) }).apply()
    bench.note(`${how} ${basename(path)} while storage runs`)
    disk.writeBack()
    await this.record(boot)
    if (events.delete('storage.lost') !== needed.includes(path))
      bench.fail('RECV-14', needed.includes(path) ? 'misses the loss of a file' : 'reports the loss of a needless file')
    this.hasGaps = !needed.includes(path)
    await checkMishap(bench, this.sceneOf(boot), { what: 'nothing', allowed: ['Whole'] })
  }

  async read(boot: Running): Promise<void> {
    const log = this.logOf(boot)
    const after = this.between(this.bench.logs.empty, log)
    const isComplete =
      !this.hasGaps && (after.zxid.epoch === log.zxid.epoch || !Zxids.isBefore(after.zxid, this.loaded))
    boot.process.events.delete('storage.damaged')
    await checkRange(this.bench, boot.process, boot.storage, { after, log: this.between(after, log), isComplete })
    if (boot.process.events.has('storage.damaged') && !this.hasGaps)
      this.bench.fail('RECV-15', 'calls an intact log damaged')
  }

  async wait(boot: Running): Promise<void> {
    const { bench, settings } = this
    const before = boot.process.disk.copy()
    bench.note('wait for a purge')
    await bench.loop.sleep(PURGE_INTERVAL_MS)
    await this.settle(boot)
    // A purge does not count a snapshot under a name that this process could not load.
    const hasCountedAll = !this.hasGaps && !boot.process.events.has('snapshot.unusable')
    if (hasCountedAll && !boot.hasErred) checkPurged(bench, before, boot.process.disk, settings)
  }

  /** Tries mishaps on copies of the disk. */
  async copy(boot: Running): Promise<void> {
    const { bench } = this
    for (let count = 0; count < 3; count += 1) {
      const scene = this.sceneOf(boot)
      const mishap = await pick(bench.random, MISHAPS)(scene)
      if (mishap === undefined) continue
      bench.note(`on a copy, ${mishap.what}`)
      await checkMishap(bench, scene, mishap)
    }
  }

  private sceneOf({ process }: Boot): Scene {
    const { bench, hasGaps, oldSuperblock, settings } = this
    // A standalone server may apply its whole log at its start.
    if (settings.decidesAlone) bench.logs.deliver(process.promised.durable.log)
    const [disk, { durable }] = [process.disk.restart(loseUnsynced), process.promised]
    return { ...bench, disk, durable, hasGaps, newEpoch: () => (this.epoch += 1), oldSuperblock, settings }
  }

  // --- Losses that the next leader repairs

  private async damage(boot: Running): Promise<Crashed> {
    const { bench } = this
    const scene = this.sceneOf(boot)
    const mishap = await pick(bench.random, DAMAGES)(scene)
    if (mishap === undefined) return this.crash(boot)
    bench.note(`on a copy, ${mishap.what}`)
    const { disk, outcome } = await checkMishap(bench, scene, mishap)
    if (outcome === 'Whole') return this.crash(boot)
    bench.note('continue with that copy')
    return this.awaitRepair(boot, disk, mishap.harm ?? 'Flaw')
  }

  private async suspect(boot: Running): Promise<Crashed> {
    this.bench.note('mark the history as suspect')
    boot.storage.markSuspect()
    await this.settle(boot)
    return this.awaitRepair(boot, boot.process.disk.restart(loseUnsynced), 'None')
  }

  private awaitRepair({ process }: Boot, disk: SimulatedDisk, harm: Harm): Crashed {
    this.damaged = { disk: disk.copy(), harm }
    this.hasGaps = false
    return { disk, promised: { durable: { ...process.promised.durable, loss: { kind: 'Unknown' } }, unsynced: [] } }
  }
}

/** The steps of a server that has joined a leader. Frequent ones are repeated. */
const STEPS = [
  ...(['write', 'write', 'write', 'save', 'save', 'save', 'record', 'join'] as const),
  ...(['read', 'read', 'copy', 'copy', 'lose', 'wait', 'tear'] as const),
] as const
