/** Tests `zab fuzz --node` with real programs: the Python example, and programs that misbehave. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { ROOT } from '../support/server-process.js'
import { startZab } from '../support/zab-process.js'

const EXAMPLE = 'python3 docs/examples/node.py'

const fuzz = (node: string, ...more: readonly string[]) =>
  startZab(['fuzz', '--cases', '10', '--shrink', '1s', '--node', node, ...more])

it('finds no violation in the example', async () => {
  expect(await fuzz(EXAMPLE).waitForExit()).toMatchObject({ code: 0 })
})

it('finds the injected bug, shows the messages of the example, and replays the schedule', async () => {
  const { code, output } = await fuzz(`${EXAMPLE} --ack-early`).waitForExit()
  expect({ code, output }).toMatchObject({ code: 1, output: expect.stringMatching(/^\S+ PRIMARY-INTEGRITY$/m) })
  expect(output).toMatch(/\{"type":"[A-Z]+","epoch":\d/)
  const [, replayCommand = '', token = ''] = /^[^:\n]*: (.* --replay (zab\d\S+).*)$/m.exec(output) ?? []
  // Run the printed command verbatim. If it lacked --node, it would replay on the correct core and pass.
  expect(spawnSync('sh', ['-c', replayCommand], { cwd: ROOT }).status).toBe(1)
  expect((await startZab(['fuzz', '--replay', token, '--node', EXAMPLE]).waitForExit()).code).toBe(0)
})

it.each([
  ['that does not exist', 2, 'no-such-program', /127[^]*no-such-program/],
  ['that prints junk', 2, 'while read -r line; do echo junk; done', /junk/],
  [
    'that exits during a run',
    1,
    "read -r line; echo '[]'; read -r line; echo $((6 * 7))x >&2; exit 3",
    /NODE-FAILED[^]*42x/,
  ],
  ['that delivers nothing', 1, "while read -r line; do echo '[]'; done", /LIVENESS/],
])('reports a program %s', async (_, code, node, why) => {
  expect(await fuzz(node).waitForExit()).toMatchObject({ code, output: expect.stringMatching(why) })
})

it('does not pass if the budget ends before the first schedule', async () => {
  const run = startZab(['fuzz', '--budget', '1ms', '--node', EXAMPLE])
  expect(await run.waitForExit()).toMatchObject({ code: 3 })
})

it('exits with 4 on Ctrl-C while a program hangs', async () => {
  expect(await fuzz('exec 2>&-; kill -INT $PPID; sleep 600').waitForExit()).toMatchObject({ code: 4 })
})
