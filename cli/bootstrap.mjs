/**
 * What stands behind `npm start`, `npm test` and the other scripts: plain Node, no dependency. It makes the checkout
 * ready (packages, then `dist/`), only as far as it is not, and then runs the task. All that it says goes to stderr.
 *
 *   node cli/bootstrap.mjs <task> [argument…]
 */
import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const STAMP = '.stamp'
const LOCK = '.lock'
const LOCK_WAIT_MS = 600_000
const LOCK_POLL_MS = 100
const COMPILED_CODE_MS = 30_000

/** What goes into dist/, and what decides how it is built. */
const FOLDERS = ['src', 'spec', 'model', 'proofs', 'oracle', 'cli']
const BUILDERS = [
  'tsconfig.json',
  '.ci/tsconfig.build.json',
  '.ci/explainer.mjs',
  '.ci/rolldown.config.js',
  '.ci/compiled-code.mjs',
  'package-lock.json',
]
const SOURCES = [...FOLDERS, ...BUILDERS]

const EXIT_VIOLATED = 1
const EXIT_USAGE = 2

// --- what is missing

/** Matches `engines` in package.json. The server needs `require` to load ES modules. */
export const isSupported = (version) => {
  const [major, minor] = version.replace(/^v/, '').split('.').map(Number)
  return (major === 20 && minor >= 19) || (major === 22 && minor >= 13) || major >= 24
}

/**
 * Packages of the lock file that are absent, or there in another version. `installed` is npm's own record,
 * node_modules/.package-lock.json. Optional packages may be absent, most are for other platforms; npm never installs
 * what a lock file calls extraneous.
 */
