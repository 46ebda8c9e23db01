/** Runs real server processes on loopback in a temporary directory, and cleans up when the test ends. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { zip } from 'fp-ts/lib/ReadonlyArray.js'
import { afterAll, expect, onTestFinished } from 'vitest'
import { markAsNew, prepareDirectory } from '../../src/launcher/node/directory.js'
import type { Exit } from '../../src/launcher/node/launched-server.js'
import { loopbackSpecs, planServer, PORTS_PER_SERVER } from '../../src/launcher/plan.js'
import { ensembleOf } from '../../src/operator/folders/server-specs.js'
import { queryStatus } from '../../src/launcher/node/readiness.js'
import { freePorts } from './ports.js'
import type { Kind } from './server-process.js'
import { ServerProcess } from './server-process.js'
import { until, untilTrue } from './wait.js'

export interface Options {
  /** The implementation of each server, in id order. The default is three servers of this implementation. */
  readonly kinds?: readonly Kind[]
  /** The built checkout of each server, in id order. The default is this one. */
  readonly checkouts?: readonly string[]
  /** The number of observers. They get the highest ids. */
  readonly observers?: number
  /** The ids of servers that are not members yet. Each appears only in its own zoo.cfg. */
  readonly joiners?: readonly number[]
  /** Additional zoo.cfg settings. */
  readonly settings?: Readonly<Record<string, string | number>>
  /** The host in all `server.N` lines. The default is 127.0.0.1. */
  readonly host?: string
  /** Gives server N the address 127.0.0.N, so that all servers can use the same port number. */
  readonly hasDistinctAddresses?: boolean
  /** A command prefix for each server. See {@link ServerProcess}. */
  readonly wrapper?: readonly string[]
  /** Whether the members get `initialize`, so that a majority can start without reconfiguration. Default: true. */
  readonly isInitialized?: boolean
}

/** These timeouts keep tests fast but tolerate a busy machine. */
const SETTINGS = { tickTime: 500, initLimit: 20, syncLimit: 10, preAllocSize: 64 }

/** The timeouts of Apache ZooKeeper's sample zoo.cfg. They allow sessions from 4 s to 40 s, and a lease lasts 12 s. */
export const SAMPLE_TIMING = { tickTime: 2000, initLimit: 10, syncLimit: 5 } as const

/** Creates a directory that is removed when the current test ends. Call it in a test or in `beforeEach`. */
export const temporaryDirectory = (): string => makeDirectory(onTestFinished)

/** Creates a directory that is removed after all tests and teardown hooks of the enclosing file or `describe`. */
export const sharedDirectory = (): string => makeDirectory(afterAll)

const makeDirectory = (atEnd: (remove: () => void) => void): string => {
  const directory = mkdtempSync(join(tmpdir(), 'zab-test-'))
  atEnd(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}

export class Ensemble {
  /** @param registerCleanup arranges for a server to be killed when the test ends */
  constructor(
    readonly servers: readonly ServerProcess[],
    private readonly registerCleanup: (server: ServerProcess) => void,
  ) {
    for (const server of servers) registerCleanup(server)
  }

  /** Returns a copy in which `server` replaces the server with the same id. */
  with(server: ServerProcess): Ensemble {
    return new Ensemble(
      this.servers.map((each) => (each.id === server.id ? server : each)),
      this.registerCleanup,
    )
  }

  get connectString(): string {
    return this.servers.map(({ address }) => address).join(',')
  }

  server(id: number): ServerProcess {
    const found = this.servers.find((server) => server.id === id)
    if (found === undefined) throw new Error(`no server ${id}`)
    return found
  }

  running(): readonly ServerProcess[] {
    return this.servers.filter((server) => server.isRunning())
  }

  /** Starts all stopped servers and waits until every server is serving. */
  async start(): Promise<void> {
    for (const server of this.servers) if (!server.isRunning()) server.start()
    await this.waitUntilServing()
  }

  /**
   * Starts an ensemble of three voters so that server 3 leads. Servers 3 and 1 start before `others`, and with equal
   * histories they elect the higher id.
   */
  async startLedByThird(others: readonly ServerProcess[] = this.servers): Promise<void> {
    for (const id of [3, 1]) this.server(id).start()
    await this.waitUntilServing()
    for (const server of others) if (!server.isRunning()) server.start()
    await this.waitUntilServing()
    expect((await this.leader()).id).toBe(3)
  }

  /** Waits until all running servers are serving. */
  async waitUntilServing(): Promise<void> {
    await Promise.all(this.running().map((server) => server.waitUntilServing()))
  }

  /** Waits for a leader and returns it. */
  async leader(): Promise<ServerProcess> {
    return until('a leader is elected', async () => {
      for (const server of this.running()) {
        const mode = await server.mode()
        if (mode === 'leader') return server
      }
      return undefined
    })
  }

  /** Waits until all running servers report the same zxid. There must be no concurrent writes. */
  async waitForSync(): Promise<void> {
    await untilTrue('all servers report the same zxid', async () => {
      const [first, ...others] = await Promise.all(this.running().map(queryStatus))
      return first !== undefined && others.every((other) => other?.zxid === first.zxid)
    })
  }

  async killAll(): Promise<void> {
    await Promise.all(this.running().map((server) => server.kill()))
  }

  async stopAll(): Promise<readonly Exit[]> {
    return Promise.all(this.running().map((server) => server.stop()))
  }
}

/** Returns the server's `server.N` line with its client address, for use in a reconfiguration. */
export const memberLine = ({ id, directory, address }: ServerProcess): string => {
  const line = new RegExp(`^server\\.${id}=.*$`, 'm').exec(readFileSync(join(directory, 'zoo.cfg'), 'utf8'))?.[0]
  if (line === undefined) throw new Error(`server ${id} is not listed in its own zoo.cfg`)
  return `${line};${address}`
}

/** Creates the directories and configuration files of an ensemble without starting it. Call it inside a test. */
export const makeEnsemble = async (options: Options = {}): Promise<Ensemble> => {
  const { kinds = ['zab', 'zab', 'zab'], observers = 0, joiners = [], settings = {}, host = '127.0.0.1' } = options
  const directory = temporaryDirectory()
  const ports = await freePorts(PORTS_PER_SERVER * kinds.length)
  const specs = loopbackSpecs(kinds.length, ports, (id) => id <= kinds.length - observers).map((spec) => ({
    ...spec,
    host: options.hasDistinctAddresses === true ? `127.0.0.${spec.id}` : host,
  }))
  const servers = zip(kinds, specs).map(([kind, { id, role, client }]) => {
    const checkout = options.checkouts?.[id - 1]
    const server = new ServerProcess(id, kind, join(directory, `server.${id}`), client, options.wrapper, checkout)
    const members = specs.length > 1 ? specs.filter((other) => other.id === id || !joiners.includes(other.id)) : []
    const peerType = role === 'observer' ? role : undefined
    prepareDirectory(planServer(server.location, ensembleOf(members), { ...SETTINGS, peerType, ...settings }))
    if ((options.isInitialized ?? true) && !joiners.includes(id)) markAsNew(server.location)
    return server
  })
  const created = new Set<ServerProcess>()
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') for (const server of created) process.stderr.write(`${server.logTail()}\n`)
    await Promise.all([...created].map((server) => server.kill()))
  })
  return new Ensemble(servers, (server) => created.add(server))
}
