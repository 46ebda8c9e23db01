/** Tests that the shell sorts children. The servers of `zab/testing` list them in descending order. */
import { expect, it } from 'vitest'
import { createEnsemble } from '../../../../simulation/testing/index.js'
import { complete } from '../../../../tools/cli/client/complete.js'
import { Shell } from '../../../../tools/cli/client/shell.js'

it('sorts children in ls, ls -R and completions', async () => {
  const printed: string[] = []
  const print = (text: string): void => void printed.push(text)
  const shell = new Shell({ hosts: '', isJson: false, connection: {}, print, note: print })
  const ensemble = createEnsemble()
  await ensemble.run(async () => {
    const client = ensemble.client()
    for (const path of ['/p', '/p/a', '/p/b', '/p/a/x', '/p/b/y']) await client.create(path)
    expect(await client.children('/p')).toEqual(['b', 'a'])
    shell.client = client
    for (const line of ['ls /p', 'ls -R /p']) await shell.runLine(line)
    expect(printed).toEqual(['[a, b]', '/p\n/p/a\n/p/b\n/p/a/x\n/p/b/y'])
    expect(await complete(client, 'ls /p/')).toEqual([['/p/a', '/p/b'], '/p/'])
  })
})
