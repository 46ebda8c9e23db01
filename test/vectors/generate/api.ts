/** Generates `spec/vectors/api` by running client scenarios against Apache ZooKeeper 3.9.6. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startWithShortTimers } from '../../support/standalone.js'
import { record } from './api/record.js'
import { scenarios } from './api/scenarios.js'

const FILE = new URL('../../../spec/vectors/api/api.json', import.meta.url)

const directory = mkdtempSync(join(tmpdir(), 'zab-api-'))
const server = await startWithShortTimers('apache', directory)
try {
  const text = await record(server.clientPort)
  writeFileSync(FILE, text)
  process.stdout.write(`${scenarios.length} scenarios, ${text.length} characters\n`)
} finally {
  await server.stop()
  rmSync(directory, { recursive: true, force: true })
}
