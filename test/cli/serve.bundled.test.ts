/** A server takes the compiled code that the build has kept for it, and starts without it when that is not for what would run. */
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { connect } from '../../src/shell/client/index.js'
import { COMMITTED_ZXID } from '../../src/shell/storage/names.js'
import { startAlone } from '../support/alone.js'
import { build, ROOT } from '../support/server-process.js'

const [TEXT, CODE] = ['serve.bundle.cjs', 'serve.bundle.code']

/** Says whether V8 has refused the code, and serves. */
const MAIN = `import { isCodeRejected, serve } from './serve.js'
console.log('refused:', isCodeRejected)
process.exit(await serve(process.argv[3]))
`

let checkout = ''
const built = (name: string): string => join(checkout, 'dist/cli', name)

beforeEach(() => {
  build()
  checkout = mkdtempSync(join(tmpdir(), 'zab-bundled-'))
  onTestFinished(() => rmSync(checkout, { recursive: true, force: true }))
  mkdirSync(join(checkout, 'dist/cli'), { recursive: true })
  writeFileSync(join(checkout, 'package.json'), '{ "type": "module" }')
  writeFileSync(built('main.js'), MAIN)
  for (const name of ['serve.js', TEXT, CODE]) copyFileSync(join(ROOT, 'dist/cli', name), built(name))
})

/** The log of a server that has served. */
const logOfServer = async (through: readonly string[] = []): Promise<string> => {
  const directory = join(checkout, 'server')
  mkdirSync(directory)
  const server = await startAlone('zab', directory, [], through, checkout)
  await server.stop()
  return server.log()
}

// This test must run under the Node that has built dist/.
it('is taken as it was built', async () => {
  expect(await logOfServer()).toContain('refused: false')
})

it('is refused by a Node with other flags, which serves', async () => {
  expect(await logOfServer(['env', 'NODE_OPTIONS=--max-old-space-size=512'])).toContain('refused: true')
})

it('is not used when it was made of another text, though one of the same length', async () => {
  const text = readFileSync(built(TEXT), 'latin1')
  writeFileSync(built(TEXT), text.replaceAll('server.starts', 'server.STARTS'))
  const log = await logOfServer()
  expect(log).toContain('refused: undefined')
  expect(log).toContain('[server.STARTS]')
})

it('is not used when it is damaged', async () => {
  const code = readFileSync(built(CODE))
  writeFileSync(built(CODE), code.fill(0, code.length / 2))
  expect(await logOfServer()).toContain('refused: undefined')
})

it('is not missed when there is none', async () => {
  rmSync(built(CODE))
  expect(await logOfServer()).toContain('refused: undefined')
})

// The servers above start without node_modules, so they cannot load a package that is not in the bundle.
it('does not bundle rarely used packages', () => {
  const text = readFileSync(built(TEXT), 'latin1')
  for (const name of ['asn1js', 'hysnappy', 'pkijs']) expect(text).toContain(`require("${name}")`)
})

it('loads Snappy on demand to write and read snapshots', async () => {
  const server = await startAlone('zab', checkout, ['snapshot.compression.method=snappy', 'snapCount=2'])
  onTestFinished(() => server.kill())
  const directory = join(server.dataDirectory, 'version-2')
  const writer = await connect(server.address)
  await writer.create('/kept', 'data')
  // The node was created by the second transaction.
  const hasNode = (name: string): boolean => /^snapshot\.[\da-f]*[2-9a-f]\.snappy$/.test(name)
  for (let count = 0; count < 1000 && !readdirSync(directory).some(hasNode); count++)
    await writer.create(`/n${count}`, '')
  await writer.close()
  await server.stop()
  // Leave the snapshots as the only copy of the node.
  for (const name of readdirSync(directory))
    if (name.startsWith('log.') || name === COMMITTED_ZXID) rmSync(join(directory, name))
  server.start()
  await server.serves()
  const reader = await connect(server.address)
  await expect(reader.get('/kept')).resolves.toBeDefined()
  await reader.close()
})
