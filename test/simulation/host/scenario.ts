/**
 * Runs a script against whole servers on the simulated host. Unlike a schedule of the fuzzer, a script may exceed the
 * faults that ZAB survives, and may act as an operator.
 */
import { basename, dirname } from 'node:path'
import { text } from 'node:stream/consumers'
import { isRight } from 'fp-ts/lib/Either.js'
import { rights } from 'fp-ts/lib/ReadonlyArray.js'
import { expect } from 'vitest'
import { Client, create } from '../../../simulation/host/clients/clients.js'
import { SILENT } from '../../../simulation/host/ensemble/run-log.js'
import { DataCommands } from '../../../simulation/host/operator/data-commands.js'
import { PROCEDURES } from '../../../simulation/host/operator/procedures.js'
import { startCommand } from '../../../simulation/host/system/command.js'
import { makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { Ensemble } from '../../../simulation/host/ensemble/ensemble.js'
import { EventLoop } from '../../../simulation/host/system/event-loop.js'
import {
  ADMIN,
  HOME,
  INITIALIZE,
  isDataFile,
  PORTS,
  serverLinesOf,
  ZOO_CFG,
  zooCfgOf,
} from '../../../simulation/host/ensemble/installation.js'
import { SimulatedNetwork } from '../../../simulation/host/system/network.js'
import type { HostPatch, Server } from '../../../simulation/host/ensemble/server.js'
import type { ClientLog } from '../../../simulation/world/clients/client-log.js'
import { compare, UNTRUSTED, ZERO } from '../../../src/core/zxid.js'
import { checkEnsemble } from '../../../src/operator/survey/check-ensemble.js'
import type { Verdict } from '../../../src/operator/survey/verdict.js'
import { LOG_EVENTS, type LogEvent } from '../../../src/server/log-event.js'
import { renderProperties } from '../../../src/text/properties.js'
import type { ConnectResponse, WatchNotification } from '../../../src/service/response.js'
import type { Network } from '../../../src/host/host.js'
import { decodeConnectResponse, encodeConnectRequest } from '../../../src/wire/client.js'
import { Writer } from '../../../src/wire/jute.js'
import { eventLine, integersIn, tagged, type Value } from '../../support/messages.js'

export const DATA = `${HOME}/version-2`
export { INITIALIZE }

/** The content of a server's data files, by name. */
export type DataFiles = Map<string, Buffer>

/** Returns the names `a0`, `a1` and so on for the prefix `a`. */
export const namesOf = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, n) => `${prefix}${n}`)

/** What a client needs to resume a session. */
export type Credentials = Pick<ConnectResponse, 'password' | 'sessionId'>

const NEW_SESSION: Credentials = { sessionId: 0n, password: new Uint8Array(16) }

export type Script = (scenario: Scenario) => Promise<void>

interface Options {
  readonly voters?: number
  readonly observers?: number
  /** Overrides of zoo.cfg, as `key=value` pairs that are separated by spaces. By default, it has no `ensembleId`. */
  readonly settings?: string
  readonly patch?: HostPatch
}

/** The defaults of ZooKeeper, where `zab init` differs. */
const DEFAULTS = 'standaloneEnabled=true reconfigEnabled=false autopurge.purgeInterval=0'
const LIMIT_MS = 60_000

/** Runs the script on installed servers that have not started yet. A failure prints their logs. */
export const simulate = async (options: Options, script: Script): Promise<void> => {
  const scenario = new Scenario(options)
  const run = scenario.loop.run(async () => {
    for (const server of scenario.ensemble.servers) await scenario.ensemble.install(server)
    await script(scenario)
  })
  await run.catch((error: unknown) => {
    for (const { id, line } of scenario.log) process.stderr.write(`server ${id}: ${line}\n`)
    throw error
  })
}

/** The operator and the clients of one ensemble. No service manager restarts its servers. */
export class Scenario {
  readonly loop = new EventLoop(1)
  readonly ensemble: Ensemble
  /** The lines of all servers. A line without an event reports an exit code or an error in zoo.cfg. */
  readonly log: { readonly id: number; readonly line: string; readonly event?: LogEvent }[] = []
  /** The watch events that all clients have received. */
  readonly watchEvents: WatchNotification[] = []
  /** The length of the log at the last start of each server. */
  private readonly starts = new Map<number, number>()
  private readonly network: Network

