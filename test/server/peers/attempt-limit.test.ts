/** A server with a slow disk gets more time than initLimit to start or join an epoch. LIVE-2. */
import { describe, expect, it } from 'vitest'
import type { ServerEvent } from '../../../src/server/event.js'
import type { Packet } from '../../../src/server/packet.js'
import { ZERO } from '../../../src/core/zxid.js'
import { Ensemble } from '../ensemble.js'

const INIT_MS = 20_000
const POLL: ServerEvent = { kind: 'Polled', hasProgressed: false }
const TIMEOUT: ServerEvent = { kind: 'TimerFired', timer: 'phase.limit' }

const limitsOf = (ensemble: Ensemble, id: number): readonly number[] =>
  ensemble.effects(id).flatMap((each) => (each.kind === 'SetTimer' && each.timer === 'phase.limit' ? each.afterMs : []))

describe('a server whose disk is slow', () => {
  const start = (initLimit = 10) => {
    const ensemble = new Ensemble({ participants: 1, timing: { initLimit } })
    ensemble.holdsPersisted = true
    ensemble.startEmpty(1)
    ensemble.advance(1000)
    /** Returns the limits that a poll sets. */
    const poll = (): readonly number[] => {
      const { length } = limitsOf(ensemble, 1)
      ensemble.post(1, POLL)
      ensemble.run()
      return limitsOf(ensemble, 1).slice(length)
    }
    const timeOut = (): readonly number[] => {
      ensemble.post(1, TIMEOUT)
      ensemble.advance(1000)
      return poll()
    }
    return { ensemble, poll, timeOut }
  }

  it('restarts initLimit once per completed write, until it serves', () => {
    const { ensemble, poll } = start()
    expect([poll(), poll()]).toEqual([[INIT_MS], []])
    ensemble.persistNext(1)
    expect([poll(), poll()]).toEqual([[INIT_MS], []])
    ensemble.releasePersisted()
    expect([ensemble.leader, poll()]).toEqual([1, []])
  })

  it.each([
    [5, [10_000, 20_000, 40_000, 60_000]],
    [50, [100_000, 100_000, 100_000, 100_000]],
  ])(
    'doubles an initLimit of %i ticks after each timeout, up to a minute, and resets it when it serves',
    (initLimit, limits) => {
      const { ensemble, poll, timeOut } = start(initLimit)
      expect([poll(), timeOut(), timeOut(), timeOut()].flat()).toEqual(limits)
      const { length } = limitsOf(ensemble, 1)
      ensemble.releasePersisted()
      expect(limitsOf(ensemble, 1).slice(length).at(-1)).toBe(limits[0])
    },
  )

  it('does not count a timeout if its host never polls', () => {
    expect(start().timeOut()).toEqual([INIT_MS])
  })
})

it('sets no limit during an election', () => {
  const ensemble = new Ensemble({ participants: 3 })
  ensemble.startEmpty(1)
  ensemble.post(1, POLL)
  ensemble.run()
  expect(limitsOf(ensemble, 1)).toEqual([])
})

describe('a serving leader', () => {
  const [JOINER, LEADER] = [1, 3]

  /** Lets a voter register and then stall. Returns the number of checks until the leader closes its connection. */
  const checksUntilClosed = (ensemble: Ensemble, acceptedEpoch = 1): number => {
    const packet: Packet = { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch, configurationVersion: ZERO }
    ensemble.post(LEADER, { kind: 'Connected', from: JOINER, side: 'learner' })
    ensemble.post(LEADER, { kind: 'Received', from: JOINER, side: 'learner', packet })
    ensemble.run()
    const closes = Array.from({ length: 5 }, () => {
      const { length } = ensemble.effects(LEADER)
      ensemble.post(LEADER, TIMEOUT)
      ensemble.run()
      return ensemble
        .effects(LEADER)
        .slice(length)
        .some((each) => each.kind === 'Disconnect' && each.from === JOINER)
    })
    return closes.indexOf(true) + 1
  }

  it('gives a joining learner more time after each timeout, but not a voter that waits for a later epoch', () => {
    const ensemble = Ensemble.started({ participants: 3 })
    ensemble.crash(JOINER)
    expect([1, 1, 1, 1, 5].map((epoch) => checksUntilClosed(ensemble, epoch))).toEqual([2, 3, 4, 4, 1])
  })
})
