/** Tests the exit codes, reports, replay tokens and signal handling of `zab fuzz`. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { readClauseTitles } from '../../../../tools/cli/clauses/clause-files.js'
import { packToken, unpackToken } from '../../../../tools/cli/fuzz/token.js'
import { value } from '../../../support/decoded.js'
import { captureOutput } from '../../../support/run-command.js'
import { zab } from './program.js'
import { sharedDirectory } from '../../../support/ensemble.js'
import { firstLine, lastLine, numbersIn, unwrap } from '../../../support/messages.js'
import { signalWhenHandled } from '../../../support/signals.js'
import { zabProgram } from '../../../support/zab-process.js'

const root = fileURLToPath(new URL('../../../..', import.meta.url))
const directory = sharedDirectory()
const inside = (name: string): string => path.join(directory, name)

/** Runs a command. The GitHub Actions variables are unset unless `environment` sets them. */
const run = async (args: readonly string[], environment: Readonly<Record<string, string>> = {}) => {
  for (const name of ['GITHUB_ACTIONS', 'GITHUB_STEP_SUMMARY']) vi.stubEnv(name, environment[name])
  try {
    return await captureOutput(() => zab(args))
  } finally {
    vi.unstubAllEnvs()
  }
}

/** These tests pin the world's schedules. levels.test.ts covers whole servers. */
const WORLD = ['fuzz', '--level', 'world']

/** Matches a probe name that appears in every coverage report. */
const SITUATION = / a commit$/m

/** Returns the seed, shard index, shard count and number of schedules from the headline. */
const campaignIn = (text: string): readonly number[] => numbersIn(firstLine(text)).slice(0, 4)

