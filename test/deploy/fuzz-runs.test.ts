/**
 * Runs the commands of the fuzzing workflow and the Kubernetes Job in a temporary checkout. Each command runs in the
 * shell that GitHub Actions or Kubernetes would use. They need a second build, so the gate runs only fuzz.test.ts.
 *
 * @module-tag full
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import * as t from 'io-ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { FOLDERS } from '../../tools/build/bootstrap.mjs'
import { jsonOf } from '../support/json.js'
import { commandOf, stepsOf } from './files.js'
import { firstLine, numbersIn } from '../support/messages.js'
import { signalWhenHandled } from '../support/signals.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const work = mkdtempSync(path.join(tmpdir(), 'zab-deploy-'))
const checkout = path.join(work, 'checkout')
const read = (name: string): string => readFileSync(path.join(root, name), 'utf8')

const steps = stepsOf(read('deploy/github-actions/zab-fuzz.yml'))
const job = commandOf(read('deploy/kubernetes/zab-fuzz-job.yaml'))

type Environment = Readonly<Record<string, string>>

/**
 * Returns the current environment with the given variables added. Omits NODE_OPTIONS and the GitHub variables of the
 * enclosing CI run.
 */
const environmentWith = (own: Environment): NodeJS.ProcessEnv => {
  const { GITHUB_ACTIONS: _actions, GITHUB_STEP_SUMMARY: _summary, NODE_OPTIONS: _options, ...others } = process.env
  // npm has set INIT_CWD to this project, but the user of the copy works in the copy.
  return { ...others, INIT_CWD: undefined, ...own }
}

/** On a busy machine, one schedule can take long enough for such a line, whatever the budget. */
const PROGRESS_LINES = /^\d+ of \d+ s: .*\n/gm

const run = (command: readonly string[], environment: Environment = {}, cwd = checkout) => {
  const [program = '', ...args] = command
  const { status, stdout, stderr } = spawnSync(program, args, {
    cwd,
    env: environmentWith(environment),
    encoding: 'utf8',
    timeout: 240_000,
  })
  return { status, stdout, stderr: stderr.replace(PROGRESS_LINES, '') }
}

/** Runs a workflow step in GitHub's default shell. */
const step = (script: string, environment: Environment = {}) => run(['bash', '-e', '-c', script], environment)

/** Changes the script so that it fuzzes servers with a known bug. */
const injectBug = (script: string): string => script.replace(' fuzz ', ' fuzz --bug ZK-4643 --shrink 3s ')

/** Returns the seed, shard index and shard count from the first line of output. */
const campaignIn = (text: string): readonly number[] => numbersIn(firstLine(text)).slice(0, 3)

/** The fields of the `--json` failure report that these tests use. */
const report = t.type({
  failure: t.type({
    token: t.string,
    clauses: t.readonlyArray(t.string),
    account: t.type({ fingerprint: t.number, violation: t.type({ clause: t.string }) }),
  }),
})

beforeAll(() => {
  mkdirSync(checkout)
  for (const name of [...FOLDERS, 'docs', 'package.json', 'package-lock.json', 'tsconfig.json'])
    cpSync(path.join(root, name), path.join(checkout, name), { recursive: true })
})

afterAll(() => {
  rmSync(work, { recursive: true })
})

