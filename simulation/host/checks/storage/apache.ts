/** Lets Apache ZooKeeper continue a copy of a directory: with fuzzy snapshots, and perhaps a flaw (RECV-15). */
import * as Zxids from '../../../../src/core/zxid.js'
import { digestOf } from '../../../../src/service/database.js'
import { itemsOf } from '../../../../src/service/snapshot.js'
import { makeRecordBatch } from '../../../../src/storage/log/log-writer.js'
import { fileName, SUPERBLOCK, VERSION_DIRECTORY } from '../../../../src/storage/files/names.js'
import { encodeSnapshotFile } from '../../../../src/wire/snapshot-file.js'
import { pick } from '../../../world/random.js'
import { superblockOf } from '../../ensemble/damage.js'
import { dataFile } from '../../ensemble/installation.js'
import { entriesAfter, type Log, Logs } from '../contract/logs.js'
import { filesOn } from './directory.js'
import type { Scene } from './mishaps.js'
import { drawEntry } from './setup.js'
import { checkMishap } from './starts.js'
import type { Bench } from './storage-process.js'

const WRITES = 6
export const FLAWS = ['no flaw', 'an empty snapshot', 'a short log', 'a marked snapshot', 'a low epoch'] as const

/** Adds Apache ZooKeeper's writes of a new epoch to a copy of a voter's disk, and checks how storage starts. */
export const checkContinuation = async (bench: Bench, scene: Scene, flaw: (typeof FLAWS)[number]): Promise<void> => {
  const { disk, random } = scene
  // No other history may learn of these commits.
  const logs = new Logs()
  const epoch = scene.newEpoch()
  // A superblock with an ensemble id would rule out the history, whatever its flaw.
  const isImported = scene.settings.listed.ensembleId !== undefined || random.below(4) === 0
  let log = logs.extendAll(logs.empty, entriesAfter(scene.durable.log, Zxids.ZERO)) ?? logs.empty
  const batch = makeRecordBatch()
  const states = Array.from({ length: WRITES }, (_, index): Log => {
    const entry = drawEntry(random, log, epoch)
    if (flaw !== 'a short log' || index < WRITES - 1) batch.add(entry.transaction.bytes)
    return (log = logs.extend(log, entry) ?? log)
  })
  logs.deliver(log)
  const settings = { ...scene.settings, listed: { ...scene.settings.listed, ensembleId: undefined } }
  if (flaw === 'a marked snapshot' && !isImported && superblockOf(disk)?.snapshotLimit === undefined) return
  disk.put(`${settings.dataLogDir}/${VERSION_DIRECTORY}/${fileName('log', Zxids.zxid(epoch, 1))}`, batch.withHeader())
  if (isImported) await disk.remove(dataFile(SUPERBLOCK))
  const lowFile = flaw === 'a low epoch' ? pick(random, ['acceptedEpoch', 'currentEpoch']) : undefined
  for (const name of ['acceptedEpoch', 'currentEpoch'])
    disk.put(dataFile(name), Buffer.from(`${name === lowFile ? epoch - 1 : epoch}`))
  // The newest snapshot also has the last write, unless it is marked. An earlier one may be empty after a crash.
  const [named, empty] = [states.slice(0, -1), flaw === 'an empty snapshot' ? random.between(2, WRITES - 3) : undefined]
  for (const [index, own] of named.entries()) {
    const isMarked = flaw === 'a marked snapshot'
    const { state, zxid } = own === named.at(-1) && !isMarked ? log : own
    const lastZxid = isMarked ? zxid : pick(random, [own.zxid, undefined])
    const chunks = encodeSnapshotFile(itemsOf(state), { zxid, digest: digestOf(state) }, lastZxid, isMarked)
    disk.put(
      dataFile(fileName('snapshot', own.zxid)),
      Buffer.concat(index === empty ? [] : Array.from(chunks, (chunk) => Buffer.from(chunk))),
    )
  }
  const what = `let Apache ZooKeeper write in epoch ${epoch}, and leave ${flaw}${isImported ? ' and no superblock' : ''}`
  const allowed = [flaw === 'no flaw' || empty !== undefined ? 'Whole' : 'Incomplete'] as const
  const durable = { ...scene.durable, acceptedEpoch: epoch, currentEpoch: epoch, log }
  bench.note(`on a copy, ${what}`)
  const after = await checkMishap({ ...bench, logs }, scene, {
    what,
    allowed,
    durable,
    settings,
    isFuzzy: true,
    mayDefer: true,
    harm: 'Damage',
  })
  const kept = filesOn(after.disk, 'snapshot').filter(({ path }) => after.disk.read(path).length > 0)
  if (kept.length < settings.snapRetainCount) bench.fail('RECV-8', `keeps only ${kept.length} valid snapshots`)
}
