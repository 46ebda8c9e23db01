/**
 * Runs `zab backup` and `zab restore` as processes on the servers' machines. The operator repeats a command that a fault
 * has struck. Each run is checked against the files on the disk, with none of the command's own decisions.
 */
import { basename, dirname } from 'node:path'
import { type Either, isLeft, isRight, left, right } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Host } from '../../../src/host/host.js'
import { directorySource } from '../../../src/operator/backup/back-up.js'
import { readBackup } from '../../../src/operator/backup/backup-file.js'
import type { RestoreFailure } from '../../../src/operator/restore/failure.js'
import { versionDirectoryOf } from '../../../src/operator/restore/old-data.js'
import type { Restored } from '../../../src/operator/restore/restore.js'
import { isRestored } from '../../../src/server/peers/identity.js'
import { showError } from '../../../src/text/configuration-error.js'
import { readStartConfiguration } from '../../../src/shell/read-configuration.js'
import { isTemporary, superblockOf } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { isDataFile, isKeptFile, ZOO_CFG } from '../ensemble/installation.js'
import { recoveryLimitMs } from '../ensemble/promises.js'
import type { Server } from '../ensemble/server.js'
import type { CommandFault } from '../schedule/schedule.js'
import { showCommandFault } from '../schedule/show.js'
import { startCommand } from '../system/command.js'
import { loseUnsynced, type SimulatedDisk } from '../system/disk.js'
import type { Procedures } from './procedures.js'

const BACKUPS = '/backups'
const BACKUP_FILE = `${BACKUPS}/last.snapshot`

/** A backup that the operator has copied off its host. */
export interface SavedBackup {
  readonly bytes: Uint8Array
  readonly zxid: Zxids.Zxid
}

type Files = ReadonlyMap<string, Uint8Array>

export class DataCommands {
  /** The faults that have not struck yet. */
  private readonly faults: CommandFault[]

  constructor(
    private readonly ensemble: Pick<Ensemble, 'log' | 'loop' | 'schedule'>,
    private readonly procedures: Pick<Procedures, 'backUp' | 'restore'>,
    faults: readonly CommandFault[] = [],
  ) {
    this.faults = [...faults]
  }

  /**
   * Runs `zab backup` until no fault strikes it. Returns Left with its message if it then fails.
   * @param prepare precedes each run
   */
  async backUp(
    server: Server,
    allowsIncomplete: boolean,
    prepare: () => Promise<unknown> = () => Promise.resolve(),
  ): Promise<Either<string, SavedBackup>> {
    const { machine } = server
    await machine.disk.makeDirectory(BACKUPS)
    await machine.disk.remove(BACKUP_FILE)
    machine.disk.writeBack()
    for (;;) {
      await prepare()
      const fault = this.takeFault('backup', server)
      const saved = await this.run(server, fault, async (host) => {
        const result = await this.procedures.backUp(host, await sourceOf(host, allowsIncomplete), BACKUP_FILE)
        if (isRight(result)) this.checkDurable('backup', server, (path) => path === BACKUP_FILE)
        return result
      })
      // A file with the final name must be a whole backup, even if its command has failed.
      const exists = machine.disk.paths().includes(BACKUP_FILE)
      if (exists || (saved !== undefined && isRight(saved))) return this.fetchBackup(server)
      if (saved !== undefined && isLeft(saved) && fault?.how !== 'fullDisk') return left(saved.left.text)
    }
  }

  private async fetchBackup(server: Server): Promise<Either<string, SavedBackup>> {
    const read = await startCommand(server.machine, (host) => readBackup(host, BACKUP_FILE)).ended
    if (read === undefined || isLeft(read)) return left(`it leaves an unusable file: ${read?.left ?? ''}`)
    const { zxid } = read.right
    this.ensemble.log.note('essential', `has a backup up to ${Zxids.show(zxid)}`, server.id)
    return right({ bytes: server.machine.disk.read(BACKUP_FILE), zxid })
  }

