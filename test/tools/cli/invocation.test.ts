/** Tests that the commands that `zab` suggests run as printed, however it is installed. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { shellQuote } from '../../../src/configuration/shell-quote.js'
import { commandGroups } from '../../../tools/cli/command-groups.js'
import { launcherOf } from '../../../tools/cli/invocation.js'
import { sharedDirectory } from '../../support/ensemble.js'
import { ROOT } from '../../support/server-process.js'

it('quotes arguments so that a shell passes them on unchanged', () => {
  const words = ['', 'a b', "it's", '"$HOME"', '`id`', 'ü', '[::1]:2181', '*', '~', 'a;b', '#', '\\', 'a\nb', '{a,b}']
  const printed = execFileSync('sh', ['-c', `printf '%s|' ${words.map(shellQuote).join(' ')}`], { encoding: 'utf8' })
  expect(printed).toBe(`${words.join('|')}|`)
})

describe('the launcher', () => {
  const top = sharedDirectory()
  const [GLOBAL, LOCAL, CACHED] = ['lib/node_modules/zab', 'app/node_modules/zab', 'cache/node_modules/zab']
  const mainOf = (root: string): string => join(top, root, 'main.js')
  for (const file of [...[GLOBAL, LOCAL, CACHED, 'git'].map(mainOf), join(top, 'git/package-lock.json')]) {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, '')
  }
  // Under npx, PATH begins with the folder of a cached package. The user's shell has only the second folder.
  const folders = { 'cache/node_modules/.bin': CACHED, bin: GLOBAL }
  for (const [folder, root] of Object.entries(folders)) {
    mkdirSync(join(top, folder))
    symlinkSync(mainOf(root), join(top, folder, 'zab'))
  }
  const PATH = [...Object.keys(folders).map((folder) => join(top, folder)), dirname(process.execPath)].join(':')

  it.each([
    ['git', 'git', 'npm', 'npm run -s zab --'],
    ['git', 'app', 'npm', 'node MAIN'],
    [GLOBAL, 'app', undefined, 'zab'],
    [LOCAL, 'app/src', 'npm', 'npx zab'],
    [LOCAL, 'app', 'pnpm', 'pnpm exec zab'],
    [LOCAL, 'app', 'yarn', 'yarn zab'],
    [LOCAL, 'app', 'bun', 'bunx zab'],
    [LOCAL, 'app', undefined, 'node MAIN'],
    [LOCAL, 'git', 'npm', 'node MAIN'],
    [CACHED, 'app', 'npm', 'node MAIN'],
    ['cache/zab.zip/node_modules/zab', 'app', 'yarn', 'yarn zab'],
  ])('of %s, started in %s by %s, is %s', (root, directory, manager, expected) => {
    const environment = { PATH, npm_config_user_agent: manager && `${manager}/1.0.0 npm/? node/v20` }
    const words = launcherOf({
      root: join(top, root),
      main: mainOf(root),
      directory: join(top, directory),
      environment,
    })
    expect(words.join(' ').replace(mainOf(root), 'MAIN')).toBe(expected)
  })
})

describe('a suggested command', () => {
  const command = `zab (?:${Object.values(commandGroups).flatMap(Object.keys).join('|')})`
  const HANDWRITTEN = [
    /\b(?:npm run -s|npx) zab/,
    new RegExp(`\\b(?:[Rr]un|[Tt]ry):? ${command}`),
    // An interpolated argument, or one that is appended to a finished command, would not be quoted.
    new RegExp(`${command}(?: [\\w-]+)? (?:--[\\w-]+ )?\\$\\{`),
    /zabCommand\([^()]+\)\} (?:--|\$\{)/,
  ]
  const isHandwritten = (line: string): boolean =>
    !/^\s*(?:\/?\*|\/\/)/.test(line) && HANDWRITTEN.some((pattern) => pattern.test(line))

  it('comes from zabCommand in all sources of the command line', () => {
    const files = readdirSync(join(ROOT, 'tools/cli'), { recursive: true, encoding: 'utf8' })
    const sources = files.filter((file) => file.endsWith('.ts')).map((file) => join(ROOT, 'tools/cli', file))
    expect(sources).not.toEqual([])
    expect(sources.flatMap((file) => readFileSync(file, 'utf8').split('\n')).filter(isHandwritten)).toEqual([])
  })

  it.each([
    ["'To see it, run: zab museum'", true],
    ["'npx zab fuzz'", true],
    ['`zab server ${file}`', true],
    ['`zab fuzz --replay ${token}`', true],
    ["`${zabCommand('init')} --out-dir ${out}`", true],
    ["'file written by zab backup'", false],
  ])('in the source %s counts as handwritten: %s', (line, expected) => {
    expect(isHandwritten(line)).toBe(expected)
  })
})
