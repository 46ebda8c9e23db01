/** Follows the README on a fresh clone: `npm start` prints no warning, serves a third-party client, and stops cleanly. */
import assert from 'node:assert/strict'
import { execSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'

const TIMEOUT_MS = 600_000
const CONNECT_STRING = /(?:127\.0\.0\.1:\d+,){2}127\.0\.0\.1:\d+(?=\s)/

const npm = spawn('npm', ['start'], { stdio: ['ignore', 'pipe', 'pipe'] })
const closed = once(npm, 'close')
process.on('exit', () => npm.kill())
setTimeout(() => assert.fail(`npm start: no result after ${TIMEOUT_MS} ms`), TIMEOUT_MS).unref()

let output = ''
const connectString = await new Promise((resolve, reject) => {
  for (const stream of [npm.stdout, npm.stderr])
    stream.on('data', (chunk) => {
      process.stdout.write(chunk)
      output += chunk
      const match = CONNECT_STRING.exec(output)
      if (match !== null) resolve(match[0])
    })
  npm.on('close', (code) => reject(new Error(`npm start exited with ${code} before it printed a connect string`)))
})

// This package exists only after npm start has installed it.
const { default: zookeeper } = await import('node-zookeeper-client')
const client = zookeeper.createClient(connectString)
client.connect()
await once(client, 'connected')

// If the default ports were taken, the servers chose others.
const [address] = connectString.split(',')
const results = readFileSync('README.md', 'utf8')
  .match(/^npm run -s zab -- cli .*$/gm)
  .map((command) => execSync(command.replace('127.0.0.1:2181', address), { encoding: 'utf8' }))
assert.equal(results.at(-1), 'world\n')
assert.equal(String(await promisify(client.getData.bind(client))('/hello')), 'world')
client.close()
await once(client, 'disconnected')

npm.kill()
assert.deepEqual(await closed, [0, null])
assert.doesNotMatch(output, /warn/i)
