/**
 * Recovers copies of a server's disk, as a power cut would leave it at this moment. A real power cut tests one moment
 * per restart, and replication hides what it loses. A run tests many copies, and continues undisturbed.
 */
import { basename } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { showError } from '../../../../src/text/configuration-error.js'
import { readStartConfiguration } from '../../../../src/shell/read-configuration.js'
import type { Host } from '../../../../src/host/host.js'
import { openServerData } from '../../../../src/shell/server-data.js'
import { filesOf, SUPERBLOCK } from '../../../../src/storage/files/names.js'
import type { Random } from '../../../world/random.js'
import { makeRandom, pick } from '../../../world/random.js'
import { excuseForLog, isSetAside, leavesImport, planDamage, superblockOf } from '../../ensemble/damage.js'
import type { SimulatedDisk } from '../../system/disk.js'
import { keepSectors, keepSome, loseUnsynced } from '../../system/disk.js'
import { isDataFile, ZOO_CFG } from '../../ensemble/installation.js'
import { reportUnless } from '../../ensemble/run-log.js'
import { systemError } from '../../system/tcp-socket.js'
import { type Context, harmOf, isTampered } from './context.js'
import type { Harm, PromisedDisk, Recovered } from './promised-disk.js'
import { diskOf, findBrokenPromise, findMisreportedLoss } from './promised-disk.js'

const APPENDS_PER_COPY = 20
/** A typical recovery makes about this many disk operations. */
const RECOVERY_OPERATIONS = 40

/** A disk that no server uses, and what a recovery must find on it. */
interface Copy {
  readonly disk: SimulatedDisk
  readonly promised: PromisedDisk
  readonly harm: Harm
  /** What has happened to the copy, in order. */
  readonly faults: readonly string[]
}

/** A copy after its recovery and another power cut. */
interface Restarted extends Copy {
  readonly hasLostChanges: boolean
}

export class Copies {
  private readonly random: Random
  private appendCopies = 0
  /** The number of moments of each kind so far. */
  private readonly counts = new Map<string, number>()
  /** The parsed configurations by the content of their files. Parsing is slower than most recoveries. */
  private readonly configurations = new Map<string, Awaited<ReturnType<typeof readStartConfiguration>>>()

  constructor(seed: number) {
    this.random = makeRandom(~seed)
  }

  /** Call when storage has reported a write, or the recovered state, as durable. */
  afterReport(context: Context, what: string): void {
    this.sample(context, what, `reports ${what} as durable`, ['unsynced'])
  }

  /** Call after each change to a file. Reads and fsyncs add nothing to the states that a power cut can leave. */
  afterChange(context: Context, operation: string, path: string): void {
    const what = `${operation} ${nameOf(path)}`
    const { durable, unsynced } = context.promised
    const work = unsynced[0]?.write.kind ?? 'Append'
    const kind = `${what.replaceAll(/[.-][\da-f]+\b/g, '')} ${work} ${durable.loss === undefined}`
    this.sample(context, kind, what, ['kill', 'kill', 'writes', 'writes', 'sectors'])
    if (what.startsWith('writes to log.') && isPredictable(context)) this.sampleAppend(context, what)
  }

  /** Sometimes recovers a copy with a torn append. The chance falls only slowly, because appends tear in many ways. */
  private sampleAppend(context: Context, moment: string): void {
    const { random } = this
    const isAnyCrash = random.below(APPENDS_PER_COPY) === 0
    if (!isAnyCrash && (context.ensemble.schedule.tearsSectors !== true || random.below(3) > 0)) return
    if (random.below(1 + (this.appendCopies >> 3)) > 0) return
    this.appendCopies += 1
    const cut = isAnyCrash ? pick<Crash>(random, ['writes', 'sectors', 'sectors', 'failure', 'failure']) : 'sectors'
    this.recover(context, moment, cut)
  }

  /** Tests the first moment of each kind, and ever fewer of the later ones, so that no rare step goes untested. */
  private sample(context: Context, kind: string, moment: string, cuts: readonly [Crash, ...Crash[]]): void {
    if (!isPredictable(context)) return
    const earlier = this.counts.get(kind) ?? 0
    this.counts.set(kind, earlier + 1)
    if (this.random.below(1 + 3 * earlier) === 0) this.recover(context, moment, pick(this.random, cuts))
    // Damage matters most once the server has a history, so it does not favor the first moments as much.
    if (this.random.below(12 + 2 * earlier) === 0) this.recover(context, moment, 'damage')
  }

