/** Servers whose timeouts differ, beside releases that ignore or drop the terms of an epoch. SESS-7.10, SESS-7.11. */
import { describe, expect, it } from 'vitest'
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerEvent } from '../../../src/server/event.js'
import type { EpochTerms, Terms } from '../../../src/server/packet.js'
import { initial, step } from '../../../src/server/server.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import type { Client } from '../client.js'
import { Ensemble } from '../ensemble.js'

const TICK_MS = 2000
const TIMEOUT_MS = 6000
const POLL_MS = 100
const [FOLLOWER, SUCCESSOR, LEADER] = [1, 2, 3]
const [SHORT, LONG] = [2, 20]

const termsWith = (syncLimit: number): Terms => ({ leaseMs: (syncLimit + 1) * TICK_MS, tickMs: TICK_MS })
const epochTerms = (current: number, running = current): EpochTerms => ({
  current: termsWith(current),
  running: termsWith(running),
})

/** The time for which a new leader keeps a session, if the leases of earlier epochs have this syncLimit. */
const noticeMs = (syncLimit: number): number => (syncLimit + 2) * TICK_MS + (2 * TIMEOUT_MS) / 3

/** Three voters, of which server 3 leads first. A test may change their settings and their stored terms. */
class Servers {
  readonly stored = new Map<ServerId, EpochTerms>()
  /** These servers receive NEWLEADER without terms, as from Apache ZooKeeper or release 0.2.0. */
  readonly withoutTerms = new Set<ServerId>()
  readonly ensemble: Ensemble

  constructor(
    readonly syncLimits: Record<ServerId, number>,
    withoutTerms: readonly ServerId[] = [],
  ) {
    for (const id of withoutTerms) this.withoutTerms.add(id)
    this.ensemble = Ensemble.started({
      participants: 3,
      step: (common, before, event, now) => {
        const { self, timing } = common.core
        const core = { ...common.core, timing: { ...timing, syncLimit: this.syncLimits[self] ?? expect.fail() } }
        const config = { ...common, core }
        const done = step(config, event.kind === 'Started' ? initial(config) : before, this.eventFor(self, event), now)
        for (const effect of done.effects) if (effect.kind === 'RecordTerms') this.stored.set(self, effect.terms)
        return done
      },
    })
  }

  private eventFor(id: ServerId, event: ServerEvent): ServerEvent {
    if (event.kind === 'Started') return { ...event, leaseTerms: this.stored.get(id) }
    if (event.kind !== 'Received' || event.packet.type !== 'NEWLEADER' || !this.withoutTerms.has(id)) return event
    const { terms: _terms, ...packet } = event.packet
    return { ...event, packet }
  }

  /** Restarts both followers, while the leader is cut off. */
  restartFollowers(syncLimit: number): void {
    this.ensemble.inject({ kind: 'isolate', server: LEADER })
    for (const server of [FOLLOWER, SUCCESSOR]) {
      this.ensemble.crash(server)
      this.syncLimits[server] = syncLimit
    }
    for (const server of [FOLLOWER, SUCCESSOR]) this.ensemble.inject({ kind: 'restart', server })
  }

  /** Lets time pass while the condition holds, and returns how much. */
  timeWhile(condition: () => boolean): number {
    const startMs = this.ensemble.nowMs
    while (condition() && this.ensemble.nowMs < startMs + 200_000) this.ensemble.advance(POLL_MS)
    return this.ensemble.nowMs - startMs
  }

  awaitSuccessor(): void {
    this.timeWhile(() => this.ensemble.server(SUCCESSOR).leadership === undefined)
  }

  /** Returns how much longer than `waitMs` the next leader keeps the session, in whole ticks. */
  ticksBeyond(waitMs: number, { session }: Client): number {
    this.awaitSuccessor()
    const id = session?.sessionId ?? expect.fail()
    const keptMs = this.timeWhile(() => SortedMaps.has(this.ensemble.server(SUCCESSOR).database.sessions, id))
    return Math.floor((keptMs + POLL_MS - waitMs) / (TICK_MS + 2 * POLL_MS))
  }
}

const all = (syncLimit: number): Record<ServerId, number> => ({ 1: syncLimit, 2: syncLimit, 3: syncLimit })

describe('a learner that is cut off', () => {
  it.each([
    ["its leader's shorter lease", [], SHORT],
    ['its own lease if its leader sends no terms', [FOLLOWER], LONG],
  ])('answers its client for %s', (_, withoutTerms, syncLimit) => {
    // The learner's own syncLimit ends its role a tick before its lease.
    const expectedMs = Math.min(termsWith(syncLimit).leaseMs, LONG * TICK_MS)
    const servers = new Servers({ ...all(SHORT), [FOLLOWER]: LONG }, withoutTerms)
    const client = servers.ensemble.connect(FOLLOWER, { timeoutMs: TIMEOUT_MS })
    servers.ensemble.inject({ kind: 'isolate', server: FOLLOWER })
    const answeredMs = servers.timeWhile(() => client.request({ op: 'ping' }) !== undefined)
    expect(answeredMs).toBeGreaterThanOrEqual(expectedMs - TICK_MS)
    expect(answeredMs).toBeLessThanOrEqual(expectedMs + POLL_MS)
  })
})

