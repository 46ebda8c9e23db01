/** Trials of a leader whose members run other releases or settings, and of the requests to change them. */
import type { Configuration, Member, ServerId } from '../../../src/core/configuration.js'
import { candidatesOf, isReconfiguring, lacksConfiguration } from '../../../src/core/membership.js'
import { votersOf } from '../../../src/core/quorum.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Notified } from '../../../src/server/event.js'
import * as Identities from '../../../src/server/peers/identity.js'
import * as KnownPeers from '../../../src/server/peers/known-peers.js'
import { firstConfigurationOf } from '../../../src/server/peers/reconfiguration.js'
import { configurationIn, configurationOf } from '../../../src/service/configuration-node.js'
import { renderServerLine } from '../../../src/membership/server-line.js'
import { renderConfigurationText } from '../../../src/membership/configuration-text.js'
import { type ErrorName, errorCodeOf, errorNameOf } from '../../../src/service/error.js'
import { secret } from '../../../src/service/secret.js'
import { showValue } from '../../world/differences.js'
import { reconfigurableMemberOf } from '../../world/options.js'
import { pick, shuffle } from '../../world/random.js'
import type { Bench, Copy, Trial } from './trial.js'
import { CREATE_SESSION, isOneIn, isReadyLeader } from './trial.js'
import { syncedOf } from '../members.js'
import { appendedBy, hasEffect } from '../effects.js'

const CURRENT = { ensembleId: 'ours', history: { id: '' } } as const

/** What each kind of peer adds to its notifications. */
const PEERS = {
  current: CURRENT,
  withoutId: { history: CURRENT.history },
  withFixedVoters: { ...CURRENT, hasFixedVoters: true },
  apache: { isOtherImplementation: true },
} as const satisfies Readonly<Record<string, Partial<Notified>>>

type Peer = keyof typeof PEERS

const UNUSUAL = ['withoutId', 'withFixedVoters', 'apache'] as const satisfies readonly Peer[]

/** Returns a leader that has an id and an unused secret, and has received no notification. */
const newLeader = ({ copy, step: { after } }: Bench): Copy => {
  const sessionSecret = { ...after.sessionSecret, current: { value: secret('drawn'), isInUse: false } }
  const knowledge = { identity: Identities.initial, knownPeers: KnownPeers.initial, sessionSecret }
  return copy({ ...after, ...knowledge }, { ensembleId: CURRENT.ensembleId })
}

const otherMembersOf = ({ step: { after, id: self } }: Bench): readonly ServerId[] => {
  const { committed, lastSeen } = after.peer.configuration
  return [...new Set([...committed.members, ...lastSeen.members].map(({ id }) => id))].filter((id) => id !== self)
}

/**
 * Each member notifies the leader twice. It must require the ensemble id and use its session secret exactly when its
 * peers support them. RECV-16.6, SESS-10.3.
 */
export const introductions: Trial = {
  isPossible: isReadyLeader,
  run: (bench) => {
    const { expect, random, step } = bench
    const leader = newLeader(bench)
    const voters = candidatesOf(step.after.peer).filter((id) => id !== step.id)
    const last = new Map<ServerId, Partial<Notified>>()
    let [requiresId, usesSecret] = [false, false]
    for (const from of shuffle(random, [...otherMembersOf(bench), ...otherMembersOf(bench)])) {
      const peer = isOneIn(random, 3) ? pick(random, UNUSUAL) : 'current'
      // The leader would ignore it, which `ensembleIds` tries.
      if (requiresId && peer === 'withoutId') continue
      last.set(from, PEERS[peer])
      const effects = leader.receive({ ...leader.notificationFrom(from), ...PEERS[peer] })
      const recordsId: boolean = !requiresId && voters.every((id) => last.get(id)?.ensembleId !== undefined)
      const isMixed = last.values().some(({ history }) => history === undefined)
      const isInUse: boolean = !isMixed && (usesSecret || voters.every((id) => last.has(id)))
      const subject = `after a notification from server ${from} (${peer})`
      expect('RECV-16', `whether it requires the id ${subject}`, hasEffect(effects, 'RecordIdRequired'), recordsId)
      const actual = {
        stored: effects.flatMap((each) => (each.kind === 'RecordSecret' ? [each.secret.isInUse] : [])),
        granted: effects.flatMap((each) =>
          each.kind === 'Send' && each.packet.type === 'PING' ? [each.packet.grant?.isSecretInUse ?? isInUse] : [],
        ),
      }
      const stored = isInUse === usesSecret ? [] : [isInUse]
      const granted = syncedOf(step.after).flatMap(() => stored)
      expect('SESS-10', `its use of the secret ${subject}`, actual, { stored, granted })
      requiresId ||= recordsId
      usesSecret = isInUse
    }
  },
}

