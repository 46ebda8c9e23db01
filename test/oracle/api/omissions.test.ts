import { describe, expect, it } from 'vitest'
import { omissionsFor } from '../../../oracle/api/omissions.js'

const omittedAfter = (id: string): readonly string[] => [
  ...omissionsFor([], [{ id, kind: 'Violation', what: '', rule: '', clauses: [], evidence: [], scenarios: [] }]),
]

describe('the concurrent clients', () => {
  it('leave out every stat field of a difference, and no other', () => {
    expect(omittedAfter('stat.pzxid+cversion/low/child-delete')).toEqual(['cversion', 'pzxid'])
  })

  it('leave out ephemeral nodes if the server does not delete them', () => {
    expect(omittedAfter('ephemeral.not-deleted')).toEqual(['ephemeral'])
  })
})
