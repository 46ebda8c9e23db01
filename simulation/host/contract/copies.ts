/**
 * Recovers copies of a server's disk, as a power cut would leave it at this moment. A real power cut tests one moment
 * per restart, and replication hides what it loses. A run tests many copies, and continues undisturbed.
 */
import { basename } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import { showError } from '../../../src/service/configuration/error.js'
import { readStartConfiguration } from '../../../src/shell/configuration/read.js'
import type { Host } from '../../../src/shell/host.js'
import { openServerData } from '../../../src/shell/server/server-data.js'
import { filesOf, SUPERBLOCK } from '../../../src/shell/storage/names.js'
import type { Random } from '../../world/random.js'
import { makeRandom, pick } from '../../world/random.js'
import { evidenceOf, excuseForLog, isSetAside, planDamage, superblockOf } from '../damage.js'
import type { SimulatedDisk } from '../disk.js'
import { keepSectors, keepSome, loseUnsynced } from '../disk.js'
import type { Ensemble } from '../ensemble.js'
import type { Excuse } from '../excuses.js'
import { isDataFile, ZOO_CFG } from '../installation.js'
import { LOST_VOTERS } from '../server.js'
import { systemError } from '../tcp-socket.js'
import { type Context, harmOf, isTampered } from './context.js'
import type { Harm, PromisedDisk, Recovered } from './promised-disk.js'
import { diskOf, findBrokenPromise } from './promised-disk.js'

/** The n-th moment of a kind is tested with a chance of one in n times this number, so rare kinds get most copies. */
const RARITY = { report: 1, operation: 6 }
/** Operations are of the same kind if their numbers since the last report agree modulo this number. */
const OPERATION_KINDS = 48

/** A typical recovery makes about this many disk operations. */
const RECOVERY_OPERATIONS = 40

/** A disk that no server uses, and what a recovery must find on it. */
interface Copy {
  readonly disk: SimulatedDisk
  readonly promised: PromisedDisk
  readonly harm: Harm
  /** A loss must reach this zxid, because the files show it (RECV-15.2). */
  readonly evidence: Zxids.Zxid
  readonly mayBeTorn: boolean
  readonly mayHaveForgottenVoters: boolean
  /** What has happened to the copy, in order. */
  readonly faults: readonly string[]
}

export class Copies {
  private readonly random: Random
  /** The number of moments of each kind so far. */
  private readonly counts = new Map<string, number>()
  /** The number of each server's disk operations at its last report. */
  private readonly reportedAt = new Map<Context, number>()
  /** The parsed configurations by the content of their files. Parsing is slower than most recoveries. */
  private readonly configurations = new Map<string, Awaited<ReturnType<typeof readStartConfiguration>>>()

  constructor(seed: number) {
    this.random = makeRandom(~seed)
  }

  /** Call when storage has reported a write, or the recovered state, as durable. */
  afterReport(context: Context, what: string): void {
    this.reportedAt.set(context, context.server.machine.disk.operations())
    if (this.isChosen(context, what, RARITY.report)) this.recover(context, `reports ${what} as durable`, 'unsynced')
  }

  /** Call after each disk operation. */
  afterOperation(context: Context): void {
    const { promised, server } = context
    const number = (server.machine.disk.operations() - (this.reportedAt.get(context) ?? 0)) % OPERATION_KINDS
    const work = promised.unsynced[0]?.write.kind ?? 'nothing'
    const kind = `${work} ${promised.durable.loss === undefined} ${number}`
    if (!this.isChosen(context, kind, RARITY.operation)) return
    const cut = pick(this.random, ['unsynced', 'writes', 'writes', 'sectors', 'damage', 'damage', 'damage'] as const)
    this.recover(context, `uses its disk with ${work} pending`, cut)
  }

  private isChosen(context: Context, kind: string, rarity: number): boolean {
    if (isTampered(context) || context.server.needsOperator) return false
    const count = (this.counts.get(kind) ?? 0) + 1
    this.counts.set(kind, count)
    return this.random.below(rarity * count) === 0
  }

  /** Copies the disk now, and checks the copy in the background. */
  private recover(context: Context, moment: string, cut: keyof typeof SURVIVALS): void {
    const { ensemble, promised, server } = context
    const disk = server.machine.disk.restart(SURVIVALS[cut](this.random.below(2 ** 32)))
    const copy: Copy = {
      disk,
      promised,
      harm: harmOf(context),
      evidence: Zxids.ZERO,
      mayBeTorn: cut === 'sectors',
      mayHaveForgottenVoters: server.mayHaveForgottenVoters,
      faults: [`a power cut that ${describeChanges(server.machine.disk, disk)}`],
    }
    const check = async (): Promise<void> => {
      const first = cut === 'damage' ? await this.damage(context, copy) : copy
      const repaired = await this.check(context, moment, await this.interrupt(context, first))
      // The second start finds the files that the first has left, and must not forget a loss.
      if (repaired?.promised.durable.loss !== undefined && first !== copy)
        await this.check(context, moment, this.random.below(2) === 0 ? repaired : await this.damage(context, repaired))
    }
    ensemble.loop.schedule(ensemble.loop.main, 0, () => void check())
  }

