/** Runs the commands of docs/findings/README.md. A reproduction fails here once Apache ZooKeeper fixes its bug. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { temporaryDirectory } from '../../support/ensemble.js'
import { PYTHON } from '../../support/kazoo.js'
import { ROOT } from '../../support/server-process.js'
import { until } from '../../support/wait.js'

const SCRIPT = 'docs/findings/reproduce.py'
const JVMFLAGS = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1'
/** The script starts over if it misses a race, so a run on a busy machine can take several minutes. */
const TIMEOUT_MS = 900_000

const page = readFileSync(join(ROOT, 'docs/findings/README.md'), 'utf8').split('\n')

/** Starts the script. Its result includes the files that it left in its temporary directory. */
const reproduce = (args: string, variables: Readonly<Record<string, string>> = {}) => {
  const directory = temporaryDirectory()
  const env = { ...process.env, JVMFLAGS, TMPDIR: directory, ZK_CLASSPATH: '', ...variables }
  const child = spawn(PYTHON, [SCRIPT, ...args.split(' ')], { cwd: ROOT, env })
  onTestFinished(() => void child.kill())
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: unknown) => (output += String(chunk)))
  const result = once(child, 'close').then(() => ({ code: child.exitCode, output, files: readdirSync(directory) }))
  return { child, result }
}

it.each([
  ['lost-writes', 1, ['lost_writes=50', 'lock_holders=2']],
  ['lost-writes --set snapshotSizeFactor=-1', 0, ['lost_writes=0', 'lock_holders=1']],
  ['failed-restart', 1, ['failed_starts=3', 'nodes_after_repair=400']],
  ['lock-deadlock', 1, ['nodes_found=0', 'nodes_owned=2']],
  ['lock-deadlock --sync', 0, ['nodes_found=1', 'nodes_owned=1']],
  ['stale-acl', 1, ['wrongly_accepted=1', 'wrongly_rejected=1']],
  ['lost-events', 1, ['changes=2', 'events=1']],
])(
  'reproduce.py %s exits with %i and observes %j',
  { tags: 'full', timeout: TIMEOUT_MS },
  async (args, code, values) => {
    expect(page).toContain(`python3 ${SCRIPT} ${args}`)
    const result = await reproduce(args).result
    expect(result, result.output).toMatchObject({ code, files: [] })
    expect(result.output.match(/\b\w+=\d+/g)).toEqual(values)
  },
)

it.each([
  ['the directory has no release', 2, 'lost-writes --zookeeper docs', {}],
  ['the class path does not exist', 2, 'lost-writes', { ZK_CLASSPATH: 'missing/lib/*' }],
  ['the servers never start', 4, 'failed-restart', { JVMFLAGS: '-XX:+NoSuchOption' }],
])('reproduce.py gives no verdict if %s', async (_, code, args, variables) => {
  expect(await reproduce(args, variables).result).toMatchObject({ code, files: [] })
})

it('reproduce.py stops its servers and deletes their files when interrupted', async () => {
  const { child, result } = reproduce('lost-writes')
  const pid = String(child.pid)
  const servers = await until('three servers are running', () => {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ')
    return children.length >= 3 ? children : undefined
  })
  child.kill('SIGINT')
  expect(await result).toMatchObject({ code: 130, files: [] })
  expect(readdirSync('/proc').filter((name) => servers.includes(name))).toEqual([])
})
