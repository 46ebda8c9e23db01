/**
 * A long run by hand: `npx tsx test/interop/differential/main.ts --requests 200000 [--seed 1] [--steps 150] [--configuration extended]
 * [--differences 1]`. Stops after so many differences, each of which it cuts down. Without a configuration each gets its share.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { compare, requestCount, showDifference, shrink } from './compare.js'
import { anyProgram } from './generate/any.js'
import { configurations, startBoth } from './servers.js'
import type { ConfigurationName } from './servers.js'

const { values } = parseArgs({
  options: {
    requests: { type: 'string', default: '20000' },
    seed: { type: 'string', default: '1' },
    steps: { type: 'string', default: '150' },
    differences: { type: 'string', default: '1' },
    configuration: { type: 'string' },
  },
})
const steps = Number(values.steps)
const names = (Object.keys(configurations) as ConfigurationName[]) // keys of a constant record are its names
  .filter((name) => (values.configuration ?? name) === name)

let seed = Number(values.seed)
let left = Number(values.differences)

/** Both servers are started anew after a difference: they no longer hold the same. */
const run = async (configuration: ConfigurationName, wanted: number): Promise<void> => {
  const before = Date.now()
  const first = seed
  let requests = 0
  while (requests < wanted && left > 0) {
    const directory = mkdtempSync(join(tmpdir(), 'zab-differential-'))
    const servers = await startBoth(directory, configuration)
    try {
      let isSame = true
      for (; requests < wanted && isSame; seed += 1) {
        const asked = anyProgram(configuration, seed, steps)
        const found = await compare(servers, asked)
        requests += requestCount(asked)
        if (seed % 50 === 0) tell(configuration, first, requests, before)
        if (found === undefined) continue
        isSame = false
        console.log(`${configuration}, seed ${seed}\n${showDifference(await shrink(servers, found))}\n`)
      }
      if (!isSame) left -= 1
    } finally {
      await servers.stop()
      rmSync(directory, { recursive: true, force: true })
    }
  }
  tell(configuration, first, requests, before)
}

const tell = (configuration: ConfigurationName, first: number, requests: number, before: number): void =>
  console.log(`${configuration}, seeds ${first} to ${seed}: ${requests} requests, ${Date.now() - before} ms`)

const allowed = left
for (const name of names) await run(name, Number(values.requests) / names.length)
if (left < allowed) process.exitCode = 1
