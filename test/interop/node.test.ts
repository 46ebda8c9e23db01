/** `zab fuzz --node`: programs in the place of servers. Our own core holds behind the protocol, and nothing that a program does passes for an answer. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { ROOT } from '../support/server-process.js'
import { startZab } from '../support/zab-process.js'

const CORE = 'node dist/oracle/runners/node/reference.js'

const fuzz = (node: string, ...more: readonly string[]) =>
  startZab(['fuzz', '--budget', '10m', '--cases', '12', '--shrink', '1s', '--node', node, ...more]).ended()

it('our own core holds', async () => {
  expect(await fuzz(CORE)).toMatchObject({ code: 0 })
})

it('with a fault it is refuted, by the clause that it breaks', async () => {
  const { code, output } = await fuzz(`${CORE} --acknowledge-early`)
  expect({ code, output }).toMatchObject({ code: 1, output: expect.stringMatching(/^\S+ RECV-6/m) })
  const [, again = '', token = ''] = /^[^:\n]*: (.* replay (zab\d\S+).*)$/m.exec(output) ?? []
  // As it is printed: without the program, it would be our own servers that hold.
  expect(spawnSync('sh', ['-c', again], { cwd: ROOT }).status).toBe(1)
  expect((await startZab(['replay', token, '--node', CORE]).ended()).code).toBe(0)
})

it('one that says nothing is a server that is down', async () => {
  const node = 'python3 -u docs/examples/silent-node.py'
  expect(await fuzz(node, '--faults', 'none', '--node-servers', '1')).toMatchObject({ code: 0 })
})

const ENDS_AT_WORK = "let n = 0; process.stdin.on('data', () => (++n > 1 ? process.exit(3) : console.log('[]')))"

it.each([
  ['that ends at once, as wrong usage', 2, 'true', /exit code 0/],
  ['that is not there, as wrong usage', 2, 'no-such-program 2>/dev/null', /exit code 127/],
  ['that ends at work', 1, `node -e "${ENDS_AT_WORK}"`, /exit code 3/],
  ['that says nothing of use', 1, "node -e \"process.stdin.on('data', () => console.log('{}'))\"", /(?<!')\{\}/],
])('a program %s is told', async (_, code, node, why) => {
  expect(await fuzz(node)).toMatchObject({ code, output: expect.stringMatching(why) })
})
