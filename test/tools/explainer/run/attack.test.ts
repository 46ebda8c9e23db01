/** Tests that the explainer can play every attack, and that each ends with the expected violation. */
import { describe, expect, it } from 'vitest'
import { playAttack } from '../../../../tools/explainer/run/attack.js'
import { attacks } from '../../../../proofs/induction/attacks.js'

describe('playAttack', () => {
  it.each(attacks.map(({ mutant, violates }) => [mutant, violates]))(
    'shows that the mutant "%s" violates "%s"',
    (mutant, violates) => {
      const played = playAttack(mutant)
      expect([...(played?.views.at(-1)?.broken.keys() ?? [])]).toContain(violates)
      expect(played?.views.at(-1)?.findings.at(0)?.kind).toMatch(/^(step|axiom)$/)
      expect(played?.views.at(0)?.servers.length).toBeGreaterThan(0)
    },
  )

  it('returns undefined for an unknown mutant', () => {
    expect(playAttack('no such guard')).toBeUndefined()
  })
})
