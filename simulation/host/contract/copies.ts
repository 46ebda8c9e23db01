/**
 * Recovers copies of a server's disk, as a power cut would leave it at this moment. A real power cut tests one moment
 * per restart, and replication hides what it loses. A run tests many copies, and continues undisturbed.
 */
import { basename } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { showError } from '../../../src/service/configuration/error.js'
import { readStartConfiguration } from '../../../src/shell/configuration/read.js'
import type { Host } from '../../../src/shell/host.js'
import { openServerData } from '../../../src/shell/server/server-data.js'
import { filesOf, SUPERBLOCK } from '../../../src/shell/storage/names.js'
import type { Random } from '../../world/random.js'
import { makeRandom, pick } from '../../world/random.js'
import type { SimulatedDisk } from '../disk.js'
import { keepSectors, keepSome, loseUnsynced } from '../disk.js'
import { isDataFile, ZOO_CFG } from '../installation.js'
import { systemError } from '../tcp-socket.js'
import { type Context, harmOf, isTampered } from './context.js'
import type { Recovered } from './promised-disk.js'
import { findBrokenPromise } from './promised-disk.js'

/** The n-th moment of a kind is tested with a chance of one in n times this number, so rare kinds get most copies. */
const RARITY = { report: 1, operation: 6 }
/** Operations are of the same kind if their numbers since the last report agree modulo this number. */
const OPERATION_KINDS = 48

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
    const cut = pick(this.random, ['unsynced', 'writes', 'writes', 'sectors', 'bit', 'bit'] as const)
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
    const { ensemble, logs, promised, report, server } = context
    const { loop, log } = ensemble
    const copy = server.machine.disk.restart(SURVIVALS[cut](this.random.below(2 ** 32)))
    const changes = describeChanges(server.machine.disk, copy)
    const flipped = cut === 'bit' ? flipBit(copy, this.random) : undefined
    const harm = flipped === undefined ? harmOf(context) : flipped.endsWith(SUPERBLOCK) ? 'Damage' : 'Flaw'
    const findProblem = (result: Recovered): string | undefined => {
      const problem = findBrokenPromise(logs, promised, result, harm)
      const isTornBatch =
        problem !== undefined && cut === 'sectors' && !findBrokenPromise(logs, promised, result, 'Flaw')
      return isTornBatch && log.excuse('tornBatch') ? undefined : problem
    }
    /** The server has rebuilt its superblock from zoo.cfg, so it has stored no version of the configuration. */
    const hasForgottenVoters = server.isDamaged && promised.durable.configurationVersion.epoch === 0
    const check = async (): Promise<void> => {
      const result = await this.startFrom(hostWith(copy, server.machine.hostOf(loop.main)), copy)
      log.reach('a copy of a disk is recovered')
      if (typeof result === 'string' && hasForgottenVoters && result.includes('last ran with the voters'))
        return void log.excuse('forgottenVoters')
      const problem = typeof result === 'string' ? `the error "${result}"` : findProblem(result)
      const fault = `a power cut that ${changes}${flipped === undefined ? '' : `, and ${flipped}`}`
      if (problem !== undefined) report('RECOVERABLE', `${moment}. After ${fault}, it would start with ${problem}`)
    }
    loop.schedule(loop.main, 0, () => void check())
  }

  /** Runs the start of a server until it would open its ports. Returns its state, or why it refuses to start. */
  private async startFrom(host: Host, disk: SimulatedDisk): Promise<Recovered | string> {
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

const SURVIVALS = { unsynced: () => loseUnsynced, bit: () => loseUnsynced, writes: keepSome, sectors: keepSectors }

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

/** Flips one bit of a data file, and describes that. The end of the newest log is hardest to tell from a torn write. */
const flipBit = (disk: SimulatedDisk, random: Random): string | undefined => {
  const paths = disk.paths().filter(isDataFile)
  const names = paths.map((path) => basename(path))
  const newest = filesOf('log', names).at(-1)?.name
  const newestLog = paths.find((path) => basename(path) === newest)
  const path = (random.below(2) === 0 ? newestLog : undefined) ?? paths[random.below(paths.length)] ?? ''
  const bytes = disk.read(path).slice()
  const length = bytes.findLastIndex((byte) => byte !== 0) + 1
  if (length === 0) return undefined
  const at = length - 1 - random.below(pick(random, [length, Math.min(length, 100)]))
  const bit = random.below(8)
  bytes[at] = (bytes[at] ?? 0) ^ (1 << bit)
  disk.put(path, bytes)
  return `a flip of bit ${bit} in byte ${at} of ${length} in ${basename(path)}`
}
