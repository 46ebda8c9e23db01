// Parses the histories of Jepsen register tests and checks them for linearizability.
import * as E from 'fp-ts/lib/Either.js'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isJepsen, JepsenReader } from '../../../oracle/history/registers/jepsen.js'
import type { RegisterOptions } from '../../../oracle/history/registers/checker.js'
import { checkRegisters } from '../../../oracle/history/registers/checker.js'
import type { RegisterCall, RegisterOperation } from '../../../oracle/history/registers/register.js'
import { orderOf } from '../../../oracle/history/registers/register.js'
import type { Verdict } from '../../../oracle/verdict.js'
import { mentioning } from '../../support/messages.js'

const check = (text: string, options: Partial<RegisterOptions> = {}): Verdict | string => {
  const reader = new JepsenReader()
  for (const [index, line] of text.trim().split('\n').entries()) {
    const done = reader.read(index + 1, line)
    if (E.isLeft(done)) return `${index + 1}: ${done.left}`
  }
  const history = reader.end()
  return E.isLeft(history) ? history.left : checkRegisters('h', history.right, { maxMoves: 10_000, ...options })
}

/** Returns the kind of the verdict, followed by its reasons. */
const verdictOf = (text: string, options?: Partial<RegisterOptions>): string => {
  const verdict = check(text, options)
  if (typeof verdict === 'string') return verdict
  return [verdict.kind, ...(verdict.kind === 'Inconclusive' ? verdict.reasons : [])].join(' ')
}

const pair = (process: string, name: string, argument: string, result: string, type = ':ok'): string =>
  `{:process ${process}, :type :invoke, :f ${name}, :value ${argument}}\n{:process ${process}, :type ${type}, :f ${name}, :value ${result}}\n`
const write = pair('0', ':write', '1', '1')

describe('a Jepsen history', () => {
  it('is recognized by its first line', () => {
    const starts = ['{:process 0', '#jepsen.history.Op{:index 0', '[{:type', '({:type', '; a note', '[', '{']
    expect(starts.filter((line) => !isJepsen(line))).toEqual([])
    expect(['{"event":"history"}', ' { "event"', 'x'].filter(isJepsen)).toEqual([])
  })

  const nemesis = String.raw`{:process :nemesis :type :info :f :skew :value [##Inf \" \( #"a\"" #{1} #:a{:b 1} #inst "x"]}`

  it.each<readonly [string, (text: string) => string]>([
    ['a vector', (text) => `[${text}]`],
    ['a list on one line', (text) => `(${text.replaceAll('\n', ' ')})`],
    ['maps on several lines', (text) => text.replaceAll(', ', '\r\n')],
    ['comments', (text) => `; [ "\n[${text.replaceAll('\n', ' ; }\n')}]`],
    ['discarded values', (text) => `#_[1] [#_{:process 9} ${text.replaceAll(':value', '#_ #_ :value 7 :value')}]`],
    ['strings on several lines', (text) => text.replaceAll('}', ' :error "a \\" ;\n}"}')],
    ['big integers', (text) => text.replace(/(?=}\n$)/, 'N')],
    ['any value in a nemesis operation', (text) => `${nemesis}\n${text}`],
  ])('may have %s', (_, layout) => {
    expect(['1', '2'].map((value) => verdictOf(layout(write + pair('1', ':read', 'nil', value))))).toEqual([
      'Consistent',
      'Violation',
    ])
  })

  it('is consistent if it is linearizable', () => {
    expect(
      verdictOf(`
{:process 0, :type :invoke, :f :write, :value 1, :time 10}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value 1}
{:process :nemesis, :type :info, :f :start, :value "partition"}
{:process 0, :type :info, :f :write, :value 1, :error :timeout}
{:process 2, :type :invoke, :f :cas, :value [1 2]}
{:process 2, :type :ok, :f :cas, :value [1 2]}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value 2}`),
    ).toBe('Consistent')
  })

  it('is rejected if a read is stale', () => {
    expect(
      verdictOf(`
#jepsen.history.Op{:index 0, :process 0, :type :invoke, :f :write, :value [7 1]}
#jepsen.history.Op{:index 1, :process 0, :type :ok, :f :write, :value [7 1]}
#jepsen.history.Op{:index 2, :process 0, :type :invoke, :f :write, :value [7 2]}
#jepsen.history.Op{:index 3, :process 0, :type :ok, :f :write, :value [7 2]}
#jepsen.history.Op{:index 4, :process 1, :type :invoke, :f :read, :value [7 nil]}
#jepsen.history.Op{:index 5, :process 1, :type :ok, :f :read, :value [7 1]}`),
    ).toBe('Violation')
  })

  it.each([
    ['1', '1.0'],
    ['9007199254740992', '9007199254740993'],
  ])('treats %s and %s as different values', (written, read) => {
    expect(
      verdictOf(`
{:process 0, :type :invoke, :f :write, :value ${written}}
{:process 0, :type :ok, :f :write, :value ${written}}
{:process 0, :type :invoke, :f :read, :value nil}
{:process 0, :type :ok, :f :read, :value ${read}}`),
    ).toBe('Violation')
  })

  it.each([
    ['{:value [1 2}}', mentioning(/^1: /, 13)],
    ['{:process 7, :type :ok, :f :read, :value 1}', mentioning(/^1: /, 7)],
    ['[\n{:process 0, :type :invoke', mentioning('{', 2)],
    ['{:process}', /^1: /],
    ['['.repeat(200), /^1: /],
    ['{:a 1}', mentioning(/^1: /, ':process', ':type', ':f')],
  ])('fails to parse with a descriptive error for %s', (text, message) => {
    expect(verdictOf(text)).toMatch(message)
  })
})

