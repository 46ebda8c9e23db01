/** Every property that a checker can report has a description of its impact on clients. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { readInvariants } from '../../tools/cli/clauses/clause-files.js'
import { impactOf } from '../../oracle/impact.js'
import { protocol } from '../../spec/protocol/system.js'
import { zab } from '../../spec/zab.js'
import { clauseIds } from '../../src/core/clause.js'

const invariants = readInvariants(fileURLToPath(new URL('../..', import.meta.url))).map(({ id }) => id)
const actions = [...protocol.actions, ...zab.actions].map(({ name }) => name)

describe('impactOf', () => {
  it.each([...invariants, ...actions, ...clauseIds])('returns a sentence for %s', (id) => {
    expect(impactOf(id)).toMatch(/^[A-Z].+\.$/)
  })

  it.each([
    ['RECV-3', 'commit'],
    ['ELEC-7', 'LIVENESS'],
    ['H4', 'deliver'],
    ['connect', 'ACKEPOCH'],
    ['receiveAck', 'commit'],
    ['sendUpToDate', 'UPTODATE'],
  ])('returns the same impact for %s and %s', (id, other) => {
    expect(impactOf(id)).toBe(impactOf(other))
  })

  it('returns different impacts for unrelated properties, even for clauses of the same topic', () => {
    const ids = ['RECV-3', 'LIVENESS', 'READ-1', 'READ-2', 'H4']
    expect(new Set(ids.map(impactOf)).size).toBe(ids.length)
  })
})