describe('zab fuzz', () => {
  it('exits with 0 and prints only the summary when it finds no violation', async () => {
    const args = [...WORLD, '--cases', '5', '--seed', '3', '--junit', inside('held.xml')]
    const { status, stdout } = await run(args)
    expect(campaignIn(stdout)).toEqual([3, 1, 1, 5])
    expect(stdout.trimEnd().split('\n')).toHaveLength(2)
    expect(status).toBe(0)
    expect(readFileSync(inside('held.xml'), 'utf8')).toContain('failures="0" errors="0"')
  })

  it('runs as many schedules as --cases specifies, unless an explicit --budget expires first', async () => {
    let nowMs = 0
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 25_000))
    onTestFinished(() => clock.mockRestore())
    const unlimited = await run([...WORLD, '--cases', '2', '--json'])
    const limited = await run([...WORLD, '--budget', '60s', '--cases', '2', '--json'])
    const timed = await run([...WORLD, '--budget', '60s', '--json'])
    const endings = [unlimited, limited, timed].map(({ status, stdout }): readonly unknown[] => {
      const { outcome, endedBy, progress } = JSON.parse(stdout)
      return [status, outcome, endedBy, progress.cases]
    })
    expect(endings).toEqual([
      [0, 'held', undefined, 2],
      [3, 'incomplete', 'budget', 1],
      [0, 'held', 'budget', 1],
    ])
  })

  it('reports how many schedules it has checked against the specification', async () => {
    // This seed draws no world with a service profile, which the fuzzer does not check against the specification.
    const checkedRuns = async (faults: string): Promise<unknown> =>
      JSON.parse((await run([...WORLD, '--cases', '3', '--seed', '5', '--faults', faults, '--json'])).stdout)
        .checkedRuns
    for (const faults of ['crash', 'reconfigure'])
      expect(await checkedRuns(faults)).toEqual({ complete: 3, unexplained: 0 })
  })

  it('injects only the selected faults, and counts the actions of the specification', async () => {
    const crashes = async (faults: string): Promise<number> => {
      const { stdout } = await run([...WORLD, '--cases', '3', '--faults', faults, '--json'])
      return Number(JSON.parse(stdout).reached.probes['action: crash'])
    }
    expect(await crashes('process')).toBeGreaterThan(await crashes('none'))
  })

  it('reports an injected bug with a token that reproduces it', async () => {
    const args = ['fuzz', '--bug', 'ZOOKEEPER-4643', '--cases', '50', '--shrink', '2m', '--json']
    const { status, stdout, stderr } = await run(args)
    expect(status).toBe(1)
    expect(stderr).toMatch(/^\S+ SYNC-2$/m)
    for (const part of ['ZK-4643', readClauseTitles().get('SYNC-2')]) expect(unwrap(stderr)).toContain(part)
    expect(stderr).not.toMatch(SITUATION)
    expect(stderr).not.toContain('DISC-6')
    expect(stderr).not.toContain('sequenceDiagram')
    const summary = stderr.match(/^ +\d+\. /gm) ?? []
    expect(summary.length).toBeGreaterThan(3)
    expect(summary.length).toBeLessThanOrEqual(20)
    const { failure } = JSON.parse(stdout)
    expect(stderr).toContain(`npm run -s zab -- fuzz --replay ${failure.token}\n`)
    const again = await run(['fuzz', '--replay', failure.token, '--json', '--html', inside('run.html')])
    expect(again.status).toBe(1)
    const replayed = JSON.parse(again.stdout)
    expect([replayed.fingerprint, replayed.violation]).toEqual([failure.account.fingerprint, failure.account.violation])
    expect(readFileSync(inside('run.html'), 'utf8')).toContain(`id="report">{"token":"${failure.token}"`)
    expect(again.stderr).toContain(inside('run.html'))
  })

  it('prints the report that docs/fuzz.md shows', async () => {
    const page = readFileSync(path.join(root, 'docs/fuzz.md'), 'utf8')
    const [, command = '', report] = /^```sh\nzab (.*)\n```\n\n```text\n([^`]*)```$/m.exec(page) ?? []
    // The longer limit lets shrinking finish on a busy machine.
    const { status, stdout } = await run([...command.split(' '), '--shrink', '2m'])
    // The last paragraph has the elapsed time and the replay command.
    expect(`${stdout.split('\n\n').slice(0, -1).join('\n\n')}\n`).toBe(report)
    expect(status).toBe(1)
  })

  it('prints coverage with --coverage', async () => {
    const args = ['fuzz', '--bug', 'ZK-1291', '--cases', '9', '--shrink', '2m', '--coverage']
    expect((await run(args)).stdout).toMatch(SITUATION)
  })

  it.each([
    [['--budget', '60'], /--budget.*60s/],
    [['--shard', '5/4'], /--shard.*i\/n/],
    [['--faults', 'nonsense'], /--faults.*nonsense.*network/],
    [['--replay', 'run.json', '--seed', '2'], /--replay.*--seed/],
    [['--mermaid'], /--mermaid.*--replay/],
    [['--bug', 'nonsense'], /nonsense.*ZK-335/],
    [['--node', 'true', '--observers', '1'], /--node.*--observers/],
    [['--node', 'true', '--bug', 'ZK-335'], /--node.*--bug/],
    [['--node', 'true', '--faults', 'crash,flip'], /flip.*--node/],
    [['--node', 'true', '--faults', 'clock'], /drift.*--node/],
    [['--node', 'true', '--faults', 'crash,slowDns'], /slowDns.*--node/],
    [['--level', 'host', '--bug', 'ZK-335'], /--bug.*--level/],
    [['--level', 'host', '--clients', '3'], /--clients.*--level/],
    [['--level', 'host', '--node', 'true'], /--node.*--level/],
    [['--level', 'host', '--faults', 'clock'], /drift.*host/],
    [['--bug', 'ZK-335', '--faults', 'slowDns'], /slowDns.*world/],
    [['--faults', 'liveDamage'], /liveDamage.*zeroedBlock/],
  ])('rejects %j as a usage error', async (args, values) => {
    const { status, stderr } = await run(['fuzz', ...args])
    expect(stderr).toMatch(values)
    expect(status).toBe(2)
  })

  it.each([
    [['--junit', inside('none/a.xml')]],
    [['--junit', inside('.')]],
    [['--html', fileURLToPath(import.meta.url) + '/a.html']],
    [['--html', '-']],
    [['--json', '--junit', '-']],
  ])('rejects %j before fuzzing starts', async (args) => {
    const { status, stdout, stderr } = await run(['fuzz', '--budget', '1h', ...args])
    for (const arg of args) expect(stderr).toContain(arg)
    expect([status, stdout]).toEqual([2, ''])
  })

  it('exits with 2 if a report cannot be written, but a violation takes precedence', async () => {
    const file = path.join(directory, 'gone', 'fuzz.xml')
    mkdirSync(path.dirname(file))
    const args = (bug: readonly string[]) => [...WORLD, '--cases', '2', '--junit', file, ...bug]
    const removing = { GITHUB_STEP_SUMMARY: path.join(directory, 'none', 'summary.md') }
    const { status, stdout, stderr } = await run(args([]), removing)
    expect(campaignIn(stdout)).toEqual([1, 1, 1, 2])
    expect(stderr).toMatch(/^.*GITHUB_STEP_SUMMARY.*ENOENT.*\n$/)
    expect([status, existsSync(file)]).toEqual([2, true])
    expect((await run(args(['--bug', 'ZK-1291', '--shrink', '2m']), removing)).status).toBe(1)
  })

  it('moves its text output to stderr with --json', async () => {
    const { status, stdout, stderr } = await run([...WORLD, '--cases', '2', '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ outcome: 'held', progress: { cases: 2 }, failure: null })
    expect(campaignIn(stderr)).toEqual([1, 1, 1, 2])
    expect(status).toBe(0)
  })

  it('writes an HTML page and a GitHub job summary', async () => {
    const summary = inside('summary.md')
    const args = ['fuzz', '--bug', 'ZK-1291', '--cases', '9', '--html', inside('failure.html'), '--shrink', '2m']
    expect((await run(args, { GITHUB_STEP_SUMMARY: summary })).status).toBe(1)
    expect(readFileSync(inside('failure.html'), 'utf8')).toMatch(/<title>[^<]*DISC-3/)
    expect(readFileSync(summary, 'utf8')).toMatch(/^### zab fuzz: DISC-3\n[^]*\n```mermaid\nsequenceDiagram\n/)
  })

  it('exits normally when standard output is closed', { tags: 'full' }, async () => {
    const child = spawn(process.execPath, [zabProgram(), ...WORLD, '--cases', '2', '--seed', '3'], {
      cwd: root,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    child.stdout.destroy()
    let errors = ''
    child.stderr.setEncoding('utf8').on('data', (part: string) => (errors += part))
    expect(await once(child, 'close')).toEqual([0, null])
    expect(errors).toBe('')
  })

  it('prints partial results and exits with 4 on Ctrl-C', () => {
    const args = [zabProgram(), ...WORLD, '--budget', '1h', '--seed', '3']
    const { status, stdout } = spawnSync(process.execPath, [signalWhenHandled('SIGINT'), ...args], {
      cwd: root,
      encoding: 'utf8',
      timeout: 50_000,
      killSignal: 'SIGKILL',
    })
    expect(campaignIn(stdout)).toEqual([3, 1, 1, expect.any(Number)])
    expect(status).toBe(4)
  })
})