  /** Copies the backup to the server's machine, and runs `zab restore` until it succeeds or refuses. */
  async restore(server: Server, backup: SavedBackup, ensembleId?: string): Promise<Either<RestoreFailure, Restored>> {
    const { machine } = server
    await machine.disk.makeDirectory(BACKUPS)
    machine.disk.put(BACKUP_FILE, backup.bytes)
    // The kernel has had the time that the operator takes.
    machine.disk.writeBack()
    const old = filesOf(machine.disk, isFinalDataFile)
    const oldId = superblockOf(machine.disk)?.identity.ensemble
    const earlier = new Set(machine.disk.paths().filter(isKeptFile))
    for (;;) {
      const fault = server.isRunning ? undefined : this.takeFault('restore', server)
      const before = filesOf(machine.disk, isFinalDataFile)
      const result = await this.run(server, fault, (host) => this.runRestore(host, server, ensembleId))
      if (result !== undefined && isLeft(result) && (result.left.code !== 'storage' || fault?.how !== 'fullDisk')) {
        this.ensemble.log.note('essential', `zab restore refuses with ${result.left.code}`, server.id)
        const changed = server.isRunning ? undefined : findDifference(before, filesOf(machine.disk, isFinalDataFile))
        if (changed !== undefined) this.report('restore', server, `refuses, but changes ${changed}`)
        return result
      }
      if (result !== undefined && isRight(result) && (result.right.unedited.length === 0 || fault === undefined)) {
        this.ensemble.log.note('essential', `zab restore gives it the id ${result.right.ensembleId}`, server.id)
        this.checkKept(server, old, earlier)
        return result
      }
      await this.checkInterrupted(server, old, oldId)
    }
  }

  /** Deletes the backup and the old files, as the operator does at the end. */
  async cleanUp({ machine: { disk } }: Server): Promise<void> {
    for (const path of disk.paths()) if (path.startsWith(BACKUPS) || isKeptFile(path)) await disk.remove(path)
    disk.writeBack()
  }

  private async runRestore(host: Host, server: Server, ensembleId: string | undefined) {
    const result = await this.procedures.restore(host, {
      zooCfgs: [ZOO_CFG],
      reached: 0,
      ...(ensembleId !== undefined && { ensembleId }),
      readConfiguration: (zooCfg) => readStartConfiguration(host, zooCfg),
      readBackup: () => readBackup(host, BACKUP_FILE),
      warn: async (text) => this.ensemble.log.note('detail', `zab restore warns: ${text}`, server.id),
    })
    // An earlier attempt may have left an unsynced draft, which is now among the old files.
    const isNeeded = (path: string): boolean => !(isKeptFile(path) && isTemporary(path))
    if (isRight(result) && result.right.unedited.length === 0) this.checkDurable('restore', server, isNeeded)
    return result
  }

  // --- Faults

  private takeFault(command: CommandFault['command'], { id }: Server): CommandFault | undefined {
    const index = this.faults.findIndex((each) => each.command === command && (each.server ?? id) === id)
    return index < 0 ? undefined : this.faults.splice(index, 1)[0]
  }

  /** Runs one process. Returns undefined if the fault has ended it. */
  private async run<A>(
    server: Server,
    fault: CommandFault | undefined,
    main: (host: Host) => Promise<A>,
  ): Promise<A | undefined> {
    const { log } = this.ensemble
    const { machine } = server
    const command = startCommand(machine, main)
    if (fault === undefined) return command.ended
    log.note('essential', showCommandFault(fault), server.id)
    let hasStruck = false
    const strike = (): void => {
      hasStruck = true
      log.reach(`a fault strikes zab ${fault.command}`)
      if (fault.how === 'kill') command.kill()
      else if (fault.how === 'powerCut') server.stop('powerCut')
      else Object.assign(machine, { diskError: 'ENOSPC', failingPart: fault.command === 'backup' ? BACKUPS : '' })
    }
    command.afterEffects(fault.effects, strike)
    const result = await command.ended
    machine.diskError = undefined
    if (!hasStruck && fault.how === 'powerCut') {
      log.reach(`the power fails after zab ${fault.command}`)
      server.stop('powerCut')
    }
    // The machine boots, but its server stays off.
    machine.node.isOn = true
    return result
  }

