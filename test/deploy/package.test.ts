/** Checks that the package installs offline, can be imported with its types, and runs. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { checkPackage, createPackageFromTarballData, Package } from '@arethetypeswrong/core'
import { publint } from 'publint'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { sized } from '../support/campaign.js'
import { startStandalone } from '../support/standalone.js'
import { temporaryDirectory } from '../support/ensemble.js'
import type { Files } from '../support/links.js'
import { deadLinks, deadReferences, filesIn, repositoryFiles } from '../support/links.js'
import type { Packed } from '../support/packed.js'
import { installInProject, pack } from '../support/packed.js'
import { freePorts } from '../support/ports.js'
import { ROOT } from '../support/server-process.js'

let packed: Packed = { folder: '', tarball: '' }
let project = ''
let contents: Files
beforeAll(() => {
  packed = pack()
  project = installInProject(packed)
  const root = join(project, 'node_modules/zab')
  const names = readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
  contents = filesIn(root, names)
})
afterAll(() => rmSync(packed.folder, { recursive: true, force: true }))

/**
 * Returns the problems in the package's type declarations. Ignores the CommonJS resolution modes, because the package
 * contains only ES modules.
 */
const typeProblems = async (found: Package): Promise<readonly string[]> => {
  const result = await checkPackage(found)
  if (result.types === false) return ['the package has no type declarations']
  return result.problems.flatMap((problem) =>
    'resolutionKind' in problem && ['node10', 'node16-cjs'].includes(problem.resolutionKind)
      ? []
      : [JSON.stringify(problem)],
  )
}

describe('the package', () => {
  it('passes publint', async () => {
    const tarball = readFileSync(packed.tarball)
    const { messages } = await publint({ pack: { tarball: Uint8Array.from(tarball).buffer }, strict: true })
    expect(messages).toEqual([])
  })

  it('has valid type declarations for every entry point', async () => {
    const found = createPackageFromTarballData(readFileSync(packed.tarball))
    expect(await typeProblems(found)).toEqual([])
    const kept = found.listFiles().filter((name) => /(\/zab\/package\.json|bundle\/client\.js)$/.test(name))
    const files = Object.fromEntries(kept.map((name) => [name, found.readFile(name)]))
    expect(await typeProblems(new Package(files, found.packageName, found.packageVersion))).not.toEqual([])
  })

  it('includes all of docs and deploy, but no sources or tests', () => {
    const isForUsers = (name: string): boolean => /^(?:docs|deploy)\//.test(name)
    expect(contents.names).toEqual(expect.arrayContaining(repositoryFiles().names.filter(isForUsers)))
    const others = contents.names.filter((name) => !isForUsers(name) && !/^dist\/bundle\/|\.md$/.test(name))
    expect(others.toSorted()).toEqual(['LICENSE', 'package.json'])
  })

  it('includes every page and section that a message or a deployment file names', () => {
    const sources = contents.names.filter((name) => /^deploy\/|^dist\/bundle\/[^/]+\.js$/.test(name))
    expect(deadReferences(contents, sources)).toEqual([])
  })

  it('includes every page and picture that its pages link to, except for those of the tests and tools', () => {
    const isNeeded = (link: string): boolean => /\.(?:md|svg|png)(?:#|$)/.test(link) && !/\b(?:test|tools)\//.test(link)
    expect(deadLinks(contents).filter(isNeeded)).toEqual([])
  })

  // npm does not apply .gitignore to the folders in `files`, so package.json must exclude build products itself.
  it('includes no file that git ignores, except for the bundle', () => {
    const known = new Set(repositoryFiles().names)
    expect(contents.names.filter((name) => !known.has(name) && !name.startsWith('dist/bundle/'))).toEqual([])
  })

  it('includes the licenses of the packages in its bundle', () => {
    const licenses = contents.read('dist/bundle/LICENSES.txt')
    for (const name of ['fp-ts', 'asn1js', '@peculiar/x509', 'marked', 'preact'])
      expect(licenses).toContain(`== ${name} `)
  })

  it('includes the declarations of fp-ts, but no copy of those of fast-check', () => {
    const files = contents.names
    expect(files.filter((name) => name.includes('/fp-ts/'))).not.toEqual([])
    expect(files.filter((name) => /fast-check.*\.d\.[cm]?ts$/.test(name))).toEqual([])
  })

  it('prints its version', () => {
    const { stdout } = spawnSync(join(project, 'node_modules/.bin/zab'), ['--version'], { encoding: 'utf8' })
    expect(stdout).toBe(`${manifest.version}\n`)
  })
})

const ENTRY_POINTS = Object.keys(manifest.exports)
  .filter((path) => path !== './package.json')
  .map((path) => `zab${path.slice(1)}`)

const EXAMPLES = readdirSync(join(ROOT, 'docs/examples')).filter((name) => name.endsWith('.ts'))

const node = (...args: readonly string[]) =>
  spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8', timeout: 120_000 })

/** Compiles files of the project in place, and checks every declaration file that they import. */
const compile = (files: readonly string[], options: object) => {
  const compilerOptions = { strict: true, skipLibCheck: false, module: 'nodenext', target: 'es2022', ...options }
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }))
  const { status, stdout } = node(join(ROOT, 'node_modules/@typescript/native/bin/tsc'), '-p', '.')
  return { status, stdout }
}

