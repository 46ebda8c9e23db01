/** Trials of the two ids that keep the servers of another ensemble out. RECV-16. */
import { knownVoters } from '../../../src/core/election/hints.js'
import { lastZxid } from '../../../src/core/history.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { HistoryTag, Notified } from '../../../src/server/event.js'
import { foreignLearnerRefusal } from '../../../src/server/peers/foreign.js'
import { confirmedIdOf, historyTagOf } from '../../../src/server/peers/history-id.js'
import { idForLeader } from '../../../src/server/peers/identity.js'
import type { Server } from '../../../src/server/state.js'
import { prepareHistoryId } from '../../../src/service/prepare.js'
import { pick } from '../../world/random.js'
import { showValue } from '../../world/differences.js'
import type { Bench, Copy, Trial } from './trial.js'
import { CREATE_SESSION, isOneIn, isReadyLeader } from './trial.js'
import { syncedOf } from '../members.js'
import { appendedBy, hasEffect, hasLogged } from '../effects.js'

const RESTORE_EPOCH = 12
const RESTORED = `restored-${RESTORE_EPOCH}-0123abcd-4567cdef`
const IDS = [undefined, 'ours', 'theirs', RESTORED] as const

/** The id of no member. */
const STRANGER = 99

/** Draws a server's `ensembleId`, whether it requires that id, and a peer. */
const drawMeeting = ({ copy, random, step: { after, config, id } }: Bench) => {
  const [own, theirs] = [pick(random, IDS), pick(random, [undefined, ...IDS])]
  const idStage = pick(random, ['Optional', 'Optional', 'Required', 'Recorded'] as const)
  const listed = [after.peer.configuration.lastSeen, config.core.ensemble].flatMap(({ members }) => members)
  const from = pick(random, [STRANGER, ...listed.map((each) => each.id).filter((each) => each !== id)])
  const isObserver = from !== STRANGER && !knownVoters(after.peer).includes(from)
  // RECV-16.3
  const differs =
    own !== theirs &&
    ((own !== undefined && theirs !== undefined) ||
      [own, theirs].includes(RESTORED) ||
      (own !== undefined && idStage !== 'Optional' && !isObserver))
  const server = copy({ ...after, identity: { ...after.identity, idStage } }, { ensembleId: own })
  return { server, own, theirs, from, differs, subject: showValue({ own, idStage, from, theirs }) }
}

/** Checks that the server logs a foreign sender once, counts nothing from it, and tells it who leads. */
const expectIgnored = (bench: Bench, subject: string, copy: Copy, event: Notified, isIgnored: boolean): void => {
  const { peer } = copy.server
  const effects = copy.receive(event)
  bench.expect('RECV-16', `whether it ignores a sender ${subject}`, hasLogged(effects, 'ensemble.differs'), isIgnored)
  if (!isIgnored) return
  const actual = {
    isUnchanged: copy.server.peer === peer,
    responds: hasEffect(effects, 'Notify'),
    logsAgain: hasLogged(copy.receive(event), 'ensemble.differs'),
  }
  const responds = event.notification.state === 'LOOKING' && !['Looking', 'Stopped'].includes(peer.role.kind)
  bench.expect('RECV-16', `with a sender ${subject}`, actual, { isUnchanged: true, responds, logsAgain: false })
}

/** A server ignores the notifications of exactly the senders from another ensemble. RECV-16.3, RECV-16.4. */
export const ensembleIds: Trial = {
  isPossible: ({ event }) => event.kind === 'Notified',
  run: (bench) => {
    const { random, step } = bench
    for (const isApache of [false, false, true]) {
      const { server, own, theirs, from, differs, subject } = drawMeeting(bench)
      const state = pick(random, ['LOOKING', 'OBSERVING'] as const)
      if (!isApache) {
        const event = { ...server.notificationFrom(from, { state }), ensembleId: theirs }
        expectIgnored(bench, subject, server, event, differs)
        continue
      }
      const epoch = pick(random, [0, RESTORE_EPOCH - 1, RESTORE_EPOCH])
      const event = server.notificationFrom(from, { state, configurationVersion: Zxids.zxid(epoch, 0) })
      const isOlder = step.config.core.reconfiguration === 'Enabled' && own === RESTORED && epoch === RESTORE_EPOCH - 1
      const apache = `that runs Apache ZooKeeper ${showValue({ own, epoch })}`
      expectIgnored(bench, apache, server, { ...event, isOtherImplementation: true }, isOlder)
    }
  },
}

/** A server requires its id from the start if it has recorded that, or may have lost the record. RECV-16.6. */
export const requiredId: Trial = {
  isPossible: ({ event }) => event.kind === 'Started',
  run: (bench) => {
    const { before, event } = bench.step
    if (event.kind !== 'Started') return
    const isIdRequired = isOneIn(bench.random, 3)
    const server = bench.copy(before, { ensembleId: 'ours' })
    server.receive({ ...event, isIdRequired })
    const subject = `without an id, after a start ${showValue({ isIdRequired })}`
    const isIgnored = isIdRequired || event.durable.loss !== undefined
    expectIgnored(bench, subject, server, server.notificationFrom(STRANGER), isIgnored)
  },
}

