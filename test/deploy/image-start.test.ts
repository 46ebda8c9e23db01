/** Starts the image's command as root, on volumes that root owns. These tests need root. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { temporaryDirectory } from '../support/ensemble.js'
import { freePorts } from '../support/ports.js'
import { untilTrue } from '../support/wait.js'
import { runZab, runZabWithEnv, zabProgram } from '../support/zab-process.js'

const makeContainer = async () => {
  const root = temporaryDirectory()
  fs.chmodSync(root, 0o755)
  const at = (name: string): string => join(root, name)
  for (const name of ['conf', 'data', 'outside']) fs.mkdirSync(at(name))
  const [port = 0] = await freePorts(1)
  const address = `127.0.0.1:${port}`
  const variables = {
    // The image sets this variable, even if the user chooses another ZOO_CONF_DIR.
    ZOOCFGDIR: '/conf',
    ZOO_CONF_DIR: at('conf'),
    ZOO_DATA_DIR: at('data'),
    ZOO_DATA_LOG_DIR: at('new/logs'),
    ZOO_SERVERS: `server.1=127.0.0.1:1:2;${address}`,
    ZOO_ADMINSERVER_ENABLED: 'false',
  }
  return { address, at, variables, ownerOf: (name: string) => fs.lstatSync(at(name)).uid }
}

/** Starts the server with an additional group, and waits until it serves. */
const start = async (variables: Readonly<Record<string, string>>) => {
  const command = ['--groups=0,6', process.execPath, zabProgram(), 'server', '--from-env']
  const server = spawn('setpriv', command, { env: { ...process.env, ...variables } })
  const ended = once(server, 'close')
  const kill = async (): Promise<void> => {
    server.kill('SIGKILL')
    await ended
  }
  onTestFinished(kill)
  let log = ''
  server.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()))
  await untilTrue('the server leads or exits', () => log.includes('election.leads') || server.exitCode !== null)
  expect(server.exitCode, log).toBeNull()
  return { kill, status: fs.readFileSync(`/proc/${server.pid}/status`, 'utf8') }
}

it('takes the volumes over, but no file behind a link, and drops root with its groups', async () => {
  const { at, ownerOf, variables } = await makeContainer()
  for (const name of ['data/own', 'outside/soft', 'outside/hard']) fs.writeFileSync(at(name), '')
  fs.symlinkSync(at('outside'), at('data/folder'))
  fs.symlinkSync(at('outside/soft'), at('data/soft'))
  fs.linkSync(at('outside/hard'), at('data/hard'))
  const { status } = await start(variables)
  for (const line of [/^Uid:(\t1000){4}$/m, /^Gid:(\t1000){4}$/m, /^Groups:\s*$/m, /^CapPrm:\t0+$/m])
    expect(status).toMatch(line)
  expect(['data', 'data/own', 'new/logs'].map(ownerOf)).toEqual([1000, 1000, 1000])
  expect(['outside', 'outside/soft', 'outside/hard'].map(ownerOf)).toEqual([0, 0, 0])
})

it.each(['data/link', 'data/link/logs'])('does not follow the link in ZOO_DATA_LOG_DIR=%s', async (name) => {
  const { at, ownerOf, variables } = await makeContainer()
  fs.symlinkSync(at('outside'), at('data/link'))
  expect(runZabWithEnv({ ...variables, ZOO_DATA_LOG_DIR: at(name) }, 'server', '--from-env').status).toBe(14)
  expect([ownerOf('outside'), fs.readdirSync(at('outside'))]).toEqual([0, []])
})

it('checks the health of its own server, even without a client port or an admin port', async () => {
  const [own, other] = [await makeContainer(), await makeContainer()]
  const server = await start({ ...own.variables, ZOO_SERVERS: 'server.1=127.0.0.1:1:2' })
  const check = ({ variables }: typeof own) => runZabWithEnv(variables, 'status', '--from-env')
  await untilTrue('the check passes', () => check(own).status === 0)
  expect(check(own).stdout).toBe('Mode: standalone\n')
  expect(check(other).status).toBe(1)
  await server.kill()
  expect(check(own).status).toBe(1)
})

it('prefers myid to the name of its host, but not to ZOO_MY_ID', async () => {
  const { address, at, variables } = await makeContainer()
  const pod = { ...variables, ZOO_SERVERS: `server.7=127.0.0.1:1:2;${address}`, KUBERNETES_SERVICE_HOST: '10.0.0.1' }
  fs.writeFileSync(at('data/myid'), '7\n')
  await (await start({ ...pod, HOSTNAME: 'zab-0' })).kill()
  const other = { ...variables, ZOO_CONF_DIR: at('next'), ZOO_MY_ID: 'zab-0' }
  const { status, stderr } = runZabWithEnv(other, 'server', '--from-env')
  expect([status, stderr]).toEqual([75, expect.stringContaining(at('data/myid'))])
})