const COMPILED = { status: 0, stdout: '' }

const compileWithoutNodeTypes = (source: string) => {
  writeFileSync(join(project, 'program.ts'), source)
  return compile(['program.ts'], { types: [] })
}

const reexport = (entryPoints: readonly string[]): string =>
  entryPoints.map((name, index) => `export * as entry${index} from '${name}'\n`).join('')

describe('a project with only the package installed', () => {
  it.each(ENTRY_POINTS)('imports %s at run time', (name) => {
    const { status, stdout, stderr } = node('-e', `import('${name}').then((all) => console.log(...Object.keys(all)))`)
    expect(status, stderr).toBe(0)
    expect(stdout.trim()).not.toBe('')
  })

  it('type-checks every entry point without the optional peers and @types/node', () => {
    const source = `${reexport(ENTRY_POINTS)}
import { connect } from 'zab/client'
export const path: Promise<string> = connect('127.0.0.1').then((client) => client.create('/a'))
// @ts-expect-error a path must be a string
export const wrong = connect('127.0.0.1').then((client) => client.create(1))
`
    expect(compileWithoutNodeTypes(source)).toEqual(COMPILED)
  })
})

describe('a project that also has fast-check, @types/node and tsx', () => {
  const links = ['node_modules/fast-check', 'node_modules/@types/node', 'node_modules/tsx']
  beforeAll(() => {
    mkdirSync(join(project, 'node_modules/@types'), { recursive: true })
    for (const link of links) symlinkSync(join(ROOT, link), join(project, link))
    cpSync(join(project, 'node_modules/zab/docs/examples'), project, { recursive: true })
    writeFileSync(join(project, 'entries.ts'), reexport(ENTRY_POINTS))
    expect(compile(['entries.ts', ...EXAMPLES], { types: ['node'], lib: ['es2022'] })).toEqual(COMPILED)
  })
  afterAll(() => {
    for (const link of links) rmSync(join(project, link))
  })

  const expectExitCode = (expected: number, example: string, ...args: readonly string[]): void => {
    const { status, stderr } = node(example.replace(/\.ts$/, '.js'), ...args)
    expect(status, stderr).toBe(expected)
  }

  it("gives the arbitraries the types of the project's fast-check", () => {
    const source = `import * as fc from 'fast-check'
import { arbitraries, type Scenario } from 'zab/testing'
export const scenario: fc.Arbitrary<Scenario> = arbitraries(fc).scenario()
// @ts-expect-error a scenario is not a number
export const wrong: fc.Arbitrary<number> = arbitraries(fc).scenario()
`
    expect(compileWithoutNodeTypes(source)).toEqual(COMPILED)
  })

  it.each(EXAMPLES.filter((name) => name !== 'client.ts' && name !== 'core.ts'))('runs the example %s', (name) =>
    expectExitCode(0, name),
  )

  it('fuzzes a copy of the example core.ts with the commands of its page', () => {
    const [, commands = ''] = /^(cp .*\nnpx zab fuzz .*)$/m.exec(contents.read('docs/examples/README.md')) ?? []
    expect(contents.read('docs/examples/core.ts')).toContain(commands.replaceAll('\n', '\n//     '))
    const script = `${commands} --cases ${sized(2, 50)} --json`
    const { status, stdout, stderr } = spawnSync('sh', ['-ec', script], { cwd: project, encoding: 'utf8' })
    expect(status, stderr).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({ outcome: 'held' })
  })

  it('runs the example client.ts twice against one server', async () => {
    const server = await startStandalone('zab', temporaryDirectory())
    try {
      expectExitCode(0, 'client.ts', server.address)
      expectExitCode(0, 'client.ts', server.address)
    } finally {
      await server.kill()
    }
  })

  it('the example client.ts exits with 2 if no server is listening', async () => {
    const [port = 0] = await freePorts(1)
    expectExitCode(2, 'client.ts', `127.0.0.1:${port}`)
  })
})
