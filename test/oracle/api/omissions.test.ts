/** Tests that a difference removes no more from the concurrent clients than it must. */
import { describe, expect, it } from 'vitest'
import { violationsFor } from '../../../oracle/api/known-differences.js'
import { plansFor } from '../../../oracle/api/round-plans.js'
import { decodeScenarios } from '../../../oracle/api/scenario.js'
import recording from '../../../spec/vectors/api/api.json' with { type: 'json' }

const scenarios = decodeScenarios(recording)

/** Returns what all rounds omit, and what only some omit, after a violation in the scenario that has this text. */
const omittedAfter = (id: string, text: string, tags: string) => {
  const scenario = scenarios.find(({ name }) => name.includes(text))
  if (scenario === undefined) throw new Error(`no scenario has "${text}" in its name`)
  const plans = plansFor({ unsupported: [], violations: new Map([[id, [`${scenario.name} [${tags}]`]]]), scenarios })
  const omitted = [...new Set(plans.flatMap(({ omissions }) => [...omissions.keys()]))]
  const everywhere = omitted.filter((name) => plans.every(({ omissions }) => omissions.has(name)))
  return { everywhere, somewhere: omitted.filter((name) => !everywhere.includes(name)) }
}

describe('the concurrent clients', () => {
  it.each([
    ['multi.header', 'write-only', 'check'],
    ['multi.fails/BADARGUMENTS', 'an empty list', 'multi'],
    ['crash.setData/instead-of-BADARGUMENTS', 'invalid: setData', 'setData'],
    ['stat.ephemeralOwner', 'container: the reply', 'create'],
    ['err.BADVERSION/OK', 'setACL: replaces', 'setACL'],
    ['watches.late', 'persistent watch: fires', 'persistent'],
    ['sync.fails/NONODE', 'sync: echoes', 'sync'],
  ])('leave out nothing after %s in "%s"', (id, scenario, tags) => {
    expect(omittedAfter(id, scenario, tags)).toEqual({ everywhere: [], somewhere: [] })
  })

  it.each([
    ['multi.result-type/create', 'create2', 'multi: create2', 'create2'],
    ['err.BADVERSION/OK', 'versions', 'multi: check compares', 'check+in-multi'],
    ['err.RUNTIMEINCONSISTENCY/OK', 'the results within a failed multi', 'multi: a failure changes', 'create+in-multi'],
    ['event.extra/watches', 'surplus watch events', 'multi: triggers watches', 'data'],
    ['ephemeral.not-deleted', 'ephemeral', 'an ephemeral node is deleted', 'exists'],
  ])('keep multi after %s, and leave out %s only in some rounds', (id, omission, scenario, tags) => {
    const { everywhere, somewhere } = omittedAfter(id, scenario, tags)
    expect(everywhere).toEqual([])
    expect(somewhere).toContain(omission)
    expect(somewhere).not.toContain('multi')
  })

  it('leave out a stat field in all rounds if common operations show it to differ', () => {
    const omitted = omittedAfter('stat.pzxid/low', "delete: updates the parent's", 'child-delete')
    expect(omitted).toEqual({ everywhere: ['pzxid'], somewhere: [] })
  })

  it('rely on a known difference only if its scenario is not selected', () => {
    const known = new Map(Object.entries({ fixed: ['selected [tag]'], unseen: ['other [tag]'] }))
    expect([...violationsFor([], known, ['selected']).keys()]).toEqual(['unseen'])
  })
})
