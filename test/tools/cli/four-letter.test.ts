/** Tests `zab four-letter` against a real server. */
import { expect, it, onTestFinished } from 'vitest'
import { addFourLetter } from '../../../tools/cli/commands/four-letter.js'
import { startTestServer } from '../../shell/server/support.js'
import { runCommand } from './run-command.js'

it('fails and names the whitelist setting for a disabled command', async () => {
  const server = await startTestServer({ fourLetterWords: ['ruok'] })
  onTestFinished(server.dispose)
  const send = (word: string) => runCommand(addFourLetter, ['four-letter', word, `127.0.0.1:${server.ports.client}`])
  expect(await send('ruok')).toEqual({ status: 0, stdout: 'imok\n', stderr: '' })
  const refused = await send('mntr')
  expect(refused).toMatchObject({ status: 1, stdout: '' })
  expect(refused.stderr).toContain('4lw.commands.whitelist')
})
