/**
 * Entry point of `npm start`, `npm test` and the other npm scripts. It installs packages and builds `dist/` if
 * necessary, then runs the task. It has no dependencies and prints its own messages to stderr.
 *
 *   node tools/build/bootstrap.mjs <task> [argument…]
 */
import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const STAMP = '.stamp'
const LOCK = '.lock'
const LOCK_WAIT_MS = 600_000
const LOCK_POLL_MS = 100

/** The source folders that are compiled into dist/. */
export const FOLDERS = ['src', 'spec', 'model', 'proofs', 'simulation', 'oracle', 'tools']
const SOURCES = [...FOLDERS, 'tsconfig.json', 'package.json', 'package-lock.json']
/** This folder is inside `FOLDERS`, but the build does not read it. */
const NOT_BUILT = 'tools/scripts'

const EXIT_VIOLATED = 1
const EXIT_USAGE = 2

/**
 * Returns the packages that package-lock.json lists but that are not installed at the listed version. `installed` is
 * the content of node_modules/.package-lock.json. Optional packages may be missing, because most are for other
 * platforms. Packages marked as extraneous are ignored, because npm never installs them.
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

/** Returns a hash of the names, sizes and modification times of all build inputs. */
export const sourceDigest = (root) => {
  const hash = createHash('sha256')
  const add = (name) => {
    if (name === NOT_BUILT) return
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

/** Returns the reason to install packages, or undefined if they are up to date. */
export const installReason = (root) => {
  const installed = readJson(path.join(root, 'node_modules', '.package-lock.json'))
  if (installed === undefined) return 'node_modules is missing'
  const missing = missingPackages(readJson(path.join(root, 'package-lock.json')) ?? { packages: {} }, installed)
  if (missing.length === 0) return undefined
  return `node_modules differs from package-lock.json in ${missing.length} packages, such as ${missing[0]}`
}

/** Returns the reason to build dist/, or undefined if it is up to date. */
export const buildReason = (root) => {
  const stamp = readText(path.join(root, 'dist', STAMP))
  if (stamp === undefined) return 'no build found'
  return stamp === sourceDigest(root) ? undefined : 'the sources have changed'
}

/**
 * Runs `work` while holding a lock file that contains this process's id. If a running process holds the lock, waits for
 * up to `LOCK_WAIT_MS` and then throws. Removes a lock whose holder has died.
 */
export const withLock = (file, work) => {
  mkdirSync(path.dirname(file), { recursive: true })
  const deadline = Date.now() + LOCK_WAIT_MS
  for (let hasLogged = false; !tryLock(file);) {
    const holder = readText(file)
    if (holder !== undefined && !isAlive(Number(holder))) breakLock(file, holder)
    else if (Date.now() > deadline)
      throw new Error(`${file} is held by process ${holder}. Stop that process or remove the file`)
    else {
      if (!hasLogged) log(`waiting for process ${holder ?? '?'}, which is preparing this checkout`)
      hasLogged = true
      pause(LOCK_POLL_MS)
    }
  }
  try {
    return work()
  } finally {
    rmSync(file, { force: true })
  }
}

/** Creates the lock as a hard link to a complete file, so that no process reads a partial process id. */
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

/**
 * Removes a stale lock by renaming it, so only one of several competing processes succeeds. If the renamed file turns
 * out to be a newer lock, it is restored.
 */
const breakLock = (file, holder) => {
  const aside = `${file}.${process.pid}`
  try {
    renameSync(file, aside)
    if (readText(aside) !== holder && !existsSync(file)) renameSync(aside, file)
  } catch {
    // Another process removed the lock first.
  }
  rmSync(aside, { force: true })
}

/** Returns true if the process exists. EPERM means that it belongs to another user. */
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

/** The options of npm that say where packages come from, how to reach that place, and how much to print. */
const SHARED_OPTIONS = [
  /^(userconfig|globalconfig|loglevel)$/,
  /^(cache|offline|prefer.offline|prefer.online)$/,
  /^(registry|replace.registry.host|[@/_].*)$/,
  /^(proxy|https.proxy|noproxy|local.address|maxsockets|fetch.*)$/,
  /^(ca|cafile|cert|key|strict.ssl)$/,
]

/**
 * Returns true if a nested npm may inherit this variable. npm passes all its options to scripts as variables, but those
 * such as `--global`, `--force` and `--dry-run` concern only the outer command.
 */
const isInherited = (variable) => {
  const option = /^npm_config_(.*)/.exec(variable.toLowerCase())?.[1]
  return option === undefined || SHARED_OPTIONS.some((pattern) => pattern.test(option))
}

/** Installs the locked dependencies if they are missing or stale. */
export const install = (root) => {
  const reason = installReason(root)
  if (reason === undefined) return
  log(`npm ci --ignore-scripts: ${reason}`)
  const npm = process.env.npm_execpath
  // Install scripts are a security risk, and no dependency needs one. The compilers' binaries are optional packages.
  const included = ['dev', 'optional', 'peer'].map((kind) => `--include=${kind}`)
  const args = ['ci', '--ignore-scripts', ...included, '--no-audit', '--no-fund']
  runSetup(npm === undefined ? 'npm' : process.execPath, npm === undefined ? args : [npm, ...args], root)
}

/** Rebuilds dist/ if it is stale. The stamp is written last, so the next run repeats an interrupted build. */
const build = (root) => {
  const reason = buildReason(root)
  if (reason === undefined) return
  log(`building dist/: ${reason}`)
  const dist = path.join(root, 'dist')
  const digest = sourceDigest(root)
  rmSync(path.join(dist, STAMP), { force: true })
  // Type errors are left to `npm run typecheck`. An experiment, such as replacing a guard with `() => false`, must run
  // even if it leaves an unused import or changes a signature.
  const compile = ['-p', 'tools/build/tsconfig.build.json', '--noCheck']
  runSetup(process.execPath, [tool(root, '@typescript/native/bin/tsc'), ...compile], root)
  removeOrphans(root, dist)
  runSetup(process.execPath, ['tools/build/bundle.mjs'], root)
  writeFileSync(path.join(dist, STAMP), digest)
}

/** Removes compiled files whose source file no longer exists. */
export const removeOrphans = (root, dist) => {
  for (const folder of FOLDERS.filter((name) => existsSync(path.join(dist, name))))
    for (const entry of readdirSync(path.join(dist, folder), { recursive: true, withFileTypes: true })) {
      if (!entry.isFile() || !entry.name.endsWith('.js')) continue
      const built = path.join(entry.parentPath, entry.name)
      const source = path.join(root, path.relative(dist, built).replace(/\.js$/, '.ts'))
      if (!existsSync(source)) rmSync(built)
    }
}

/** Installs and builds as needed. A lock keeps concurrent npm scripts from doing so at the same time. */
const prepare = (root, needsBuild) => {
  if (installReason(root) === undefined && (!needsBuild || buildReason(root) === undefined)) return
  withLock(path.join(root, 'dist', LOCK), () => {
    install(root)
    if (needsBuild) build(root)
  })
}

/** Runs a setup command with its output redirected to stderr. Throws if the command fails. */
const runSetup = (command, args, cwd) => {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => isInherited(name)))
  const { status, error } = spawnSync(command, args, { cwd, env, stdio: ['ignore', 2, 2] })
  if (status === 0) return
  throw new Error(`${[command, ...args].join(' ')} failed${error === undefined ? '' : `: ${error.message}`}`)
}