  /** Damages one data file. The end of the newest log is hardest to tell from a torn write, so it is chosen most. */
  private async damage({ ensemble }: Context, copy: Copy): Promise<Copy> {
    const { random } = this
    const { disk } = copy
    const paths = disk.paths().filter((path) => isDataFile(path) && !isSetAside(path))
    const newest = filesOf('log', paths.map(nameOf)).at(-1)?.name
    const newestLog = paths.find((path) => nameOf(path) === newest)
    const path = (random.below(3) === 0 ? newestLog : undefined) ?? paths[random.below(paths.length)]
    if (path === undefined) return copy
    const how = pick(random, ['flip', 'flip', 'flip', 'zero', 'shorten', 'shorten', 'empty', 'delete'] as const)
    const change = planDamage(disk, path, { how, permille: 999 - random.below(pick(random, [1000, 1000, 20])) })
    if (isAlone(ensemble) && ensemble.log.excuse('damagedMajority')) return copy
    const isUndetectable = excuseForLog(disk, change, superblockOf(disk)?.committed) !== undefined
    if (isUndetectable && ensemble.log.excuse('unrecordedEndOfCopy')) return copy
    const fault = `the damage "${await change.apply()}"`
    disk.writeBack()
    const harm = nameOf(path) === SUPERBLOCK || copy.harm === 'Damage' ? 'Damage' : 'Flaw'
    // Files that the server is about to replace are no evidence, and neither are those of an incomplete history.
    const isGrowing = copy.promised.unsynced.every(({ write }) => !['Snapshot', 'Truncate'].includes(write.kind))
    const evidence = copy.harm === 'None' && isGrowing ? evidenceOf(disk) : Zxids.ZERO
    return { ...copy, harm, evidence, faults: [...copy.faults, fault] }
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
  private async check(context: Context, moment: string, copy: Copy): Promise<Copy | undefined> {
    const { ensemble, logs, report } = context
    const { disk, evidence, faults, harm, promised } = copy
    const fail = (problem: string, clause = 'RECOVERABLE'): undefined =>
      void report(clause, `${moment}. After ${faults.join(', then ')}, it would start with ${problem}`)
    const result = await this.startFrom(context, disk)
    ensemble.log.reach('a copy of a disk is recovered')
    if (typeof result === 'string') {
      const excuse = excuseForRefusal(ensemble, copy, result)
      return excuse !== undefined && ensemble.log.excuse(excuse) ? undefined : fail(`the error "${result}"`)
    }
    const problem = findBrokenPromise(logs, promised, result, harm)
    if (problem !== undefined) {
      const withoutAlarm = { ...result, durable: { ...result.durable, loss: promised.durable.loss } }
      const isTornBatch = copy.mayBeTorn && findBrokenPromise(logs, promised, withoutAlarm, 'None') === undefined
      return isTornBatch && ensemble.log.excuse('tornBatch') ? undefined : fail(problem)
    }
    const { loss } = result.durable
    if (loss?.kind === 'Bounded' && Zxids.isBefore(loss.upTo, evidence))
      return fail(`a loss up to ${Zxids.show(loss.upTo)}, although its files show ${Zxids.show(evidence)}`, 'RECV-15')
    const durable = diskOf(logs, result) ?? promised.durable
    const next = { disk: disk.restart(loseUnsynced), promised: { durable, unsynced: [] } }
    return { ...copy, ...next, harm: 'Flaw', faults: [...faults, 'a start and a power cut'] }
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

const SURVIVALS = { unsynced: () => loseUnsynced, damage: () => loseUnsynced, writes: keepSome, sectors: keepSectors }

/** A lone voter has no peer to repair it, so it refuses to start after a loss. */
const isAlone = ({ membership }: Ensemble): boolean => membership.voters.length === 1

const excuseForRefusal = (ensemble: Ensemble, copy: Copy, error: string): Excuse | undefined => {
  if (copy.mayHaveForgottenVoters && error.includes(LOST_VOTERS)) return 'forgottenVoters'
  return copy.mayBeTorn && isAlone(ensemble) && error.includes('corrupt record') ? 'tornBatch' : undefined
}

const nameOf = (path: string): string => basename(path)

/** Names the files that the power cut has affected. They show which fsync is missing. */
const describeChanges = (disk: SimulatedDisk, copy: SimulatedDisk): string => {
  const [before, after] = [disk.paths(), copy.paths()]
  const changes = [...new Set([...before, ...after])].flatMap((path) => {
    if (!after.includes(path)) return [`loses the name ${basename(path)}`]
    if (!before.includes(path)) return [`restores the name ${basename(path)}`]
    return Buffer.compare(disk.read(path), copy.read(path)) === 0 ? [] : [`loses changes to ${basename(path)}`]
  })
  return changes.join(', ') || 'changes no file'
}

/** Returns a host whose files are this disk, without delays or faults. */
const hostWith = (disk: SimulatedDisk, host: Host): Host => {
  const done = (): Promise<void> => Promise.resolve()
  const isFile = (path: string): boolean => disk.paths().includes(path)
  const readFile = (path: string): Promise<Uint8Array> =>
    isFile(path) ? Promise.resolve(disk.read(path)) : Promise.reject(systemError('ENOENT', path))
  return {
    ...host,
    lock: () => Promise.resolve({ check: done, release: done }),
    files: { ...disk, readFile, isDirectory: (path) => Promise.resolve(!isFile(path)) },
  }
}
