// Runs the scenarios in api.json against a server and compares its responses.
// Exits with 0 if all match, 1 on a mismatch, and 2 if the server is unreachable.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { setTimeout } from 'node:timers/promises'

const [, host, port] = /^(.+):(\d+)$/.exec(process.argv[2]) ?? []
const { before, scenarios, after } = JSON.parse(readFileSync(new URL('api.json', import.meta.url), 'utf8'))
const chosen = scenarios.filter(({ name }) => name.includes(process.argv[3] ?? ''))
if (port === undefined || chosen.length === 0) {
  console.error("usage: node check.mjs 127.0.0.1:2181 ['scenario name filter']")
  process.exit(2)
}
const LIMIT_MS = 5000
const LETTERS = /([g-zG-Z])\1{15}/g // A placeholder for eight bytes.

/** Yields each frame in hexadecimal, then an empty string when the connection closes. */
async function* framesOf(socket) {
  let rest = Buffer.alloc(0)
  try {
    for await (const chunk of socket) {
      rest = Buffer.concat([rest, chunk])
      for (let end; rest.length >= 4 && rest.length >= (end = 4 + rest.readUInt32BE()); rest = rest.subarray(end))
        yield rest.toString('hex', 0, end)
    }
  } catch {} // A reset counts as a close.
  yield ''
}

const filled = (hex, values) => hex.replace(LETTERS, (_, letter) => values[letter])

/** A placeholder keeps the first value it matches. The matched zxids must increase: G < H < I, and so on. */
const isSame = (hex, received, values) => {
  for (const { 1: letter, index } of hex.matchAll(LETTERS)) values[letter] ??= received.slice(index, index + 16)
  const zxids = [...'GHIJKLMNOPQRSTUVWXYZ'].flatMap((letter) => values[letter] ?? [])
  return new RegExp(`^${filled(hex, values)}$`).test(received) && `${zxids}` === `${[...new Set(zxids)].sort()}`
}

let different = 0
for (const { name, frames } of chosen) {
  const values = { n: Buffer.from(randomBytes(4).toString('hex')).toString('hex') }
  const connections = {}
  for (const [index, { on, send, expect, hex }] of [...before, ...frames, ...after].entries()) {
    if (connections[on] === undefined) {
      const socket = connect(port, host).on('error', () => undefined)
      connections[on] = { socket, responses: framesOf(socket) }
      await once(socket, 'connect', { signal: AbortSignal.timeout(LIMIT_MS) }).catch(({ message }) => {
        console.error(`${host}:${port} cannot be reached: ${message}`)
        process.exit(different === 0 ? 2 : 1)
      })
    }
    const { socket, responses } = connections[on]
    if (send !== undefined) {
      socket.write(filled(hex, values), 'hex')
      continue
    }
    const received = await Promise.race([responses.next().then(({ value }) => value), setTimeout(LIMIT_MS, 'nothing')])
    if (isSame(hex, received, values)) continue
    different += 1
    console.log(`${name}: frame ${index + 1 - before.length}, ${JSON.stringify(expect)}`)
    console.log(`  expected: ${hex || 'end of stream'}\n  received: ${received || 'end of stream'}`)
    break // Later frames depend on this one.
  }
  for (const { socket } of Object.values(connections)) socket.destroy()
}
console.log(`${chosen.length - different} of ${chosen.length} scenarios match`)
process.exit(different === 0 ? 0 : 1)