describe('the GitHub Actions workflow', () => {
  const [install, build, fuzz, ...others] = steps
  const environment = { BUDGET: '1s', SEED: '7', SHARD: '2', GITHUB_ACTIONS: 'true' }

  it('has install, build and fuzz steps whose scripts contain no template expressions', () => {
    expect([install, build, others]).toEqual(['npm ci --ignore-scripts', 'npm run -s build', []])
    for (const script of steps) expect(script).not.toContain('${{')
  })

  it('installs from the lock file', () => {
    // An offline dry run needs no registry and leaves the installed packages unchanged.
    const { status, stderr } = step(install ?? '', { npm_config_dry_run: 'true', npm_config_offline: 'true' })
    expect(stderr).not.toContain('npm error')
    expect(status).toBe(0)
    symlinkSync(path.join(root, 'node_modules'), path.join(checkout, 'node_modules'))
  })

  it('builds the project', () => {
    const { status, stderr } = step(build ?? '')
    expect([status, stderr.includes('error')]).toEqual([0, false])
  })

  it('fuzzes its shard and writes the reports', () => {
    const summary = path.join(work, 'held.md')
    const { status, stderr } = step(fuzz ?? '', { ...environment, GITHUB_STEP_SUMMARY: summary })
    expect(campaignIn(stderr)).toEqual([7, 2, 4])
    expect(status).toBe(0)
    expect(readFileSync(path.join(checkout, 'fuzz.xml'), 'utf8')).toContain('failures="0" errors="0"')
    expect(JSON.parse(readFileSync(path.join(checkout, 'fuzz.json'), 'utf8'))).toMatchObject({ outcome: 'held' })
    expect(readFileSync(summary, 'utf8')).toMatch(/^### zab fuzz: held\n/)
  })

  it('reports a violation with a JUnit report, an HTML page and a replay token', () => {
    const summary = path.join(work, 'violated.md')
    const { status, stderr } = step(injectBug(fuzz ?? ''), {
      ...environment,
      BUDGET: '60s',
      GITHUB_STEP_SUMMARY: summary,
    })
    expect(status).toBe(1)
    expect(readFileSync(path.join(checkout, 'fuzz.xml'), 'utf8')).toContain('failures="1" errors="0"')
    expect(readFileSync(summary, 'utf8')).toContain('\n```mermaid\nsequenceDiagram\n')
    const { failure } = jsonOf(report, readFileSync(path.join(checkout, 'fuzz.json'), 'utf8'))
    expect(readFileSync(path.join(checkout, 'fuzz.html'), 'utf8')).toContain(`"token":"${failure.token}"`)
    expect(readFileSync(path.join(checkout, 'fuzz.xml'), 'utf8')).toContain(`type="${failure.clauses[0] ?? ''}"`)
    expect(stderr).toContain(`--replay ${failure.token}`)
    const again = step(`npm run -s zab -- fuzz --replay ${failure.token} --json`)
    expect([again.status, JSON.parse(again.stdout).fingerprint]).toEqual([1, failure.account.fingerprint])
  })
})

describe('the Kubernetes Job', () => {
  const reports = path.join(work, 'fuzz.xml')
  const [shell = '', flag = '', script = ''] = job.map((arg) => arg.replaceAll('/tmp/fuzz.xml', reports))
  const environment = { BUDGET: '1s', SEED: '1', SHARDS: '8', JOB_COMPLETION_INDEX: '7' }

  it('fuzzes the shard that matches its completion index', () => {
    expect([shell, flag]).toEqual(['/bin/sh', '-c'])
    const { status, stdout, stderr } = run([shell, flag, script], environment)
    expect(campaignIn(stdout)).toEqual([1, 8, 8])
    expect([status, stderr]).toEqual([0, ''])
    expect(readFileSync(reports, 'utf8')).toContain('failures="0"')
  })

  it('fails on a violation and prints the replay token last', () => {
    const { status, stdout } = run([shell, flag, injectBug(script)], { ...environment, BUDGET: '60s' })
    expect(status).toBe(1)
    expect(readFileSync(reports, 'utf8')).toContain('failures="1"')
    const token = /npm run -s zab -- fuzz --replay (\S+)\n$/.exec(stdout)?.[1] ?? ''
    expect(run(['node', 'tools/build/bootstrap.mjs', 'zab', 'fuzz', '--replay', token]).status).toBe(1)
  })

  it('reports partial results on SIGTERM', () => {
    // Kubernetes signals only the first process, so the shell must replace itself with the fuzzer.
    expect(script).toMatch(/^exec /)
    const interrupted = { ...environment, BUDGET: '1h', NODE_OPTIONS: signalWhenHandled('SIGTERM') }
    const { status, stdout } = run([shell, flag, script], interrupted)
    expect(status).toBe(4)
    expect(campaignIn(stdout)).toEqual([1, 8, 8])
  })
})

describe('a project that depends on zab', () => {
  const project = path.join(work, 'project')

  beforeAll(() => {
    mkdirSync(path.join(project, 'node_modules', '.bin'), { recursive: true })
    symlinkSync(checkout, path.join(project, 'node_modules', 'zab'))
    // Link the executable in the same way as npm.
    const { bin } = jsonOf(t.type({ bin: t.type({ zab: t.string }) }), read('package.json'))
    run(['chmod', '+x', path.join(checkout, bin.zab)])
    symlinkSync(path.join(checkout, bin.zab), path.join(project, 'node_modules', '.bin', 'zab'))
    writeFileSync(path.join(project, 'package.json'), '{"name":"project","private":true,"type":"module"}')
  })

  it('can run zab fuzz', () => {
    const { status, stdout } = run(['npx', '--no-install', 'zab', 'fuzz', '--cases', '3'], {}, project)
    expect(numbersIn(firstLine(stdout)).slice(0, 4)).toEqual([1, 1, 1, 3])
    expect(status).toBe(0)
  })

  it('can use zab/client', () => {
    const script = `
      import { connect } from 'zab/client'
      console.log(await connect('127.0.0.1:x').catch(({ code, outcome }) => [code, outcome].join()))
    `
    const { status, stdout, stderr } = run(['node', '--input-type=module', '-e', script], {}, project)
    expect([status, stdout, stderr]).toEqual([0, 'BADARGUMENTS,unsent\n', ''])
  })

  it('can use zab/testing', () => {
    const script = `
      import { createEnsemble } from 'zab/testing'
      const ensemble = createEnsemble({ seed: 1 })
      console.log(await ensemble.run(() => ensemble.client().create('/a')), ensemble.verdict().kind)
    `
    const { status, stdout, stderr } = run(['node', '--input-type=module', '-e', script], {}, project)
    expect([status, stdout, stderr]).toEqual([0, '/a Consistent\n', ''])
  })
})
