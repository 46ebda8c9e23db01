/**
 * Tests `zab fuzz --node`, which runs external programs as servers. The reference core must pass, and misbehaving
 * programs must be reported.
 */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { ROOT } from '../support/server-process.js'
import { startZab } from '../support/zab-process.js'

const CORE = 'node dist/oracle/runners/node/reference.js'

const fuzz = (node: string, ...more: readonly string[]) =>
  startZab(['fuzz', '--budget', '10m', '--cases', '12', '--shrink', '1s', '--node', node, ...more]).waitForExit()

it('does not find a violation in the reference core', async () => {
  expect(await fuzz(CORE)).toMatchObject({ code: 0 })
})

it('detects an injected bug and names the violated clause', async () => {
  const { code, output } = await fuzz(`${CORE} --acknowledge-early`)
  expect({ code, output }).toMatchObject({ code: 1, output: expect.stringMatching(/^\S+ RECV-6/m) })
  const [, replayCommand = '', token = ''] = /^[^:\n]*: (.* --replay (zab\d\S+).*)$/m.exec(output) ?? []
  // Run the printed command verbatim. If it lacked --node, it would replay on the correct core and pass.
  expect(spawnSync('sh', ['-c', replayCommand], { cwd: ROOT }).status).toBe(1)
  expect((await startZab(['fuzz', '--replay', token, '--node', CORE]).waitForExit()).code).toBe(0)
})

it('treats a program that sends no messages as a stopped server', async () => {
  const node = 'python3 -u docs/examples/silent-node.py'
  expect(await fuzz(node, '--faults', 'none', '--node-ids', '1')).toMatchObject({ code: 0 })
})

const EXITS_MID_RUN = "let n = 0; process.stdin.on('data', () => (++n > 1 ? process.exit(3) : console.log('[]')))"

it.each([
  ['that exits immediately as a usage error', 2, 'true', /exit code 0/],
  ['that does not exist as a usage error', 2, 'no-such-program 2>/dev/null', /exit code 127/],
  ['that exits during a run', 1, `node -e "${EXITS_MID_RUN}"`, /exit code 3/],
  ['that sends an invalid response', 1, "node -e \"process.stdin.on('data', () => console.log('{}'))\"", /(?<!')\{\}/],
])('reports a program %s', async (_, code, node, why) => {
  expect(await fuzz(node)).toMatchObject({ code, output: expect.stringMatching(why) })
})
