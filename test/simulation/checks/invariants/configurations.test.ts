// The checker derives the required quorums from the last committed configuration and any pending one.
import { describe, expect, it } from 'vitest'
import type { ConfigurationsCheck } from '../../../../simulation/checks/invariants/configurations.js'
import { makeConfigurations } from '../../../../simulation/checks/invariants/configurations.js'
import { ZERO, zxid } from '../../../../src/core/zxid.js'
import { withoutConfiguration, entry, reconfiguration } from '../../world/fixtures.js'

interface Bench {
  readonly configurations: ConfigurationsCheck
  readonly found: readonly string[]
}

const bench = (isReconfigurable = true): Bench => {
  const found: string[] = []
  const configurations = makeConfigurations([1, 2, 3], isReconfigurable, (clause) => found.push(clause))
  return { configurations, found }
}

describe('the configuration checker', () => {
  it('requires a quorum of the current voters for every entry, plus a quorum of the new voters for a reconfiguration', () => {
    const { configurations, found } = bench()
    const change = reconfiguration(1, 2, [1, 2, 4])
    for (const each of [entry(1, 1), change, entry(1, 3)]) configurations.logged(1, each)
    expect(configurations.requiredVoters(entry(1, 1))).toEqual([[1, 2, 3]])
    configurations.committed(entry(1, 1))
    expect(configurations.requiredVoters(change)).toEqual([
      [1, 2, 3],
      [1, 2, 4],
    ])
    configurations.committed(change)
    expect(configurations.requiredVoters(entry(1, 3))).toEqual([[1, 2, 4]])
    expect([configurations.version(), configurations.votersBefore(zxid(1, 2))]).toEqual([zxid(1, 2), [1, 2, 3]])
    expect(found).toEqual([])
  })

  it('requires quorums of the old and new voters for a leader with a pending reconfiguration', () => {
    const { configurations } = bench()
    const change = reconfiguration(1, 1, [4])
    configurations.logged(1, change)
    expect(configurations.requiredVotersForLeader([ZERO])).toEqual([[1, 2, 3]])
    expect(configurations.requiredVotersForLeader([ZERO, zxid(1, 1), zxid(1, 2)])).toEqual([[1, 2, 3], [4]])
    configurations.committed(change)
    expect(configurations.requiredVotersForLeader([ZERO, zxid(1, 1)])).toEqual([[4]])
  })

  it('remembers proposed voters even if the proposal never commits', () => {
    const { configurations } = bench()
    configurations.logged(1, reconfiguration(1, 1, [3, 5]))
    expect(configurations.everVoters()).toEqual([1, 2, 3, 5])
    expect(configurations.version()).toEqual(ZERO)
  })
})

describe('the check of logged entries', () => {
  it('reports a server that confuses a reconfiguration with an ordinary transaction', () => {
    const { configurations, found } = bench()
    configurations.logged(1, withoutConfiguration(reconfiguration(1, 1, [1])))
    configurations.logged(1, { ...reconfiguration(1, 2, [1]), transaction: entry(1, 2).transaction })
    expect(found).toEqual(['RECFG-1', 'RECFG-1'])
  })

  it('reports a server that decodes the wrong members', () => {
    const { configurations, found } = bench()
    const { configuration } = reconfiguration(1, 1, [1, 2])
    const entryOfOthers = reconfiguration(1, 1, [1, 3])
    configurations.logged(1, configuration === undefined ? entryOfOthers : { ...entryOfOthers, configuration })
    expect(found).toEqual(['RECFG-1'])
  })

  it('is skipped if reconfiguration is disabled', () => {
    const { configurations, found } = bench(false)
    configurations.logged(1, withoutConfiguration(reconfiguration(1, 1, [1])))
    expect([found, configurations.everVoters()]).toEqual([[], [1, 2, 3]])
  })
})