/** Returns a task that runs in this process, so that it controls signals, standard streams and the exit code. */
const inProcess =
  (file, ...first) =>
  async (root, args) => {
    const program = path.join(root, file)
    process.argv = [process.execPath, program, ...first, ...args]
    await import(pathToFileURL(program).href)
  }

/**
 * Returns a task that runs a tool as a child process. The task forwards signals to the child and exits with the child's
 * exit code.
 */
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

/** Returns a task that runs `tasks` in order and stops at the first failure. */
const inSequence =
  (...tasks) =>
  async (root, args) => {
    for (const task of tasks) if (!process.exitCode) await task(root, args)
  }

const tool = (root, name) => path.join(root, 'node_modules', name)

/**
 * Installs, type-checks and builds the documentation site. The site is a separate package, so that other tasks do not
 * install its dependencies.
 */
const buildSite = (root, args) => {
  const site = path.join(root, 'tools/scripts/site')
  try {
    withLock(path.join(root, 'dist', LOCK), () => install(site))
    runSetup(process.execPath, [tool(root, '@typescript/native/bin/tsc'), '-p', site], root)
  } catch (error) {
    return fail(error.message)
  }
  return child('vitepress/bin/vitepress.js', 'build')(site, args)
}

/**
 * Repairs a global installation from Git (https://github.com/npm/cli/issues/6984). npm clones the repository into its
 * cache, and runs itself there to install the dependencies. That process inherits `--global`, so it instead replaces the
 * package's new directory with a link to the clone. npm would then unpack through the link, and delete the clone.
 */
