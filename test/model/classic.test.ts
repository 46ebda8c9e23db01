/**
 * The method of this project in its classic form: three real servers must respond like one tree that never fails.
 *
 * fast-check generates the requests of one client, with crashes, power cuts and partitions between them. The servers run
 * in a simulated world, and each response is compared with the sequential model at once.
 * model-based.test.ts adds concurrent clients, and faults in the middle of a request.
 */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { createService, type Service } from '../../model/sequential/service.js'
import { faults as bugs } from '../../simulation/bugs/catalogue.js'
import { type Fault as Bug, noFault as noBug } from '../../simulation/bugs/fault.js'
import { type ClientAction, showCommand } from '../../simulation/world/command.js'
import { makeWorld, type World } from '../../simulation/world/world.js'
import * as Server from '../../src/server/server.js'
import { cover } from '../support/cover.js'
import { runDetails } from '../support/run-details.js'

/** A leader keeps only two committed writes in memory, so that short runs also exercise snapshots. */
const ENSEMBLE = { voters: 3, observers: 0, clients: 1, committedWindow: 2 }
/** The client creates no ephemeral nodes, so one session of the model can stand for all of its sessions. */
const SESSION = 1n
/** The simulated time in which the servers must elect a leader, and the client must reconnect. */
const RECOVERY_MS = 5000
/** This write always adds a child to the root, so READ shows whether it has survived. */
const WRITE: ClientAction = { op: 'createSequential', path: '/n', value: 0 }
const READ: ClientAction = { op: 'getChildren', path: '/' }

/** The expected state: one tree, and the servers that are down or isolated. */
type Model = { readonly tree: Service; readonly faulty: Set<number> }
type Step = fc.Command<Model, World>

const hasMajority = ({ faulty }: Model): boolean => faulty.size < ENSEMBLE.voters / 2
const isHealthy = ({ faulty }: Model): boolean => faulty.size === 0

/** While a majority is healthy, every request gets the model's response, including all versions and error codes. */
const request = (action: ClientAction): Step => ({
  check: hasMajority,
  run: (model, world) => call(model, world, action),
  toString: () => showCommand({ kind: 'request', client: 0, action }),
})

/** A fault does not change the model's tree, so the servers must not lose a write. */
const fault = (command: { kind: 'crash' | 'isolate'; server: number }): Step => ({
  check: () => true,
  run: ({ faulty }, world) => {
    faulty.add(command.server)
    world.run(command)
    wait(world)
  },
  toString: () => showCommand(command),
})

/** A leader without followers must not acknowledge a write. It has logged the write, so it must later truncate its log. */
const isolateLeader: Step = {
  check: isHealthy,
  run: (model, world) => {
    call(model, world, READ)
    const leader = world.servers.find((id) => world.stateOf(id)?.service.kind === 'Leader') ?? expect.fail('LIVENESS')
    readFrom(model, world, leader)
    model.faulty.add(leader)
    world.run({ kind: 'isolate', server: leader })
    expect(send(world, WRITE), 'RESPONSE').toBeUndefined()
  },
  toString: () => 'isolate the leader, and send it a write',
}

/** An acknowledged write must be on the disks of a majority, so any two servers have it after a power cut. */
const powerCut = (broken: number): Step => ({
  check: isHealthy,
  run: (model, world) => {
    // Slow disks leave time for a response that comes too early.
    world.driver.stallDisks(100)
    call(model, world, WRITE)
    for (const server of world.servers) world.run({ kind: 'crash', server, loss: 'all' })
    for (const server of world.servers) if (server !== broken) world.run({ kind: 'restart', server })
    model.faulty.add(broken)
    wait(world)
  },
  toString: () => `write, cut the power of all servers, and restart all but server ${broken}`,
})

/** Ends all faults. Every server must then have the model's tree, although it may have missed many writes. */
const repair: Step = {
  check: (model) => !isHealthy(model),
  run: (model, world) => {
    for (const server of model.faulty) world.run({ kind: 'restart', server })
    model.faulty.clear()
    world.run({ kind: 'heal' })
    wait(world)
    for (const server of world.servers) readFrom(model, world, server)
  },
  toString: () => 'repair all servers, and read from each',
}

