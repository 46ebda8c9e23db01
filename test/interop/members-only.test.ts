/** Servers with TLS between them admit only members as peers, also with reconfiguration (EDGE-1). */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { connect, isError } from '../../src/client/node/index.js'
import { issue } from '../../src/operator/node/x509.js'
import { FILES, SERVER_FILES } from '../../src/operator/folders/layout.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { eventLine } from '../support/messages.js'
import { freePorts } from '../support/ports.js'
import { build } from '../support/server-process.js'
import { untilTrue, WAIT_TIMEOUT_MS } from '../support/wait.js'
import { runZab, startZab } from '../support/zab-process.js'

beforeAll(build)

const HOST = '127.0.0.1'
const FOUNDERS = [1, 2, 3]
const SERVES = /\[election\.(?:leads|follows|observes)\]/
/** Concurrent tests may be using the default HTTP ports, or may pause a server. */
const SETTINGS = 'syncLimit=20\nadmin.enableServer=false\nmetricsProvider.httpPort=0\nreconfigEnabled=true\n'

/** Generates the folders of five local servers. Each test chooses their server lines. */
const makeFolders = async () => {
  const out = join(temporaryDirectory(), 'ensemble')
  const ports = await freePorts(15)
  const portsOf = (id: number) => ports.slice(3 * (id - 1), 3 * id)
  const hosts = [1, 2, 3, 4, 5].map((id) => [HOST, ...portsOf(id)].join(':'))
  expect(runZab('init', '--hosts', hosts.join(), '--out-dir', out)).toMatchObject({ status: 0 })
  const read = (name: string): string => readFileSync(join(out, name), 'utf8')
  const lineOf = (id: number, role = 'participant'): string => {
    const [client, quorum, election] = portsOf(id)
    return `server.${id}=${HOST}:${quorum}:${election}:${role};${HOST}:${client}`
  }

  /** Starts a server with its present zoo.cfg. */
  const start = (id: number) => startZab(['server', join(out, `server.${id}/zoo.cfg`)])

  /** Starts a server with an empty data directory and these server lines. */
  const install = (id: number, voters: readonly number[], observers: readonly number[] = []) => {
    const name = `server.${id}/zoo.cfg`
    const lines = [...voters.map((each) => lineOf(each)), ...observers.map((each) => lineOf(each, 'observer'))]
    writeFileSync(join(out, name), `${read(name).replace(/^server\..*\n/gm, '')}${SETTINGS}${lines.join('\n')}\n`)
    rmSync(join(out, `data.${id}`), { recursive: true, force: true })
    mkdirSync(join(out, `data.${id}`))
    return start(id)
  }

  /** Gives a server a certificate from the same authority, with a subject that `zab init` does not use. */
  const issueByHand = async (id: number): Promise<void> => {
    const authority = { certificate: read(FILES.authority), key: read(FILES.authorityKey) }
    const { certificate, key } = await issue(authority, { subject: `CN=hand-made-${id}`, host: HOST, days: 1 })
    writeFileSync(join(out, `server.${id}`, SERVER_FILES.own), certificate + key)
  }

  /** Sends a request through server 1. The leader refuses a promotion until it has synchronized all servers. */
  const reconfig = async (change: { readonly joining?: string[]; readonly leaving?: number[] }): Promise<void> => {
    const client = await connect(`${HOST}:${portsOf(1)[0]}`, {
      tls: { ca: read(FILES.trusted), cert: read(FILES.admin), key: read(FILES.admin) },
      connectTimeoutMs: WAIT_TIMEOUT_MS,
      credentials: [{ scheme: 'digest', auth: `admin:${read(FILES.adminPassword).trim()}` }],
    })
    onTestFinished(() => client.close())
    const isFinal = (error: unknown): boolean => {
      if (!isError(error) || !['NEWCONFIGNOQUORUM', 'CONNECTIONLOSS'].includes(error.code)) throw error
      return false
    }
    await untilTrue('the change is committed', () => client.reconfig(change).then(() => true, isFinal))
  }

  return { install, issueByHand, lineOf, reconfig, start }
}

it('admits a hand-made certificate from the same authority only while its id is a member', async () => {
  const { install, issueByHand, lineOf, reconfig } = await makeFolders()
  // Server 1 keeps its certificate from `zab init`.
  for (const id of [2, 3, 4]) await issueByHand(id)
  const founders = FOUNDERS.map((id) => install(id, FOUNDERS))
  for (const founder of founders) await founder.waitForOutput(SERVES)
  const stranger = install(4, FOUNDERS, [4])
  for (const founder of founders) await founder.waitForOutput(/server 4 .*peer_refused|peer_refused.*server 4 /)
  expect((await stranger.interrupt()).output).not.toMatch(SERVES)

  await reconfig({ joining: [lineOf(4, 'observer')] })
  const member = install(4, FOUNDERS, [4])
  await member.waitForOutput(eventLine('election.observes'))
  // A removed observer disconnects by itself, but a removed follower would keep following.
  await reconfig({ joining: [lineOf(4)] })
  await member.waitForOutput(eventLine('election.follows'))
  await reconfig({ leaving: [4] })
  await member.waitForOutput(/\[election\.follows\][^]*\[election\.begins\][^]*\[quorum\.(?:awaited|missing)\]/)
  expect((await member.interrupt()).output.match(/\[election\.follows\]/g)).toHaveLength(1)
})

it('admits a joiner, a member that has missed changes, and a reinstalled voter', { tags: 'full' }, async () => {
  const { install, lineOf, reconfig, start } = await makeFolders()
  const servers = new Map([...FOUNDERS, 5].map((id) => [id, install(id, FOUNDERS, [5])]))
  for (const server of servers.values()) await server.waitForOutput(SERVES)
  await servers.get(5)?.interrupt()

  await reconfig({ joining: [lineOf(4, 'observer')] })
  await install(4, FOUNDERS, [4, 5]).waitForOutput(eventLine('election.observes'))
  await reconfig({ joining: [lineOf(4)] })
  await reconfig({ leaving: [3] })
  await servers.get(3)?.interrupt()

  await start(5).waitForOutput(eventLine('configuration.written'))
  await servers.get(2)?.interrupt()
  await install(2, [1, 2, 4], [5]).waitForOutput(eventLine('election.follows'))
})
