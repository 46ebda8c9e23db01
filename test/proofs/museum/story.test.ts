// The story of an exhibit: all its parts are there; a check is explained by its own words, or by the title of its clause.
import { describe, expect, it } from 'vitest'
import { catalogue } from '../../../proofs/museum/catalogue.js'
import { demandOf } from '../../../proofs/museum/checks.js'
import { counterexamples } from '../../../proofs/museum/counterexamples.js'
import { tell } from '../../../proofs/museum/story.js'
import { mentioning } from '../../support/messages.js'

const titleOf = (id: string): string => `title of ${id}`

describe('a story', () => {
  const text = tell(catalogue['ZK-4643'], counterexamples['ZK-4643'], titleOf)
  const caughtBy = `RECV-3: ${titleOf('RECV-3')}`

  it('says what happened, what is broken, who sees it, and how', () => {
    const { id, title, history } = catalogue['ZK-4643']
    expect(text.split('\n')[0]).toMatch(mentioning(id, title))
    expect(text.replaceAll('\n', ' ')).toContain(history)
    for (const clause of ['SYNC-2', 'RECV-3']) expect(text).toContain(`${clause}    ${titleOf(clause)}`)
    expect(text).toContain(caughtBy)
    // Only the refinement checker cites the abstract system.
    expect(text).toContain('spec/zab.ts')
    expect(text).toMatch(/^ {3}1\. +\d+ ms /m)
    expect(text).toContain('\n```mermaid\nsequenceDiagram\n')
  })

  it('names no check when the run has no violation', () => {
    const harmless = { ...catalogue['ZK-4643'], variation: {} }
    const held = tell(harmless, counterexamples['ZK-4643'], titleOf)
    expect(held).not.toContain(caughtBy)
    expect(held).not.toContain('spec/zab.ts')
  })
})

describe('the demand of a check', () => {
  const unknown = demandOf('X-1', () => undefined)

  it('is the title of a clause', () => {
    expect(demandOf('RECV-3', titleOf)).toBe(titleOf('RECV-3'))
  })

  it('is a description of its own for an invariant', () => {
    expect([titleOf('H4'), demandOf('H3', titleOf), unknown]).not.toContain(demandOf('H4', titleOf))
  })

  it('cites the abstract system for a refinement step', () => {
    expect(demandOf('refinement: adopt', titleOf)).toContain('spec/zab.ts')
  })

  it('is a placeholder for an unknown check', () => {
    expect(unknown).toMatch(/\w/)
  })
})