  constructor({ voters = 3, observers = 0, settings = '', patch }: Options) {
    const network = new SimulatedNetwork(this.loop, 0.5)
    const overrides = [`${DEFAULTS} ${settings}`.trim()]
    const log: Ensemble['log'] = {
      excuse: () => true,
      hasLogged: () => false,
      reach: () => undefined,
      noteLine: (id, line, event) => void this.log.push({ id, line: tagged(line, event), event }),
      note: (_, line, id = 0) => {
        this.log.push({ id, line })
        this.server(id).isEnabled = false
      },
      // A script may change any file, so it must check the reports of damage and the exit codes itself.
      report: (clause, what) => (clause === 'ALARM' ? undefined : this.loop.end({ error: new Error(what) })),
    }
    const schedule = { level: 'host', seed: 1, voters, observers, settings: overrides, commands: [] } as const
    this.ensemble = new Ensemble(network, { ...schedule, lacksId: true }, log, 'example', patch)
    network.slowdown = this.ensemble.slowdown
    this.network = network.viewOf(network.addNode('client'), this.loop.main)
  }

  server(id: number): Server {
    return this.ensemble.select([id])[0] ?? expect.fail(`no server ${id}`)
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    expect(await this.loop.waitFor(condition, LIMIT_MS), what).toBe(true)
  }

  // --- Processes

  start(...ids: readonly number[]): void {
    for (const id of ids) {
      if (!this.server(id).isRunning) this.starts.set(id, this.log.length)
      this.server(id).start()
    }
  }

  /** Starts the servers unless they run, and waits until they serve. */
  async serve(...ids: readonly number[]): Promise<void> {
    this.start(...ids)
    const lastChange = (id: number) =>
      this.linesOf(id).findLast(({ event }) => event && SERVICE_EVENT.test(event))?.event
    const serves = (id: number) =>
      this.server(id).isRunning && (lastChange(id) ?? 'election.begins') !== 'election.begins'
    await this.until(`servers ${ids.join()} serve`, () => ids.every(serves))
  }

  /** Sends SIGTERM, and expects the exit code 0. */
  async stop(...ids: readonly number[]): Promise<void> {
    for (const id of ids) this.server(id).stop()
    for (const id of ids) expect(await this.exitCodeOf(id)).toBe(0)
  }

  kill(...ids: readonly number[]): void {
    for (const id of ids) this.server(id).stop('kill')
  }

  pause(id: number, ms: number): void {
    const process = this.server(id).machine.process ?? expect.fail(`server ${id} does not run`)
    process.pausedUntilMs = this.loop.nowMs + ms
  }

  async exitCodeOf(id: number): Promise<number | undefined> {
    await this.until(`server ${id} exits`, () => !this.server(id).isRunning)
    return integersIn(this.linesOf(id).findLast(({ event }) => event === undefined)?.line ?? '0').at(-1)
  }

  // --- Logs. These methods see the lines since a server's last start.

  linesOf(id: number): Scenario['log'] {
    return this.log.slice(this.starts.get(id)).filter((entry) => entry.id === id)
  }

  /** Returns the lines that have this event and contain every value. */
  find(id: number, event: LogEvent, ...values: readonly Value[]): readonly string[] {
    const pattern = eventLine(event, ...values)
    return this.linesOf(id).flatMap(({ line }) => (pattern.test(line) ? [line] : []))
  }

  /** Waits for a line that has this event and contains every value. */
  async logs(id: number, event: LogEvent, ...values: readonly Value[]): Promise<string> {
    await this.until(`server ${id} logs ${event} ${values.join()}`, () => this.find(id, event, ...values).length > 0)
    return this.find(id, event, ...values).join('\n')
  }

  // --- Files

  dataOf(id: number): DataFiles {
    const { disk } = this.server(id).machine
    return new Map(
      disk
        .paths()
        .filter(isDataFile)
        .map((path) => [basename(path), Buffer.from(disk.read(path))]),
    )
  }