describe('a new leader', () => {
  it.each<[string, number, (servers: Servers) => void, number]>([
    ['the longer leases that it has stored', SHORT, () => undefined, LONG],
    ['its own leases if they are longer', LONG + 5, () => undefined, LONG + 5],
    ['its own leases if an older release has dropped the terms', LONG, ({ stored }) => stored.clear(), LONG],
    [
      'its own leases if an older release has left outdated terms',
      LONG,
      ({ stored }) => stored.set(SUCCESSOR, epochTerms(SHORT)),
      LONG,
    ],
  ])('waits for %s', (_, restartedLimit, changeDisks, awaitedLimit) => {
    const servers = new Servers(all(LONG))
    const client = servers.ensemble.connect(LEADER, { timeoutMs: TIMEOUT_MS })
    changeDisks(servers)
    servers.restartFollowers(restartedLimit)
    expect(servers.ticksBeyond(noticeMs(awaitedLimit), client)).toBe(0)
    expect(servers.ensemble.logged(SUCCESSOR, 'expiry.delayed')).toHaveLength(awaitedLimit > restartedLimit ? 1 : 0)
  })

  it('outwaits a former leader with the same timeouts, although no learner has seen its terms', () => {
    const servers = new Servers(all(LONG), [FOLLOWER, SUCCESSOR])
    const client = servers.ensemble.connect(LEADER, { timeoutMs: TIMEOUT_MS })
    servers.restartFollowers(LONG)
    expect(servers.ticksBeyond(noticeMs(LONG), client)).toBe(0)
  })

  it('keeps the stored terms through the epoch of a leader that sends none', () => {
    const servers = new Servers(all(LONG))
    servers.withoutTerms.add(FOLLOWER)
    servers.restartFollowers(SHORT)
    servers.awaitSuccessor()
    expect(servers.stored.get(FOLLOWER)).toEqual(epochTerms(SHORT, LONG))
  })

  it('passes the running terms to a server that has lost its disk', () => {
    const servers = new Servers(all(LONG))
    servers.restartFollowers(SHORT)
    servers.awaitSuccessor()
    servers.ensemble.crash(LEADER)
    servers.stored.delete(LEADER)
    servers.ensemble.inject({ kind: 'heal' })
    servers.ensemble.startEmpty(LEADER)
    servers.timeWhile(() => servers.ensemble.server(LEADER).service.kind === 'NotServing')
    expect(servers.stored.get(LEADER)).toEqual(epochTerms(SHORT, LONG))
  })

  it('does not warn of longer leases if it has inherited no session', () => {
    const servers = new Servers(all(LONG))
    servers.restartFollowers(SHORT)
    servers.awaitSuccessor()
    expect(servers.ensemble.logged(SUCCESSOR, 'expiry.delayed')).toEqual([])
  })
})

describe('the lapse of earlier terms', () => {
  const LAPSE_MS = (LONG + 2) * TICK_MS

  /** Returns the stored terms of the successor and its follower, after this much more time. */
  const storedAfter = ({ ensemble, stored }: Servers, ms: number): readonly unknown[] => {
    ensemble.advance(ms)
    for (const id of [FOLLOWER, SUCCESSOR]) ensemble.post(id, { kind: 'RecordDue', occasion: 'Periodic' })
    ensemble.run()
    return [stored.get(FOLLOWER), stored.get(SUCCESSOR)]
  }

  it('is stored by a leader and a learner that have served for the earlier lease and a tick', () => {
    const servers = new Servers(all(LONG))
    servers.restartFollowers(SHORT)
    servers.awaitSuccessor()
    expect(storedAfter(servers, LAPSE_MS - POLL_MS)).toEqual([epochTerms(SHORT, LONG), epochTerms(SHORT, LONG)])
    expect(storedAfter(servers, 2 * POLL_MS)).toEqual([epochTerms(SHORT), epochTerms(SHORT)])
  })

  it("does not end the present leader's wait, because a client notices only after its last response", () => {
    const servers = new Servers(all(LONG))
    const client = servers.ensemble.connect(LEADER, { timeoutMs: TIMEOUT_MS })
    servers.restartFollowers(SHORT)
    servers.awaitSuccessor()
    storedAfter(servers, LAPSE_MS + POLL_MS)
    expect(servers.ticksBeyond(noticeMs(LONG) - LAPSE_MS - POLL_MS, client)).toBe(0)
  })
})
