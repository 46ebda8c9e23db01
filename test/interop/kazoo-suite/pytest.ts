/** Runs the test suite from Debian's kazoo package. The `bin/java` shim starts the servers. */
import { spawn, spawnSync } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { finished } from 'node:stream/promises'
import { fileURLToPath } from 'node:url'
import { apacheClassPath } from '../../support/apache.js'
import { PYTHON } from '../../support/kazoo.js'
import { freePorts } from '../../support/ports.js'
import type { Kind } from '../../support/server-process.js'
import type { PytestOutcome } from './compare.js'
import { outcomeOf } from './compare.js'

/** kazoo's harness needs the server version and the Apache ZooKeeper class path. */
const ENVIRONMENT = {
  ZOOKEEPER_VERSION: '3.9.6',
  ZOOKEEPER_CLASSPATH: apacheClassPath('3.9'),
}

const HERE = fileURLToPath(new URL('.', import.meta.url))

export interface Run {
  readonly kind: Kind
  /** The test files to run, such as `test_client.py`. An empty list selects all files. */
  readonly files: readonly string[]
  /** The directory for the logs of pytest, kazoo and the servers. */
  readonly directory: string
  readonly limitMs: number
  readonly onOutcome: (test: string, outcome: PytestOutcome) => void
}

/** kazoo reserves ten consecutive ports for each of its three servers. */
const PORTS = 30

/** This is more than three times the duration of the slowest test. */
const TEST_LIMIT_SECONDS = 90

/** Runs the suite and returns whether it finished within the time limit. */
export const runPytest = async ({ kind, files, directory, limitMs, onOutcome }: Run): Promise<boolean> => {
  const tests = testDirectory()
  const options = [
    '-v',
    '--tb=short',
    '-p',
    'no:cacheprovider',
    '-p',
    'remove_races',
    `--rootdir=${tests}`,
    `--timeout=${TEST_LIMIT_SECONDS}`,
  ]
  const [firstPort = 0] = await freePorts(PORTS)
  const chosen = files.length === 0 ? [tests] : files.map((file) => join(tests, file))
  // A separate process group lets one signal kill pytest and all of its servers.
  const child = spawn(PYTHON, ['-m', 'pytest', ...options, ...chosen], {
    cwd: directory,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      ...process.env,
      ...ENVIRONMENT,
      PATH: `${join(HERE, 'bin')}:/usr/bin:/bin`,
      PYTHONPATH: HERE,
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
  await finished(report.end())
  return child.signalCode === null
}

const testDirectory = (): string =>
  spawnSync(PYTHON, ['-c', 'import kazoo.tests; print(kazoo.tests.__path__[0])'], { encoding: 'utf8' }).stdout.trim()
