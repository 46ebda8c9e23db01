/** Who a command says it is: the password stands behind the user, or in a file; one without the other is told before a server believes it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { beforeEach, expect, it } from 'vitest'
import type { AuthFlags } from '../../../cli/client/credentials.js'
import { credentialsOf, withAuth } from '../../../cli/client/credentials.js'
import { temporaryDirectory } from '../../support/ensemble.js'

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

it('the file has the password of a user who is named without one', () => {
  expect(credentials('--auth', 'digest:one', '--auth', 'digest:two:own', '--password-file', file)).toEqual([
    { scheme: 'digest', auth: 'one:secret' },
    { scheme: 'digest', auth: 'two:own' },
  ])
})

it('schemes that know no password need none', () => {
  expect(credentials('--auth', 'ip:')).toEqual([{ scheme: 'ip', auth: '' }])
})

it.each([[[]], [['--auth', 'digest:user:other']]])('a file for nobody is a mistake: %j', (words) => {
  expect(() => credentials(...words, '--password-file', file)).toThrow('--auth digest:USER')
})

it('so is a user without a password', () => {
  expect(() => credentials('--auth', 'digest:admin')).toThrow(/digest:admin.*--password-file/)
})