it('writes the guessed id to the dataDir in ZOO_CFG_EXTRA', async () => {
  const { at, variables } = await makeContainer()
  await start({ ...variables, ZOO_CFG_EXTRA: `dataDir=${at('data/own')}` })
  expect(fs.readFileSync(at('data/own/myid'), 'utf8')).toBe('1\n')
})

it('omits the safe minimum of sessions only if no script can add peers before the start', async () => {
  const [served, prepared] = [await makeContainer(), await makeContainer()]
  await start(served.variables)
  expect(runZabWithEnv(prepared.variables, 'server', '--prepare-only').status).toBe(0)
  expect(fs.readFileSync(served.at('conf/zoo.cfg'), 'utf8')).not.toContain('minSessionTimeout')
  expect(fs.readFileSync(prepared.at('conf/zoo.cfg'), 'utf8')).toContain('minSessionTimeout=18000')
})

it('stops if it cannot drop root', async () => {
  const { variables } = await makeContainer()
  const command = [
    '--bounding-set=-setuid',
    '--inh-caps=-setuid',
    process.execPath,
    zabProgram(),
    'server',
    '--from-env',
  ]
  expect(spawnSync('setpriv', command, { env: { ...process.env, ...variables } }).status).toBe(1)
})

it("restores root's backup for the user of the server", async () => {
  const old = await makeContainer()
  const server = await start(old.variables)
  expect(runZab('cli', old.address, 'create', '/node').status).toBe(0)
  await server.kill()
  const backup = old.at('outside/backup')
  expect(runZab('backup', old.at('conf/zoo.cfg'), '--out', backup).status).toBe(0)
  for (const owner of [0, 1234]) {
    const { address, at, ownerOf, variables } = await makeContainer()
    fs.chownSync(at('data'), owner, owner)
    expect(runZabWithEnv(variables, 'restore', backup, '--from-env')).toMatchObject({ status: 0, stderr: '' })
    const names = fs.readdirSync(at('data'), { recursive: true, encoding: 'utf8' })
    expect(new Set(names.map((name) => ownerOf(`data/${name}`)))).toEqual(new Set([owner || 1000]))
    // A new container has the same volumes, but its own zoo.cfg.
    const id = /^ensembleId=(.*)/m.exec(fs.readFileSync(at('conf/zoo.cfg'), 'utf8'))?.[1] ?? ''
    await start({ ...variables, ZOO_CONF_DIR: at('next'), ZOO_ENSEMBLE_ID: id })
    expect(runZab('cli', address, 'get', '/node').status).toBe(0)
  }
})

it.each([
  ['outside', 'zoo.cfg'],
  ['conf', 'other.cfg'],
])('reads the configuration that ZOOCFGDIR=%s and ZOOCFG=%s select', async (directory, ZOOCFG) => {
  const { at, variables } = await makeContainer()
  fs.writeFileSync(
    at(`${directory}/${ZOOCFG}`),
    `dataDir=${at('data/selected')}\nadmin.enableServer=false\n${variables.ZOO_SERVERS}`,
  )
  await start({ ...variables, ZOOCFGDIR: at(directory), ZOOCFG })
  expect(fs.existsSync(at('data/selected'))).toBe(true)
})

it.each([
  ['java.env', 'SERVER_JVMFLAGS="-Dzookeeper.authProvider.$UID=custom"', 'authProvider.1000'],
  ['zookeeper-env.sh', 'export JVMFLAGS="$JVMFLAGS -Dzookeeper.authProvider.1=custom"', 'authProvider.1'],
  ['java.env', 'JVMFLAGS="', 'java.env'],
  ['java.env', 'JVMFLAGS=-Dzookeeper.ssl.keyStore.password=sesame(', 'java.env'],
  ['java.env', 'exit 0', 'java.env'],
])('refuses a mounted configuration whose %s has %s', async (name, script, cause) => {
  const { at, variables } = await makeContainer()
  fs.writeFileSync(at('conf/zoo.cfg'), `dataDir=${at('data')}`)
  fs.writeFileSync(at(`conf/${name}`), script)
  const { status, stderr } = runZabWithEnv(variables, 'server', '--from-env')
  expect([status, stderr]).toEqual([2, expect.stringContaining(cause)])
  expect(stderr).not.toContain('sesame')
})