export const missingPackages = (lockFile, installed) =>
  Object.entries(lockFile.packages)
    .filter(([where, wanted]) => {
      if (where === '' || wanted.extraneous === true) return false
      const found = installed.packages[where]
      const dispensable = wanted.optional === true || wanted.devOptional === true
      return found === undefined ? !dispensable : found.version !== wanted.version
    })
    .map(([where]) => where.replace(/^.*node_modules\//, ''))

/** A digest of names, sizes and times of all that goes into the build: another digest, another build. */
export const sourceDigest = (root) => {
  const hash = createHash('sha256')
  const add = (name) => {
    const file = path.join(root, name)
    const stat = statSync(file, { throwIfNoEntry: false })
    if (stat?.isDirectory()) {
      for (const child of readdirSync(file).sort()) add(`${name}/${child}`)
    } else if (stat !== undefined && /\.(tsx?|m?js|json|css|html|md|txt)$/.test(name))
      hash.update(`${name}\0${stat.size}\0${stat.mtimeMs}\n`)
  }
  SOURCES.forEach(add)
  return hash.digest('hex')
}

/** Why packages must be installed; undefined when they need not be. */
export const installReason = (root) => {
  const installed = readJson(path.join(root, 'node_modules', '.package-lock.json'))
  if (installed === undefined) return 'node_modules is missing'
  const missing = missingPackages(readJson(path.join(root, 'package-lock.json')) ?? { packages: {} }, installed)
  if (missing.length === 0) return undefined
  return `node_modules differs from package-lock.json in ${missing.length} packages, such as ${missing[0]}`
}

/** Why dist/ must be built; undefined when it need not be. */
export const buildReason = (root) => {
  const stamp = readText(path.join(root, 'dist', STAMP))
  if (stamp === undefined) return 'there is no build'
  return stamp === sourceDigest(root) ? undefined : 'the sources have changed'
}

// --- one at a time

/**
 * Runs `work` while holding a lock file that names our process. Waits for another process that holds it; the lock of
 * a process that is no more is taken away.
 */
export const withLock = (file, work) => {
  mkdirSync(path.dirname(file), { recursive: true })
  const deadline = Date.now() + LOCK_WAIT_MS
  for (let said = false; !tryLock(file); ) {
    const holder = readText(file)
    if (holder !== undefined && !isAlive(Number(holder))) breakLock(file, holder)
    else if (Date.now() > deadline) throw new Error(`${file} is held by process ${holder}; end it or remove the file`)
    else {
      if (!said) say(`waiting for process ${holder ?? '?'}, which is preparing this checkout`)
      said = true
      pause(LOCK_POLL_MS)
    }
  }
  try {
    return work()
  } finally {
    rmSync(file, { force: true })
  }
}

/** Written elsewhere, then linked: the lock appears with its content, so nobody ever reads half a number. */
const tryLock = (file) => {
  const own = `${file}.${process.pid}.new`
  try {
    writeFileSync(own, String(process.pid))
    linkSync(own, file)
    return true
  } catch (error) {
    if (error.code === 'EEXIST') return false
    throw error
  } finally {
    rmSync(own, { force: true })
  }
}

/** Of several processes that find the same dead holder one wins the rename; one that took a living lock gives it back. */
const breakLock = (file, holder) => {
  const aside = `${file}.${process.pid}`
  try {
    renameSync(file, aside)
    if (readText(aside) !== holder && !existsSync(file)) renameSync(aside, file)
  } catch {
    // Another process was faster.
  }
  rmSync(aside, { force: true })
}

const isAlive = (pid) => {
  if (!Number.isInteger(pid) || pid <= 0) return false
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return error.code === 'EPERM'
  }
}

const pause = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

// --- making ready

const install = (root) => {
  const reason = installReason(root)
  if (reason === undefined) return
  say(`npm ci --ignore-scripts: ${reason}`)
  const npm = process.env.npm_execpath
  // No package may run anything when it is installed; none of ours needs to.
  const args = ['ci', '--ignore-scripts', '--include=dev', '--no-audit', '--no-fund']
  quietly(npm === undefined ? 'npm' : process.execPath, npm === undefined ? args : [npm, ...args], root)
}

const build = (root) => {
  const reason = buildReason(root)
  if (reason === undefined) return
  say(`building dist/: ${reason}`)
  const dist = path.join(root, 'dist')
  const digest = sourceDigest(root)
  rmSync(path.join(dist, STAMP), { force: true })
  quietly(process.execPath, [tool(root, '@typescript/native/bin/tsc'), '-p', '.ci/tsconfig.build.json'], root)
  quietly(process.execPath, ['.ci/explainer.mjs'], root)
  removeOrphans(root, dist)
  renameSync(path.join(dist, 'cli/serve.js'), path.join(dist, 'cli/serve.modules.js'))
  quietly(process.execPath, [tool(root, 'rolldown/bin/cli.mjs'), '--config', '.ci/rolldown.config.js'], root, 'ignore')
  renameSync(path.join(dist, 'cli/serve.bundled.js'), path.join(dist, 'cli/serve.js'))
  keepCompiledCode(root, path.join(dist, 'cli/serve.bundle.code'))
  writeFileSync(path.join(dist, STAMP), digest)
}

/**
 * Servers work without it, only their start takes longer: what goes wrong here, such as no free port, does not matter. V8 takes
 * compiled code only under the flags under which it was made, so there are none.
 */
const keepCompiledCode = (root, file) => {
  rmSync(file, { force: true })
  const env = { ...process.env, NODE_OPTIONS: '', ZAB_EXIT_ON_STDIN_END: '' }
  const limits = { timeout: COMPILED_CODE_MS, killSignal: 'SIGKILL' }
  const data = mkdtempSync(path.join(tmpdir(), 'zab-build-'))
  const { status } = spawnSync(process.execPath, ['.ci/compiled-code.mjs', data], {
    cwd: root,
    env,
    stdio: 'ignore',
    ...limits,
  })
  rmSync(data, { recursive: true, force: true })
  if (status !== 0) say('no ensemble could be run to compile its code: servers will start more slowly')
}

/** Removes what was built from a source that is no more. Nothing else in dist/ is of any concern here. */
export const removeOrphans = (root, dist) => {
  for (const folder of FOLDERS.filter((name) => existsSync(path.join(dist, name))))
    for (const entry of readdirSync(path.join(dist, folder), { recursive: true, withFileTypes: true })) {
      if (!entry.isFile() || !/\.js(\.map)?$/.test(entry.name)) continue
      const built = path.join(entry.parentPath ?? entry.path, entry.name)
      const source = path.join(root, path.relative(dist, built).replace(/\.js(\.map)?$/, '.ts'))
      if (!existsSync(source)) rmSync(built)
    }
}

const prepare = (root, needsBuild) => {
  if (installReason(root) === undefined && (!needsBuild || buildReason(root) === undefined)) return
  withLock(path.join(root, 'dist', LOCK), () => {
    install(root)
    if (needsBuild) build(root)
  })
}

/** A step of the preparation. Its output goes to stderr; when it fails, so do we. */
const quietly = (command, args, cwd, output = 2) => {
  const { status, error } = spawnSync(command, args, { cwd, stdio: ['ignore', output, 2] })
  if (status === 0) return
  throw new Error(`${[command, ...args].join(' ')} failed${error === undefined ? '' : `: ${error.message}`}`)
}

// --- tasks

/** Inside this process, so that signals, standard streams and the exit code are the program's own. */
const here =
  (file, ...first) =>
  async (root, args) => {
    const program = path.join(root, file)
    process.argv = [process.execPath, program, ...first, ...args]
    await import(pathToFileURL(program).href)
  }

/** As a child: for tools that are not ours. Signals go on to it, its exit code is ours. */
const child =
  (program, ...first) =>
  (root, args) => {
    const started = spawn(process.execPath, [tool(root, program), ...first, ...args], { cwd: root, stdio: 'inherit' })
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => started.kill(signal))
    return new Promise((resolve) => {
      started.on('error', (error) => resolve(fail(error.message)))
      started.on('exit', (code, signal) => resolve((process.exitCode = code ?? (signal === null ? 1 : 128))))
    })
  }

