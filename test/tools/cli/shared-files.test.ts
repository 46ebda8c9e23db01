/**
 * Tests that no command overwrites a file that its command line names for another purpose.
 *
 * @module-tag gate
 */
import { linkSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { beforeAll, expect, it } from 'vitest'
import { commandGroups } from '../../../tools/cli/command-groups.js'
import { refuseSharedFiles } from '../../../tools/cli/shared-files.js'
import { sharedDirectory } from '../../support/ensemble.js'

const folder = sharedDirectory()

beforeAll(() => {
  writeFileSync(join(folder, 'input'), 'secret')
  linkSync(join(folder, 'input'), join(folder, 'hard'))
  symlinkSync('input', join(folder, 'soft'))
  symlinkSync('.', join(folder, 'here'))
})

const withoutActions = (command: Command): void => {
  command.action(() => undefined).commands.forEach(withoutActions)
}

/** Parses a line with the real options, and returns the error, if any. `@` stands for the folder. No command runs. */
const errorOf = async (line: string): Promise<string> => {
  const words = line.split(' ').map((word) => word.replace('@', `${folder}/`))
  const program = new Command('zab').exitOverride().configureOutput({ writeErr: () => undefined })
  for (const [name, load] of Object.values(commandGroups).flatMap((loaders) => Object.entries(loaders)))
    if (name === words[0]) (await load())(program, () => undefined)
  program.commands.forEach(withoutActions)
  return refuseSharedFiles(program)
    .parseAsync(words, { from: 'user' })
    .then(() => '', String)
}

it.each([
  ['fuzz --junit @new --html @new', '--html'],
  ['fuzz --junit @new --html @here/./new', '--html'],
  ['fuzz --replay @input --html @input', '--replay'],
  ['fuzz --replay @soft --html @hard', '--replay'],
  ['check history @other @input --junit @input', '--junit'],
  ['check trace @input --html @new --junit @new', '--junit'],
  ['conform 127.0.0.1:1 --expect @input --write-expect @input', '--write-expect'],
  ['backup @input --out @input', '--out'],
])('refuses zab %s', async (line, option) => {
  expect(await errorOf(line)).toMatch(new RegExp(`^(?=.*${option} )(?=.*${folder})`))
})

it.each([
  'fuzz --junit @one --html @two',
  'fuzz --html @new --html @new',
  'fuzz --junit /dev/null --html /dev/null',
  `fuzz --replay zab1.${'a'.repeat(5000)} --html @new`,
  'check history @input @input',
])('accepts the line number %#, which overwrites nothing', async (line) => {
  expect(await errorOf(line)).toBe('')
})
