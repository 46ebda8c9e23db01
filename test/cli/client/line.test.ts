/** A line of the shell: its words, and the flags among them. */
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { argumentsOf } from '../../../cli/client/flags.js'
import { wordsOf } from '../../../cli/client/words.js'

const ZKCLI_UNKNOWN_OPTION = 'Unrecognized option'
const ZKCLI_MISSING_ARGUMENT = 'Missing argument for option'

describe('words', () => {
  it.each([
    ['  ls   /  ', ['ls', '/']],
    ['set /a "two words"', ['set', '/a', 'two words']],
    ['set /a \'a "b" c\'', ['set', '/a', 'a "b" c']],
    // JSON needs no quotes around it as long as it has no blanks.
    ['set /a {"a":1}', ['set', '/a', '{"a":1}']],
    ['set /a ""', ['set', '/a', '']],
    ['', []],
  ])('%s', (line, words) => {
    expect(wordsOf(line)).toEqual(right(words))
  })

  it('a quote that nothing ends is told', () => {
    expect(wordsOf('set /a "b c')).toEqual(left(expect.stringContaining('b c')))
  })
})

describe('flags', () => {
  const flags = { s: 'alone', w: 'alone', v: 'value', add: 'value' } as const
  it.each([
    [['-s', '/a'], ['/a'], { s: '' }],
    [['/a', '-sw'], ['/a'], { s: '', w: '' }],
    [['-v', '-1', '/a', '-5'], ['/a', '-5'], { v: '-1' }],
    [['-add', 'x'], [], { add: 'x' }],
    [['--', '-s'], ['-s'], {}],
    [['-'], ['-'], {}],
  ])('%j', (words, others, found) => {
    expect(argumentsOf(flags, words)).toEqual(right({ words: others, flags: new Map(Object.entries(found)) }))
  })

  it.each([
    [['-q'], `${ZKCLI_UNKNOWN_OPTION}: -q`],
    [['-sv'], `${ZKCLI_UNKNOWN_OPTION}: -sv`],
    [['-constructor'], `${ZKCLI_UNKNOWN_OPTION}: -constructor`],
    [['-v'], `${ZKCLI_MISSING_ARGUMENT}: v`],
  ])('%j is wrong', (words, why) => {
    expect(argumentsOf(flags, words)).toEqual(left(expect.stringContaining(why)))
  })
})
