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

/** Returns a command that runs a script in Node, because a machine may have no other programs. */
const script = (source: string): string => `'${process.execPath}' -e '${source}'`

/** Keeps a shell alive until its input ends. */
const IDLE = 'while read -r line; do :; done'

describe('the process of a node', () => {
  it('responds to each line, and accepts a response in several writes', async () => {
    const nodes = open('while read -r line; do printf "$line"; printf "!\\r\\n"; done')
    expect([await nodes.call(1, 'a'), await nodes.call(1, 'b')]).toEqual([right('a!'), right('b!')])
  })

  it('loses its state when it is discarded', async () => {
    const nodes = open('while read -r line; do all="$all$line"; echo "$all"; done')
    expect([await nodes.call(1, 'a'), await nodes.call(2, 'a')]).toEqual([right('a'), right('a')])
    nodes.discard?.(1)
    expect([await nodes.call(1, 'b'), await nodes.call(2, 'b')]).toEqual([right('b'), right('ab')])
  })

  it.each([
    ['exits', 'exit 7', /\b7\b/],
    ['prints two lines', script('process.stdin.on("data", () => console.log("debug\\n[]"))'), /debug/],
    ['floods one line', script('process.stdin.on("data", () => process.stdout.write("x".repeat(5e6)))'), /\b4194304\b/],
  ])('fails if it %s', async (_, command, why) => {
    expect(await open(command).call(1, 'a')).toEqual(left(expect.stringMatching(why)))
  })

  it('fails if it does not flush a line in time', async () => {
    expect(await open(IDLE, 20).call(1, 'a')).toEqual(left(expect.stringMatching(/\b20\b/)))
  })

  it.each([
    ['whole lines', '"yes\\n".repeat(5000) + "last"', /^(?:yes\n){1000,2000}last\n$/],
    ['the end of a long line', '"y".repeat(20000)', /^y{7999}\n$/],
  ])('keeps only the end of its standard error, as %s', async (_, text, expected) => {
    const nodes = open(script(`console.error(${text})`))
    await nodes.call(1, 'a')
    expect(nodes.stderrOf(1)).toMatch(expected)
  })

  it('is replaced after a failure', async () => {
    const nodes = open(`read -r line; [ "$line" = good ] && echo "$line" && ${IDLE}`)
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
    const nodes = open(`${script(`net.connect(${port}, "127.0.0.1")`)} & wait`)
    expect(await nodes.call(1, 'a')).toEqual(left(STOPPED))
    await untilTrue('the connection of the descendant ends', () => isConnectionClosed)
  })
})
