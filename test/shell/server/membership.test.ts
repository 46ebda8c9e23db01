/** Tests the startup checks that prevent an accidental standalone start and warn about unsafe voter changes. */
import * as fc from 'fast-check'
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import { isQuorum } from '../../../src/core/quorum.js'
import type { Loss } from '../../../src/core/effect.js'
import * as Sequences from '../../../src/core/sequence.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { StartConfiguration } from '../../../src/configuration/start-configuration.js'
import { checkMembership, hasDisjointQuorums } from '../../../src/shell/server/membership.js'
import type { LastEnsemble, Recovered } from '../../../src/shell/storage/recovery.js'
import { configurationOf } from '../storage/support/harness.js'
import * as Databases from '../../../src/service/database.js'
import { configurationIn } from './support.js'
import { integersIn } from '../../support/messages.js'

interface Directory {
  readonly last?: LastEnsemble
  readonly committed?: Configuration
  readonly acceptedEpoch?: number
  readonly loss?: Loss
  readonly isInitialized?: boolean
}

const found = (directory: Directory): Pick<Recovered, 'damage' | 'database' | 'durable' | 'found'> => ({
  damage: [],
  database: Databases.empty,
  durable: {
    acceptedEpoch: directory.acceptedEpoch ?? 0,
    currentEpoch: directory.acceptedEpoch ?? 0,
    base: Zxids.ZERO,
    entries: Sequences.empty(),
    loss: directory.loss,
    ...(directory.committed === undefined ? {} : { configuration: directory.committed }),
  },
  found: {
    state: directory.loss?.kind === 'Unknown' ? 'Empty' : 'History',
    isInitialized: directory.isInitialized ?? false,
    acceptedEpoch: directory.acceptedEpoch ?? 0,
    lastEnsemble: directory.committed ? { kind: 'Ensemble', configuration: directory.committed } : directory.last,
  },
})

const voters = (ids: readonly ServerId[], version = Zxids.ZERO): Configuration => configurationOf(version, ids)

const ensemble = (...ids: readonly ServerId[]): LastEnsemble => ({ kind: 'Ensemble', configuration: voters(ids) })

const server = (ids: readonly ServerId[], changes: Partial<StartConfiguration> = {}): StartConfiguration => ({
  ...configurationIn('/data'),
  ensemble: voters(ids),
  ...changes,
})

const refusal = (configuration: StartConfiguration, directory: Directory): string => {
  const result = checkMembership(configuration, found(directory))
  return isLeft(result) ? result.left.reason : ''
}

const warnings = (configuration: StartConfiguration, directory: Directory): readonly string[] => {
  const result = checkMembership(configuration, found(directory))
  if (isLeft(result)) throw new Error(result.left.reason)
  return result.right.warnings
}

const standalone = { standalone: true }

describe('a server configured to run alone', () => {
  it.each<[string, Directory]>([
    ['other voters in its last membership', { last: ensemble(1, 2, 3) }],
    ['other voters in the committed configuration', { committed: voters([1, 2, 3], Zxids.zxid(1, 0)) }],
    ['an acceptedEpoch, which standalone ZooKeeper never writes', { acceptedEpoch: 2 }],
  ])('refuses to start if its data directory has %s', (_, directory) => {
    for (const configuration of [server([1]), server([1], standalone)]) {
      expect(refusal(configuration, directory)).toContain('/data')
      expect(refusal(configuration, directory)).toContain('startAloneThoughOthersMayHaveNewerWrites=yes')
      expect(isRight(checkMembership({ ...configuration, startAlone: true }, found(directory)))).toBe(true)
    }
  })

  it('rejects startAloneThoughOthersMayHaveNewerWrites while zoo.cfg lists other voters', () => {
    expect(refusal(server([1, 2, 3], { startAlone: true }), {})).toContain('startAloneThoughOthersMayHaveNewerWrites')
  })

  it('lists the other voters in the error', () => {
    expect(integersIn(refusal(server([1]), { last: ensemble(1, 2, 7) }))).toEqual([2, 7])
  })

  it.each<[string, Directory]>([
    ['a new directory', {}],
    ['a standalone directory', { last: { kind: 'Alone' }, acceptedEpoch: 9 }],
    ['the directory of a single-server ensemble', { last: ensemble(1), acceptedEpoch: 9 }],
    ['the directory of an ensemble that was reconfigured to one server', { committed: voters([1], Zxids.zxid(4, 1)) }],
  ])('starts on %s', (_, directory) => {
    expect(refusal(server([1]), directory)).toBe('')
    expect(refusal(server([1], standalone), directory)).toBe('')
  })

  it('does not start after losing its data', () => {
    expect(refusal(server([1]), { loss: { kind: 'Unknown' } })).toContain('db.autocreate')
    expect(refusal(server([1], { startAlone: true }), { loss: { kind: 'Unknown' } })).toContain('db.autocreate')
    expect(refusal(server([1, 2, 3]), { loss: { kind: 'Unknown' } })).toBe('')
  })

  it('starts with damaged files only if its history reaches every zxid that they show', () => {
    const lostUpTo = (upTo: Zxids.Zxid): Directory => ({ loss: { kind: 'Bounded', upTo } })
    expect(refusal(server([1]), lostUpTo(Zxids.zxid(1, 1)))).toContain('/data/initialize')
    expect(refusal(server([1]), lostUpTo(Zxids.ZERO))).toBe('')
  })

  it('starts as a member if a committed configuration has added voters', () => {
    const committed = voters([1, 2, 3], Zxids.zxid(1, 0))
    expect(refusal(server([1], { reconfigEnabled: true }), { committed })).toBe('')
  })
})