describe('a saved schedule that nodes cannot run', () => {
  const SILENT_NODE = "while read -r line; do echo '[]'; done"

  it.each([
    [{ groups: [[1, 2, 3].map((voter) => ({ voter, weight: voter }))] }],
    [{ epochsUsed: 2, countersUsed: 100 }],
    [{ reconfiguration: true }],
    [{ observers: 1 }],
    [{ commands: [{ kind: 'replaceDisk', server: 1 }] }],
  ])('is a usage error with --node if it has %j', async (options) => {
    const source = JSON.stringify({ seed: 1, voters: 3, observers: 0, clients: 1, commands: [], ...options })
    const { status, stdout, stderr } = await run(['fuzz', '--replay', source, '--node', SILENT_NODE])
    expect([status, stdout]).toEqual([2, ''])
    expect(stderr).toContain('--node')
  })
})

describe('zab fuzz --replay', () => {
  const held = JSON.stringify({
    seed: 1,
    voters: 3,
    observers: 0,
    clients: 1,
    commands: [{ kind: 'advance', ms: 100 }],
  })

  it('replays a passing run from an argument or a file', async () => {
    writeFileSync(inside('scenario.json'), held)
    const { steps, durationMs, summary } = JSON.parse((await run(['fuzz', '--replay', held, '--json'])).stdout)
    expect(summary).toContain('LEADS')
    for (const source of [held, inside('scenario.json')]) {
      const { status, stdout } = await run(['fuzz', '--replay', source])
      expect(numbersIn(firstLine(stdout))).toEqual([steps, durationMs])
      expect(unwrap(stdout)).toContain(unwrap(String(summary)))
      expect(status).toBe(0)
    }
  })

  it('prints only the selected section with --mermaid or --summary', async () => {
    expect((await run(['fuzz', '--replay', held, '--mermaid'])).stdout).toMatch(/^sequenceDiagram\n/)
    expect((await run(['fuzz', '--replay', held, '--summary'])).stdout).toMatch(/^ +1\. +\d+ ms /)
  })

  it.each([
    ['zab1.nonsense', ['zab fuzz']],
    ['zab2.nonsense', ['zab2', 'zab1', 'zab fuzz']],
    ['nonsense', ['nonsense', 'zab fuzz']],
    [tmpdir(), [tmpdir()]],
    [fileURLToPath(import.meta.url), [fileURLToPath(import.meta.url), 'zab1.', 'zab fuzz']],
    [JSON.stringify({ ...JSON.parse(held), bug: 'nonsense' }), ['nonsense', 'ZK-335']],
  ])('rejects %s as a usage error', async (source, values) => {
    const { status, stderr } = await run(['fuzz', '--replay', source])
    for (const value of values) expect(stderr).toContain(value)
    expect(status).toBe(2)
  })

  it('warns when the run differs from the recorded one', async () => {
    const changed = JSON.stringify({ ...JSON.parse(held), fingerprint: 1 })
    expect(JSON.parse((await run(['fuzz', '--replay', changed, '--json'])).stdout)).toMatchObject({
      isAnotherRun: true,
    })
    const { token } = JSON.parse((await run(['fuzz', '--replay', held, '--json'])).stdout)
    expect(JSON.parse((await run(['fuzz', '--replay', token, '--json'])).stdout)).toMatchObject({ isAnotherRun: false })
    expect((await run(['fuzz', '--replay', changed])).stdout.length).toBeGreaterThan(
      (await run(['fuzz', '--replay', token])).stdout.length,
    )
  })

  describe('with a file of several schedules', () => {
    const passing = packToken(value(unpackToken(held)))
    const crash = [
      { kind: 'crash', server: 3 },
      { kind: 'advance', ms: 1000 },
    ]
    const failing = JSON.stringify({ ...JSON.parse(held), bug: 'commit-without-quorum', commands: crash })
    const replayFile = (lines: readonly string[], ...options: readonly string[]) => {
      writeFileSync(inside('tokens.txt'), lines.join('\n'))
      return run(['fuzz', '--replay', inside('tokens.txt'), ...options])
    }

    it('replays each, and fails if one fails', async () => {
      const wrapped = [passing.slice(0, 30), passing.slice(30)]
      const lines = ['# regressions', ...wrapped, '', failing, held, passing]
      const { status, stdout } = await replayFile(lines, '--json')
      expect([status, JSON.parse(stdout)]).toMatchObject([
        1,
        [{ line: 2 }, { line: 5, violation: expect.anything() }, { line: 6 }, { line: 7 }],
      ])
      expect((await replayFile([passing, held, passing])).status).toBe(0)
    })

    it('ends a comment at a carriage return', async () => {
      expect((await replayFile([passing, `# why\r${failing}`])).status).toBe(1)
    })

    it.each([
      ['two tokens in one line', `${passing} ${passing}`],
      ['two joined tokens', passing + passing],
      ...['A', 'AA', 'AAA', 'AAAA', ' # why'].map((rest) => [`a token with ${rest} after it`, passing + rest]),
      ['other text', 'see the ticket'],
    ])('runs none if it has %s', async (_, line = '') => {
      const { status, stdout, stderr } = await replayFile([passing, line])
      expect([status, stdout, stderr]).toEqual([2, '', expect.stringContaining('tokens.txt:2')])
    })
  })

  it('reports an unwritable --html path', async () => {
    const { status, stdout, stderr } = await run(['fuzz', '--replay', held, '--html', inside('none/run.html')])
    for (const value of ['--html', inside('none')]) expect(stderr).toContain(value)
    expect([status, stdout]).toEqual([2, ''])
  })

  it('ends its help with an example', async () => {
    expect(lastLine((await run(['fuzz', '--help'])).stdout)).toContain('npm run -s zab -- fuzz ')
  })
})
