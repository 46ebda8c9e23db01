/**
 * The process that measures one row, and prints its `Sample` as JSON.
 *
 *     node sample.js INTERFACE FEATURE DIRECTORY run|reference
 */
import assert from 'node:assert/strict'
import type { Cost } from './cost.js'
import { Fixture } from './fixture.js'
import type { Sample } from './growth.js'
import { SCALE } from './growth.js'
import { SUITES } from './suites.js'

/** Code that the JIT compiler has not yet optimized would raise the usual cost, and so hide the growth. */
const WARM_UP_RUNS = 3
/** One short run may contain no collection, or a large one. The tenfold run always pays for its share. */
const USUAL_RUNS = 3

const [name = '', feature, directory, variant] = process.argv.slice(2)
const suite = await SUITES[name]?.()
const row = suite?.rows.find((each) => each.feature === feature)
const run = variant === 'reference' ? row?.reference : row?.run
assert(suite && row && run && directory, 'usage: node sample.js INTERFACE FEATURE DIRECTORY run|reference')

const fixture = new Fixture(directory)

const runAt = async (size: number): Promise<Cost> => {
  const { cpuMs, peakMiB } = await run(size, fixture)
  await fixture.endRun()
  return { cpuMs, peakMiB }
}

/** Returns the cost at size 0, which lies on the line through the two smaller runs. */
const startUpOf = (smallest: number, usual: number): number => smallest - (usual - smallest) / (row.usual - 1)

const sampleCold = async (): Promise<Sample> => {
  const [smallest, usual, tenfold] = [await runAt(1), await runAt(row.usual), await runAt(SCALE * row.usual)]
  const startUp = { cpuMs: startUpOf(smallest.cpuMs, usual.cpuMs), peakMiB: startUpOf(smallest.peakMiB, usual.peakMiB) }
  return { startUp, usual, tenfold }
}

/** Takes the memory of the first usual run, before others add their data, and the mean time of the last ones. */
const sampleWarm = async (): Promise<Sample> => {
  const [smallest, { peakMiB }] = [await runAt(1), await runAt(row.usual)]
  for (let count = 1; count < WARM_UP_RUNS; count += 1) await runAt(row.usual)
  let cpuMs = 0
  for (let count = 0; count < USUAL_RUNS; count += 1) cpuMs += (await runAt(row.usual)).cpuMs / USUAL_RUNS
  const tenfold = await runAt(SCALE * row.usual)
  return { startUp: { cpuMs: 0, peakMiB: startUpOf(smallest.peakMiB, peakMiB) }, usual: { cpuMs, peakMiB }, tenfold }
}

const sample = await (suite.process === 'Cold' ? sampleCold() : sampleWarm()).finally(() => fixture.stop())
process.stdout.write(JSON.stringify(sample), () => process.exit())