describe('the recorded membership', () => {
  const markOf = (configuration: StartConfiguration, directory: Directory = {}): LastEnsemble | undefined => {
    const result = checkMembership(configuration, found(directory))
    return isRight(result) ? result.right.mark : undefined
  }

  it('records the effective membership', () => {
    expect(markOf(server([1], standalone))).toEqual({ kind: 'Alone' })
    expect(markOf(server([1, 2, 3]), { last: ensemble(1, 2) })).toEqual(ensemble(1, 2, 3))
    const committed = voters([1, 2], Zxids.zxid(1, 0))
    expect(markOf(server([1, 2, 3], { reconfigEnabled: true }), { committed })).toEqual({
      kind: 'Ensemble',
      configuration: committed,
    })
  })

  const committed = voters([1, 2, 3, 4, 5], Zxids.zxid(1, 0))
  const later = Zxids.zxid(9, 0)
  it.each<[string, Configuration, Directory, Configuration]>([
    ['beats other members of the same version', voters([1, 2, 3], committed.version), { committed }, committed],
    ['beats a higher version of the same members', { ...committed, version: later }, { committed }, committed],
    [
      'yields to other members of a higher version',
      voters([1, 2, 3, 4], later),
      { committed },
      voters([1, 2, 3, 4], later),
    ],
    [
      'has no version on an incomplete server without one',
      committed,
      { loss: { kind: 'Empty' } },
      voters([1, 2, 3, 4, 5]),
    ],
  ])('%s', (_, inFile, directory, configuration) => {
    expect(markOf(server([], { ensemble: inFile, reconfigEnabled: true }), directory)).toEqual({
      kind: 'Ensemble',
      configuration,
    })
  })
})

describe('a change of voters', () => {
  it.each([false, true])('from five to three needs a confirmation, with reconfigEnabled=%s', (reconfigEnabled) => {
    const [three, directory] = [
      server([1, 2, 3], { reconfigEnabled }),
      { last: ensemble(1, 2, 3, 4, 5), acceptedEpoch: 1 },
    ]
    expect(refusal(three, directory)).toContain('/data/initialize')
    expect(checkMembership(three, found({ ...directory, isInitialized: true }))).toMatchObject({
      right: { isMarkedLater: false },
    })
  })

  it('suggests a command that works if dataDir contains a space', () => {
    const fewer = server([1, 2, 3], { dataDir: '/my data' })
    expect(refusal(fewer, { last: ensemble(1, 2, 3, 4, 5), acceptedEpoch: 1 })).toContain("touch '/my data/initialize'")
  })

  it('causes a warning if acknowledged writes may be lost', () => {
    const [line = ''] = warnings(server([1, 2, 3, 4, 5]), { last: ensemble(1, 2, 3), acceptedEpoch: 1 })
    expect(integersIn(line)).toEqual([1, 2, 3, 1, 2, 3, 4, 5])
  })

  it('does not cause a warning if at most one voter is added or removed', () => {
    expect(warnings(server([1, 2, 3]), { last: ensemble(1, 2) })).toEqual([])
    expect(warnings(server([1, 2, 3, 4]), { last: ensemble(1, 2, 3) })).toEqual([])
    expect(warnings(server([1, 2, 3]), { last: ensemble(1, 2, 3, 4) })).toEqual([])
    expect(warnings(server([1, 2, 3]), { last: ensemble(1, 2, 3) })).toEqual([])
  })

  it('is unsafe exactly when an old and a new quorum can be disjoint', () => {
    const system = fc
      .uniqueArray(fc.integer({ min: 1, max: 6 }), { minLength: 1, maxLength: 5 })
      .map((ids): QuorumSystem => ({ kind: 'Majority', voters: ids }))
    fc.assert(
      fc.property(system, system, (earlier, later) => {
        const sets = Array.from({ length: 64 }, (_, set) => (id: ServerId) => ((set >> (id - 1)) & 1) === 1)
        const disjoint = sets.some((isIn) => isQuorum(later, isIn) && isQuorum(earlier, (id) => !isIn(id)))
        expect(hasDisjointQuorums(earlier, later)).toBe(disjoint)
      }),
    )
  })

  it('is assumed to be unsafe if there are too many voters to check exhaustively', () => {
    const many = (count: number): QuorumSystem => ({
      kind: 'Majority',
      voters: Array.from({ length: count }, (_, index) => index + 1),
    })
    expect(hasDisjointQuorums(many(40), many(40))).toBe(false)
    expect(hasDisjointQuorums(many(40), many(41))).toBe(true)
  })
})
