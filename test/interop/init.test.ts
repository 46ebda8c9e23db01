/** What `zab init` writes: three servers that elect, serve over TLS, and let nobody but the admin change who they are; and a further one. */
import { spawnSync } from 'node:child_process'
import { appendFileSync, readFileSync } from 'node:fs'
import { createConnection } from 'node:net'
import { join } from 'node:path'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { connect, isError, type Client } from '../../src/shell/client/index.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { freePorts } from '../support/ports.js'
import { build, ROOT } from '../support/server-process.js'
import { runZab, startZab } from '../support/zab-process.js'

beforeAll(build)

const PORTS_EACH = 3

/** Three servers on this machine. */
const makeServers = async () => {
  const out = join(temporaryDirectory(), 'ensemble')
  const ports = await freePorts(3 * PORTS_EACH)
  const servers = [0, 1, 2].map((index) =>
    ['127.0.0.1', ...ports.slice(index * PORTS_EACH, (index + 1) * PORTS_EACH)].join(':'),
  )
  const made = runZab('init', '--servers', servers.join(','), '--out', out)
  expect(made).toMatchObject({ status: 0, stderr: '' })
  const hosts = [0, 1, 2].map((index) => `127.0.0.1:${ports[index * PORTS_EACH]}`)
  return { out, hosts }
}

const codeOf = (asked: Promise<unknown>): Promise<string> =>
  asked.then(
    () => 'OK',
    (error: unknown) => (isError(error) ? error.code : String(error)),
  )

/** What a port answers to a word in plaintext. */
const askPlainly = (address = ''): Promise<string> =>
  new Promise((resolve) => {
    const [host = '', port] = address.split(':')
    const socket = createConnection({ host, port: Number(port) }, () => socket.write('srvr'))
    let answer = ''
    socket.on('data', (bytes) => (answer += bytes.toString()))
    socket.on('error', () => undefined)
    socket.on('close', () => resolve(answer))
  })

describe('three servers of zab init', () => {
  it('elect, serve over TLS alone, and are changed by the admin alone', async () => {
    const begun = performance.now()
    const { hosts, out } = await makeServers()
    const as = async (file: string, ...credentials: readonly string[]): Promise<Client> => {
      const own = readFileSync(join(out, 'clients', file))
      const tls = { ca: readFileSync(join(out, 'clients/authority.pem')), cert: own, key: own }
      const client = await connect(hosts.join(), {
        tls,
        credentials: credentials.map((auth) => ({ scheme: 'digest', auth })),
      })
      onTestFinished(() => client.close())
      return client
    }
    const start = (id: number) => {
      const file = join(out, `server.${id}/zoo.cfg`)
      // Others may use its port while this runs.
      appendFileSync(file, 'admin.enableServer=false\n')
      return startZab(['server', file])
    }
    const servers = [1, 2, 3].map(start)
    const program = await as('program.pem')
    await program.create('/first', 'x')
    const milliseconds = Math.round(performance.now() - begun)
    process.stderr.write(`from zab init to the first acknowledged write over TLS: ${milliseconds} ms\n`)

    // Without one of them a change would have no quorum, whoever asks for it.
    for (const server of servers) await server.says(/\[election\.(?:leads|follows)\]/)
    expect(await Promise.all(hosts.map(askPlainly))).toEqual(['', '', ''])
    const leaving = { leaving: [3] }
    expect(await codeOf(program.reconfig(leaving))).toBe('NOAUTH')
    const admin = await as('admin.pem', `admin:${readFileSync(join(out, 'clients/admin.password'), 'utf8').trim()}`)
    expect(await codeOf(admin.reconfig(leaving))).toBe('OK')

    const ports = (await freePorts(PORTS_EACH)).join(':')
    const added = runZab('init', '--add', '--servers', `127.0.0.1:${ports}`, '--out', out, '--json')
    const { joins }: { readonly joins: readonly string[] } = JSON.parse(added.stdout)
    servers.push(start(4))
    await servers.at(-1)?.says(/\[election\.follows\]/)
    for (const line of joins) {
      const joined = spawnSync('sh', ['-c', line], { cwd: ROOT, encoding: 'utf8' })
      expect(joined).toMatchObject({ status: 0, stdout: expect.stringContaining('server.4=127.0.0.1') })
    }
    for (const { code } of await Promise.all(servers.map((server) => server.interrupt()))) expect(code).toBe(0)
  })
})
