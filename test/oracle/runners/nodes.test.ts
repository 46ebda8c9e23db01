/** A program that misbehaves fails its call, and leaves no process behind. */
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished } from 'vitest'
import { STOPPED } from '../../../oracle/node/protocol.js'
import { openNodes } from '../../../oracle/runners/nodes.js'
import { listen } from '../../support/client-relay.js'
import { untilTrue } from '../../support/wait.js'

const open = (command: string, timeoutMs = 50_000) => {
  const nodes = openNodes(command, { timeoutMs })
  onTestFinished(nodes.close)
  return nodes
}

describe('the process of a node', () => {
  it('responds to each line, and accepts a response in several writes', async () => {
    const nodes = open('while read -r line; do printf "$line"; printf "!\\r\\n"; done')
    expect([await nodes.call(1, 'a'), await nodes.call(1, 'b')]).toEqual([right('a!'), right('b!')])
  })

  it.each([
    ['exits', 'exit 7', /\b7\b/],
    // The builtin printf of some shells writes each line separately.
    ['prints two lines', 'read -r line; env printf "debug\\n[]\\n"; cat', /debug/],
    ['floods one line', 'cat /dev/zero', /\b4194304\b/],
  ])('fails if it %s', async (_, command, why) => {
    expect(await open(command).call(1, 'a')).toEqual(left(expect.stringMatching(why)))
  })

  it('fails if it does not flush a line in time', async () => {
    expect(await open('cat >/dev/null', 20).call(1, 'a')).toEqual(left(expect.stringMatching(/\b20\b/)))
  })

  it('keeps only the end of its standard error', async () => {
    const nodes = open('yes | head -n 100000 >&2; echo last >&2')
    await nodes.call(1, 'a')
    expect(nodes.stderrOf(1)).toMatch(/^[y\n]{1,2000}last\n$/)
  })

  it('is replaced after a failure', async () => {
    const nodes = open('read -r line; [ "$line" = good ] && echo "$line" && cat')
    await nodes.call(1, 'bad')
    expect(await nodes.call(1, 'good')).toEqual(right('good'))
  })

  it('is killed with its descendants', async () => {
    // The descendant holds a connection, which ends only when the descendant does.
    let isConnectionClosed = false
    const port = await listen((socket) => {
      socket.on('close', () => (isConnectionClosed = true)).resume()
      nodes.close()
    })
    const nodes = open(`'${process.execPath}' -e 'net.connect(${port}, "127.0.0.1")' & wait`)
    expect(await nodes.call(1, 'a')).toEqual(left(STOPPED))
    await untilTrue('the connection of the descendant ends', () => isConnectionClosed)
  })
})
