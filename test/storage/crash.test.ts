/**
 * Injects a crash after every disk operation, with several models of write loss. Recovery must return the old or the
 * new state and keep everything that was reported as durable. Covers RECV-1…7, RECV-10…12, SYNC-8 and SYNC-9.
 */
import { describe, expect, test } from 'vitest'
import type { Durable } from '../../src/core/effect.js'
import { toArray } from '../../src/core/sequence.js'
import type { Entry } from '../../src/core/message.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Database } from '../../src/service/database.js'
import type { Transaction } from '../../src/service/transaction.js'
import { showStorageError } from '../../src/storage/error.js'
import type { Opened } from './support/harness.js'
import { databaseAt, entries, errorOf, nameOf, open, receive } from './support/harness.js'
import type { SimulatedDisk, Survival } from '../../simulation/host/system/disk.js'
import { keepAll, keepSome, loseUnsynced, makeDisk } from '../../simulation/host/system/disk.js'
import { inFullRun, sized } from '../support/campaign.js'

interface Step {
  readonly durable: Durable<Transaction>
  readonly snapshot?: Database
}

const append = (epoch: number, from: number, to: number, tag = 0): Step => ({
  durable: { kind: 'Append', entries: entries(epoch, from, to, 20, tag) },
})
const accepted = (epoch: number): Step => ({ durable: { kind: 'AcceptedEpoch', epoch } })
const current = (epoch: number): Step => ({ durable: { kind: 'CurrentEpoch', epoch } })
const truncate = (zxid: Zxids.Zxid): Step => ({ durable: { kind: 'Truncate', zxid } })
const install = (zxid: Zxids.Zxid, then: readonly Entry<Transaction>[] = []): Step => ({
  durable: { kind: 'Snapshot', zxid, entries: then },
  snapshot: databaseAt(zxid),
})

/** A model of the durable state. `history` lists the installed snapshot, if any, followed by the record names. */
interface Memory {
  readonly acceptedEpoch: number
  readonly currentEpoch: number
  readonly history: readonly string[]
}

const blank: Memory = { acceptedEpoch: 0, currentEpoch: 0, history: [] }

const snapshotName = (zxid: Zxids.Zxid): string => `snapshot ${Zxids.show(zxid)}`

