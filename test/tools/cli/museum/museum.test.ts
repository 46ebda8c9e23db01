// Tests the output and exit codes of `zab museum ID`.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { EXIT } from '../../../../tools/cli/exit-code.js'
import { museum } from '../../../../tools/cli/museum/museum.js'
import { readClauseTitles } from '../../../../tools/cli/clauses/clause-files.js'
import { catalogue } from '../../../../proofs/museum/catalogue.js'
import { counterexamples } from '../../../../proofs/museum/counterexamples.js'
import { explorationTargets } from '../../../../proofs/museum/exploration-targets.js'
import { showBounds } from '../../../../proofs/exploration/system/bounds.js'
import { renderFuzzingReport } from '../../../../proofs/museum/report.js'
import { firstLine, lastLine, unwrap } from '../../../support/messages.js'

const flags = { seed: 1, root: '.' }

const capture = (stream: 'stdout' | 'stderr'): (() => string) => {
  const spy = vi.spyOn(process[stream], 'write').mockReturnValue(true)
  return () => spy.mock.calls.map(([text]) => String(text)).join('')
}

const titles = readClauseTitles()

const fuzzingReport = (id: keyof typeof catalogue): string =>
  renderFuzzingReport(catalogue[id], counterexamples[id], (clause) => titles.get(clause), false)

afterEach(() => {
  vi.restoreAllMocks()
})

describe('zab museum', () => {
  it('prints the exploration counterexample by default', () => {
    const out = capture('stdout')
    expect(museum('zk-4643', flags)).toBe(EXIT.held)
    expect(firstLine(out())).toContain('ZK-4643')
    const target = explorationTargets['ZK-4643']
    if (target.kind !== 'Detectable') expect.fail(target.kind)
    for (const part of [catalogue['ZK-4643'].title, titles.get('SYNC-2'), showBounds(target.bounds)])
      expect(unwrap(out())).toContain(part)
    expect(lastLine(out())).toContain('npm run -s zab -- museum ZK-4643 --by fuzzing')
  })

  it('accepts an issue tracker id and prints the impact on clients', () => {
    const out = capture('stdout')
    expect(museum('ZOOKEEPER-4643', { ...flags, by: 'fuzzing' })).toBe(EXIT.held)
    expect(out()).toMatch(/^ZK-4643\b[^]*SYNC-2/)
    expect(unwrap(out())).toContain(catalogue['ZK-4643'].impact)
  })

  it('prints the fuzzing counterexample with --by fuzzing', () => {
    const out = capture('stdout')
    expect(museum('ZK-4643', { ...flags, by: 'fuzzing' })).toBe(EXIT.held)
    expect(out()).toContain(fuzzingReport('ZK-4643'))
    expect(out()).toMatch(/npm run -s zab -- museum ZK-4643\n$/)
  })

  it.each(['exploration', 'fuzzing'] as const)(
    'with --by %s, prints Mermaid source only if --mermaid is given',
    (by) => {
      const out = capture('stdout')
      expect(museum('ZK-1291', { ...flags, by })).toBe(EXIT.held)
      expect(out()).toContain('ZK-1291')
      expect(out()).not.toMatch(/mermaid|sequenceDiagram/)
      expect(museum('ZK-1291', { ...flags, by, mermaid: true })).toBe(EXIT.held)
      expect(out()).toContain('sequenceDiagram')
    },
  )

  it('explains why exploration cannot detect a bug', () => {
    const out = capture('stdout')
    expect(museum('ZK-1367', flags)).toBe(EXIT.held)
    expect(out()).toContain(fuzzingReport('ZK-1367'))
    const target = explorationTargets['ZK-1367']
    if (target.kind !== 'Undetectable') expect.fail(target.kind)
    expect(unwrap(out())).toContain(target.reason)
  })

  it('lists the known bugs when the id is unknown', () => {
    const error = capture('stderr')
    expect(museum('ZK-1', flags)).toBe(EXIT.usage)
    expect(error()).toMatch(/ZK-1\b.*ZK-335/)
  })

  it('rejects --record outside a checkout', async () => {
    await expect(museum('ZK-4643', { ...flags, record: true, root: '/nowhere' })).rejects.toThrow(/\/nowhere\/.*--root/)
  })
})
