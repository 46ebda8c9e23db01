/**
 * Decides when clients read. Only a server that lacks a required value can return a stale result, so most reads go to such
 * a server, at the moments when it may wrongly consider itself up to date.
 */
import type { Random } from '../../simulation/world/random.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Claims } from './claims.js'
import type { NodeAction, NodeEvent } from './protocol.js'
import type { Values } from './values.js'

/** A read can cause the messages that cause the next read, so only this many follow messages during one command. */
const MAX_READS_AFTER_MESSAGES = 8

export class Readers {
  private required = 0
  /** The servers that have claimed leadership or answered a read since their start. */
  private readonly serving = new Set<ServerId>()
  private readonly readsAfterMessages = new Map<ServerId, number>()

  constructor(
    private readonly servers: readonly ServerId[],
    private readonly values: Values,
    private readonly claims: Claims,
    private readonly random: Random,
  ) {}

  beginCommand(): void {
    this.readsAfterMessages.clear()
  }

  /** Returns the servers from which to read after a step. */
  after(server: ServerId, event: NodeEvent, actions: readonly NodeAction[]): readonly ServerId[] {
    const has = (wanted: NodeAction['type']): boolean => actions.some(({ type }) => type === wanted)
    if (event.type === 'start') this.serving.delete(server)
    if (has('lead') || has('result')) this.serving.add(server)
    const before = this.required
    this.required = this.claims.requiredCount()
    const behind = this.servers.filter((id) => this.values.lengthOf(id) < this.required)
    // A deposed leader or a follower may not know yet what a client has just learned.
    if (this.required > before) return behind
    if (!behind.includes(server) || event.type === 'read') return []
    if (has('lead') || has('declare')) return [server]
    // A late response may renew a lease, or confirm a read that began after its request.
    const count = this.readsAfterMessages.get(server) ?? 0
    if (event.type !== 'receive' || !this.serving.has(server) || count >= MAX_READS_AFTER_MESSAGES) return []
    if (this.random.below(2) === 0) return []
    this.readsAfterMessages.set(server, count + 1)
    return [server]
  }
}
