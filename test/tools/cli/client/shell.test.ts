/** Tests the lines and addresses that `zab cli` takes from users and from scripts for zkCli.sh. */
import { expect, it } from 'vitest'
import { createEnsemble } from '../../../../simulation/testing/index.js'
import { resolveHosts } from '../../../../tools/cli/client/open.js'
import { Shell } from '../../../../tools/cli/client/shell.js'
import { addCli } from '../../../../tools/cli/commands/cli.js'
import { messageWith } from '../../../support/messages.js'
import { runCommand } from '../../../support/run-command.js'

/** Runs lines on simulated servers. Returns their exit codes and all output. */
const run = async (...lines: readonly string[]) => {
  const [codes, printed]: [number[], string[]] = [[], []]
  const print = (text: string): void => void printed.push(text)
  const shell = new Shell({ hosts: '', isJson: false, connection: {}, print, note: print })
  const ensemble = createEnsemble()
  await ensemble.run(async () => {
    shell.client = ensemble.client()
    for (const line of lines) codes.push(await shell.runLine(line))
  })
  return { codes, output: printed.join('\n') }
}

it.each(['ls /a true', 'get /a watch', 'stat /a true'])('sets a watch for the old form %s', async (line) => {
  expect(await run('create /a', line, 'delete /a', 'sync /')).toEqual({
    codes: [0, 0, 0, 0],
    output: messageWith('NodeDeleted'),
  })
})

it.each([
  [false, 'type:None path:null'],
  [true, '{"event":"Reconnected","path":"/a"}'],
])('reports a reconnect after addWatch (JSON: %s)', async (isJson, event) => {
  const printed: string[] = []
  const print = (text: string): void => void printed.push(text)
  const shell = new Shell({ hosts: '', isJson, connection: {}, print, note: print })
  const ensemble = createEnsemble({ servers: 1 })
  await ensemble.run(async () => {
    shell.client = ensemble.client()
    await shell.runLine('addWatch /a')
    await ensemble.inject({ kind: 'dropClient' })
    await ensemble.sleep(2000)
  })
  expect(printed.at(-1)).toContain(event)
})

it.each(['set /a x 5', 'delete /a 5'])('refuses the old form %s, and names -v', async (line) => {
  expect(await run('create /a', line, 'get /a')).toEqual({ codes: [0, 2, 0], output: expect.stringContaining('-v 5') })
})

it.each(['connect 127.0.0.1:1, 127.0.0.1:2', 'connect zk://127.0.0.1:1', 'printwatches on off'])(
  'keeps its session after %s',
  async (line) => {
    expect((await run(line, 'ls /')).codes).toEqual([2, 0])
  },
)

it('takes missing ports from the client file, but not its chroot', () => {
  expect([resolveHosts('b', 'a:2281,b:2282/app'), resolveHosts('b', undefined)]).toMatchObject([
    { right: { servers: [{ host: 'b', port: 2282 }], chroot: '' } },
    { right: { servers: [{ host: 'b', port: 2181 }] } },
  ])
})

it('refuses a second -server', async () => {
  await expect(runCommand(addCli, ['cli', '-server', 'a:x', '-server', 'b:x', 'ls', '/'])).rejects.toMatchObject({
    message: expect.stringContaining('-server'),
  })
})
