/**
 * The process that measures one row, and prints its `Sample` as JSON.
 *
 *     node sample.js INTERFACE FEATURE DIRECTORY
 */
import assert from 'node:assert/strict'
import type { Cost } from './cost.js'
import { Fixture } from './fixture.js'
import type { Sample } from './growth.js'
import { SCALE } from './growth.js'
import { SUITES } from './suites.js'

/** The work of the JIT compiler would otherwise raise the usual cost, and so hide the growth. */
const WARM_UP_RUNS = 4

const [name = '', feature, directory] = process.argv.slice(2)
const suite = await SUITES[name]?.()
const row = suite?.rows.find((each) => each.feature === feature)
assert(suite && row && directory !== undefined, 'usage: node sample.js INTERFACE FEATURE DIRECTORY')

const fixture = new Fixture(directory)

const runAt = async (size: number): Promise<Cost> => {
  const { cpuMs, peakMiB } = await row.run(size, fixture)
  await fixture.endRun()
  return { cpuMs, peakMiB }
}

/** The start-up is the time at size 0, which lies on the line through the two smaller runs. */
const sampleCold = async (): Promise<Sample> => {
  const [smallest, usual, tenfold] = [await runAt(1), await runAt(row.usual), await runAt(SCALE * row.usual)]
  const msPerUnit = (usual.cpuMs - smallest.cpuMs) / (row.usual - 1)
  return { startUp: { ...smallest, cpuMs: smallest.cpuMs - msPerUnit }, usual, tenfold }
}

/** Takes the memory of the first usual run, before others add their data, and the time of the last. */
const sampleWarm = async (): Promise<Sample> => {
  const [smallest, { peakMiB }] = [await runAt(1), await runAt(row.usual)]
  for (let count = 1; count < WARM_UP_RUNS; count += 1) await runAt(row.usual)
  const [{ cpuMs }, tenfold] = [await runAt(row.usual), await runAt(SCALE * row.usual)]
  return { startUp: { ...smallest, cpuMs: 0 }, usual: { cpuMs, peakMiB }, tenfold }
}

const sample = await (suite.process === 'Cold' ? sampleCold() : sampleWarm())
await fixture.stop()
process.stdout.write(JSON.stringify(sample), () => process.exit())