/** A leader refuses a learner with another id, and a learner sends the id that its leader can read. RECV-16.5. */
export const learnerIds: Trial = {
  isPossible: ({ event }) => event.kind === 'Connected',
  run: (bench) => {
    const { server, own, theirs, from, differs, subject } = drawMeeting(bench)
    const { config } = server
    const isRefused = (ensembleId: string | undefined): boolean =>
      foreignLearnerRefusal(config, server.server, from, { ensembleId }) !== undefined
    const refusals = { ours: isRefused(theirs ?? ''), apache: isRefused(undefined) }
    const expected = { ours: differs || (own === undefined && theirs !== undefined), apache: false }
    bench.expect('RECV-16', `the learners that it refuses ${subject}`, refusals, expected)
    if (differs) return
    const isOtherImplementation = theirs === undefined && isOneIn(bench.random, 2)
    server.receive({ ...server.notificationFrom(from), ensembleId: theirs, isOtherImplementation })
    const isWithheld = theirs === undefined && !isOtherImplementation && server.server.identity.idStage === 'Optional'
    const sent = idForLeader(config, server.server, from)
    bench.expect('RECV-16', `its id for a leader ${subject}`, sent, isWithheld ? '' : (own ?? ''))
  },
}

/** Returns the server with the tag's id in its tree. */
const withHistoryId = (server: Server, { confirmedAt, id }: HistoryTag): Server => {
  const zxids = [...(id === '' ? [] : [server.lastProcessed]), ...(confirmedAt === undefined ? [] : [confirmedAt])]
  const { tree } = zxids.reduce(
    (database, zxid) => prepareHistoryId(database, { zxid, timeMs: 0 }, id).applied.database,
    server.database,
  )
  return { ...server, database: { ...server.database, tree } }
}

/** A server rejects a peer with another history id, once one of the ids is confirmed. RECV-16.9 to RECV-16.11. */
export const historyIds: Trial = {
  isPossible: ({ after, event }) =>
    event.kind === 'Notified' && after.peer.incomplete === undefined && after.lastProcessed.counter > 0,
  run: (bench) => {
    const { copy, expect, random, step } = bench
    const { currentEpoch, history, role } = step.after.peer
    const last = lastZxid(history)
    const drawTag = (): HistoryTag => {
      const [id, confirmedAt] = [pick(random, ['A', 'B']), pick(random, [last, Zxids.next(last)])]
      return pick<HistoryTag>(random, [{ id: '' }, { id }, { id, confirmedAt }, { id, confirmedAt }])
    }
    const reaches = (peerEpoch: Zxids.Epoch, { confirmedAt }: HistoryTag): boolean =>
      confirmedAt !== undefined &&
      (peerEpoch === confirmedAt.epoch ? !Zxids.isAfter(confirmedAt, last) : peerEpoch > confirmedAt.epoch)
    const own = drawTag()
    const state = withHistoryId(step.after, own)
    expect('RECV-16', 'the id of its history', historyTagOf(state), own)
    expect('RECV-16', 'the id that it sends to a leader', confirmedIdOf(state), own.confirmedAt && own.id)
    for (const leader of [STRANGER, STRANGER, step.id]) {
      const [server, theirs] = [copy(state), drawTag()]
      const vote = { leader, zxid: last, peerEpoch: last.epoch }
      const isForeign =
        own.confirmedAt === undefined
          ? role.kind === 'Looking' && reaches(currentEpoch, theirs)
          : theirs.confirmedAt !== undefined || (leader === STRANGER && reaches(last.epoch, own))
      const event = { ...server.notificationFrom(STRANGER, { vote }), history: theirs }
      const subject = showValue({ own, theirs, leader })
      expectIgnored(bench, subject, server, event, isForeign && own.id !== theirs.id)
      const historyId = theirs.confirmedAt && theirs.id
      const isRefused = foreignLearnerRefusal(step.config, state, STRANGER, { historyId }) !== undefined
      expect('RECV-16', `whether it refuses a learner ${subject}`, isRefused, (historyId ?? own.id) !== own.id)
    }
  },
}

/** RECV-16.7 to RECV-16.9: the id precedes a session, and the step that commits the id proposes its confirmation. */
export const drawnId: Trial = {
  isPossible: (step) =>
    isReadyLeader(step) &&
    step.after.leadership?.outstanding.length === 0 &&
    step.after.peer.pending.length === 0 &&
    step.after.peer.configuration.lastSeen.members.every(
      ({ id }) => id === step.id || syncedOf(step.after).includes(id),
    ),
  run: ({ copy, expect, step }) => {
    const leader = copy(step.after, { drawnHistoryId: 'drawn' })
    const proposed = leader.forward(CREATE_SESSION)
    const entries = appendedBy(proposed)
    const types = entries.map(({ transaction }) => transaction.record.type)
    expect('RECV-16', 'its first proposals for a history without an id', types, ['create', 'createSession'])
    expect('RECV-16', 'the id that it has proposed', historyTagOf(leader.server), { id: 'drawn' })
    const packet = { type: 'ACK', zxid: entries[0]?.zxid ?? Zxids.ZERO } as const
    const committed = [
      ...proposed.flatMap((each) =>
        each.kind === 'Persist' ? leader.receive({ kind: 'Persisted', token: each.token }) : [],
      ),
      ...syncedOf(step.after).flatMap((from) => leader.receive({ kind: 'Received', from, side: 'learner', packet })),
    ]
    // A learner that has connected in a former role may not count.
    if (Zxids.equals(leader.server.lastProcessed, step.after.lastProcessed)) return
    const tags = appendedBy(committed).map(({ zxid }) => ({ id: 'drawn', confirmedAt: zxid }))
    expect('RECV-16', 'the confirmations of its committed id', tags, [historyTagOf(leader.server)])
  },
}
