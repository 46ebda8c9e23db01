/** Tests that a server that fails to lead is not elected forever, and that the suspicion is short (ELEC-15). */
import { describe, expect, it } from 'vitest'
import { recordFailure } from '../../../src/core/election/suspects.js'
import { step } from '../../../src/core/peer.js'
import { ensembleOf, Network } from '../support/network.js'
import { broadcasting, following, leaderInfo, newLeader, Server, sync, upToDate, vote } from '../support/server.js'

const BEST = vote(3, '9:9')

/** Sends the votes of servers 2 and 3 for server 3. */
const electBest = (server: Server): Server =>
  server.receivesVote(2, BEST, server.peer.round).receivesVote(3, BEST, server.peer.round)

/** Elects server 3, promises a new epoch and then loses the connection. */
const abortSync = (server: Server): Server =>
  electBest(server)
    .connects(3, 'leader')
    .receives(3, 'leader', leaderInfo(server.peer.acceptedEpoch + 1))
    .loses(3, 'leader')

const afterTimeout = (): Server => electBest(new Server(1)).fires('phase.limit')

const afterRetries = (): Server => {
  const server = electBest(new Server(1))
  while (server.role === 'Following') server.fires('learner.reconnect').loses(3, 'leader')
  return server
}

/** Fires the resend timer until the server starts a new round. Returns the time that has passed, in milliseconds. */
const waitForNewRound = (server: Server): number => {
  const { round } = server.peer
  let waitedMs = 0
  while (server.peer.round === round && server.peer.role.kind === 'Looking' && waitedMs < 1e6) {
    waitedMs += server.peer.role.resendAfterMs
    server.fires('election.resend')
  }
  return waitedMs
}

describe('ELEC-15: a leader is suspected', () => {
  it('after the last failed connection attempt', () => {
    const server = afterRetries()
    expect(server.clauses).toEqual(['DISC-1', 'ELEC-15', 'ELEC-1'])
    expect(electBest(server).role).toBe('Looking')
  })

  it('after initLimit, whether or not it accepted the connection', () => {
    expect(electBest(afterTimeout()).role).toBe('Looking')
    expect(electBest(following().fires('phase.limit')).role).toBe('Looking')
  })

  it('after its second aborted synchronization, but not after the first', () => {
    expect(electBest(abortSync(new Server(1))).role).toBe('Following')
    expect(electBest(abortSync(abortSync(new Server(1)))).role).toBe('Looking')
  })

  it('even if another leader fails afterwards', () => {
    const server = afterTimeout()
    server.receivesVote(2, vote(2), server.peer.round).fires('election.finalize')
    expect(server.peer.role).toMatchObject({ kind: 'Following', leader: 2 })
    expect(electBest(server.fires('phase.limit')).role).toBe('Looking')
  })

  it('again if the next leader times out, so that two faulty candidates cannot take turns', () => {
    const server = afterTimeout()
    waitForNewRound(server)
    server.receivesVote(2, vote(2), server.peer.round).fires('election.finalize').fires('phase.limit')
    expect(electBest(server).role).toBe('Looking')
  })

  it('never for a failure that precedes or ends a period of service', () => {
    const server = electBest(abortSync(new Server(1))).connects(3, 'leader')
    server.receives(3, 'leader', leaderInfo(2)).syncs()
    server.receives(3, 'leader', sync('DIFF', '0:0'), newLeader(2)).syncs().receives(3, 'leader', upToDate)
    expect(server.loses(3, 'leader').peer.failedLeaders.size).toBe(0)
    expect(broadcasting().loses(3, 'leader').clauses).toEqual(['BCAST-8', 'ELEC-1'])
  })
})

it('ELEC-15: a timeout renews only the suspicion of the leader that failed most recently', () => {
  const failedLeaders = new Map([2, 3, 4].map((leader) => [leader, 'Failed'] as const))
  const aborted = recordFailure({ ...new Server(1).peer, failedLeaders }, 2, 'Aborted')
  expect(Object.fromEntries(recordFailure(aborted, 5, 'TimedOut').failedLeaders)).toEqual({
    2: 'Suspected',
    3: 'Failed',
    4: 'Failed',
    5: 'Suspected',
  })
})

