/** Tests which floors a server keeps, and which votes it holds back from the core (ELEC-16). */
import { describe, expect, it } from 'vitest'
import { emptyDisk } from '../../../simulation/refinement/disk.js'
import type { Notification } from '../../../src/core/message.js'
import { type Zxid, ZERO, zxid } from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { DiskTag, Notified, ServerEvent, Started } from '../../../src/server/event.js'
import * as Floors from '../../../src/server/peers/floors.js'
import { initial, type Server, type ServerConfig, step } from '../../../src/server/server.js'
import { empty } from '../../../src/service/database.js'
import { configOf, Ensemble, type EnsembleOptions } from '../ensemble.js'

const THREE = { participants: 3 }
const END = zxid(1, 5)
const LATER = zxid(1, 9)
const NOTHING: DiskTag = { floor: ZERO, recorded: undefined, isOutdated: false }

/** One server, with the effects of all events that the test has passed to it. */
class Receiver {
  readonly effects: ServerEffect[] = []

  constructor(
    readonly config: ServerConfig,
    public server: Server,
  ) {}

  get role(): Server['peer']['role']['kind'] {
    return this.server.peer.role.kind
  }

  get alarms(): number {
    return this.effects.filter((effect) => effect.kind === 'Log' && effect.line[2] === 'disk.outdated').length
  }

  /** The candidate for which the server votes, or the leader that it has chosen. */
  get candidate(): number | undefined {
    const { role } = this.server.peer
    if (role.kind === 'Stopped') return undefined
    return role.kind === 'Looking' ? role.proposal.leader : role.finalVote.vote.leader
  }

  tagFor(to: number): DiskTag {
    return Floors.tagOf(this, this.server.floors, to, END)
  }

  /** Passes the events in order, and returns the receivers of the notifications that they cause. */
  receive(...events: readonly ServerEvent[]): readonly number[] {
    return events.flatMap((event) => {
      const { effects, server } = step(this.config, this.server, event, { wallMs: 0, monotonicMs: 1_000_000 })
      this.server = server
      this.effects.push(...effects)
      return effects.flatMap((effect) => (effect.kind === 'Notify' ? effect.to : []))
    })
  }
}

/** Starts server 1 with a history that ends at `END`. */
const looking = (
  options: EnsembleOptions = THREE,
  durable: Partial<Started['durable']> = {},
  floors?: Started['floors'],
): Receiver => {
  const config = configOf(options, 1)
  const receiver = new Receiver(config, initial(config))
  const disk = { ...emptyDisk, acceptedEpoch: 1, currentEpoch: 1, base: END, loss: undefined, ...durable }
  receiver.receive({ kind: 'Started', durable: disk, database: empty, applied: 0, floors })
  return receiver
}

/** Returns a notification for `leader`. Without `disk`, it comes from release 0.2.0. */
const from = (
  sender: number,
  leader: number,
  disk?: Partial<DiskTag>,
  change: Partial<Notification> = {},
): Notified => ({
  kind: 'Notified',
  from: sender,
  notification: {
    state: 'LOOKING',
    vote: { leader, zxid: END, peerEpoch: 1 },
    round: 1n,
    configurationVersion: ZERO,
    ...change,
  },
  disk: disk && { ...NOTHING, ...disk },
})

const FINALIZE: ServerEvent = { kind: 'TimerFired', timer: 'election.finalize' }
const RESEND: ServerEvent = { kind: 'TimerFired', timer: 'election.resend' }
const LEADING = { state: 'LEADING' } as const
const FOLLOWING = { state: 'FOLLOWING' } as const
const SERVES = { floor: LATER, recorded: LATER }

