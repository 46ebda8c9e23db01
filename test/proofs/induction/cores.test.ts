/** Checks that the recorded unsat cores are up to date and that stale cores are ignored. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { staleCores, recordedCoreOf, renderCores } from '../../../proofs/induction/cores.js'
import { hypothesesOf, isInductive } from '../../../proofs/induction/obligations.js'
import { protocolSubject } from '../../../tools/cli/prove/subject.js'

const { cores, coresFile, obligations } = protocolSubject

describe('recorded unsat cores', () => {
  it('are up to date for every obligation (to update, run zab prove --record)', () => {
    expect(staleCores(cores, obligations.filter(isInductive))).toEqual([])
  })

  it('are stored exactly as `renderCores` formats them', () => {
    const file = fileURLToPath(new URL(`../../../${coresFile}`, import.meta.url))
    expect(readFileSync(file, 'utf8')).toBe(renderCores(cores))
  })

  it('refer to obligations and hypotheses by unique names', () => {
    expect(new Set(obligations.map(({ name }) => name)).size).toBe(obligations.length)
    for (const obligation of obligations) {
      const names = hypothesesOf(obligation).map(({ name }) => name)
      expect(new Set(names).size, obligation.name).toBe(names.length)
    }
  })

  it('are ignored if they are missing or name an unknown hypothesis', () => {
    for (const obligation of obligations.slice(0, 1)) {
      expect(recordedCoreOf({ [obligation.name]: ['nonsense'] }, obligation)).toBeUndefined()
      expect(recordedCoreOf({}, obligation)).toBeUndefined()
      expect(staleCores({ nonsense: [] }, [obligation])).toEqual(['nonsense', obligation.name])
    }
  })

  it('contain only hypotheses of their own obligation', { tags: 'gate' }, () => {
    for (const obligation of obligations) {
      const hypotheses = hypothesesOf(obligation)
      for (const chosen of recordedCoreOf(cores, obligation) ?? []) expect(hypotheses).toContain(chosen)
    }
  })
})
