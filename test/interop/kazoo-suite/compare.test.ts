/** Checks that the kazoo comparison reports both new and obsolete differences. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import type { PytestOutcomes } from './compare.js'
import { causeOf, compare, linesOf, merge, outcomesOf } from './compare.js'
import { knownDifferences } from './known-differences.js'

const outcomes = (...lines: readonly string[]): PytestOutcomes =>
  outcomesOf(lines.map((line) => `test_a.py::A::${line}`))

const apache = outcomes('one PASSED', 'two PASSED', 'three PASSED', 'never FAILED')

describe('the kazoo result comparison', () => {
  it('parses pytest output from any working directory', () => {
    const lines = [
      'collected 2 items',
      '../lib/test_a.py::A::one PASSED   [ 50%]',
      'test_a.py::A::b[x 1] SKIPPED (no) [100%]',
      '== 1 passed ==',
    ]
    expect(linesOf(outcomesOf(lines))).toEqual(['test_a.py::A::b[x 1] SKIPPED', 'test_a.py::A::one PASSED'])
  })

  it('finds the location and the error of each failed test', () => {
    const report = [
      '____ A.one_more ____',
      '/lib/test_a.py:7: in one_more',
      'E   assert False',
      '_ ERROR at teardown of A.one _',
      '/lib/test_a.py:3: in one',
      '/lib/client.py:9: in start',
      'E   TimeoutError',
    ].join('\n')
    expect(['one_more', 'one', 'two'].map((name) => causeOf(report, `test_a.py::A::${name}`))).toEqual([
      'test_a.py:7: assert False',
      'test_a.py:3: TimeoutError',
      '',
    ])
  })

  it('counts a teardown error as a failure', () => {
    expect(compare(apache, outcomes('one PASSED', 'one ERROR', 'two PASSED', 'three PASSED'), []).regressions).toEqual([
      'test_a.py::A::one',
    ])
  })

  it('reports failed and missing tests unless they are known differences', () => {
    const known = [{ why: 'a reason', tests: ['test_a.py::A::two'] }]
    const found = compare(apache, outcomes('one PASSED', 'two FAILED'), known)
    expect(found).toEqual({ regressions: ['test_a.py::A::three'], fixed: [], obsolete: [], known: 1, passed: 1 })
  })

  it('reports known differences that are fixed or do not apply', () => {
    const known = [{ why: 'a reason', tests: ['test_a.py::A::two', 'test_a.py::A::never', 'test_a.py::A::gone'] }]
    const found = compare(apache, outcomes('one PASSED', 'two PASSED', 'three PASSED'), known)
    expect(found.fixed).toEqual(['test_a.py::A::two'])
    expect(found.obsolete).toEqual(['test_a.py::A::never', 'test_a.py::A::gone'])
  })

  it('does not require a test to pass if it has ever failed with Apache ZooKeeper', () => {
    const twice = merge(merge(apache, outcomes('one FAILED', 'never PASSED')), outcomes('one PASSED'))
    expect(linesOf(twice).map((line) => line.slice('test_a.py::A::'.length))).toEqual([
      'never FAILED',
      'one FAILED',
      'three PASSED',
      'two PASSED',
    ])
  })

  it('has a recorded Apache ZooKeeper result for every known difference', () => {
    const record = outcomesOf(readFileSync(new URL('with-apache.txt', import.meta.url), 'utf8').split('\n'))
    expect(compare(record, new Map(), knownDifferences).obsolete).toEqual([])
  })
})