const after = (memory: Memory, { durable }: Step): Memory => {
  switch (durable.kind) {
    case 'AcceptedEpoch':
      return { ...memory, acceptedEpoch: durable.epoch }
    case 'CurrentEpoch':
      return { ...memory, currentEpoch: durable.epoch }
    case 'Append':
      return { ...memory, history: [...memory.history, ...durable.entries.map(nameOf)] }
    case 'Truncate': {
      const at = memory.history.findIndex((name) => name.replace(/^snapshot |#.*$/g, '') === Zxids.show(durable.zxid))
      return { ...memory, history: memory.history.slice(0, at + 1) }
    }
    case 'Snapshot':
      return { ...memory, history: [snapshotName(durable.zxid), ...durable.entries.map(nameOf)] }
  }
}

/** Returns every state allowed after a crash during the step. Appends and truncations may be partial. */
const between = (memory: Memory, step: Step): readonly Memory[] => {
  const next = after(memory, step)
  if (step.durable.kind !== 'Append' && step.durable.kind !== 'Truncate') return [memory, next]
  const [short, long] = memory.history.length < next.history.length ? [memory, next] : [next, memory]
  return Array.from({ length: long.history.length - short.history.length + 1 }, (_, index) => ({
    ...memory,
    history: long.history.slice(0, short.history.length + index),
  }))
}

/**
 * Converts the recovered state to the model. `saved` maps each local snapshot's zxid to the history that it contains.
 */
const memoryOf = (each: Opened, saved: ReadonlyMap<string, readonly string[]>): Memory => {
  const { acceptedEpoch, currentEpoch, base, entries: recorded } = each.recovered.durable
  const past = Zxids.equals(base, Zxids.ZERO) ? [] : (saved.get(Zxids.show(base)) ?? [snapshotName(base)])
  return {
    acceptedEpoch,
    currentEpoch,
    history: [...past, ...toArray(recorded).map(nameOf)],
  }
}

interface Scenario {
  readonly steps: readonly Step[]
  /** The step numbers after which a local snapshot is saved. */
  readonly saveAfter: readonly number[]
  /** Whether to wait for each snapshot before the next step. */
  readonly waitForSave: boolean
  readonly dataLogDir: string
}

/** Covers appends, epochs, local and installed snapshots, and truncations across files. */
const fullScenario: Scenario = {
  steps: [
    accepted(1),
    append(1, 1, 3),
    current(1),
    append(1, 4, 6),
    append(1, 7, 8),
    truncate(Zxids.zxid(1, 5)),
    append(1, 6, 7, 1),
    truncate(Zxids.zxid(1, 2)),
    accepted(2),
    append(2, 1, 2),
    current(2),
    accepted(5),
    install(Zxids.zxid(3, 4)),
    append(3, 5, 6),
    truncate(Zxids.zxid(3, 4)),
    append(4, 1, 2),
    // The leader's snapshot may be older than the last local record. Local records after the snapshot's zxid must not
    // reappear. superblock.test.ts covers a snapshot that lacks a commit, which makes the server incomplete.
    install(Zxids.zxid(3, 7)),
    append(4, 1, 2, 1),
    // A snapshot and the records after it must be installed atomically.
    install(Zxids.zxid(3, 8), entries(4, 1, 3, 20, 2)),
    append(5, 1, 1),
  ],
  saveAfter: [2, 5, 12, 17],
  waitForSave: true,
  dataLogDir: '/data',
}

/** Background snapshots race with truncations, snapshot installation and appends. */
const racing: Scenario = { ...fullScenario, saveAfter: [2, 6, 9, 13, 17], waitForSave: false }

const twoDirectories: Scenario = { ...fullScenario, dataLogDir: '/logs' }

interface Run {
  /** The number of steps reported as durable. */
  readonly done: number
  readonly saved: ReadonlyMap<string, readonly string[]>
}

/** Waits enough event loop iterations for a small snapshot to be written and renamed. */
const settle = async (): Promise<void> => {
  for (let turn = 0; turn < 20; turn += 1) await new Promise<void>((resolve) => setImmediate(resolve))
}

/** Runs the scenario until it ends or the disk crashes. */
const run = async (disk: SimulatedDisk, scenario: Scenario): Promise<Run> => {
  const saved = new Map<string, readonly string[]>()
  let memory = blank
  let done = 0
  try {
    const each = await open(disk, { preAllocSizeKiB: 1, dataLogDir: scenario.dataLogDir })
    for (const [index, step] of scenario.steps.entries()) {
      // Snapshots from the leader arrive as bytes. A rewrite of damaged files encodes its snapshot (recovery.test.ts).
      if (step.snapshot !== undefined) receive(each, step.snapshot).end(step.snapshot)
      await each.persist(step.durable, step.snapshot)
      done = index + 1
      memory = after(memory, step)
      if (!scenario.saveAfter.includes(done)) continue
      const last = memory.history
        .at(-1)
        ?.replace(/^snapshot |#.*$/g, '')
        .split(':')
        .map(Number)
      const zxid = Zxids.zxid(last?.[0] ?? 0, last?.[1] ?? 0)
      saved.set(Zxids.show(zxid), memory.history)
      each.storage.saveSnapshot(zxid, databaseAt(zxid))
      if (scenario.waitForSave) await settle()
    }
    await each.storage.close()
  } catch {
    // The injected crash ends the run.
  }
  return { done, saved }
}

/** Recovers from the disk and describes any violation. Returns undefined if the state is allowed. */
const verdict = async (disk: SimulatedDisk, scenario: Scenario, { done, saved }: Run): Promise<string | undefined> => {
  const before = scenario.steps.slice(0, done).reduce(after, blank)
  const interrupted = scenario.steps[done]
  const allowed = interrupted === undefined ? [before] : between(before, interrupted)
  let each: Opened | undefined
  const error = await errorOf(open(disk, { dataLogDir: scenario.dataLogDir }).then((opened) => (each = opened)))
  if (error !== undefined || each === undefined)
    return `recovery failed: ${error === undefined ? '' : showStorageError(error)}`
  const [damage] = each.recovered.damage
  if (damage !== undefined) return `step ${done}: a crash counts as damage: ${damage}`
  const found = JSON.stringify(memoryOf(each, saved))
  return allowed.some((memory) => JSON.stringify(memory) === found)
    ? undefined
    : `step ${done}: found ${found}, allowed ${allowed.map((memory) => JSON.stringify(memory)).join(' or ')}`
}

interface Plan {
  readonly survivals: readonly Survival[]
  readonly prepare?: (disk: SimulatedDisk) => void
  readonly scenario?: Scenario
}

/** Injects a crash after each operation in turn and returns the violations. */
const explore = async ({ survivals, prepare, scenario = fullScenario }: Plan): Promise<readonly string[]> => {
  const whole = makeDisk()
  prepare?.(whole)
  await run(whole, scenario)
  const findings: string[] = []
  for (let operation = 1; operation <= whole.operations(); operation += 1) {
    const disk = makeDisk()
    prepare?.(disk)
    disk.crashAfter(operation)
    const result = await run(disk, scenario)
    for (const survival of survivals) {
      const restarted = disk.restart(survival)
      const finding = await verdict(restarted, scenario, result)
      if (finding !== undefined) findings.push(`operation ${operation}: ${finding}`)
    }
  }
  return findings
}

/** Keeps only the last unsynced change of the disk. This exposes a change that depends on an earlier one. */
const keepLast = (disk: SimulatedDisk): Survival => {
  let remaining = 0
  // This restart only counts the unsynced changes.
  disk.restart(() => Math.sign(++remaining))
  return () => Number(--remaining === 0)
}

/** The number of trials per crash point. In each trial, a random subset of the unsynced writes survives. */
const SEEDS = sized(1, 5)

describe('crash recovery', () => {
  test('recovers the final state of an uninterrupted run', async () => {
    const disk = makeDisk()
    const result = await run(disk, fullScenario)
    expect(result.done).toBe(fullScenario.steps.length)
    expect(await verdict(disk.restart(loseUnsynced), fullScenario, result)).toBeUndefined()
    expect(disk.operations()).toBeGreaterThan(100)
  })

  const scenarios: readonly (readonly [string, Scenario])[] = [
    ...inFullRun(['one directory', fullScenario]),
    ['two directories', twoDirectories],
    ['racing snapshots', racing],
  ]
  test.each(scenarios)('survives a process crash that keeps all writes: %s', async (_, scenario) => {
    expect(await explore({ survivals: [keepAll], scenario })).toEqual([])
  })

  test.each(scenarios)('survives a power failure that loses all unsynced writes: %s', async (_, scenario) => {
    expect(await explore({ survivals: [loseUnsynced], scenario })).toEqual([])
  })

  test.each(scenarios)('survives a power failure that loses some unsynced writes: %s', async (_, scenario) => {
    const survivals = Array.from({ length: SEEDS }, (_unused, index) => keepSome(index + 1))
    expect(await explore({ survivals, scenario })).toEqual([])
  })

  test.each(scenarios)(
    'fsyncs the recovered state so that it survives a later power failure (RECV-12): %s',
    async (_, scenario) => {
      const whole = makeDisk()
      await run(whole, scenario)
      const { dataLogDir } = scenario
      for (let operation = 1; operation <= whole.operations(); operation += 1) {
        const disk = makeDisk()
        disk.crashAfter(operation)
        const { saved } = await run(disk, scenario)
        const next = disk.nextProcess()
        const reported = memoryOf(await open(next, { dataLogDir }), saved)
        expect(memoryOf(await open(next.restart(loseUnsynced), { dataLogDir }), saved)).toEqual(reported)
      }
    },
  )

  test('removes a declaration durably, even if a crashed process has already deleted it', async () => {
    const disk = makeDisk()
    await open(disk)
    disk.put('/data/initialize', new Uint8Array())
    await disk.remove('/data/initialize')
    await open(disk.nextProcess())
    expect(disk.restart(loseUnsynced).paths()).not.toContain('/data/initialize')
  })

  test.each<[string, Scenario, number]>([
    ['the first epoch', { ...fullScenario, steps: fullScenario.steps.slice(0, 3) }, 1],
    ['two directories', twoDirectories, sized(24, 1)],
  ])('survives a process crash, and then a power failure during recovery: %s', async (_, scenario, stride) => {
    const whole = makeDisk()
    await run(whole, scenario)
    const findings: string[] = []
    for (let operation = 1; operation <= whole.operations(); operation += stride) {
      const disk = makeDisk()
      disk.crashAfter(operation)
      const result = await run(disk, scenario)
      for (let second = 1, isInterrupted = true; isInterrupted; second += 1) {
        const recovering = disk.copy()
        recovering.crashAfter(second)
        await errorOf(open(recovering, { dataLogDir: scenario.dataLogDir }))
        isInterrupted = recovering.operations() === second
        for (const survival of [keepSome(operation + second), keepLast(recovering)]) {
          const finding = await verdict(recovering.restart(survival), scenario, result)
          if (finding !== undefined) findings.push(`operations ${operation}, ${second}: ${finding}`)
        }
      }
    }
    expect(findings).toEqual([])
  })
})

describe('the crash checker', () => {
  test('detects a disk that ignores fsync on files', async () => {
    const findings = await explore({ survivals: [loseUnsynced], prepare: (disk) => disk.ignoreSync('files') })
    expect(findings.length).toBeGreaterThan(10)
  })

  test('detects a disk that ignores fsync on directories', async () => {
    const findings = await explore({ survivals: [loseUnsynced], prepare: (disk) => disk.ignoreSync('directories') })
    expect(findings.length).toBeGreaterThan(10)
  })
})
