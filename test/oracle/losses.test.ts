/** What a client would lose is said of whatever a checker can name, and not the same of everything. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { readInvariants } from '../../cli/clauses/clause-files.js'
import { lossBy } from '../../oracle/losses.js'
import { zab } from '../../spec/zab.js'
import { clauseIds } from '../../src/core/clause.js'

const invariants = readInvariants(fileURLToPath(new URL('../..', import.meta.url))).map(({ id }) => id)
const actions = zab.actions.map(({ name }) => name)

describe('the loss by', () => {
  it.each([...invariants, ...actions, ...clauseIds])('%s is a sentence', (id) => {
    expect(lossBy(id)).toMatch(/^[A-Z].+\.$/)
  })

  it.each([
    ['RECV-3', 'commit'],
    ['ELEC-7', 'LIVENESS'],
    ['H4', 'deliver'],
  ])('%s equals the loss by %s', (id, other) => {
    expect(lossBy(id)).toBe(lossBy(other))
  })

  it('unrelated properties differs, and a clause overrides its topic', () => {
    const ids = ['RECV-3', 'LIVENESS', 'READ-1', 'READ-2', 'H4']
    expect(new Set(ids.map(lossBy)).size).toBe(ids.length)
  })
})