const wait = (world: World): void => world.run({ kind: 'advance', ms: RECOVERY_MS })

const callsOf = (world: World) => world.clients.flatMap(({ log }) => log.recorded().calls)

/** Returns the response, or undefined if none arrives. The clock stops at the response, so a crash can follow at once. */
const send = (world: World, action: ClientAction) => {
  const index = callsOf(world).length
  const deadlineMs = world.nowMs() + RECOVERY_MS
  world.run({ kind: 'request', client: 0, action })
  while (world.driver.runNext(deadlineMs)) {
    const sent = callsOf(world)[index]
    if (sent?.outcome.kind === 'ok') return { operation: sent.operation, ...sent.outcome }
  }
  return undefined
}

/** Sends a request to the servers and to the model, and compares the responses. */
const call = ({ tree }: Model, world: World, action: ClientAction): void => {
  const { operation, result, zxid } = send(world, action) ?? expect.fail('LIVENESS')
  // Elections change the numbering of transactions, so the model takes the zxid from the response.
  expect(result, 'RESPONSE').toEqual(tree.execute(SESSION, operation, zxid))
}

const readFrom = (model: Model, world: World, server: number): void => {
  world.run({ kind: 'move', client: 0, server })
  call(model, world, READ)
}

const server = fc.integer({ min: 1, max: ENSEMBLE.voters })
const op = fc.constantFrom('create', 'createSequential', 'setData', 'multi', 'delete', 'getData', 'getChildren')
const requests = fc.record({ op, path: fc.constantFrom('/a', '/a/b'), value: fc.nat(9) }).map(request)
const faults = fc.oneof(
  fc.record({ kind: fc.constantFrom('crash', 'isolate'), server }).map(fault),
  fc.constant(isolateLeader),
  server.map(powerCut),
)
const steps = fc.commands([requests, faults, fc.constant(repair)], { maxCommands: 50, size: 'max' })

/** The property, for servers with or without an injected bug. */
const respondsLikeTheModel = ({ rules, program = Server }: Bug, inspect?: (world: World) => void) =>
  fc.property(fc.noShrink(fc.nat()), steps, (seed, drawn) => {
    const model: Model = { tree: createService(), faulty: new Set() }
    model.tree.execute(SESSION, { op: 'createSession', timeoutMs: 4000 })
    // The empty list attaches no checkers, so only the model can detect a bug.
    const real = makeWorld({ ...ENSEMBLE, seed, rules }, program).start([])
    fc.modelRun(() => ({ model, real }), drawn)
    inspect?.(real)
  })

const RUNS = { numRuns: 20, plugins: [fc.unbiased()] }

it('responds to one client like the sequential model, despite crashes, power cuts and partitions', async () => {
  const classify = cover({ hasResponsesOfTwoEpochs: 20 })
  const inspect = (world: World): void => {
    const epochs = callsOf(world).flatMap(({ operation, outcome }) =>
      outcome.kind === 'ok' && operation.op !== 'createSession' ? [outcome.zxid.epoch] : [],
    )
    classify({ hasResponsesOfTwoEpochs: new Set(epochs).size > 1 })
  }
  await fc.assert(respondsLikeTheModel(noBug, inspect), RUNS)
})

// The controls: the same runs must expose a bug in the quorum, the election, truncation, fsync and synchronization.
it.each([
  'one voter commits a proposal',
  'histories are never compared',
  'learner truncates its log only in memory',
  'follower acknowledges a proposal before it is durable',
  'sync batch omits the last committed transaction',
] as const)('gets a wrong response from servers with the bug "%s"', async (bug) => {
  const { errorInstance } = await runDetails(respondsLikeTheModel(bugs[bug]), { ...RUNS, seed: 1, endOnFailure: true })
  expect(String(errorInstance)).toContain('RESPONSE')
})
