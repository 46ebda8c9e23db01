/** Tests `--auth` and `--password-file`. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { beforeEach, expect, it } from 'vitest'
import type { AuthFlags } from '../../../../tools/cli/client/credentials.js'
import { credentialsOf, withAuth } from '../../../../tools/cli/client/credentials.js'
import { temporaryDirectory } from '../../../support/ensemble.js'

let file = ''
beforeEach(() => {
  file = join(temporaryDirectory(), 'password')
  writeFileSync(file, 'secret\n')
})

const credentials = (...words: readonly string[]) => {
  const command = withAuth(new Command('zab'), 'digest:user:password')
    .exitOverride()
    .action(() => undefined)
  command.configureOutput({ writeErr: () => undefined }).parse(words, { from: 'user' })
  return credentialsOf(command.opts<AuthFlags>())
}

it('applies the password file only to users without a password', () => {
  expect(credentials('--auth', 'digest:one', '--auth', 'digest:two:own', '--password-file', file)).toEqual([
    { scheme: 'digest', auth: 'one:secret' },
    { scheme: 'digest', auth: 'two:own' },
  ])
})

it('does not require a password for the ip scheme', () => {
  expect(credentials('--auth', 'ip:')).toEqual([{ scheme: 'ip', auth: '' }])
})

it.each([[[]], [['--auth', 'digest:user:other']]])(
  'rejects --password-file if no --auth option needs a password: %j',
  (words) => {
    expect(() => credentials(...words, '--password-file', file)).toThrow('--auth digest:USER')
  },
)

it('rejects a digest user without a password', () => {
  expect(() => credentials('--auth', 'digest:admin')).toThrow(/digest:admin.*--password-file/)
})

it.each([
  ['a mark and CRLF', Buffer.from('\ufeffs é\r\n')],
  ['UTF-16', Buffer.from('\ufeffs é\r\n', 'utf16le')],
  ['blank lines', Buffer.from('\ns é\n\n')],
])('reads a password file with %s, and keeps its inner space', (_, bytes) => {
  writeFileSync(file, bytes)
  expect(credentials('--auth', 'digest:one', '--password-file', file)).toEqual([{ scheme: 'digest', auth: 'one:s é' }])
})

it.each(['\n', 'sé', 'a \r\n', 'a\n# note\n', '"a"\n'])('rejects the password file %j in ISO 8859-1', (text) => {
  writeFileSync(file, text, 'latin1')
  expect(() => credentials('--auth', 'digest:one', '--password-file', file)).toThrow(file)
})
