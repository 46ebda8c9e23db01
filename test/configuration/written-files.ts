/** Generates properties and JAAS files in all their spellings, each with its meaning. Java confirms it in test/interop. */
import * as fc from 'fast-check'

export interface Written {
  readonly text: string
  readonly meaning: Readonly<Record<string, string>>
}

/** A piece of a file, and the characters that it stands for. */
type Spelling = readonly [written: string, meant: string]

const literally = (...texts: readonly string[]): readonly Spelling[] => texts.map((text) => [text, text])

const spelled = (spellings: readonly Spelling[], maxLength: number): fc.Arbitrary<Spelling> =>
  fc
    .array(fc.constantFrom(...spellings), { maxLength })
    .map((parts) => [parts.map(([written]) => written).join(''), parts.map(([, meant]) => meant).join('')])

const lineEnd = fc.constantFrom('\n', '\r\n', '\r')

const IN_KEYS: readonly Spelling[] = [
  ...literally('a', 'B', '.', '1', '#', '"'),
  ...([
    ['\\=', '='],
    ['\\:', ':'],
    ['\\ ', ' '],
    ['\\\\', '\\'],
    ['\\t', '\t'],
    ['\\q', 'q'],
  ] as const),
  ...([
    ['\\u00e9', 'é'],
    ['\\u20AC', '€'],
    ['\\\n  ', ''],
    ['\\\r\n\t', ''],
    ['\\\r', ''],
  ] as const),
]

const property = fc.record({
  before: fc.constantFrom('', '', '  ', '\t', '\f', '\n', ' \n', '# k=comment\n', '  ! comment\\\n'),
  key: spelled(IN_KEYS, 2),
  separator: fc.constantFrom('=', ':', ' ', '\t', ' = ', '\t: ', '=\\\n  '),
  value: spelled([...IN_KEYS, ...literally('=', ':', '. #', '.\t!')], 5),
  after: fc.constantFrom('', ' ', '\t'),
  lineEnd,
})

/** A properties file in ASCII. Keys repeat, and the last line may lack its end. */
export const propertiesFiles: fc.Arbitrary<Written> = fc
  .tuple(fc.array(property, { minLength: 1, maxLength: 6 }), fc.boolean())
  .map(([lines, hasLastEnd]) => {
    const text = lines
      .map((line) => `${line.before}k${line.key[0]}y${line.separator}v${line.value[0]}e${line.after}${line.lineEnd}`)
      .join('')
    const meaning = Object.fromEntries(lines.map(({ key, value }) => [`k${key[1]}y`, `v${value[1]}e`]))
    return { text: hasLastEnd ? text : text.trimEnd(), meaning }
  })

const IN_WORDS = literally('a', 'B', '7', '.', '-', '_', '$', '*', 'é', '€')
const IN_STRINGS: readonly Spelling[] = [
  ...IN_WORDS,
  ...literally('@', ' ', '//', '/*', '#', '};', '=', "'", ','),
  ...([
    ['\\"', '"'],
    ['\\\\', '\\'],
    ['\\t', '\t'],
    ['\\n', '\n'],
    ['\\a', '\x07'],
    ['\\v', '\v'],
  ] as const),
  ...([
    ['\\b', '\b'],
    ['\\f', '\f'],
    ['\\r', '\r'],
    ['\\u00e9', 'u00e9'],
    ['\\\n', '\n'],
    ['\\8', '8'],
  ] as const),
  ...([
    ['\\101', 'A'],
    ['\\351', 'é'],
    ['\\477', "'7"],
    ['\\7x', '\x07x'],
  ] as const),
]

/** A word or a string that begins with `start`. */
const token = (start: string): fc.Arbitrary<Spelling> =>
  fc.oneof(
    spelled(IN_WORDS, 2).map(([written, meant]): Spelling => [start + written, meant]),
    spelled(IN_STRINGS, 4).map(([written, meant]): Spelling => [`"${start}${written}"`, meant]),
  )

const gap = fc.oneof(
  fc.constantFrom(' ', '\t', ' /* user_x="y"; }; */', '/**\n * " \n */'),
  fc.tuple(fc.constantFrom('', '// user_x="y', ' / user_x=y'), lineEnd).map((parts) => parts.join('')),
)

const loginModule = fc.record({
  flag: fc.constantFrom('required', 'REQUISITE', 'Sufficient', '"optional"'),
  users: fc.array(fc.record({ name: token('user_'), password: token('p'), gap, equals: fc.constantFrom('=', ' = ') }), {
    maxLength: 3,
  }),
  gap,
})

const OTHER_SECTION = 'Client { a.B required user_other="Server {" debug=true; };\n'

/** A JAAS file, with the passwords of the users in its section `Server`. */
export const jaasFiles: fc.Arbitrary<Written> = fc
  .record({
    before: fc.constantFrom('', OTHER_SECTION),
    name: fc.constantFrom('Server', '"Server"'),
    modules: fc.array(loginModule, { minLength: 1, maxLength: 2 }),
    gap,
  })
  .map(({ before, gap, modules, name }) => {
    const body = modules.map(({ flag, gap, users }) => {
      const options = users.map((user) => `${user.gap}${user.name[0]}${user.equals}${user.password[0]}`)
      return `${gap}a.DigestLoginModule ${flag}${options.join('')}${gap};`
    })
    const users = modules.flatMap(({ users }) =>
      users.map(({ name, password }) => [name[1], `p${password[1]}`] as const),
    )
    return { text: `${before}${gap}${name}${gap}{${body.join('')}${gap}};`, meaning: Object.fromEntries(users) }
  })

/** Inserts one of `insertions` at a random place, or deletes a character there. */
export const withTypo = (texts: fc.Arbitrary<string>, insertions: readonly string[]): fc.Arbitrary<string> =>
  fc.tuple(texts, fc.noBias(fc.nat()), fc.constantFrom('', ...insertions)).map(([text, place, inserted]) => {
    const at = place % text.length
    return text.slice(0, at) + inserted + text.slice(inserted === '' ? at + 1 : at)
  })