  /** Copies the disk now, and checks the copy in the background. */
  private recover(context: Context, moment: string, cut: Crash): void {
    const { ensemble, promised, server } = context
    const { copyPercent } = ensemble.schedule
    if (copyPercent !== undefined && this.random.below(100) >= copyPercent) return
    const disk = CRASHES[cut](server.machine.disk, this.random.below(2 ** 32))
    const copy: Copy = {
      disk,
      promised,
      harm: harmOf(context),
      faults: [EXITS[cut] ?? describeCut(server.machine.disk, disk)],
    }
    const check = async (): Promise<void> => {
      const first = cut === 'damage' ? await this.damage(context, copy) : copy
      const repaired = await this.check(context, moment, await this.interrupt(context, first))
      if (repaired === undefined) return
      // The second start must find what the first has found, and must not forget a loss.
      if (cut in EXITS && repaired.hasLostChanges) await this.check(context, moment, repaired)
      else if (repaired.promised.durable.loss !== undefined && first !== copy)
        await this.check(context, moment, this.random.below(2) === 0 ? repaired : await this.damage(context, repaired))
    }
    ensemble.loop.schedule(ensemble.loop.main, 0, () => void check())
  }

  /** Damages one data file. The end of the newest log is hardest to tell from a torn write, so it is chosen most. */
  private async damage({ ensemble, server }: Context, copy: Copy): Promise<Copy> {
    const { random } = this
    const { disk } = copy
    const paths = disk.paths().filter((path) => isDataFile(path) && !isSetAside(path))
    const newest = filesOf('log', paths.map(nameOf)).at(-1)?.name
    const newestLog = paths.find((path) => nameOf(path) === newest)
    const path = (random.below(3) === 0 ? newestLog : undefined) ?? paths[random.below(paths.length)]
    if (path === undefined) return copy
    const how = pick(random, DAMAGES)
    const change = planDamage(disk, path, { how, permille: 999 - random.below(pick(random, [1000, 1000, 20])) })
    const isUndetectable = excuseForLog(disk, change, superblockOf(disk)?.committed) !== undefined
    if (isUndetectable && ensemble.log.excuse('unrecordedEndOfCopy')) return copy
    if (leavesImport(server, disk, change) && ensemble.log.excuse('repeatedImport')) return copy
    const fault = `the damage "${await change.apply()}"`
    disk.writeBack()
    const harm = nameOf(path) === SUPERBLOCK || copy.harm === 'Damage' ? 'Damage' : 'Flaw'
    return { ...copy, harm, faults: [...copy.faults, fault] }
  }

  /** Sometimes starts a recovery, and cuts the power again before it ends. */
  private async interrupt(context: Context, copy: Copy): Promise<Copy> {
    const { random } = this
    if (random.below(copy.harm === 'None' ? 8 : 3) > 0) return copy
    const operations = 1 + random.below(RECOVERY_OPERATIONS)
    copy.disk.crashAfter(copy.disk.operations() + operations)
    await this.startFrom(context, copy.disk)
    const disk = copy.disk.restart(keepSome(random.below(2 ** 32)))
    return { ...copy, disk, faults: [...copy.faults, `a power cut after ${operations} operations of its recovery`] }
  }

  /** Recovers the copy, and reports a broken promise. Otherwise, returns the copy after another power cut. */
  private async check(context: Context, moment: string, copy: Copy): Promise<Restarted | undefined> {
    const { ensemble, logs, server } = context
    const { disk, faults, harm, promised } = copy
    const result = await this.startFrom(context, disk)
    ensemble.log.reach('a copy of a disk is recovered')
    const isRefused = typeof result === 'string'
    const problem = isRefused
      ? `the error "${result}"`
      : (findMisreportedLoss(logs, promised, result, harm) ?? findBrokenPromise(logs, promised, result, harm))
    if (problem !== undefined) {
      const what = `server ${server.id} ${moment}. After ${faults.join(', then ')}, it would start with ${problem}`
      const isExcused =
        isRefused && result.startsWith('no-peer: ') && harm !== 'None' && ensemble.membership.voters.length === 1
      reportUnless(ensemble.log, isExcused ? 'loneVoter' : undefined, 'RECOVERABLE', what)
    }
    if (problem !== undefined || isRefused) return undefined
    const durable = diskOf(logs, result) ?? promised.durable
    const next = disk.restart(loseUnsynced)
    return {
      ...copy,
      disk: next,
      promised: { durable, unsynced: [] },
      // Recovery replaces a corrupt superblock. It writes a missing one only with the next promise.
      harm: harm === 'Damage' && superblockOf(next) !== undefined ? 'Flaw' : harm,
      faults: [...faults, 'a start', describeCut(disk, next)],
      hasLostChanges: changesOf(disk, next).length > 0,
    }
  }