describe('ELEC-15: a suspect', () => {
  const reportLeader = (server: Server): Server =>
    server.receivesVote(2, BEST, 1, 'FOLLOWING').receivesVote(3, BEST, 1, 'LEADING')

  it('stays suspected for its whole time, even if the resend interval reaches its maximum earlier', () => {
    const server = new Server(1, {
      step: (config, peer, event) =>
        step({ ...config, timing: { ...config.timing, maxNotificationIntervalMs: 400 } }, peer, event),
    })
    expect(waitForNewRound(electBest(server).fires('phase.limit'))).toBe(600)
    expect(electBest(server).role).toBe('Following')
  })

  it('is joined again after 600 ms if a quorum follows it', () => {
    const server = reportLeader(afterTimeout())
    expect([server.role, server.clauses]).toEqual(['Looking', ['ELEC-6', 'ELEC-15']])
    expect(waitForNewRound(server)).toBe(600)
    expect(server.clauses).toEqual(['ELEC-11', 'ELEC-15', 'ELEC-1'])
    expect(reportLeader(server).role).toBe('Following')
  })

  it('is elected again after 600 ms, however often it has failed', () => {
    const server = abortSync(new Server(1))
    expect([1, 2, 3, 4, 5].map(() => waitForNewRound(abortSync(server)))).toEqual([600, 600, 600, 600, 600])
  })

  it('is passed over for up to initLimit while it is LOOKING and a voter still follows it', () => {
    const server = reportLeader(afterTimeout())
    expect(waitForNewRound(server.receivesVote(3, BEST, server.peer.round))).toBe(21_000)
  })

  it('is not passed over for longer because of a voter that follows another server or is LOOKING', () => {
    const voters = [1, 2, 3, 4, 5]
    const waitWith = (leader: number, state: 'FOLLOWING' | 'LOOKING'): number => {
      const server = new Server(1, { voters })
      electBest(server).fires('election.finalize').fires('phase.limit')
      const { round } = server.peer
      server.receivesVote(3, BEST, round).receivesVote(4, vote(1), round)
      return waitForNewRound(server.receivesVote(2, vote(leader, '9:9'), round, state))
    }
    expect([waitWith(3, 'FOLLOWING'), waitWith(4, 'FOLLOWING'), waitWith(3, 'LOOKING')]).toEqual([21_000, 600, 600])
  })

  it('is passed over for 3 s if it is unreachable and a voter still follows it', () => {
    expect([reportLeader(afterRetries()), afterRetries()].map(waitForNewRound)).toEqual([3_000, 600])
  })

  it('is passed over for 3 s if it is LOOKING and a voter has only just abandoned it', () => {
    const server = reportLeader(afterTimeout())
    const { round } = server.peer
    expect(waitForNewRound(server.receivesVote(3, BEST, round).receivesVote(2, BEST, round))).toBe(3_000)
  })

  it('is passed over until the election ends if a quorum agrees on another candidate', () => {
    const server = afterTimeout().fires('election.resend')
    server.receivesVote(2, vote(2), server.peer.round).fires('election.resend').fires('election.finalize')
    expect(server.peer.role).toMatchObject({ kind: 'Following', leader: 2 })
  })

  it('is not passed over for longer if it is silent', () => {
    expect(waitForNewRound(afterTimeout().receivesVote(2, BEST, 1, 'FOLLOWING'))).toBe(600)
  })
})

it('ELEC-15: a server without suspects never starts a new round on its own', () => {
  expect(waitForNewRound(abortSync(new Server(1)))).toBeGreaterThanOrEqual(1e6)
})

it('ELEC-15: the other voters elect a leader if the disk of the best candidate hangs', () => {
  const network = new Network(ensembleOf([1, 2, 3]))
  network.autoSync = false
  network.start(1, 2, 3).settle()
  // The leader and its followers time out at different moments.
  network.fire(3, 'phase.limit').fire(1, 'phase.limit').settle()
  for (let count = 0; count < 3; count += 1) network.fire(1, 'election.resend').settle()
  network.fire(2, 'phase.limit').settle().fire(1, 'election.finalize').fire(2, 'election.finalize').settle()
  while ([1, 2].map((id) => network.sync(id)).includes(true)) network.settle()
  expect(network.leader()).toBe(2)
})
