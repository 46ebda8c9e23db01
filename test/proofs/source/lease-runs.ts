/** Generates runs of real servers, in which faults disturb sessions, and records every step. */
import type { Command } from '../../../simulation/world/command.js'
import type { Random } from '../../../simulation/world/random.js'
import { makeRandom, pick } from '../../../simulation/world/random.js'
import type { WorldStep } from '../../../simulation/world/world-hooks.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { initial, step } from '../../../src/server/server.js'
import { longSessionTimeoutMs } from '../../../src/server/sessions/lease.js'
import type { ConnectResponse } from '../../../src/service/response.js'
import type { Client } from '../../server/client.js'
import { Ensemble } from '../../server/ensemble.js'

/** Three voters, and either an observer or a non-member. */
export const SERVERS = [1, 2, 3, 4] as const
const TICK_MS = 1000
const ROUNDS = 70

/** The steps of all servers, in order. Every session has the same timeout. */
export interface Run {
  readonly seed: number
  readonly timeoutMs: number
  readonly steps: readonly WorldStep[]
  /** Returns a server's clock minus the true time. */
  readonly offsetOf: (id: ServerId) => number
}

/** Returns the run with this seed. */
export const recordRun = (seed: number): Run => {
  const random = makeRandom(seed)
  // With this leaderSyncLimit, a leader can lose its lease and still keep its role.
  const timing = { tickTimeMs: TICK_MS, syncLimit: random.between(1, 3), leaderSyncLimit: 100 }
  const longMs = longSessionTimeoutMs(timing)
  const timeoutMs = seed % 2 === 0 ? random.between(TICK_MS, longMs - 1) : longMs + pick(random, [0, 1, TICK_MS])
  // The ensemble's clock starts at one million, so the stamps wrap around in many runs.
  const offsets = SERVERS.map(() => 2 ** 32 - 1_000_000 - random.below(60 * TICK_MS))
  const offsetOf = (id: ServerId): number => offsets[id - 1] ?? 0
  const steps: WorldStep[] = []
  const ensemble = Ensemble.started({
    participants: 3,
    ...pick(random, [{ observers: 1 }, { joiners: 1 }]),
    timing,
    serving: { tickTimeMs: TICK_MS, minSessionTimeoutMs: TICK_MS },
    step: (common, before, event, { wallMs, monotonicMs }) => {
      const id = common.core.self
      // Server 4 never leads, so its longer syncLimit must not affect any lease.
      const own = { ...common.core.timing, syncLimit: timing.syncLimit + (id === 4 ? 2 : 0) }
      const config = { ...common, core: { ...common.core, timing: own } }
      // The model's clocks have no fractions.
      const now = { wallMs, monotonicMs: Math.floor(monotonicMs) + offsetOf(id) }
      const server = event.kind === 'Started' ? initial({ ...config, sessionIdStartMs: BigInt(steps.length) }) : before
      const result = step(config, server, event, now)
      steps.push({ id, config, event, now, before, after: result.server, ...result })
      return result
    },
  })
  const users = [4, pick(random, SERVERS)].map((server) => makeUser(ensemble, random, server, timeoutMs))
  // Faults of any server often end the epoch. An expiry that waits for a lost server needs a leader that lasts.
  const victims = seed % 4 < 2 ? SERVERS : ([4] as const)
  for (let round = 0; round < ROUNDS; round += 1) {
    if (random.below(4) === 0) disturb(ensemble, random, pick(random, victims), longMs / 2)
    for (const act of users) act()
    ensemble.advance(random.between(1, TICK_MS))
  }
  return { seed, timeoutMs, steps, offsetOf }
}

const WRITE = { op: 'setData', path: '/', data: Uint8Array.of(), version: -1 } as const

/** Opens a session. Returns a function that lets its client act once. The client is sometimes silent for long. */
const makeUser = (ensemble: Ensemble, random: Random, first: ServerId, timeoutMs: number): (() => void) => {
  let client: Client = ensemble.connect(first, { timeoutMs })
  let former: ConnectResponse | undefined
  let silentUntilMs = 0
  return () => {
    // A timeout of 0 means that the session has expired.
    if (client.session !== undefined) former = client.session.timeoutMs > 0 ? client.session : undefined
    if (ensemble.nowMs < silentUntilMs) return
    const choice = random.below(20)
    // A client often stays away after it has lost its server, so that the leader must wait for that server's lease.
    if (choice < (client.isClosed ? 3 : 1)) silentUntilMs = ensemble.nowMs + random.below(4 * timeoutMs)
    else if (choice === 1 || client.isClosed)
      client = ensemble.connect(pick(random, SERVERS), { timeoutMs, ...(former && { former }) })
    else if (client.session === undefined) return
    else if (choice === 2) ensemble.post(client.serverId, { kind: 'ClientHeld', connection: client.connection })
    // An attempt to resume that the client has abandoned arrives late.
    else if (choice === 3) ensemble.connect(pick(random, SERVERS), { timeoutMs, former: client.session }).disconnect()
    else if (choice < 15) client.send(pick(random, [{ op: 'ping' }, { op: 'ping' }, { op: 'sync', path: '/' }, WRITE]))
  }
}

/** Injects one fault into a server or its link to the leader, or ends the faults of the network. */
const disturb = (ensemble: Ensemble, random: Random, server: ServerId, maxPauseMs: number): void => {
  const leader = SERVERS.findLast((id) => ensemble.server(id).service.kind === 'Leader') ?? server
  const ms = random.below(maxPauseMs)
  const commands = pick<readonly Command[]>(random, [
    [{ kind: 'heal' }],
    [{ kind: 'heal' }],
    [{ kind: 'isolate', server }],
    [{ kind: 'isolate', server }],
    [{ kind: 'cut', from: server, to: leader }],
    [{ kind: 'slowLink', from: server, to: leader, factor: 200 }],
    [{ kind: 'slowLink', from: leader, to: server, factor: 200 }],
    [{ kind: 'reset', first: server, second: leader }],
    [{ kind: 'pause', server, ms }],
    SERVERS.flatMap((id) => (id === leader ? [] : [{ kind: 'pause', server: id, ms }])),
    [
      { kind: 'crash', server },
      { kind: 'restart', server },
    ],
  ])
  for (const command of commands) ensemble.inject(command)
  const { service } = ensemble.server(server)
  if ('leader' in service) ensemble.post(server, { kind: 'LeaderHeld', from: service.leader })
}