  /** Replaces the dataDir of a stopped server with these files, and then changes them. Without files, it is blank. */
  async setData(id: number, source: DataFiles, change?: (files: DataFiles) => unknown): Promise<void> {
    const files: DataFiles = new Map([...source].map(([name, bytes]) => [name, Buffer.from(bytes)]))
    change?.(files)
    const { machine } = this.server(id)
    const [old, disk] = [machine.disk, (machine.disk = makeDisk())]
    await disk.makeDirectory(files.size === 0 ? HOME : DATA)
    await disk.makeDirectory(dirname(ZOO_CFG))
    for (const path of old.paths()) if (!path.startsWith(HOME)) disk.put(path, old.read(path))
    for (const [name, bytes] of files) disk.put(`${DATA}/${name}`, bytes)
  }

  /** Copies the whole disk of a server at one instant, as a hypervisor does. */
  imageOf(id: number): SimulatedDisk {
    return this.server(id).machine.disk.copy()
  }

  /** Kills a server, and puts its machine back to an image, which includes zoo.cfg. */
  revert(id: number, image: SimulatedDisk): void {
    this.kill(id)
    this.server(id).machine.disk = image.copy()
  }

  async wipe(...ids: readonly number[]): Promise<void> {
    for (const id of ids) await this.setData(id, new Map())
  }

  initialize(...ids: readonly number[]): void {
    for (const id of ids) this.server(id).machine.disk.put(INITIALIZE, new Uint8Array(0))
  }

  /** Kills all servers, and restores the longest history of the sources on these voters. Returns the new id. */
  async restore(voters: readonly number[], sources = voters): Promise<string> {
    const { ensemble, loop } = this
    this.kill(...ensemble.servers.map(({ id }) => id))
    const log = { ...SILENT, report: ensemble.log.report }
    const commands = new DataCommands({ log, loop, schedule: ensemble.schedule }, PROCEDURES)
    const saved = rights(await Promise.all(sources.map((id) => commands.backUp(this.server(id), true))))
    const backup = saved.toSorted((one, other) => compare(other.zxid, one.zxid))[0] ?? expect.fail('no backup')
    let ensembleId = 'new'
    for (const id of voters) {
      this.configure(id, voters)
      const restored = await commands.restore(this.server(id), backup, ensembleId)
      ensembleId = isRight(restored) ? restored.right.ensembleId : expect.fail(restored.left.text)
    }
    for (const server of ensemble.servers) await commands.cleanUp(server)
    return ensembleId
  }

  /** Rewrites the zoo.cfg of a server with these voters and additional settings. */
  configure(id: number, voters: readonly number[], ...settings: readonly string[]): void {
    const values = Object.entries(zooCfgOf({ settings: [...this.ensemble.schedule.settings, ...settings] }))
    const lines =
      voters.length === 0 ? [`clientPort=${PORTS.client}`] : serverLinesOf({ voters, observers: [] }, 'example')
    this.server(id).machine.disk.put(
      ZOO_CFG,
      Buffer.from(`serverId=${id}\n${renderProperties(values)}${lines.join('\n')}\n`),
    )
  }

  // --- Clients

  connect(...ids: readonly number[]): Client {
    const log: Pick<ClientLog, 'sending' | 'onNotice'> = {
      sending: () => undefined,
      onNotice: (notice) => {
        if (notice.kind === 'WatchFired') this.watchEvents.push(notice.notification)
        return undefined
      },
    }
    return new Client(this.network, { servers: ids.map((id) => this.server(id)), sessionTimeoutMs: 40_000, log })
  }

