/** kazoo's own tests, as Debian installs them: run against servers that `bin/java` starts. */
import { spawn, spawnSync } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { PYTHON } from '../../support/kazoo.js'
import { freePorts } from '../../support/ports.js'
import type { Kind } from '../../support/server-process.js'
import type { Outcome } from './compare.js'
import { outcomeOf } from './compare.js'

/** kazoo's tests are for an ensemble of this release, and Apache's own servers need these files. */
const ENVIRONMENT = {
  ZOOKEEPER_VERSION: '3.8.0',
  ZOOKEEPER_CLASSPATH: '/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar',
}

const BIN = fileURLToPath(new URL('bin', import.meta.url))

export interface Run {
  readonly kind: Kind
  /** Files of tests, such as `test_client.py`; all when there are none. */
  readonly files: readonly string[]
  /** For what pytest, kazoo and the servers say. */
  readonly directory: string
  readonly limitMs: number
  readonly onOutcome: (test: string, outcome: Outcome) => void
}

/** kazoo gives each of its three servers ten, from one that it is told. */
const PORTS = 30

/** No test of the suite takes a third of this. */
const TEST_LIMIT_SECONDS = 90

/** Runs them, and resolves to whether they came to their end in time. */
export const runPytest = async ({ kind, files, directory, limitMs, onOutcome }: Run): Promise<boolean> => {
  const tests = testDirectory()
  const options = [
    '-v',
    '--tb=short',
    '-p',
    'no:cacheprovider',
    `--rootdir=${tests}`,
    `--timeout=${TEST_LIMIT_SECONDS}`,
  ]
  const [firstPort = 0] = await freePorts(PORTS)
  const chosen = files.length === 0 ? [tests] : files.map((file) => join(tests, file))
  // A group of its own: whatever the tests have started ends with them.
  const child = spawn(PYTHON, ['-m', 'pytest', ...options, ...chosen], {
    cwd: directory,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      ...process.env,
      ...ENVIRONMENT,
      PATH: `${BIN}:/usr/bin:/bin`,
      PYTHONDONTWRITEBYTECODE: '1',
      ZOOKEEPER_PORT_OFFSET: String(firstPort),
      KAZOO_SUITE_SERVER: kind,
      KAZOO_SUITE_NODE: process.execPath,
      KAZOO_SUITE_LOG: join(directory, 'servers.log'),
    },
  })
  const end = (): void => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL')
  }
  process.once('exit', end)
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))
  const timer = setTimeout(end, limitMs)
  child.stderr.pipe(createWriteStream(join(directory, 'kazoo.log')))
  const report = createWriteStream(join(directory, 'pytest.log'))
  for await (const line of createInterface({ input: child.stdout })) {
    report.write(`${line}\n`)
    const outcome = outcomeOf(line)
    if (outcome !== undefined) onOutcome(...outcome)
  }
  clearTimeout(timer)
  report.end()
  return child.signalCode === null
}

const testDirectory = (): string =>
  spawnSync(PYTHON, ['-c', 'import kazoo.tests; print(kazoo.tests.__path__[0])'], { encoding: 'utf8' }).stdout.trim()