/** The id of a server that has never run. */
const NEW_SERVER = 40

interface Change {
  readonly joining: readonly Member[]
  readonly leaving: readonly ServerId[]
  readonly fromConfig: Zxids.Zxid
  /** The only member or candidate whose last notification was unusual. */
  readonly unusual: readonly [ServerId, Peer]
}

const drawChange = (bench: Bench): Change => {
  const { random, step } = bench
  const ids = new Set([step.id, NEW_SERVER, ...otherMembersOf(bench), ...syncedOf(step.after)])
  const chosen = shuffle(random, [...ids]).slice(0, pick(random, [1, 1, 1, 2]))
  const leaving = chosen.filter(() => isOneIn(random, 3))
  const memberOf = (id: ServerId): Member => ({
    ...reconfigurableMemberOf(id, pick(random, ['participant', 'participant', 'observer'] as const)),
    ...(isOneIn(random, 8) && { host: 'moved.example' }),
  })
  const { version } = step.after.peer.configuration.committed
  ids.delete(step.id)
  return {
    joining: chosen.filter((id) => !leaving.includes(id)).map(memberOf),
    leaving,
    fromConfig: isOneIn(random, 8) ? Zxids.next(version) : pick(random, [Zxids.UNTRUSTED, version]),
    unusual: [pick(random, [NEW_SERVER, ...ids]), isOneIn(random, 2) ? pick(random, UNUSUAL) : 'current'],
  }
}

/** Returns the errors of all rules that the change breaks. The clauses do not say which one the client gets. */
const errorsOf = (
  { step: { after, config, id: self } }: Bench,
  { fromConfig, joining, unusual: [unusual, peer] }: Change,
  members: readonly Member[],
): readonly ErrorName[] => {
  const { committed } = after.peer.configuration
  const [before, voters] = [votersOf(committed.quorums), members.filter(isParticipant).map(({ id }) => id)]
  const added = voters.filter((id) => !before.includes(id))
  const removed = before.filter((id) => !voters.includes(id))
  const known = [...committed.members, ...config.core.ensemble.members, ...after.recordedMembers.known]
  const isMember = [...committed.members, ...members].some(({ id }) => id === unusual)
  const isSynced = (id: ServerId): boolean => id === self || syncedOf(after).includes(id)
  const learners = after.peer.role.kind === 'Leading' ? after.peer.role.learners : []
  const observers = [...learners.filter(({ isObserver }) => isObserver), ...committed.members.filter(isObserving)]
  const following = voters.filter((id) => id === self || (isSynced(id) && observers.every((each) => each.id !== id)))
  const rules: readonly (readonly [isBroken: boolean, error: ErrorName])[] = [
    // RECFG-1
    [isReconfiguring(after.peer), 'RECONFIGINPROGRESS'],
    [Zxids.isAfter(fromConfig, committed.version), 'BADVERSION'],
    [voters.length === 0 || added.length + removed.length > 1, 'BADARGUMENTS'],
    [joining.some(({ host, id }) => known.some((each) => each.id === id && each.host !== host)), 'BADARGUMENTS'],
    [isMember && peer === 'withFixedVoters', 'RECONFIGDISABLED'],
    [isMember && peer === 'apache', 'BADARGUMENTS'],
    // RECV-16.3: the voters would ignore it.
    [added.includes(unusual) && peer === 'withoutId', 'BADARGUMENTS'],
    // RECFG-2
    [added.length > 0 && ![...before, ...added].every(isSynced), 'NEWCONFIGNOQUORUM'],
    [2 * following.length <= voters.length, 'NEWCONFIGNOQUORUM'],
  ]
  return rules.filter(([isBroken]) => isBroken).map(([, error]) => error)
}

const isParticipant = ({ role }: Member): boolean => role === 'participant'
const isObserving = ({ role }: Member): boolean => role === 'observer'

const lineOf = (member: Member): string => `server.${member.id}=${renderServerLine(member)}`

const REQUESTS = 4

