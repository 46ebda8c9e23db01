/** Tests how the shell parses arguments and flags. */
import * as fc from 'fast-check'
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { argumentsOf, splitArguments } from '../../../../tools/cli/client/flags.js'
import { cover } from '../../../support/cover.js'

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

  it('returns the words that were joined, and splits only at ASCII white space', async () => {
    const unit = fc.constantFrom('a', '/', '\\', '#', ' ', '\t', '"', "'", '\u00a0', '\u3000', '\u2028', '\ufeff', '😀')
    const isBare = (word: string): boolean => /^[^"' \t][^ \t]*$/.test(word)
    const word = fc.string({ unit, maxLength: 4 }).filter((text) => isBare(text) || !/"[^]*'|'[^]*"/.test(text))
    const typed = (text: string): string => (isBare(text) ? text : text.includes('"') ? `'${text}'` : `"${text}"`)
    const classify = cover({ hasBareUnicodeSpace: 30, hasQuoted: 30 })
    await fc.assert(
      fc.property(fc.array(word, { maxLength: 6 }), fc.constantFrom(' ', '\t', ' \f\v\r'), (words, gap) => {
        classify({ hasBareUnicodeSpace: /\s/.test(words.filter(isBare).join('')), hasQuoted: !words.every(isBare) })
        expect(splitArguments(gap + words.map(typed).join(gap) + gap)).toEqual(right(words))
      }),
    )
  })

  it('reports an unclosed quote', () => {
    expect(splitArguments('set /a "b c')).toEqual(left(expect.stringContaining('b c')))
  })
})

describe('flag parsing', () => {
  const flags = { s: 'boolean', w: 'boolean', v: 'value', add: 'list' } as const
  it.each([
    [['-s', '/a'], ['/a'], { s: '' }],
    [['/a', '-sw'], ['/a'], { s: '', w: '' }],
    [['-v', '-1', '/a', '-5'], ['/a', '-5'], { v: '-1' }],
    [['-add', 'x'], [], { add: 'x' }],
    [['-add', 'x,y', '-add=z=1'], [], { add: 'x,y,z=1' }],
    [['-v', '1', '-s', '-v=1', '-s'], [], { v: '1', s: '' }],
    [['-sv', '5'], [], { s: '', v: '5' }],
    [['-sv5', '/a'], ['/a'], { s: '', v: '5' }],
    [['--', '-s'], ['-s'], {}],
    [['-'], ['-'], {}],
  ])('parses %j', (words, others, found) => {
    expect(argumentsOf(flags, words)).toEqual(right({ words: others, flags: new Map(Object.entries(found)) }))
  })

  it.each([
    [['-q'], `${ZKCLI_UNKNOWN_OPTION}: -q`],
    [['-very'], `${ZKCLI_UNKNOWN_OPTION}: -very`],
    [['-v', '1', '-v2'], '-v'],
    [['-constructor'], `${ZKCLI_UNKNOWN_OPTION}: -constructor`],
    [['-v'], `${ZKCLI_MISSING_ARGUMENT}: v`],
  ])('rejects %j', (words, why) => {
    expect(argumentsOf(flags, words)).toEqual(left(expect.stringContaining(why)))
  })
})
