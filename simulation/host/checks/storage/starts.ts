/** Checks how storage starts: after a crash, and after a mishap on a copy of its disk (RECOVERABLE). */
import { basename } from 'node:path'
import * as Sequences from '../../../../src/core/sequence.js'
import { apply } from '../../../../src/service/apply.js'
import { SUPERBLOCK } from '../../../../src/storage/files/names.js'
import { isSameValue } from '../../../world/equality.js'
import { superblockOf } from '../../ensemble/damage.js'
import { dataFile, INITIALIZE } from '../../ensemble/installation.js'
import { loseUnsynced, type SimulatedDisk } from '../../system/disk.js'
import type { Harm, PromisedDisk, Recovered } from '../contract/promised-disk.js'
import { findBrokenPromise, findMisreportedLoss } from '../contract/promised-disk.js'
import { filesOn, findDestroyed, historyOn } from './directory.js'
import type { Mishap, Scene, StartResult } from './mishaps.js'
import { type Bench, StorageProcess } from './storage-process.js'

/** Requires that a start has found the promised state, or admits a loss that the harm explains. */
export const checkStart = ({ fail, logs }: Bench, promised: PromisedDisk, found: Recovered, harm: Harm): void => {
  const problem = findMisreportedLoss(logs, promised, found, harm) ?? findBrokenPromise(logs, promised, found, harm)
  if (problem !== undefined) fail('RECOVERABLE', `starts with ${problem}`)
}

const DESCRIPTIONS: Readonly<Record<StartResult, string>> = {
  Whole: 'starts as a complete server',
  Incomplete: 'starts as an incomplete server',
  Refused: 'refuses to start',
}

/** Starts and stops storage on the copy that the mishap has changed. Returns the outcome, and the disk after a power cut. */
export const checkMishap = async (
  bench: Bench,
  scene: Scene,
  mishap: Mishap,
): Promise<{ readonly outcome: StartResult; readonly disk: SimulatedDisk }> => {
  const { allowed, durable = scene.durable, isLockFull, remedy, settings = scene.settings } = mishap
  const promised = { durable, unsynced: [] }
  scene.disk.writeBack()
  const before = scene.disk.restart(loseUnsynced)
  const process = new StorageProcess(bench, before.copy(), promised)
  if (isLockFull) process.lockError = { kind: 'Io', operation: 'bind', path: 'lock', code: 'ENOSPC', reason: 'full' }
  const started = await process.start(settings)
  const isRefused = typeof started === 'string'
  const outcome = isRefused ? 'Refused' : started.durable.loss === undefined ? 'Whole' : 'Incomplete'
  if (!allowed.includes(outcome)) bench.fail('RECOVERABLE', DESCRIPTIONS[outcome] + (isRefused ? `: ${started}` : ''))
  if (!isRefused) await started.storage.close()
  const disk = process.disk.restart(loseUnsynced)
  if (!isRefused) checkState(bench, promised, mishap.isFuzzy ? deliverAll(started) : started, mishap)
  const problem = findWrongFiles(outcome, mishap, before, disk)
  if (problem !== undefined) bench.fail('RECOVERABLE', `${DESCRIPTIONS[outcome]}, but ${problem}`)
  if (outcome !== 'Whole' && remedy !== undefined) {
    bench.note('correct the settings')
    await checkMishap(bench, { ...scene, disk }, { what: '', allowed: ['Whole'], settings: remedy })
  }
  return { outcome, disk }
}

const deliverAll = ({ database, durable }: Recovered): Recovered => {
  const entries = Sequences.toArray(durable.entries)
  return {
    database: entries.slice(durable.delivered).reduce((state, entry) => apply(state, entry).database, database),
    durable: { ...durable, delivered: entries.length },
  }
}

const checkState = (bench: Bench, promised: PromisedDisk, found: Recovered, { blank, harm = 'Flaw' }: Mishap): void => {
  const { loss } = found.durable
  if (loss === undefined || blank === undefined) checkStart(bench, promised, found, loss === undefined ? 'None' : harm)
  else if (!isSameValue(loss, blank))
    bench.fail('HOST-8', `starts with the loss ${JSON.stringify(loss)} instead of ${JSON.stringify(blank)}`)
}

/** Describes a wrong file after a start. Unused files must stay, as they may hold a write's last copy (RECV-15.2). */
const findWrongFiles = (
  outcome: StartResult,
  { blank, mayDefer = false }: Mishap,
  before: SimulatedDisk,
  after: SimulatedDisk,
): string | undefined => {
  if (outcome === 'Whole') return after.paths().includes(INITIALIZE) ? 'keeps the file initialize' : undefined
  const kept = outcome === 'Refused' ? [...historyOn(before), dataFile(SUPERBLOCK)] : historyOn(before)
  const [destroyed] = findDestroyed(kept, before, after)
  if (destroyed !== undefined) return `changes ${basename(destroyed)}`
  const mustRecord = outcome === 'Incomplete' && blank === undefined && !mayDefer && filesOn(before, 'log').length > 0
  return mustRecord && superblockOf(after)?.standing !== 'Damaged' ? 'does not record its loss' : undefined
}
