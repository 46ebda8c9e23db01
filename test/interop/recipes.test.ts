/** Runs the recipes' workloads and checkers against Apache ZooKeeper, through relays that break connections. */
import type { Socket } from 'node:net'
import { connect as connectSocket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { makeRandom } from '../../simulation/world/random.js'
import type { Client } from '../../src/client/node/index.js'
import { connect } from '../../src/client/node/index.js'
import { cacheWorkload } from '../client/workloads/cache.js'
import { intAt } from '../../src/wire/jute.js'
import type { Stage, Workload } from '../client/workloads/harness.js'
import { registrationWorkload } from '../client/workloads/registration.js'
import { updateWorkload } from '../client/workloads/update.js'
import { SEED, sized } from '../support/campaign.js'
import { listen } from '../support/client-relay.js'
import { temporaryDirectory } from '../support/ensemble.js'
import type { ServerProcess } from '../support/server-process.js'
import { startStandalone } from '../support/standalone.js'
import { WAIT_TIMEOUT_MS } from '../support/wait.js'

type Trial = (stage: Stage) => Promise<readonly string[]>

const trialOf =
  <Recipe, History>({ recipe, run, check }: Workload<Recipe, History>): Trial =>
  async (stage) =>
    check(await run(stage, recipe))

const TRIALS: Readonly<Record<string, Trial>> = {
  cache: trialOf(cacheWorkload),
  update: trialOf(updateWorkload),
  registration: trialOf(registrationWorkload),
}

const SESSION_TIMEOUT_MS = 4000
/** Long enough for the server to expire each session, and for each client to give it up. */
const OUTAGE_MS = 1.5 * SESSION_TIMEOUT_MS
const LATE_MS = 50
/** A fault hits one in this many requests, until the run has had its share. Lost writes cause most bugs. */
const FAULT_ODDS = { write: 3, other: 30 }
const FAULTS_PER_RUN = 10
/** The opcodes of create, delete, setData and multi. */
const WRITES = [1, 2, 5, 14]
/** A request's length and xid precede its opcode. */
const OPCODE_OFFSET = 8
const FAULTS = ['loseRequest', 'loseResponse', 'loseResponse', 'delayRequest', 'outage'] as const
type Fault = (typeof FAULTS)[number]

/** Starts a relay, and returns its port, its faults so far, and a function that ends them. */
const startFaultyRelay = async (serverPort: number, seed: number) => {
  const random = makeRandom(seed)
  const faults: Fault[] = []
  const sockets = new Set<Socket>()
  let isHealed = false
  let outage: Promise<void> | undefined
  const draw = (chunk: Buffer): Fault | undefined => {
    const isWrite = WRITES.includes(intAt(chunk, OPCODE_OFFSET))
    const odds = isWrite ? FAULT_ODDS.write : FAULT_ODDS.other
    if (isHealed || faults.length === FAULTS_PER_RUN || random.below(odds) > 0) return undefined
    const fault = FAULTS[random.below(FAULTS.length)]
    // One outage per run keeps the test short.
    return fault === 'outage' && faults.includes(fault) ? undefined : fault
  }
  const port = await listen((socket) => {
    if (outage !== undefined) return void socket.destroy()
    const upstream = connectSocket({ host: '127.0.0.1', port: serverPort, noDelay: true }).on('error', () => undefined)
    sockets.add(socket)
    upstream.pipe(socket)
    upstream.on('close', () => socket.end())
    // The server must still receive a delayed request.
    socket.on('close', () => void sleep(2 * LATE_MS).then(() => upstream.destroy()))
    socket.on('data', (chunk: Buffer) => {
      const fault = draw(chunk)
      if (fault === undefined) return void upstream.write(chunk)
      faults.push(fault)
      if (fault === 'loseResponse') {
        upstream.unpipe(socket).once('data', () => socket.destroy())
        return void upstream.resume().write(chunk)
      }
      socket.destroy()
      if (fault === 'delayRequest') void sleep(LATE_MS).then(() => upstream.write(chunk))
      if (fault !== 'outage') return
      for (const each of sockets) each.destroy()
      outage = sleep(OUTAGE_MS).then(() => (outage = undefined))
    })
  })
  const heal = async (): Promise<void> => {
    isHealed = true
    await outage
  }
  return { port, faults, heal }
}

/** Runs a trial in a chroot of its own, and returns its violations and its faults. */
const runTrial = async (server: ServerProcess, root: string, seed: number, trial: Trial) => {
  const relay = await startFaultyRelay(server.clientPort, seed)
  const clients: Client[] = []
  const open = async (address: string): Promise<Client> => {
    const options = { sessionTimeoutMs: SESSION_TIMEOUT_MS, connectTimeoutMs: WAIT_TIMEOUT_MS }
    const client = await connect(address + root, options)
    clients.push(client)
    return client
  }
  const settle = async (): Promise<Client> => {
    await relay.heal()
    // The recipes must converge within this time, so it is a bound that the checkers test.
    await sleep(2.5 * SESSION_TIMEOUT_MS)
    return open(server.address)
  }
  try {
    await (await open(server.address)).create('/')
    const stage = { connect: () => open(`127.0.0.1:${relay.port}`), sleep, random: makeRandom(~seed), settle }
    return { root, violations: await trial(stage), faults: relay.faults }
  } finally {
    await Promise.all(clients.map((client) => client.close()))
  }
}

it('keeps the promises of each recipe on Apache ZooKeeper, while connections break and sessions expire', async () => {
  const server = await startStandalone('apache', temporaryDirectory(), ['tickTime=500', 'maxClientCnxns=0'])
  onTestFinished(() => server.kill())
  const seeds = Array.from({ length: sized(8, 30) }, (_, index) => SEED + index)
  // The runs mostly wait, so they all run at once.
  const workloads = Object.entries(TRIALS).map(([name, trial]) =>
    Promise.all(seeds.map((seed) => runTrial(server, `/${name}-${seed}`, seed, trial))),
  )
  for (const runs of await Promise.all(workloads)) {
    expect(runs.filter(({ violations }) => violations.length > 0)).toEqual([])
    expect(new Set(runs.flatMap(({ faults }) => faults))).toEqual(new Set(FAULTS))
  }
})