describe('a serving voter', () => {
  /** Returns server 1 with a history that ends at 1:1. */
  const serving = (): Receiver => {
    const ensemble = Ensemble.started({ participants: 3, observers: 1 })
    ensemble.connect(1)
    return new Receiver(ensemble.configuration(1), ensemble.server(1))
  }
  const reports = (sender: number, recorded: Zxid | undefined): Notified => from(sender, 3, { recorded }, FOLLOWING)

  it('reports its commit to the voters that keep floors, and stores theirs with it (ELEC-16.1)', () => {
    const one = serving()
    one.receive(reports(2, LATER), from(3, 3, undefined, LEADING), reports(4, LATER))
    expect(one.receive({ kind: 'RecordDue', occasion: 'Periodic' })).toEqual([2])
    expect(one.effects.at(-1)).toMatchObject({ kind: 'RecordCommitted', floors: new Map([[2, LATER]]) })
    expect(one.tagFor(2)).toEqual({ floor: LATER, recorded: END, isOutdated: false })
  })

  it.each([
    ['raises a floor', [zxid(1, 1), LATER], LATER],
    ['keeps a floor that its own history has reached', [zxid(1, 1), ZERO], zxid(1, 1)],
    ['lowers a floor that its own history has not reached', [LATER, ZERO], ZERO],
    ['keeps the floor of a voter that does not serve', [LATER, undefined], LATER],
  ])('%s (ELEC-16.2)', (_, recorded, floor) => {
    const one = serving()
    one.receive(...recorded.map((each) => reports(2, each)))
    expect(one.tagFor(2).floor).toEqual(floor)
  })

  it('drops the floors of former voters', () => {
    const one = serving()
    one.server = { ...one.server, floors: { ...Floors.initial, known: new Map([[9, END]]) } }
    one.receive(reports(2, END))
    expect([...one.server.floors.known.keys()]).toEqual([2])
  })

  it('ignores its own floor', () => {
    const one = serving()
    one.receive(from(2, 2, { floor: LATER }))
    expect([one.alarms, one.tagFor(2).isOutdated]).toEqual([0, false])
  })
})

describe('a LOOKING server', () => {
  it('sends the stored floors, and neither sends nor accepts reports (ELEC-16.3)', () => {
    const one = looking(THREE, {}, new Map([[2, END]]))
    one.receive(from(2, 3, { recorded: LATER }, FOLLOWING))
    expect([one.tagFor(2), one.tagFor(3)]).toEqual([{ ...NOTHING, floor: END }, NOTHING])
    expect(one.receive({ kind: 'RecordDue', occasion: 'Periodic' })).toEqual([])
  })

  it.each<[string, Receiver, Notified, boolean]>([
    ['a later floor', looking(), from(2, 2, { floor: zxid(1, 6) }), true],
    ['a floor at the end of its history', looking(), from(2, 2, { floor: END }), false],
    ['a later floor from a server that is no voter', looking(), from(9, 2, { floor: LATER }), false],
    [
      'a later floor, while it is incomplete',
      looking(THREE, { loss: { kind: 'Unknown' } }),
      from(2, 2, { floor: LATER }),
      false,
    ],
  ])('decides whether it is outdated after %s (ELEC-16.4)', (_, one, event, isOutdated) => {
    one.receive(event, event)
    expect([one.alarms, one.tagFor(3).isOutdated]).toEqual([isOutdated ? 1 : 0, isOutdated])
  })

  it.each([
    [true, 1],
    [false, 3],
  ])('adopts the better vote of a server only if that is not outdated: %s (ELEC-16.5)', (isOutdated, candidate) => {
    const one = looking()
    one.receive(from(3, 3, { isOutdated }), FINALIZE)
    expect([one.candidate, one.role, one.alarms]).toEqual([candidate, isOutdated ? 'Looking' : 'Following', 0])
  })

  it('counts the held vote of an outdated server once too few voters are left (ELEC-16.7)', () => {
    const one = looking()
    one.receive(from(3, 3, { isOutdated: true }), from(2, 2, { isOutdated: true }))
    expect(one.candidate).toBe(3)
  })
})

