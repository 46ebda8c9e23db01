/**
 * npm's native client: its package has no binary for Linux, but the sources of one, which node-gyp builds with the headers that
 * come with Node. Below dist/, once for each of its versions and Node's: it takes a minute or two.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ROOT } from '../../support/server-process.js'

export const BUILD_TIMEOUT_MS = 900_000
const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

/** A binary is for one version of Node's interface. */
export const NATIVE_PACKAGES = join(ROOT, 'dist/native-client', process.versions.modules)

const BINARY = join(NATIVE_PACKAGES, 'node_modules/zookeeper/build/Release/zookeeper.node')

/** Where Node has its headers when it was installed with them. */
const NODE_DIRECTORY = dirname(dirname(process.execPath))

/** Installs and builds it where it is not there yet. */
export const buildNativeClient = (): void => {
  if (existsSync(BINARY)) return
  mkdirSync(NATIVE_PACKAGES, { recursive: true })
  for (const name of ['package.json', 'package-lock.json']) cpSync(here(`npm/${name}`), join(NATIVE_PACKAGES, name))
  const { status, stderr } = spawnSync('npm', ['ci', '--no-audit', '--no-fund'], {
    cwd: NATIVE_PACKAGES,
    env: { ...process.env, npm_config_nodedir: NODE_DIRECTORY },
    timeout: BUILD_TIMEOUT_MS,
  })
  if (status !== 0 || !existsSync(BINARY)) throw new Error(`npm's native client cannot be built: ${stderr.toString()}`)
}
