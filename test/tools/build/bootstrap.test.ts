/** Tests that the npm scripts install packages and build only when necessary. */
import { spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import manifest from '../../../package.json' with { type: 'json' }

interface LockFile {
  readonly packages: Readonly<Record<string, Readonly<Record<string, unknown>>>>
}

interface Bootstrap {
  readonly isSupported: (version: string) => boolean
  readonly missingPackages: (lockFile: LockFile, installed: LockFile) => readonly string[]
  readonly sourceDigest: (root: string) => string
  readonly installReason: (root: string) => string | undefined
  readonly install: (root: string) => void
  readonly buildReason: (root: string) => string | undefined
  readonly withLock: <A>(file: string, work: () => A) => A
  readonly removeOrphans: (root: string, dist: string) => void
}

const script = fileURLToPath(new URL('../../../tools/build/bootstrap.mjs', import.meta.url))

// The script is plain JavaScript so that it runs before installation. Its types are declared above.
const bootstrap = (await import(script)) as Bootstrap

let root: string

const write = (name: string, text: string): void => {
  mkdirSync(path.dirname(path.join(root, name)), { recursive: true })
  writeFileSync(path.join(root, name), text)
}

beforeEach(() => {
  root = mkdtempSync(path.join(tmpdir(), 'zab-bootstrap-'))
})

afterEach(() => rmSync(root, { recursive: true, force: true }))

describe('package installation', () => {
  const lock = { packages: { '': {}, 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '2.0.0' } } }

  it('installation is required when packages are missing or have the wrong version', () => {
    write('package-lock.json', JSON.stringify(lock))
    expect(bootstrap.installReason(root)).toContain('node_modules')
    write('node_modules/.package-lock.json', JSON.stringify({ packages: { 'node_modules/a': { version: '1.0.1' } } }))
    expect(bootstrap.installReason(root)).toMatch(/\b2\b/)
    write('node_modules/.package-lock.json', JSON.stringify(lock))
    expect(bootstrap.installReason(root)).toBeUndefined()
  })

  it('ignores missing optional and extraneous packages', () => {
    const withOptional = {
      packages: {
        ...lock.packages,
        'node_modules/b/node_modules/@x/darwin': { version: '1.0.0', optional: true },
        'node_modules/c': { version: '1.0.0', extraneous: true },
      },
    }
    expect(bootstrap.missingPackages(withOptional, lock)).toEqual([])
    expect(bootstrap.missingPackages(withOptional, { packages: {} })).toEqual(['a', 'b'])
  })
})

describe('a checkout with real npm', { tags: 'gate' }, () => {
  // The checkout has this project's scripts, but no compiler, so a build would fail.
  beforeEach(() => {
    const dependencies = { optionalDependencies: { tool: 'file:tool' } }
    const tool = { name: 'tool', version: '1.0.0' }
    const packages = { '': dependencies, tool, 'node_modules/tool': { resolved: 'tool', link: true } }
    write('package.json', JSON.stringify({ scripts: manifest.scripts, ...dependencies }))
    write('package-lock.json', JSON.stringify({ lockfileVersion: 3, packages }))
    write('tool/package.json', JSON.stringify(tool))
    write('tools/build/bootstrap.mjs', readFileSync(script, 'utf8'))
    vi.stubEnv('npm_config_offline', 'true')
    onTestFinished(() => void vi.unstubAllEnvs())
  })

  it.each(['ci', 'install'])('does not build during npm %s', (command) => {
    const { status, stderr } = spawnSync('npm', [command, '--no-audit'], { cwd: root, encoding: 'utf8' })
    expect(status, stderr).toBe(0)
    expect(['node_modules/tool', 'dist'].map((name) => existsSync(path.join(root, name)))).toEqual([true, false])
  })

  it('installs its packages with the cache of the outer npm command, but without its other options', () => {
    const options = { global: 'true', location: 'global', dry_run: 'true', omit: 'optional', allow_scripts: 'zab' }
    for (const [name, value] of Object.entries({ ...options, cache: path.join(root, 'cache') }))
      vi.stubEnv(`npm_config_${name}`, value)
    bootstrap.install(root)
    expect(['node_modules/tool', 'cache'].map((name) => existsSync(path.join(root, name)))).toEqual([true, true])
  })
})