describe('an outdated server', () => {
  it('discards the quorum that it had before, and tells all voters (ELEC-16.5)', () => {
    const one = looking({ participants: 5 })
    one.receive(from(2, 3), from(3, 3))
    expect(new Set(one.receive(from(4, 4, { floor: LATER })))).toEqual(new Set([2, 3, 4, 5]))
    one.receive(FINALIZE)
    expect([one.role, one.candidate, one.server.peer.round]).toEqual(['Looking', 1, 2n])
  })

  it('does not lead, even if all voters vote for it, and the one that knew its floor has forgotten that', () => {
    const one = looking()
    one.receive(from(2, 2, { floor: LATER }), from(2, 1, {}, { round: 2n }), from(3, 1, {}, { round: 2n }), FINALIZE)
    expect([one.role, one.server.peer.round]).toEqual(['Looking', 2n])
  })

  it.each<[string, readonly Notified[], boolean]>([
    ['a serving quorum', [from(3, 3, SERVES, LEADING), from(2, 3, SERVES, FOLLOWING)], true],
    ['a quorum with an older release', [from(2, 3, SERVES, FOLLOWING), from(3, 3, undefined, LEADING)], true],
    ['a leader alone', [from(3, 3, SERVES, LEADING)], false],
    ['a follower that does not serve', [from(3, 3, SERVES, LEADING), from(2, 3, {}, FOLLOWING)], false],
    ['a leader that does not serve', [from(2, 3, SERVES, FOLLOWING), from(3, 3, {}, LEADING)], false],
    ['a follower of another leader', [from(3, 3, SERVES, LEADING), from(2, 1, SERVES, FOLLOWING)], false],
    ['a follower that has left', [from(2, 3, SERVES, FOLLOWING), from(2, 3), from(3, 3, undefined, LEADING)], false],
  ])('decides whether to join %s (ELEC-16.6)', (_, events, joins) => {
    const one = looking()
    // After a resend, the core would complete the quorum of a leader (ELEC-6.6).
    one.receive(RESEND, ...events)
    expect(one.role).toBe(joins ? 'Following' : 'Looking')
  })

  it('does not complete the quorum of a leader that it heard before its floor', () => {
    const one = looking({ participants: 5 })
    one.receive(RESEND, from(3, 3, undefined, LEADING), from(2, 3, SERVES, FOLLOWING), from(2, 3, SERVES, FOLLOWING))
    expect(one.role).toBe('Looking')
  })

  it('stays outdated if it fails to join, but forgets the votes of that election', () => {
    const one = looking()
    one.receive(from(3, 3, SERVES, LEADING), from(2, 3, SERVES, FOLLOWING), {
      kind: 'TimerFired',
      timer: 'phase.limit',
    })
    expect([one.role, one.server.floors.heard.size]).toEqual(['Looking', 0])
    one.receive(from(2, 2, undefined, { round: one.server.peer.round }), FINALIZE)
    expect([one.role, one.alarms]).toEqual(['Looking', 1])
  })

  it('prefers a held vote to the second outdated server, and logs that it votes (ELEC-16.7)', () => {
    const one = looking()
    const best = from(2, 2, { floor: LATER }, { vote: { leader: 2, zxid: LATER, peerEpoch: 1 } })
    one.receive(best, from(3, 3, { isOutdated: true }, { round: 7n }), FINALIZE)
    expect([one.role, one.candidate, one.alarms]).toEqual(['Following', 2, 2])
  })

  it('waits if its old copy has two voters, but a hint has three (ELEC-16.7)', () => {
    const one = looking({ participants: 2, joiners: 1 })
    const configuration = { ...configOf(THREE, 1).core.ensemble, version: zxid(1, 7) }
    one.receive(from(2, 2, { floor: LATER }, { configuration, configurationVersion: configuration.version }), FINALIZE)
    expect([one.role, one.alarms]).toEqual(['Looking', 1])
  })

  it('votes at once if there are only two voters', () => {
    const one = looking({ participants: 2 })
    one.receive(from(2, 2, { floor: LATER }))
    expect([one.role, one.alarms]).toEqual(['Following', 1])
  })
})