  /** Opens a session, or resumes one, and disconnects. Returns undefined unless the server grants the session. */
  async handshake(id: number, { sessionId, password }: Credentials = NEW_SESSION): Promise<Credentials | undefined> {
    const socket = this.network.dial({ host: this.server(id).machine.node.ip, port: PORTS.client })
    const writer = new Writer()
    const request = { protocolVersion: 0, lastZxidSeen: ZERO, timeoutMs: 600_000, readOnly: false }
    encodeConnectRequest(writer, { ...request, sessionId, password })
    socket.write(writer.written())
    let received = Buffer.alloc(0)
    for await (const chunk of socket as AsyncIterable<Uint8Array>) {
      received = Buffer.concat([received, chunk])
      if (received.length < 4 || received.length < 4 + received.readInt32BE()) continue
      const response = decodeConnectResponse(received.subarray(4))
      return isRight(response) && response.right.timeoutMs > 0 ? response.right : undefined
    }
    return undefined
  }

  /** Sends a four-letter word, and returns the response. */
  send(id: number, word: string): Promise<string> {
    const socket = this.network.dial({ host: this.server(id).machine.node.ip, port: PORTS.client })
    socket.write(word)
    return text(socket)
  }

  /** Runs `zab status` on the machine of one server, with that server's address. */
  async status(id: number): Promise<Verdict> {
    const { machine } = this.server(id)
    const address = { host: machine.node.name, port: PORTS.client }
    return (await startCommand(machine, (host) => checkEnsemble(host, [address])).ended) ?? expect.fail('no verdict')
  }

  /** Sends a reconfig request to one server, and returns its error code when the servers have had time to follow it. */
  async reconfig(id: number, joining: string | null, leaving: string | null = null): Promise<number | undefined> {
    const client = this.connect(id)
    void client.request({ op: 'auth', scheme: 'digest', auth: Buffer.from(ADMIN) })
    const reply = await client.request({ op: 'reconfig', joining, leaving, newMembers: null, fromConfig: UNTRUSTED })
    client.close()
    await this.loop.sleep(2000)
    return reply?.error
  }

  /** Returns the mode of each server, or undefined if it does not serve. */
  modesOf(...ids: readonly number[]): Promise<readonly (string | undefined)[]> {
    return Promise.all(ids.map(async (id) => /^Mode: (.*)$/m.exec(await this.send(id, 'srvr'))?.[1]))
  }

  /** Creates children of the root, one at a time, through a session on one server. */
  async write(id: number, names: readonly string[], value = 'x'): Promise<void> {
    const client = this.connect(id)
    for (const name of names) expect((await client.request(create(`/${name}`, Buffer.from(value))))?.error).toBe(0)
    expect((await client.request({ op: 'closeSession' }))?.error).toBe(0)
  }

  /** Waits until the servers serve, expects equal nodes and stats, and returns the data of the root's children. */
  async read(...ids: readonly number[]): Promise<Readonly<Record<string, string>>> {
    await this.serve(...ids)
    const [tree = [], ...others] = await Promise.all(ids.map((id) => this.treeOf(id)))
    for (const other of others) expect(other).toEqual(tree)
    return Object.fromEntries(tree.slice(1).map(({ name, data }) => [name, data]))
  }

  /** Returns the data and the stat of the root and its children. */
  async treeOf(id: number) {
    const client = this.connect(id)
    const list = (await client.request({ op: 'getChildren', path: '/', watch: false }))?.body
    if (list?.op !== 'getChildren') return expect.fail(`server ${id} does not list the root`)
    const nodes = ['', ...[...list.children].filter((name) => name !== 'zookeeper').toSorted()].map(async (name) => {
      const node = (await client.request({ op: 'getData', path: `/${name}`, watch: false }))?.body
      if (node?.op !== 'getData') return expect.fail(`server ${id} does not return /${name}`)
      return { name, data: Buffer.from(node.data ?? []).toString(), stat: node.stat }
    })
    return Promise.all(nodes).finally(() => client.close())
  }
}

const SERVICE_EVENT = /^election\.(?:begins|leads|follows|observes)$/

/** Returns the warnings and errors among the lines. */
export const alarmsIn = (lines: Scenario['log']): Scenario['log'] =>
  lines.filter(({ event }) => event === undefined || LOG_EVENTS[event].level !== 'info')

/** Returns the result of `read` for nodes that all have one value. */
export const nodesOf = (names: readonly string[], value = 'x'): Readonly<Record<string, string>> =>
  Object.fromEntries(names.map((name) => [name, value]))
