/** Builds the image, and runs the services of compose.yaml in Podman, with read-only root file systems. Needs root. */
import { execFile } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import * as t from 'io-ts'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { zooCfgOf } from '../../src/configuration/image-variables.js'
import { PLAINTEXT_VARIABLE, ROWS } from '../../src/configuration/keys.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { ROOT } from '../support/server-process.js'
import { until } from '../support/wait.js'

const Service = t.type({
  image: t.string,
  hostname: t.string,
  environment: t.record(t.string, t.union([t.string, t.number])),
  volumes: t.array(t.string),
  healthcheck: t.type({ test: t.string }),
})
type Service = t.TypeOf<typeof Service>

const compose: unknown = parse(readFileSync(join(ROOT, 'test/deploy/compose.yaml'), 'utf8'))
if (!t.type({ services: t.type({ zoo1: Service, zoo2: Service, zoo3: Service }) }).is(compose))
  throw new Error('compose.yaml lacks a field')
const { zoo1, zoo2, zoo3 } = compose.services
const SERVICES = [zoo1, zoo2, zoo3]

const PROJECT = `zab-compose-${process.pid}`
/** These limits are low enough for any host. */
const LIMITS = ['--ulimit=nofile=1024:1024', '--ulimit=nproc=1000:1000']

const run = promisify(execFile)
const podman = async (...args: readonly string[]) => (await run('podman', ['--runtime=runc', ...args])).stdout.trim()
const nameOf = ({ hostname }: Service): string => `${PROJECT}-${hostname}`
const exec = (service: Service, command: string) => podman('exec', nameOf(service), 'sh', '-c', command)
const untilPasses = (service: Service, command: string) =>
  until(`${command} passes in ${service.hostname}`, () => exec(service, command).catch(() => undefined))

/** Creates a private network, and returns the first three numbers of its addresses. */
const createNetwork = async (): Promise<string> => {
  await podman('network', 'create', '--internal', PROJECT)
  onTestFinished(async () => {
    await podman('network', 'rm', '--force', '--time=0', PROJECT)
  })
  const subnet = await podman('network', 'inspect', '--format={{range .Subnets}}{{.Subnet}}{{end}}', PROJECT)
  return subnet.slice(0, subnet.lastIndexOf('.'))
}

/** Does the work of `docker compose up`, which also creates the missing directories for root. */
const up = (service: Service, folder: string, network: string): Promise<string> => {
  const addressOf = (each: Service): string => `${network}.${SERVICES.indexOf(each) + 2}`
  const volumes = service.volumes.map((volume) => join(folder, volume))
  for (const volume of volumes) mkdirSync(volume.slice(0, volume.lastIndexOf(':')), { recursive: true })
  return podman(
    ...['run', '--detach', '--read-only', '--tmpfs=/conf', `--name=${nameOf(service)}`, ...LIMITS],
    ...[`--network=${PROJECT}`, `--ip=${addressOf(service)}`, `--hostname=${service.hostname}`],
    ...SERVICES.map((each) => `--add-host=${each.hostname}:${addressOf(each)}`),
    ...Object.entries(service.environment).map(([name, value]) => `--env=${name}=${value}`),
    ...volumes.map((volume) => `--volume=${volume}`),
    service.image,
  )
}

beforeAll(() => run(join(ROOT, '.ci/build-image'), [zoo1.image]), 300_000)

const runOnce = (...args: readonly string[]) =>
  podman('run', '--rm', '--network=none', '--timeout=20', ...LIMITS, ...args)
const runScript = (script: string) => runOnce(zoo1.image, 'sh', '-ec', script)

it("gives start scripts the official image's user and variables", async () => {
  const lines = (await runScript('id zookeeper; test -d "$ZOO_LOG_DIR"; env')).split('\n')
  // Earlier volumes belong to this number.
  expect(lines[0]).toMatch(/^uid=1000\(zookeeper\) gid=1000\(zookeeper\)/)
  const defaults = ROWS.flatMap(({ image }) => (image === undefined || image[1] === '' ? [] : image.join('=')))
  expect(lines).toEqual(expect.arrayContaining([...defaults, 'ZOO_CONF_DIR=/conf', 'ZOOCFGDIR=/conf']))
})

it('writes zoo.cfg and myid, and returns, if a script calls the entry point without arguments', async () => {
  const files = await runScript('/docker-entrypoint.sh; grep -h . /conf/zoo.cfg /data/myid')
  expect(zooCfgOf({})).toMatchObject({ right: files.replace(/1$/, '') })
  expect(files).toMatch(/\n1$/)
  await expect(runScript('ZOO_TICK_TIME=fast /docker-entrypoint.sh')).rejects.toMatchObject({ code: 2 })
})

it("refuses a variable and a volume of Confluent's image, and writes no file", async () => {
  const data = temporaryDirectory()
  const volumes = [`--volume=${data}:/data`, `--volume=${temporaryDirectory()}:/var/lib/zookeeper/data`]
  const started = runOnce('--env=ZOOKEEPER_SERVERS=a:2888:3888;b:2888:3888', ...volumes, zoo1.image)
  await expect(started).rejects.toMatchObject({ code: 2 })
  await expect(started).rejects.toThrow(
    /^error: ZOOKEEPER_SERVERS: ensemble: .*\nerror: \/var\/lib\/zookeeper\/data: data: /m,
  )
  expect(readdirSync(data)).toEqual([])
})

it('refuses an ensemble without a decision about its peer ports, and names the variable', async () => {
  const started = runOnce('--env=ZOO_SERVERS=server.1=0.0.0.0:2888:3888 server.2=localhost:2889:3889', zoo1.image)
  await expect(started).rejects.toMatchObject({ code: 2, stderr: expect.stringContaining(`${PLAINTEXT_VARIABLE}=yes`) })
})

it('runs a compose file of the official image, and survives a stop of the leader', { timeout: 300_000 }, async () => {
  const [folder, network] = [temporaryDirectory(), await createNetwork()]

  await up(zoo1, folder, network)
  await untilPasses(zoo1, 'zkServer.sh status | grep quorum')
  for (const command of ['zkServer.sh status', 'touch /written'])
    await expect(exec(zoo1, command)).rejects.toMatchObject({ code: 1 })

  for (const service of [zoo2, zoo3]) await up(service, folder, network)
  for (const service of SERVICES) await untilPasses(service, service.healthcheck.test)
  const modes = await Promise.all(SERVICES.map((service) => untilPasses(service, 'zkServer.sh status')))
  expect(modes.toSorted()).toEqual(['Mode: follower', 'Mode: follower', 'Mode: leader'])
  expect(statSync(join(folder, 'zoo1/data/myid')).uid).toBe(1000)
  // Only JVMFLAGS allows a node with a TTL.
  await exec(zoo1, 'zkCli.sh -server zoo2 create -t 600000 /node value')

  const leader = SERVICES[modes.indexOf('Mode: leader')] ?? zoo1
  await podman('stop', '--time=20', nameOf(leader))
  expect(await podman('inspect', '--format={{.State.ExitCode}}', nameOf(leader))).toBe('0')
  for (const service of SERVICES.filter((each) => each !== leader))
    expect(await untilPasses(service, 'zab cli get /node')).toBe('value')
})