/** A leader proposes a random change of members, or refuses it for a rule that it breaks. RECFG-1, RECFG-2. */
export const reconfigRequests: Trial = {
  isPossible: (step) => step.config.core.reconfiguration === 'Enabled' && isReadyLeader(step),
  run: (bench) => {
    const { committed } = bench.step.after.peer.configuration
    for (const change of Array.from({ length: REQUESTS }, () => drawChange(bench))) {
      const { fromConfig, joining, leaving, unusual } = change
      const leader = newLeader(bench)
      leader.receive({ ...leader.notificationFrom(unusual[0]), ...PEERS[unusual[1]] })
      leader.forward(CREATE_SESSION)
      const lists = { joining: joining.map(lineOf).join(), leaving: leaving.join(), newMembers: null }
      const transaction = appendedBy(leader.forward({ op: 'reconfig', ...lists, fromConfig })).at(-1)?.transaction
      const result =
        transaction?.record.type === 'error'
          ? errorNameOf(errorCodeOf(transaction.record.error))
          : transaction && configurationOf(transaction)?.members.map(lineOf)
      const kept = committed.members.filter(
        ({ id }) => !leaving.includes(id) && joining.every((each) => each.id !== id),
      )
      const members = [...kept, ...joining].toSorted((one, other) => one.id - other.id)
      const errors = errorsOf(bench, change, members)
      const expected = errors.find((error) => error === result) ?? errors[0] ?? members.map(lineOf)
      const subject = `its response to a request that adds [${lists.joining}] and removes [${lists.leaving}]`
      bench.expect('RECFG-1', `${subject} ${showValue({ unusual })}`, result, expected)
    }
  },
}

/**
 * The server restarts without reconfiguration, with the logged members in its zoo.cfg, where its own line has a wildcard.
 * Its tree must keep the logged configuration, because a later start with reconfiguration reads it there. RECFG-9.
 */
export const fixedVoters: Trial = {
  isPossible: ({ config, event }) =>
    event.kind === 'Started' &&
    config.core.reconfiguration === 'Enabled' &&
    (configurationIn(event.database)?.version.counter ?? 0) > 0,
  run: ({ copy, expect, step: { before, config, event, id } }) => {
    const logged = event.kind === 'Started' ? configurationIn(event.database) : undefined
    if (logged === undefined) return
    const members = logged.members.map((each) => (each.id === id ? { ...each, host: '0.0.0.0' } : each))
    const ensemble = { ...logged, members, version: Zxids.ZERO }
    const core = { ...config.core, ensemble, reconfiguration: 'Disabled' } as const
    const server = copy(before, { core, configurationText: renderConfigurationText(ensemble) })
    server.receive(event)
    // Recovery may have applied a later change.
    const actual = configurationIn(server.server.database)
    if (actual === undefined || !Zxids.isAfter(actual.version, logged.version))
      expect('RECFG-9', 'its members after a start without reconfiguration', actual, logged)
  },
}

/** Hosts that no peer can dial, only those on the same machine, and all. */
const HOSTS = ['0.0.0.0', '127.0.0.1', 'public.example'] as const

/** The first configuration has the widest address that the server's own zoo.cfg or that of a member gives it. RECFG-9. */
export const firstAddress: Trial = {
  isPossible: ({ after, config, event }) => event.kind === 'Started' && lacksConfiguration(config.core, after.peer),
  run: (bench) => {
    const { copy, expect, random, step } = bench
    const { lastSeen } = step.after.peer.configuration
    const withHost = (host: string): Configuration => ({
      ...lastSeen,
      members: lastSeen.members.map((each) => (each.id === step.id ? { ...each, host } : each)),
    })
    const own = pick(random, HOSTS)
    const configuration = { committed: withHost(own), lastSeen: withHost(own) }
    const server = copy({ ...step.after, peer: { ...step.after.peer, configuration } })
    const heard = [NEW_SERVER, ...otherMembersOf(bench)].map((from) => ({ from, host: pick(random, HOSTS) }))
    for (const { from, host } of heard) server.receive(server.notificationFrom(from, { configuration: withHost(host) }))
    const widest = HOSTS.findLast((host) => host === own || heard.slice(1).some((each) => each.host === host))
    const subject = `its first configuration ${showValue({ own, heard })}`
    expect('RECFG-9', subject, firstConfigurationOf(server.server), withHost(widest ?? own))
  },
}
