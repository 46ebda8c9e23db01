/** Tests that a server uses a valid V8 code cache and still starts without one. */
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { connect } from '../../../src/shell/client/index.js'
import { COMMITTED_ZXID } from '../../../src/shell/storage/names.js'
import { startStandalone } from '../../support/standalone.js'
import { build, ROOT } from '../../support/server-process.js'

const [TEXT, CODE] = ['serve.bundle.cjs', 'serve.bundle.code']

/** A script that prints whether V8 rejected the cache and then runs the server. */
const MAIN = `import { isCodeRejected, serve } from './serve.js'
console.log('refused:', isCodeRejected)
process.exit(await serve(process.argv[3]))
`

let checkout = ''
const built = (name: string): string => join(checkout, 'dist/tools/cli', name)

beforeEach(() => {
  build()
  checkout = mkdtempSync(join(tmpdir(), 'zab-bundled-'))
  onTestFinished(() => rmSync(checkout, { recursive: true, force: true }))
  mkdirSync(join(checkout, 'dist/tools/cli'), { recursive: true })
  writeFileSync(join(checkout, 'package.json'), '{ "type": "module" }')
  writeFileSync(built('main.js'), MAIN)
  for (const name of ['serve.js', TEXT, CODE]) copyFileSync(join(ROOT, 'dist/tools/cli', name), built(name))
})

/** Starts and stops a server, and returns its log. */
const logOfServer = async (through: readonly string[] = []): Promise<string> => {
  const directory = join(checkout, 'server')
  mkdirSync(directory)
  const server = await startStandalone('zab', directory, [], through, checkout)
  await server.stop()
  return server.log()
}

// This test must run under the Node version that built dist/.
it('uses the code cache from the build', async () => {
  expect(await logOfServer()).toContain('refused: false')
})

it('starts when V8 rejects the cache because of different flags', async () => {
  expect(await logOfServer(['env', 'NODE_OPTIONS=--max-old-space-size=512'])).toContain('refused: true')
})

it('ignores a code cache that was built for a different bundle of the same length', async () => {
  const text = readFileSync(built(TEXT), 'latin1')
  writeFileSync(built(TEXT), text.replaceAll('server.starts', 'server.STARTS'))
  const log = await logOfServer()
  expect(log).toContain('refused: undefined')
  expect(log).toContain('[server.STARTS]')
})

it('ignores a damaged code cache', async () => {
  const code = readFileSync(built(CODE))
  writeFileSync(built(CODE), code.fill(0, code.length / 2))
  expect(await logOfServer()).toContain('refused: undefined')
})

it('starts without a code cache', async () => {
  rmSync(built(CODE))
  expect(await logOfServer()).toContain('refused: undefined')
})

// The servers above start without node_modules, so they cannot load a package that is not in the bundle.
it('does not bundle rarely used packages', () => {
  const text = readFileSync(built(TEXT), 'latin1')
  for (const name of ['asn1js', 'hysnappy', 'pkijs']) expect(text).toContain(`require("${name}")`)
})

it('loads Snappy on demand to write and read snapshots', async () => {
  const server = await startStandalone('zab', checkout, ['snapshot.compression.method=snappy', 'snapCount=2'])
  onTestFinished(() => server.kill())
  const directory = join(server.dataDirectory, 'version-2')
  const writer = await connect(server.address)
  await writer.create('/kept', 'data')
  // The second transaction created the node, so any snapshot from zxid 2 onward contains it.
  const hasNode = (name: string): boolean => /^snapshot\.[\da-f]*[2-9a-f]\.snappy$/.test(name)
  for (let count = 0; count < 1000 && !readdirSync(directory).some(hasNode); count++)
    await writer.create(`/n${count}`, '')
  await writer.close()
  await server.stop()
  // Leave the snapshots as the only copy of the node.
  for (const name of readdirSync(directory))
    if (name.startsWith('log.') || name === COMMITTED_ZXID) rmSync(join(directory, name))
  writeFileSync(join(server.dataDirectory, 'initialize'), '')
  server.start()
  await server.waitUntilServing()
  const reader = await connect(server.address)
  await expect(reader.get('/kept')).resolves.toBeDefined()
  await reader.close()
})
