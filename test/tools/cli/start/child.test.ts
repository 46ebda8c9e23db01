/** Tests that the servers of `zab start` exit if their parent is killed. */
import { spawn } from 'node:child_process'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import * as t from 'io-ts'
import { describe, it } from 'vitest'
import { jsonOf } from '../../../support/json.js'
import { temporaryDirectory } from '../../../support/ensemble.js'

/** One line of the output of `zab start --json`. */
const outputLine = t.intersection([t.type({ event: t.string }), t.partial({ connectString: t.string })])

describe('a server process', () => {
  it('does not outlive a parent that is killed', { tags: 'gate' }, async () => {
    const script = fileURLToPath(new URL('parent.ts', import.meta.url))
    const parent = spawn(process.execPath, ['--import', 'tsx', script, temporaryDirectory()], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const connectString = await new Promise<string>((resolve) => {
      createInterface({ input: parent.stdout }).on('line', (line) => {
        const { event, connectString } = jsonOf(outputLine, line)
        if (event === 'serving') resolve(connectString ?? '')
      })
    })
    const socket = connect({ host: '127.0.0.1', port: Number(connectString.split(':')[1]) })
    await new Promise((resolve) => socket.once('connect', resolve))
    const closed = new Promise((resolve) => socket.once('close', resolve))
    socket.on('error', () => undefined).resume()
    parent.kill('SIGKILL')
    await closed
  })
})
