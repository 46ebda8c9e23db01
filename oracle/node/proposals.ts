/**
 * Guesses when a leader proposes a value, for a program that reports no `broadcast`. Schedules aim their faults at those
 * moments. No check depends on a guess.
 */
import type { Milestone } from '../../simulation/world/command.js'
import type { ServerId } from '../../src/core/configuration.js'
import { valuesIn } from './properties.js'
import type { NodeAction, NodeEvent } from './protocol.js'
import { recordsIn } from './protocol.js'

export class Proposals {
  /** The servers that have written each value. The first one has proposed it. */
  private readonly writers = new Map<string, Set<ServerId>>()
  /** The servers that have proposed a value, and have neither restarted nor copied another server's value since. */
  private readonly leaders = new Set<ServerId>()

  /** Returns the milestones that a step would probably reach if the program reported its broadcasts. */
  observe(server: ServerId, event: NodeEvent, actions: readonly NodeAction[]): readonly Milestone[] {
    if (event.type === 'start') this.leaders.delete(server)
    const records = recordsIn(actions)
    if (records.length === 0) return []
    // A record may encode its value, but a write in response to `submit` is still likely to contain it.
    const values = [...valuesIn(JSON.stringify(records)), ...(event.type === 'submit' ? [event.value] : [])]
    const added = values.filter((value) => this.writers.get(value)?.has(server) !== true)
    const isProposal = added.some((value) => !this.writers.has(value))
    for (const value of added) this.writers.getOrInsert(value, new Set()).add(server)
    if (!isProposal) {
      if (added.length > 0) this.leaders.delete(server)
      return []
    }
    if (this.leaders.has(server)) return ['broadcast']
    this.leaders.add(server)
    return ['broadcast', 'epoch']
  }
}
