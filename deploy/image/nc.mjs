#!/usr/bin/env node
/** The part of netcat that health checks use: `nc -z HOST PORT` and `echo ruok | nc -w 2 HOST PORT`. */
import { connect } from 'node:net'
import { parseArgs } from 'node:util'

const fail = (reason) => {
  process.stderr.write(`nc: ${reason}\n`)
  process.exit(1)
}

// Other options, such as -q, -v and -N, are ignored, because the server closes the connection after its response.
const withValue = { type: 'string' }
const { positionals, values } = parseArgs({ options: { i: withValue, q: withValue, w: withValue }, strict: false })
const [host, port] = positionals
if (port === undefined || values.l || values.u) fail('this image supports only nc [-z] [-w SECONDS] HOST PORT')

const socket = connect({ host, port: Number(port), timeout: 1000 * Number(values.w ?? 0) })
socket.on('connect', () => (values.z ? socket.destroy() : process.stdin.pipe(socket, { end: false })))
socket.on('timeout', () => fail(`${host}:${port}: timed out`))
socket.on('error', ({ code }) => fail(`${host}:${port}: ${code}`))
socket.on('close', () => process.stdin.destroy())
socket.pipe(process.stdout)
// `grep -q` closes its input after the first match.
process.stdout.on('error', () => socket.destroy())