/** Until one of them fails. */
const inTurn =
  (...tasks) =>
  async (root, args) => {
    for (const task of tasks) if (!process.exitCode) await task(root, args)
  }

const tool = (root, name) => path.join(root, 'node_modules', name)

/** The site is a separate package, so that no other task installs its dependencies. Its type check needs them too. */
const buildSite = (root, args) => {
  const site = path.join(root, 'scripts', 'site')
  try {
    withLock(path.join(root, 'dist', LOCK), () => install(site))
    quietly(process.execPath, [tool(root, '@typescript/native/bin/tsc'), '-p', site], root)
  } catch (error) {
    return fail(error.message)
  }
  return child('vitepress/bin/vitepress.js', 'build')(site, args)
}

const MAIN = 'dist/cli/main.js'
const BIOME = ['@biomejs/biome/bin/biome', 'format']

const TASKS = {
  start: { needsBuild: true, run: here(MAIN, 'start') },
  zab: { needsBuild: true, run: here(MAIN) },
  bench: { needsBuild: true, run: here(MAIN, 'bench') },
  build: { needsBuild: true, run: () => undefined },
  'build:site': { needsBuild: true, run: buildSite },
  test: { needsBuild: true, run: child('vitest/vitest.mjs', 'run') },
  'test:all': { needsBuild: true, run: child('tsx/dist/cli.mjs', 'test/groups/main.ts') },
  typecheck: {
    needsBuild: false,
    // What runs in a browser knows other names than what runs in Node.
    run: inTurn(
      ...['.', 'cli/explain/page'].map((project) => child('@typescript/native/bin/tsc', '--noEmit', '-p', project)),
    ),
  },
  lint: { needsBuild: false, run: inTurn(child(...BIOME), child('../.ci/imports.mjs'), child('eslint/bin/eslint.js')) },
  format: { needsBuild: false, run: child(...BIOME, '--write') },
}

const say = (text) => process.stderr.write(`zab: ${text}\n`)

const fail = (text, code = EXIT_VIOLATED) => {
  say(text)
  process.exitCode = code
}

const main = async ([name, ...args]) => {
  const task = Object.hasOwn(TASKS, name ?? '') ? TASKS[name] : undefined
  if (task === undefined) return fail(`no task "${name ?? ''}"; there are ${Object.keys(TASKS).join(', ')}`, EXIT_USAGE)
  const root = fileURLToPath(new URL('..', import.meta.url))
  try {
    prepare(root, task.needsBuild)
  } catch (error) {
    return fail(error.message)
  }
  await task.run(root, args)
}

function readText(file) {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return undefined
  }
}

function readJson(file) {
  const text = readText(file)
  return text === undefined ? undefined : JSON.parse(text)
}

/** False when a test imports this file. Node has resolved symbolic links in our own name, but not in argv. */
const isProgram = () =>
  process.argv[1] !== undefined &&
  existsSync(process.argv[1]) &&
  realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)

if (isProgram()) {
  if (isSupported(process.version)) await main(process.argv.slice(2))
  else {
    fail(
      `this is Node ${process.version}; Zab needs 20.19+, 22.13+ or 24+ (https://nodejs.org/en/download)`,
      EXIT_USAGE,
    )
  }
}
