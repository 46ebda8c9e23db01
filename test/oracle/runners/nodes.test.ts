/** A program that misbehaves fails its call, and leaves no process behind. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished } from 'vitest'
import { openNodes } from '../../../oracle/runners/nodes.js'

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
    ['prints two lines', 'read -r line; printf "debug\\n[]\\n"; cat', /debug/],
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
    const server = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const address = server.address()
    const port = typeof address === 'object' ? address?.port : undefined
    const nodes = open(`'${process.execPath}' -e 'net.connect(${port}, "127.0.0.1")' & wait`)
    const response = nodes.call(1, 'a')
    const closed = new Promise((resolve) =>
      server.on('connection', (socket) => {
        socket.on('error', resolve).on('close', resolve).resume()
        nodes.close()
      }),
    )
    await closed
    expect(await response).toEqual(left(expect.any(String)))
  })
})