describe('the build', () => {
  it('is stale after a source file is added, changed or deleted', () => {
    write('src/a.ts', 'a')
    const seen = new Set([bootstrap.sourceDigest(root)])
    expect(bootstrap.buildReason(root)).toBeDefined()
    write('dist/.stamp', bootstrap.sourceDigest(root))
    expect(bootstrap.buildReason(root)).toBeUndefined()
    write('src/b.ts', 'b')
    expect(bootstrap.buildReason(root)).toBeDefined()
    seen.add(bootstrap.sourceDigest(root))
    utimesSync(path.join(root, 'src/b.ts'), 1, 1)
    seen.add(bootstrap.sourceDigest(root))
    rmSync(path.join(root, 'src/a.ts'))
    seen.add(bootstrap.sourceDigest(root))
    expect(seen.size).toBe(4)
  })

  it('needs no file from .ci, which only the lint task reads', () => {
    const folder = path.dirname(script)
    const texts = readdirSync(folder).map((name) => readFileSync(path.join(folder, name), 'utf8'))
    expect(texts.join('\n').match(/\.ci\b[\w./-]*/g)).toEqual(['.ci/imports.mjs'])
  })

  it('removes compiled files whose source was deleted', () => {
    write('src/a.ts', '')
    for (const name of ['a.js', 'b.js']) write(`dist/src/${name}`, '')
    bootstrap.removeOrphans(root, path.join(root, 'dist'))
    expect(readdirSync(path.join(root, 'dist/src'))).toEqual(['a.js'])
  })

  it('holds an exclusive lock and removes stale locks', { tags: 'gate' }, () => {
    const file = path.join(root, 'dist/.lock')
    const dead = spawnSync(process.execPath, ['-e', '']).pid
    for (const stale of [String(dead), 'nonsense', '']) {
      write('dist/.lock', stale)
      expect(bootstrap.withLock(file, () => existsSync(file))).toBe(true)
      expect(readdirSync(path.join(root, 'dist'))).toEqual([])
    }
    // Three processes increment a counter non-atomically. The total is correct only if the lock is exclusive.
    write('count', '0')
    const add = `
      import { readFileSync, writeFileSync } from 'node:fs'
      import { spawn } from 'node:child_process'
      const { withLock } = await import(${JSON.stringify(script)})
      if (process.argv[1] === 'child') for (let i = 0; i < 5; i += 1) withLock('dist/.lock', () => {
        const count = Number(readFileSync('count', 'utf8'))
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2)
        writeFileSync('count', String(count + 1))
      })
      else for (let i = 0; i < 3; i += 1)
        spawn(process.execPath, [...process.execArgv, 'child'], { stdio: 'inherit' })`
    spawnSync(process.execPath, ['--input-type=module', '-e', add], { cwd: root })
    expect(readFileSync(path.join(root, 'count'), 'utf8')).toBe('15')
  })
})

describe('bootstrap.mjs', () => {
  it.each([
    ['npm scripts', script, 'build'],
    ['zab', 'dist/bundle/main.js', '--version'],
  ])('%s refuse an older Node', (_name, ...command) => {
    const older = 'data:text/javascript,Object.defineProperty(process.versions,"node",{value:"24.21.0"})'
    const { status, stderr, stdout } = spawnSync(process.execPath, ['--import', older, ...command], {
      encoding: 'utf8',
    })
    expect([status, stdout]).toEqual([2, ''])
    expect(stderr).toContain('24.21.0')
  })

  it('lists the valid tasks on stderr for an unknown task', () => {
    const { status, stderr, stdout } = spawnSync(process.execPath, [script, 'toString'], { encoding: 'utf8' })
    for (const name of ['toString', 'start', 'test:all']) expect(stderr).toContain(name)
    expect([status, stdout]).toEqual([2, ''])
  })
})