  /** Runs the start of a server until it would open its ports. Returns its state, or why it refuses to start. */
  private async startFrom({ ensemble, server }: Context, disk: SimulatedDisk): Promise<Recovered | string> {
    const host = server.patch(hostWith(disk, server.machine.hostOf(ensemble.loop.main)))
    const files = disk.paths().filter((path) => !isDataFile(path))
    const key = files.map((path) => `${path}\n${Buffer.from(disk.read(path)).toString()}`).join('\n')
    const loaded = this.configurations.get(key) ?? (await readStartConfiguration(host, ZOO_CFG))
    this.configurations.set(key, loaded)
    if (isLeft(loaded)) return loaded.left.map(showError).join(' ')
    let error = ''
    const ignore = (): void => undefined
    const log = { info: ignore, warn: ignore, error: (text: string) => void (error = text) }
    const data = await openServerData(host, loaded.right.configuration, log)
    if (isLeft(data)) return error
    await data.right.disk.close()
    return data.right
  }
}

/** The ways in which a copy can crash. `writes` keeps some unsynced writes, and `sectors` some sectors of them. */
const CRASHES = {
  kill: (disk) => disk.copy(),
  failure: (disk) => {
    const copy = disk.copy()
    for (const path of copy.paths()) if (nameOf(path).startsWith('log.')) copy.failSync(path)
    return copy
  },
  unsynced: (disk) => disk.restart(loseUnsynced),
  damage: (disk) => disk.restart(loseUnsynced),
  writes: (disk, seed) => disk.restart(keepSome(seed)),
  sectors: (disk, seed) => disk.restart(keepSectors(seed)),
} satisfies Record<string, (disk: SimulatedDisk, seed: number) => SimulatedDisk>

type Crash = keyof typeof CRASHES

/** These crashes spare the machine. Recovery sees unsynced changes, and must make them durable (RECV-12). */
const EXITS: Partial<Readonly<Record<Crash, string>>> = { kill: 'a kill', failure: 'a failed fsync and an exit' }

const DAMAGES = ['flip', 'flip', 'flip', 'zero', 'shorten', 'shorten', 'empty', 'delete', 'spoil'] as const

/** Returns whether `promised` describes the disk. After damage or an import, only the next start shows it. */
const isPredictable = (context: Context): boolean =>
  !isTampered(context) && !context.server.needsOperator && !context.server.isImported

const nameOf = (path: string): string => basename(path)

/** Names the files that the power cut has affected. They show which fsync is missing. */
const changesOf = (disk: SimulatedDisk, copy: SimulatedDisk): readonly string[] => {
  const [before, after] = [disk.paths(), copy.paths()]
  return [...new Set([...before, ...after])].flatMap((path) => {
    if (!after.includes(path)) return [`loses the name ${basename(path)}`]
    if (!before.includes(path)) return [`restores the name ${basename(path)}`]
    return Buffer.compare(disk.read(path), copy.read(path)) === 0 ? [] : [`loses changes to ${basename(path)}`]
  })
}

const describeCut = (disk: SimulatedDisk, copy: SimulatedDisk): string =>
  `a power cut that ${changesOf(disk, copy).join(', ') || 'loses nothing'}`

/** Returns a host whose files are this disk, without delays or faults. */
const hostWith = (disk: SimulatedDisk, host: Host): Host => {
  const done = (): Promise<void> => Promise.resolve()
  const isFile = (path: string): boolean => disk.paths().includes(path)
  const readFile = (path: string): Promise<Uint8Array> =>
    isFile(path) ? Promise.resolve(disk.read(path)) : Promise.reject(systemError('ENOENT', path))
  return {
    ...host,
    lock: () => Promise.resolve({ check: done, release: done }),
    files: {
      ...disk,
      renameToNew: disk.rename,
      openForReading: (path) => disk.open(path, 'update'),
      typeOf: (path) => Promise.resolve(isFile(path) ? 'file' : undefined),
      spaceOf: () => Promise.resolve({ totalBytes: Infinity, freeBytes: Infinity }),
      readFile,
      copyAccess: done,
      realPath: (path) => Promise.resolve(path),
      resolveWritable: (path) => Promise.resolve(path),
      isDirectory: (path) => Promise.resolve(!isFile(path)),
    },
  }
}