const unlinkTemporaryClone = (root) => {
  if (!root.includes('/_cacache/tmp/')) return
  const installed = path.join(process.env.npm_config_global_prefix, 'lib/node_modules/zab')
  if (!existsSync(installed) || realpathSync(installed) !== realpathSync(root)) return
  unlinkSync(installed)
  mkdirSync(installed)
}

/**
 * npm runs `prepare`, and no other script, before it installs this package from Git or from a folder. It then names the
 * source in `npm_package_resolved`. It also runs `prepare` after it has installed a checkout's own dependencies, which
 * needs no build.
 */
const isInstallingDependencies =
  /^(ci|install)$/.test(process.env.npm_command) && process.env.npm_package_resolved === undefined

const MAIN = 'dist/bundle/main.js'
const BIOME = ['@biomejs/biome/bin/biome', 'format']

const TASKS = {
  start: { needsBuild: true, run: inProcess(MAIN, 'start') },
  zab: { needsBuild: true, run: inProcess(MAIN) },
  bench: { needsBuild: true, run: inProcess('dist/tools/bench/main.js') },
  build: { needsBuild: true, run: () => undefined },
  prepare: { needsBuild: true, isSkipped: isInstallingDependencies, run: unlinkTemporaryClone },
  'build:site': { needsBuild: true, run: buildSite },
  test: { needsBuild: true, run: child('vitest/vitest.mjs', 'run', '--mode', 'quick') },
  'test:all': { needsBuild: true, run: child('tsx/dist/cli.mjs', 'test/groups/main.ts') },
  typecheck: {
    needsBuild: false,
    // Browser code has different globals from Node code, so it is a separate TypeScript project.
    run: inSequence(
      ...['.', 'tools/explainer/page'].map((project) => child('@typescript/native/bin/tsc', '--noEmit', '-p', project)),
    ),
  },
  lint: {
    needsBuild: false,
    run: inSequence(
      child(...BIOME),
      child('../.ci/imports.mjs'),
      child('oxlint/bin/oxlint'),
      child('eslint/bin/eslint.js'),
    ),
  },
  format: { needsBuild: false, run: child(...BIOME, '--write') },
}

const log = (text) => process.stderr.write(`zab: ${text}\n`)

const fail = (text, code = EXIT_VIOLATED) => {
  log(text)
  process.exitCode = code
}

const main = async ([name, ...args]) => {
  const task = Object.hasOwn(TASKS, name ?? '') ? TASKS[name] : undefined
  if (task === undefined)
    return fail(`unknown task "${name ?? ''}". Choose from ${Object.keys(TASKS).join(', ')}`, EXIT_USAGE)
  if (task.isSkipped) return
  const root = fileURLToPath(new URL('../..', import.meta.url))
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

// The version comes first, because old ones lack `import.meta.main`.
if (Number.parseInt(process.versions.node, 10) < 26)
  fail(
    `Node ${process.versions.node} is not supported. Install 26 or later (https://nodejs.org/en/download)`,
    EXIT_USAGE,
  )
else if (import.meta.main) await main(process.argv.slice(2))
