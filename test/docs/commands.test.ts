/** Runs the commands in the docs that are fast and have no side effects, and checks the names of the others. */
import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { sized } from '../support/campaign.js'
import { repositoryFiles } from '../support/links.js'
import { ROOT } from '../support/server-process.js'

const { names, read } = repositoryFiles()

/** The text of all pages. */
const text = names
  .filter((name) => name.endsWith('.md'))
  .map(read)
  .join('\n')

const COMMANDS = [
  'npm run build',
  'npx tsx docs/examples/model.ts',
  'npx vitest run test/spec/clauses.test.ts',
  'npx vitest run --mode hostile test/hostile/records.test.ts',
  'zab check history docs/examples/history.ndjson',
  'zab explore --servers 2 --transactions 1 --timeouts 1',
  'zab explore --servers 1 --observers 1 --restarts 1 --window 0',
  'zab explore --servers 2 --timeouts 1 --election fast',
  'zab fuzz --replay docs/examples/change-of-leader.json',
  sized('zab fuzz --budget 60s --level world --cases 1', 'zab fuzz --budget 60s'),
  sized('zab fuzz --level world --cases 3 --seed 1', 'zab fuzz --level world --cases 20'),
]

const scripts = (): Readonly<Record<string, string>> => {
  const manifest: unknown = JSON.parse(read('package.json'))
  if (typeof manifest !== 'object' || manifest === null || !('scripts' in manifest)) return {}
  const { scripts: found } = manifest
  return typeof found === 'object' && found !== null ? { ...found } : {}
}

/** Runs a command without a shell, outside the full run, and returns its exit code and output. */
const run = (command: string): { readonly status: number | null; readonly output: string } => {
  const [program = '', ...args] = command.replace(/^zab /, 'npm run -s zab -- ').split(' ')
  const env = { ...process.env, ZAB_FULL: undefined }
  const { status, stdout, stderr } = spawnSync(program, args, { cwd: ROOT, env, encoding: 'utf8', timeout: 170_000 })
  return { status, output: `${stdout}${stderr}` }
}

it.each(COMMANDS)('runs %s', (command) => {
  const { status, output } = run(command)
  expect(status, output).toBe(0)
})

it('detects a failing command', () => {
  expect(run('node --no-such-option').status).not.toBe(0)
})

it('replays a completed write, a stale read and a fresh read after sync, as in docs/guarantees.md', () => {
  const { status, output } = run('zab fuzz --replay docs/examples/stale-read.json')
  expect(status, output).toBe(0)
  expect(output.replace(/\s+/g, ' ')).toMatch(
    /create2 \/ready → OK .*at zxid 1:3 .*client 1: exists .*→ NONODE at zxid 1:2 .*client 1: sync .*exists \/ready → OK /,
  )
})

describe('npm scripts', () => {
  // npm forwards signals only to its child shell. Without exec, the shell exits and the servers keep running.
  it('use exec so that they stop with npm', () => {
    const bootstrapped = Object.values(scripts()).filter((script) => script.includes('tools/build/bootstrap.mjs'))
    expect(bootstrapped).not.toEqual([])
    expect(bootstrapped.filter((script) => !script.startsWith('exec node '))).toEqual([])
  })

  it('every npm script that the docs mention exists', () => {
    const named = Array.from(
      text.matchAll(/\bnpm (?:run (?:-s )?([\w:-]+)|(start|test)\b)/g),
      ([, run, short]) => run ?? short ?? '',
    )
    expect(named).toContain('start')
    expect(named.filter((name) => scripts()[name] === undefined)).toEqual([])
  })

  it('every zab subcommand that the docs mention exists', () => {
    const groups = read('tools/cli/command-groups.ts')
    const named = Array.from(text.matchAll(/\bnpm (?:run zab -- ([\w-]+)|(start)\b)|^zab ([a-z][\w-]*) /gm), (found) =>
      found.slice(1).join(''),
    )
    expect(named).toContain('start')
    expect(named.filter((name) => !groups.includes(`'./commands/${name}.js'`))).toEqual([])
  })
})
