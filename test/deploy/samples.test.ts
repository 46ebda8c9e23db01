/** Compiles the TypeScript samples of the docs against the packed package, and runs the tutorial of docs/testing.md. */
import type { SpawnSyncReturns } from 'node:child_process'
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as t from 'io-ts'
import ts from 'typescript'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { STRAY_ERRORS } from '../simulation/testing/uncaught-cases.js'
import { inFullRun, sampled, sized } from '../support/campaign.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { jsonOf } from '../support/json.js'
import type { Packed } from '../support/packed.js'
import { installInProject, npm, pack } from '../support/packed.js'
import type { Sample } from '../support/samples.js'
import { samplesIn } from '../support/samples.js'
import { ROOT } from '../support/server-process.js'
import { startStandalone } from '../support/standalone.js'

/** Only this file needs these packages, so they are not in the lockfile. */
const PACKAGES = [
  'jest@30.5.2',
  '@babel/plugin-transform-modules-commonjs@7.29.17',
  '@types/node-zookeeper-client@1.1.0',
]

let packed: Packed = { folder: '', tarball: '' }
let project = ''
beforeAll(() => {
  packed = pack()
  project = installInProject(packed)
  // The project finds them in its parent directory.
  npm(['install', '--ignore-scripts', '--no-audit', '--prefer-offline', '--prefix', packed.folder, ...PACKAGES])
  mkdirSync(join(project, 'node_modules/@types'))
  for (const name of ['fast-check', 'node-zookeeper-client', 'vitest', '@types/node'])
    symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name))
})
afterAll(() => rmSync(packed.folder, { recursive: true, force: true }))

const save = (path: string, content: string): void => {
  mkdirSync(dirname(join(project, path)), { recursive: true })
  writeFileSync(join(project, path), content)
}

const runNode = (...args: readonly string[]) =>
  spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8', timeout: 280_000 })

const runTool = (script: string, ...args: readonly string[]) => runNode(join(ROOT, 'node_modules', script), ...args)

/** The two ways to use Jest that docs/testing.md describes. */
const JEST = [
  { name: 'jest-esm', type: 'module', flags: ['--experimental-vm-modules'], config: { transform: {} } },
  {
    name: 'jest-commonjs',
    type: 'commonjs',
    flags: [],
    config: {
      transform: { '\\.js$': ['babel-jest', { plugins: ['@babel/plugin-transform-modules-commonjs'] }] },
      transformIgnorePatterns: ['/node_modules/(?!(zab|fast-check)/)'],
    },
  },
]

/** Runs Jest in the directory with the given name. */
const runJest = ({ name, type, flags, config }: (typeof JEST)[number], ...args: readonly string[]) => {
  const jest = { ...config, cacheDirectory: join(packed.folder, 'jest'), testTimeout: 120_000 }
  save(`${name}/package.json`, JSON.stringify({ type, jest }))
  return runNode(
    ...flags,
    '../node_modules/jest/bin/jest.js',
    '--config',
    `${name}/package.json`,
    '--runInBand',
    ...args,
  )
}

/** The README's other sample is an excerpt of the core, which test/docs/pages.test.ts checks. */
const isProgram = ({ code }: Sample): boolean => code.startsWith('import')

const compile = (directory: string) => {
  const compilerOptions = { strict: true, noEmit: true, module: 'nodenext', target: 'es2022', types: ['node'] }
  save(`${directory}/tsconfig.json`, JSON.stringify({ compilerOptions }))
  return runTool('@typescript/native/bin/tsc', '-p', directory)
}

describe('the TypeScript samples', () => {
  it('compile under --strict', () => {
    const docs = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
    const setup = samplesIn('docs/client.md', 'js').find(({ code }) => code.includes('const hosts'))?.code
    for (const page of ['README.md', ...docs.filter((name) => name.endsWith('.md')).map((name) => `docs/${name}`)]) {
      const prelude = page === 'docs/client.md' ? `import { expect } from 'vitest'\n${setup}` : ''
      const samples = samplesIn(page, '(?:ts|typescript)').filter((sample) => page !== 'README.md' || isProgram(sample))
      for (const [index, { file, code }] of samples.entries()) {
        save(`samples/${page}/${index}.ts`, prelude + code)
        // Other samples import this one by its name.
        if (file !== undefined) save(`samples/${page}/${file}`, prelude + code)
      }
    }
    // The other sample on this page is an excerpt of the model.
    const program = samplesIn('model/README.md', 'ts').find(({ code }) => code.includes("'zab/model'"))
    save('samples/model.ts', program?.code ?? expect.unreachable())
    expect(readdirSync(join(project, 'samples/docs'))).toEqual(expect.arrayContaining(['client.md', 'testing.md']))
    expect(compile('samples')).toMatchObject({ status: 0, stdout: '' })
  })

  it('do not compile with a misspelled field of a generated scenario', () => {
    for (const { file, code } of samplesIn('docs/testing.md', 'ts'))
      save(`wrong/${file}`, code.replace('{ seed, faults }', '{ seed, fautls: faults }'))
    expect(compile('wrong').stdout).toMatch(/lock\.test\.ts.* TS2339: .*'fautls'/)
  })
})

