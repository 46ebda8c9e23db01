/** When a server that found its directory empty warns: at its start, and once more when somebody has history. */
import { describe, expect, it } from 'vitest'
import { fromBase } from '../../../src/core/history.js'
import type { Notification } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { LostDiskAlarm } from '../../../src/shell/server/lost-disk.js'
import { makeLostDiskAlarm } from '../../../src/shell/server/lost-disk.js'
import type { LastEnsemble } from '../../../src/shell/storage/last-ensemble.js'
import type { FoundDirectory, Recovered } from '../../../src/shell/storage/recovery.js'
import { configurationOf } from '../storage/support/harness.js'
import { configurationIn } from './support.js'
import { eventLine, tagged } from '../../support/messages.js'

type Own = Parameters<LostDiskAlarm['hears']>[2]

const NEW: Own = { currentEpoch: 0, history: fromBase(Zxids.ZERO), service: { kind: 'NotServing' } }
const THREE: LastEnsemble = { kind: 'Ensemble', configuration: configurationOf(Zxids.ZERO, [1, 2, 3]) }

interface Options {
  readonly belongsTo?: LastEnsemble
  readonly trusted?: boolean
  readonly self?: number
}

const alarm = (
  state: FoundDirectory['state'],
  { belongsTo = THREE, trusted = true, self = 1 }: Options = {},
): { readonly alarm: LostDiskAlarm; readonly lines: readonly string[] } => {
  const lines: string[] = []
  const recovered: Pick<Recovered, 'durable' | 'found'> = {
    durable: { acceptedEpoch: 0, currentEpoch: 0, base: Zxids.ZERO, entries: Sequences.empty(), trusted },
    found: { state, acceptedEpoch: 0, lastEnsemble: undefined },
  }
  const configuration = { ...configurationIn('/data'), self }
  return {
    alarm: makeLostDiskAlarm(configuration, belongsTo, recovered, {
      warn: (text, event) => void lines.push(tagged(text, event)),
    }),
    lines,
  }
}

const vote = (
  leader: number,
  zxid: Zxid,
  peerEpoch: number,
  state: Notification['state'] = 'LOOKING',
): Notification => ({
  state,
  vote: { leader, zxid, peerEpoch },
  round: 1n,
  configurationVersion: Zxids.ZERO,
})

describe('at its start', () => {
  it('a server that found its directory empty, and was not told that it may be', () => {
    expect(alarm('Empty').lines).toEqual([expect.stringMatching(eventLine('disk.empty', '/data/initialize'))])
    const [untrusted] = alarm('Empty', { trusted: false }).lines
    expect(untrusted).toMatch(eventLine('disk.empty', 'db.autocreate'))
    expect(alarm('Empty').lines).not.toContain(untrusted)
  })

  it('none that has a history, is new, alone, or does not vote', () => {
    expect(alarm('History').lines).toEqual([])
    expect(alarm('EmptyInitialized').lines).toEqual([])
    expect(alarm('Empty', { belongsTo: { kind: 'Alone' } }).lines).toEqual([])
    const one: LastEnsemble = { kind: 'Ensemble', configuration: configurationOf(Zxids.ZERO, [1]) }
    expect(alarm('Empty', { belongsTo: one }).lines).toEqual([])
    expect(alarm('Empty', { self: 9 }).lines).toEqual([])
  })
})

describe('once more', () => {
  it.each([
    ['a voter with records', vote(3, Zxids.zxid(1, 4), 0)],
    ['a voter of a later epoch', vote(3, Zxids.ZERO, 2)],
    ['a voter that follows', vote(1, Zxids.zxid(1, 4), 1, 'FOLLOWING')],
  ])('when it hears of %s', (_, notification) => {
    const { alarm: one, lines } = alarm('Empty')
    one.hears(3, notification, NEW)
    one.hears(2, notification, NEW)
    expect(lines.slice(1)).toEqual([expect.stringMatching(eventLine('disk.lost', 3, '/data'))])
  })

  it('when the leader sends a snapshot', () => {
    const { alarm: one, lines } = alarm('Empty')
    one.persists({ kind: 'Snapshot', zxid: Zxids.zxid(1, 4), entries: [] })
    expect(lines.slice(1)).toEqual([expect.stringMatching(eventLine('disk.lost', '/data'))])
  })

  it('and not for others that are as new, for strangers, or in the course of things', () => {
    const { alarm: one, lines } = alarm('Empty')
    one.hears(2, vote(2, Zxids.ZERO, 0), NEW)
    one.hears(2, vote(2, Zxids.UNTRUSTED, 0), NEW)
    one.hears(9, vote(9, Zxids.zxid(5, 5), 5), NEW)
    one.hears(1, vote(1, Zxids.zxid(1, 1), 1), NEW)
    one.persists({ kind: 'AcceptedEpoch', epoch: 1 })
    one.persists({ kind: 'Snapshot', zxid: Zxids.ZERO, entries: [] })
    expect(lines).toHaveLength(1)
  })

  it('for one that has a history by now, only when somebody with more comes to those who serve', () => {
    const { alarm: one, lines } = alarm('Empty')
    const looks: Own = { currentEpoch: 1, history: fromBase(Zxids.zxid(1, 7)), service: { kind: 'NotServing' } }
    const serves: Own = { ...looks, service: { kind: 'Follower', leader: 2, epoch: 1 } }
    one.hears(3, vote(3, Zxids.zxid(1, 9), 1), looks)
    one.hears(3, vote(3, Zxids.zxid(1, 7), 1), serves)
    one.hears(3, vote(2, Zxids.zxid(1, 9), 1, 'FOLLOWING'), serves)
    expect(lines).toHaveLength(1)
    one.hears(3, vote(3, Zxids.zxid(1, 9), 1), serves)
    expect(lines).toHaveLength(2)
  })
})
