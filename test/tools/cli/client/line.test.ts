/** Tests how the shell parses arguments and flags. */
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { argumentsOf } from '../../../../tools/cli/client/flags.js'
import { splitArguments } from '../../../../tools/cli/client/flags.js'

const ZKCLI_UNKNOWN_OPTION = 'Unrecognized option'
const ZKCLI_MISSING_ARGUMENT = 'Missing argument for option'

describe('argument splitting', () => {
  it.each([
    ['  ls   /  ', ['ls', '/']],
    ['set /a "two words"', ['set', '/a', 'two words']],
    ['set /a \'a "b" c\'', ['set', '/a', 'a "b" c']],
    // JSON without spaces needs no quoting.
    ['set /a {"a":1}', ['set', '/a', '{"a":1}']],
    ['set /a ""', ['set', '/a', '']],
    ['', []],
  ])('splits the line %s', (line, words) => {
    expect(splitArguments(line)).toEqual(right(words))
  })

  it('reports an unclosed quote', () => {
    expect(splitArguments('set /a "b c')).toEqual(left(expect.stringContaining('b c')))
  })
})

describe('flag parsing', () => {
  const flags = { s: 'boolean', w: 'boolean', v: 'value', add: 'value' } as const
  it.each([
    [['-s', '/a'], ['/a'], { s: '' }],
    [['/a', '-sw'], ['/a'], { s: '', w: '' }],
    [['-v', '-1', '/a', '-5'], ['/a', '-5'], { v: '-1' }],
    [['-add', 'x'], [], { add: 'x' }],
    [['--', '-s'], ['-s'], {}],
    [['-'], ['-'], {}],
  ])('parses %j', (words, others, found) => {
    expect(argumentsOf(flags, words)).toEqual(right({ words: others, flags: new Map(Object.entries(found)) }))
  })

  it.each([
    [['-q'], `${ZKCLI_UNKNOWN_OPTION}: -q`],
    [['-sv'], `${ZKCLI_UNKNOWN_OPTION}: -sv`],
    [['-constructor'], `${ZKCLI_UNKNOWN_OPTION}: -constructor`],
    [['-v'], `${ZKCLI_MISSING_ARGUMENT}: v`],
  ])('rejects %j', (words, why) => {
    expect(argumentsOf(flags, words)).toEqual(left(expect.stringContaining(why)))
  })
})
