/** The real server, the clients and the commands that one row uses. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { Client } from 'zab/client'
import { connect, operation } from 'zab/client'
import { prepareDirectory } from '../../../src/launcher/node/directory.js'
import { LaunchedServer } from '../../../src/launcher/node/launched-server.js'
import type { ServerPlan } from '../../../src/launcher/plan.js'
import { connectString, HOST } from '../../../src/launcher/plan.js'
import { reservePorts } from '../../../src/launcher/node/ports.js'
import { awaitStatuses } from '../../../src/launcher/node/readiness.js'
import { checkout } from '../../../src/host/node/project.js'
import { planEnsemble } from '../../local/layout.js'
import { readLine } from '../line.js'
import type { Cost } from './cost.js'
import { costDuring, costOf } from './cost.js'
import { CostCodec } from './growth.js'
import type { InputNode } from './inputs.js'
import { batchesOf, pipelined, times, treeIn } from './inputs.js'

export const MAIN = path.join(checkout(), 'dist/bundle/main.js')
export const SUPERUSER = 'admin:growth'

/** No session expires or pings during a row. */
const SESSION_TIMEOUT_MS = 600_000
/** More simultaneous connections could overflow the server's backlog. */
const CONNECTS_AT_ONCE = 40
const POLLING = { limitMs: 60_000, intervalMs: 50 }

const SETTINGS = {
  standaloneEnabled: false,
  maxSessionTimeout: SESSION_TIMEOUT_MS,
  extendedTypesEnabled: true,
  enforceQuota: true,
  'admin.rateLimiterIntervalInMS': 0,
  'DigestAuthenticationProvider.superDigest': `admin:${createHash('sha1').update(SUPERUSER).digest('base64')}`,
}

/** The leader of an ensemble with one voter. */
export interface Server {
  readonly process: LaunchedServer
  readonly hosts: string
  readonly admin: string
  readonly metrics: string
}

export class Fixture {
  private started: Promise<Server> | undefined
  private clients: Client[] = []
  private names = 0
  private treeSize = 0

  constructor(private readonly directory: string) {}

  /** Returns a path in the row's directory that does not exist yet. */
  newPath(): string {
    return path.join(this.directory, this.newName())
  }

  /** Writes a new file, and returns its path. */
  newFile(lines: readonly string[]): string {
    const file = this.newPath()
    writeFileSync(file, `${lines.join('\n')}\n`)
    return file
  }

  /** Creates an empty znode, and returns its path. */
  async newRoot(): Promise<string> {
    return (await this.connect()).create(`/${this.newName()}`)
  }

  /** Writes the files of a server on free ports, without starting it. */
  async newServerFiles(): Promise<{ readonly plan: ServerPlan } & Omit<Server, 'process'>> {
    const [client, quorum, election, admin, metrics] = (await reservePorts()) ?? []
    assert(client && quorum && election && admin && metrics, 'no range of ports is free')
    const spec = { id: 1, role: 'participant', host: HOST, client, quorum, election, admin, metrics } as const
    const [plan] = planEnsemble([spec], this.newPath(), SETTINGS)
    assert(plan)
    prepareDirectory(plan)
    return { plan, hosts: connectString([plan]), admin: `${HOST}:${admin}`, metrics: `${HOST}:${metrics}` }
  }

  /** Returns the row's server, and starts it at the first call. */
  server(): Promise<Server> {
    this.started ??= this.newServerFiles().then(async ({ plan, ...addresses }) => {
      const launched = new LaunchedServer(plan, { command: (zooCfg) => [process.execPath, MAIN, 'server', zooCfg] })
      await startAndAwait(launched)
      return { process: launched, ...addresses }
    })
    return this.started
  }

  /** Returns the server's cost during `work`. */
  async serverCost(work: () => Promise<unknown>): Promise<Cost> {
    const { pid } = (await this.server()).process
    return costDuring(work, () => costOf(pid))
  }

  /**
   * Returns the server's cost during a second run of `reads`. The first would include compiling and collecting after the
   * writes of `growTree`, which precede only the tenfold run.
   */
  async readingCost(reads: () => Promise<unknown>): Promise<Cost> {
    await reads()
    return this.serverCost(reads)
  }

  /** Opens a session that lasts until the end of this run. */
  async connect(): Promise<Client> {
    const client = await connect((await this.server()).hosts, { sessionTimeoutMs: SESSION_TIMEOUT_MS })
    this.clients.push(client)
    return client
  }

  connectMany(count: number): Promise<Client[]> {
    return pipelined(times(count, String), () => this.connect(), CONNECTS_AT_ONCE)
  }

  /** Creates nodes in few requests, and returns the client that owns them. */
  async create(nodes: readonly InputNode[], ephemeral = false): Promise<Client> {
    const client = await this.connect()
    for (const batch of batchesOf(nodes))
      await client.multi(batch.map((node) => operation.create(node.path, node.data, { ephemeral })))
    return client
  }

  /** Extends `/tree` to this many descendants, and returns them. The server then holds no data of a smaller run. */
  async growTree(size: number): Promise<readonly InputNode[]> {
    const nodes = treeIn('/tree', size)
    await (await this.connect()).mkdirp('/tree')
    await this.create(nodes.slice(this.treeSize))
    this.treeSize = size
    return nodes
  }

  /** Closes the sessions of this run. */
  async endRun(): Promise<void> {
    await pipelined(this.clients.splice(0), (client) => client.close())
  }

  /** Stops the server, if the row has started it. */
  async stop(): Promise<void> {
    await (await this.started)?.process.kill()
  }

  private newName(): string {
    this.names += 1
    return `n${this.names}`
  }
}

/** Starts a server, and waits until it serves. */
export const startAndAwait = async (server: LaunchedServer): Promise<void> => {
  server.start()
  await awaitStatuses([server], POLLING, ([status]) => status)
}

/** Runs a command of `zab`, and returns its cost and its standard output. Throws at any other exit code. */
export const zab = async (args: readonly string[], exitCode = 0): Promise<Cost & { readonly output: string }> => {
  const options = ['--import', new URL('report-cost.js', import.meta.url).href, MAIN]
  const child = spawn(process.execPath, options.concat(args), { stdio: ['ignore', 'pipe', 'pipe', 'pipe'] })
  const streams = child.stdio.filter((stream) => stream instanceof Readable)
  const [[output = '', errors = '', cost = '']] = await Promise.all([
    Promise.all(streams.map(text)),
    once(child, 'close'),
  ])
  assert.equal(
    child.exitCode,
    exitCode,
    `zab ${args.join(' ')} exited with ${child.exitCode}: ${errors}${output.slice(0, 1000)}`,
  )
  return { ...readLine(CostCodec, cost), output }
}