describe('the test in the README', () => {
  const program = samplesIn('README.md', 'ts').find(isProgram)?.code ?? expect.unreachable()
  const report = samplesIn('README.md', 'text').find(({ code }) => code.includes('FAULT'))?.code ?? expect.unreachable()
  const linesOf = (text: string): readonly string[] => text.match(/\S.*/g) ?? []

  it('fails with the report that the README shows', () => {
    save('readme.js', program)
    const { stderr } = runNode('readme.js')
    const shown = linesOf(stderr).filter((line) => linesOf(report).includes(line))
    expect(shown, stderr).toEqual(linesOf(report))
  })
})

describe('the tutorial of docs/testing.md', () => {
  const samples = samplesIn('docs/testing.md', 'ts')
  const versionsOf = (name: string) => samples.filter(({ file }) => file === name).map(({ code }) => code)
  const [obviousJoin = '', correctJoin = ''] = versionsOf('join.ts')
  const [lock = ''] = versionsOf('lock.ts')
  const [obviousElection = ''] = versionsOf('election.ts')

  const outcome = t.type({ status: t.string, failureMessages: t.array(t.string) })
  const results = t.type({ testResults: t.array(t.type({ assertionResults: t.array(outcome) })) })

  /** Saves the final version of each file, applies the replacements, and returns the outcomes of one test file. */
  const run = (test: string, replacements: Readonly<Record<string, string>> = {}) => {
    for (const { file = '', code } of samples) save(`tutorial/${file}`, replacements[file] ?? code)
    // Vitest's JSON omits the cause of an error, which holds the report. Shrinking would take most of the time.
    save(
      'setup.js',
      `import * as fc from 'fast-check'
fc.configureGlobal({ seed: 1, endOnFailure: true })
fc.installGlobalPlugin(fc.defaultReporter({ includeErrorInReport: true }))`,
    )
    save('tutorial.config.js', "export default { test: { setupFiles: 'setup.js', testTimeout: 60_000 } }")
    rmSync(join(project, 'results.json'), { force: true })
    const options = ['--config=tutorial.config.js', '--reporter=json', '--outputFile=results.json']
    runTool('vitest/vitest.mjs', 'run', ...options, `tutorial/${test}`)
    const { testResults } = jsonOf(results, readFileSync(join(project, 'results.json'), 'utf8'))
    return testResults.flatMap(({ assertionResults }) => assertionResults)
  }

  const failure = ({ source }: RegExp) => [
    { status: 'failed', failureMessages: [expect.stringMatching(`^(?![^]*NOT REPEATABLE)[^]*${source}`)] },
  ]

  it('fails with the obvious join.ts, and reports the create that took effect', () => {
    expect(run('lock.test.ts', { 'join.ts': obviousJoin })).toMatchObject(
      failure(/FAULT (?:loseResponse|delayRequest)[^]*TOOK EFFECT: \/lock\/n-/),
    )
  })

  it('fails with delayRequest if the correct join.ts omits its sync', { tags: 'full' }, () => {
    expect(run('lock.test.ts', { 'join.ts': correctJoin.replace(/^.*client\.sync\(.*\n/m, '') })).toMatchObject(
      failure(/FAULT delayRequest[^]*TOOK EFFECT: \/lock\/n-/),
    )
  })

  it('fails if lock.ts does not list the children again after the previous node is deleted', () => {
    const hasty = lock
      .replace('await new Promise(', 'const event = await new Promise<{ type?: string }>(')
      .replace('    } catch', "      if (event === undefined || event.type === 'NodeDeleted') return own\n$&")
    expect(run('lock.test.ts', { 'lock.ts': hasty })).toMatchObject(
      failure(/expected \[ 'n-[^]*FAULT (?:expireSession|cut|isolate)/),
    )
  })

  it('fails if lock.ts waits for a node that is already gone', { tags: 'full' }, () => {
    const waiting = lock.replace('stat ?? wake(stat)', 'stat')
    expect(run('lock.test.ts', { 'lock.ts': waiting })).toMatchObject(failure(/watches \/lock\/n-/))
  })

  it('fails with the obvious election.ts, because leaders overlap', () => {
    expect(run('election.test.ts', { 'election.ts': obviousElection })).toMatchObject(
      failure(/expected \[ 'n-[^]*FAULT (?:expireSession|cut|isolate|crashEnsemble)/),
    )
  })

  it('fails with an isolated follower if election.ts trusts the state of its connection', { tags: 'full' }, () => {
    const trusting = obviousElection.replace('count < 10', "count < 10 && client.state === 'connected'")
    expect(run('election.test.ts', { 'election.ts': trusting })).toMatchObject(
      failure(/expected \[ 'n-[^]*FAULT isolate(?:Holder|Follower)/),
    )
  })

  it('passes with the correct election.ts if the outages outlast the request timeout', { tags: 'full' }, () => {
    const [test = ''] = versionsOf('election.test.ts')
    const longSessions = test.replace('createEnsemble({ seed', '$&, sessionTimeoutMs: 40_000')
    expect(longSessions).not.toBe(test)
    expect(run('election.test.ts', { 'election.test.ts': longSessions })).toMatchObject([{ status: 'passed' }])
  })

  it("fails if a holder ignores its lock's signal", () => {
    const [test = ''] = versionsOf('holder.test.ts')
    expect(run('holder.test.ts', { 'holder.test.ts': test.replace(' && !lock.signal.aborted', '') })).toMatchObject(
      failure(/greater than or equal[^]*FAULT (?:expireSession|cut|isolate|crashEnsemble)/),
    )
  })

  it('fails with a pause if the store ignores the fencing token', { tags: 'full' }, () => {
    const [test = ''] = versionsOf('fencing.test.ts')
    expect(run('fencing.test.ts', { 'fencing.test.ts': test.replace(/if \(stored.*token\)\) /, '') })).toMatchObject(
      failure(/FAULT pauseProcess/),
    )
  })

  it.each([
    'lock.test.ts',
    ...inFullRun('election.test.ts', 'holder.test.ts', 'fencing.test.ts', 'counter.test.ts'),
    'library.test.ts',
    'listen.test.ts',
  ])('passes %s with the correct files', (test) => {
    expect(run(test)).toMatchObject([{ status: 'passed', failureMessages: [] }])
  })
})

describe('the samples of docs/testing.md under other test runners', () => {
  const ESCAPE = `import { expect, test } from 'vitest'
import { createEnsemble } from 'zab/testing'
const copied = setTimeout
test('names an escaped timer', async () => {
  const run = createEnsemble().run(() => new Promise(() => copied(() => undefined)), 1000)
  await expect(run).rejects.toThrow(/real timer .*escape.test.js:5/)
})`
  // A later version of a file replaces the earlier one.
  const files = new Map(samplesIn('docs/testing.md', 'ts').map(({ file = '', code }) => [file, code]))
  const testCount = [...files.keys(), 'escape.test.js'].filter((file) => file.includes('.test.')).length

  /** Saves the samples as JavaScript, with another import of `expect` and `test`, and with few scenarios. */
  const saveSamples = (directory: string, imports: string): void => {
    const adapt = (code: string): string =>
      code
        .replace("import { expect, test } from 'vitest'", imports)
        .replace("from 'fast-check'", '$&; fc.configureGlobal({ seed: 1, numRuns: 3 })')
    for (const [file, code] of files)
      save(`${directory}/${file.replace(/ts$/, 'js')}`, ts.transpile(adapt(code), { target: ts.ScriptTarget.ES2022 }))
    save(`${directory}/escape.test.js`, adapt(ESCAPE))
  }

  it('pass under node:test', () => {
    saveSamples('node', "import { test } from 'node:test'; import { expect } from 'expect'")
    const tests = readdirSync(join(project, 'node')).flatMap((file) => (file.includes('.test.') ? `node/${file}` : []))
    const { stdout } = runNode('--test', '--test-reporter=tap', ...tests)
    expect(stdout).toContain(`# pass ${testCount}\n# fail 0\n`)
  })

  it.each(JEST)('pass under $name', { tags: 'full' }, (runner) => {
    saveSamples(runner.name, "import { expect, test } from '@jest/globals'")
    const { stdout, stderr } = runJest(runner, '--json')
    expect(JSON.parse(stdout), stderr).toMatchObject({ success: true, numPassedTests: testCount })
  })
})

it.each(sized(JEST.slice(0, 1), JEST))('zab/client ignores the fake timers of $name', async (jest) => {
  const server = await startStandalone('zab', temporaryDirectory(), ['minSessionTimeout=3000'])
  onTestFinished(() => server.kill())
  const source = readFileSync(join(ROOT, 'test/client/node/fake-timers-cases.ts'), 'utf8')
  const load = jest.type === 'module' ? 'import' : 'require'
  const file = `${jest.name}/fake-timers.test.js`
  save(
    file,
    `import { jest as runner, test } from '@jest/globals'
import * as testing from 'zab/testing'
${ts.transpile(source, { target: ts.ScriptTarget.ES2022 })}
const loaders = { importClient: () => ${load}('zab/client'), importTesting: () => ${load}('zab/testing') }
registerFakeTimerCases({ test, runner, testing, ...loaders, port: () => ${server.clientPort} })`,
  )
  const { stdout, stderr } = runJest(jest, '--json', file)
  rmSync(join(project, file))
  expect(JSON.parse(stdout), stderr).toMatchObject({ success: true, numPassedTests: 6 })
})

it('zab/client fails instead of hanging while node:test hides the real timers from it', () => {
  save(
    'mocked-timers.js',
    `import { mock } from 'node:test'
mock.timers.enable()
const { connect } = await import('zab/client')
const attempt = () => connect('127.0.0.1:1', { connectTimeoutMs: 1 }).catch((error) => error.code ?? error.name)
const mocked = await attempt()
mock.timers.reset()
console.log(mocked, await attempt())`,
  )
  expect(runNode('mocked-timers.js').stdout.trim()).toBe('Error CONNECTIONLOSS')
})

describe('errors that no code handles', () => {
  const source = readFileSync(join(ROOT, 'test/simulation/testing/uncaught-cases.ts'), 'utf8')

  interface Runner {
    readonly name: string
    /** The code that defines `test`. */
    readonly prelude: string
    readonly run: (file: string) => SpawnSyncReturns<string>
  }

  const runners: readonly Runner[] = [
    {
      name: 'script',
      prelude: 'let last = Promise.resolve(); const test = (_, body) => (last = last.then(body))',
      run: (file) => runNode(file),
    },
    { name: 'node-test', prelude: "import { test } from 'node:test'", run: (file) => runNode('--test', file) },
    ...inFullRun<Runner>({
      name: 'vitest',
      prelude: "import { test } from 'vitest'",
      run: (file) => runTool('vitest/vitest.mjs', 'run', '--testTimeout=120000', file),
    }),
    ...sized(JEST.slice(0, 1), JEST).map((jest) => ({
      name: jest.name,
      prelude: "import { test } from '@jest/globals'",
      run: (file: string) => runJest(jest, file),
    })),
  ]

  describe.each(runners)('under $name', ({ name, prelude, run }) => {
    /** Runs a test file with this body, and returns the exit code and all output. */
    const outcomeOf = (body: string) => {
      const imports = "import * as testing from 'zab/testing'\nimport * as cases from './cases.js'"
      const file = `${name}/uncaught.test.js`
      save(`${name}/cases.js`, ts.transpile(source, { target: ts.ScriptTarget.ES2022 }))
      save(file, [imports, prelude, body].join('\n'))
      const { status, stdout, stderr } = run(file)
      rmSync(join(project, file))
      return { status, output: stdout + stderr }
    }

    it('fail only their own run', () => {
      const last = "test('last', async () => console.log('last-' + 'test'))"
      const { status, output } = outcomeOf(`cases.registerCaught(test, testing)\n${last}`)
      expect(status, output).toBe(0)
      expect(output).toContain('last-test')
      expect(output).not.toContain('PromiseRejectionHandledWarning')
    })

    const strays = Object.keys(STRAY_ERRORS)
    it.each(name === 'script' ? sampled(2, strays) : strays.slice(0, 1))('fail the process: %s', (stray) => {
      const body = `test('program', () => cases.STRAY_ERRORS['${stray}'](testing, 'stray-' + 'error'))`
      expect(outcomeOf(body)).toMatchObject({ status: 1, output: expect.stringContaining('stray-error') })
    })
  })
})