describe('the register checker', () => {
  const triples = pair('0', ':write', '[1 2 3]', '[1 2 3]') + pair('0', ':read', 'nil', '[1 2 4]')
  const pairs = pair('0', ':write', '[1 2]', '[1 2]') + pair('0', ':read', 'nil', 'nil')
  const keyed = (key: string, text: string): string => text.replaceAll(':value', `:key ${key}, :value`)

  it.each([
    ['a named client', write + pair(':reader', ':read', 'nil', '2'), /^Violation/],
    ['a completion whose value differs from the invocation', pair('0', ':write', '1', '2'), /^Inconclusive h:1: /],
    [
      'a completion whose key differs from the invocation',
      pair('0', ':read', '[1 nil]', '[2 nil]'),
      /^Inconclusive h:1: /,
    ],
    ['a completion whose :f differs from the invocation', write.replace(':write', ':read'), /^2: /],
    ['a :key field', keyed('1', write) + keyed('2', pair('0', ':read', 'nil', '1')), /^Violation/],
    ['the absence of results', pair('0', ':write', '1', '1', ':info'), /^Inconclusive/],
  ])('does not ignore %s', (_, text, expected) => {
    expect(verdictOf(text)).toMatch(expected)
  })

  it.each([':acquire', ':txn', ':enqueue'])('does not support %s, even if it failed', (name) => {
    expect(verdictOf(write + pair('1', name, 'nil', 'nil', ':fail'))).toMatch(mentioning(/^Inconclusive h:3: /, name))
  })

  it.each([triples, pairs])('asks what a collection means', (text) => {
    expect(verdictOf(text)).toMatch(mentioning(/^Inconclusive h:1: /, '--registers'))
    expect(verdictOf(text, { registers: 'single' })).toBe('Violation')
    expect(verdictOf(text, { registers: 'independent' })).toMatch(/^Inconclusive/)
  })

  it('states each assumption that no option has settled', () => {
    const read = pair('0', ':read', '[7 nil]', '[7 0]')
    expect(check(read)).toMatchObject({ what: expect.stringMatching(mentioning('--initial', '--registers')) })
    expect(check(read, { initial: '0' })).toMatchObject({
      coverage: { notChecked: [expect.stringContaining('--registers')] },
    })
    expect(check(read, { initial: '0', registers: 'independent' })).not.toHaveProperty('coverage.notChecked')
  })

  it('decides despite many writes of unknown outcome that no operation observes', () => {
    const crashed = Array.from({ length: 40 }, (_, index) =>
      pair(`${10 + index}`, ':write', `${10 + index}`, 'nil', ':info'),
    )
    const start = crashed.join('') + write + pair('0', ':write', '2', '2')
    expect(verdictOf(start + pair('1', ':read', 'nil', '25'))).toBe('Consistent')
    expect(check(start + pair('1', ':read', 'nil', '1'))).toMatchObject({
      evidence: [84, 86].map((position) => ({ place: { position } })),
    })
  })

  it('cites a stale read and the write that it misses', () => {
    expect(check(write + pair('0', ':write', '2', '2') + pair('1', ':read', 'nil', '1'))).toMatchObject({
      evidence: [4, 6].map((position) => ({ place: { position } })),
    })
  })
})

/**
 * Checks linearizability by brute force. Tries every order of the calls, both with and without each incomplete call.
 */
const hasOrder = (calls: readonly RegisterCall[], value: string): boolean => {
  if (calls.every(({ returned }) => returned === undefined)) return true
  const earliest = Math.min(...calls.map(({ returned }) => returned ?? Infinity))
  return calls.some((call) => {
    if (call.invoked > earliest) return false
    const { operation } = call
    const rest = calls.filter((other) => other !== call)
    if (call.returned === undefined && hasOrder(rest, value)) return true
    switch (operation.kind) {
      case 'Read':
        return (operation.value === undefined || operation.value === value) && hasOrder(rest, value)
      case 'Write':
        return hasOrder(rest, operation.value)
      case 'CompareAndSet':
        return operation.from === value && hasOrder(rest, operation.to)
    }
  })
}

const value = fc.constantFrom('0', '1', '2')
const operation: fc.Arbitrary<RegisterOperation> = fc.oneof(
  fc.record({ kind: fc.constant('Read' as const), value }),
  fc.record({ kind: fc.constant('Write' as const), value }),
  fc.record({ kind: fc.constant('CompareAndSet' as const), from: value, to: value }),
)
const call: fc.Arbitrary<RegisterCall> = fc
  .record({
    operation,
    invoked: fc.nat(20),
    lasts: fc.option(fc.integer({ min: 1, max: 8 }), { nil: undefined }),
    process: fc.constant('0'),
  })
  .map(({ lasts, ...rest }) => ({ ...rest, returned: lasts === undefined ? undefined : rest.invoked + lasts }))

it('the linearizability search agrees with brute force', () => {
  const outcomes = new Set<string>()
  fc.assert(
    fc.property(fc.array(call, { maxLength: 7 }), (calls) => {
      // Timestamps are line numbers, so they must be distinct.
      const distinct = calls.map((each, index) => ({
        ...each,
        invoked: each.invoked * 100 + index,
        returned: each.returned === undefined ? undefined : each.returned * 100 + 50 + index,
      }))
      const { outcome } = orderOf(distinct, '0', 1_000_000)
      outcomes.add(outcome)
      expect(outcome).toBe(hasOrder(distinct, '0') ? 'solved' : 'impossible')
    }),
    { seed: 1, numRuns: 2000 },
  )
  expect(outcomes).toEqual(new Set(['solved', 'impossible']))
})