  // --- Checks

  private report(command: CommandFault['command'], { id }: Server, what: string): void {
    this.ensemble.log.report(
      command === 'backup' ? 'ZAB-BACKUP' : 'ZAB-RESTORE',
      `zab ${command} on server ${id} ${what}`,
    )
  }

  /** Checks that a power cut at this moment would change none of these files. A real one keeps most unsynced writes. */
  private checkDurable(command: CommandFault['command'], server: Server, isChecked: (path: string) => boolean): void {
    const { disk } = server.machine
    const changed = findDifference(filesOf(disk, isChecked), filesOf(disk.copy().restart(loseUnsynced), isChecked))
    if (changed !== undefined) this.report(command, server, `succeeds, but has not synced its change of ${changed}`)
  }

  /** Checks that the first new folder in each directory has all old files, as the manual says. */
  private checkKept(server: Server, old: Files, earlier: ReadonlySet<string>): void {
    const { disk } = server.machine
    const kept = disk.paths().filter((path) => path.includes('/before-restore-') && !earlier.has(path))
    for (const [path, bytes] of old) {
      const first = kept.toSorted().find((each) => each.startsWith(`${dirname(path)}/`)) ?? ''
      const copy = `${dirname(first)}/${basename(path)}`
      if (!kept.includes(copy) || !isSame(bytes, disk.read(copy)))
        this.report('restore', server, `has not kept ${path} in its first folder`)
    }
  }

  /** Checks that the server has its old files, is fully restored, or refuses to start. */
  private async checkInterrupted(server: Server, old: Files, oldId: string | undefined): Promise<void> {
    const { disk } = server.machine
    const id = superblockOf(disk)?.identity.ensemble
    const isFinished = id !== oldId && isRestored(id) && new TextDecoder().decode(disk.read(ZOO_CFG)).includes(`=${id}`)
    if (isFinished || findDifference(old, filesOf(disk, isFinalDataFile)) === undefined) return
    this.ensemble.log.reach('a server starts after an interrupted restore')
    // This start may report damage, and must exit. The start after the restore has no such excuse.
    const { damages, hasForeignData } = server
    server.hasForeignData = true
    damages.total += 1
    server.start()
    await this.ensemble.loop.waitFor(
      () => !server.isRunning || server.view !== undefined,
      recoveryLimitMs(this.ensemble),
    )
    if (server.isRunning)
      this.report('restore', server, 'is interrupted, and the server starts with a part of its files')
    server.stop('kill')
    server.hasForeignData = hasForeignData
    damages.total -= 1
  }
}

/** Returns the source of `zab backup /etc/zab/zoo.cfg`. */
const sourceOf = async (host: Host, allowsIncomplete: boolean) => {
  const read = await readStartConfiguration(host, ZOO_CFG)
  if (isLeft(read)) throw new Error(read.left.map(showError).join('\n'))
  const { dataDir, dataLogDir, ensemble, standalone } = read.right.configuration
  const directories = { dataDirectory: versionDirectoryOf(dataDir), directory: versionDirectoryOf(dataLogDir) }
  const location = { ...directories, configuration: standalone ? undefined : ensemble }
  return directorySource(host, { location, allowsIncomplete, warn: () => undefined })
}

const isFinalDataFile = (path: string): boolean => isDataFile(path) && !isTemporary(path)

const filesOf = (disk: SimulatedDisk, isWanted: (path: string) => boolean): Files =>
  new Map(disk.paths().flatMap((path) => (isWanted(path) ? [[path, disk.read(path)] as const] : [])))

const isSame = (one: Uint8Array | undefined, other: Uint8Array | undefined): boolean =>
  one !== undefined && other !== undefined && Buffer.compare(one, other) === 0

/** Returns a path that only one side has, or whose content differs. */
const findDifference = (one: Files, other: Files): string | undefined =>
  [...one.keys(), ...other.keys()].find((path) => !isSame(one.get(path), other.get(path)))
