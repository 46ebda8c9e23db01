/** Tests that an edit of a properties file changes only its own lines. */
import { expect, it } from 'vitest'
import { withLines, withoutLines, withValue } from '../../src/configuration/server-lines.js'

const TEXT = '# a=0\r\na=1\\\r\n  2\r\n\r\nb : 3\\\\\r\nc=4'

it.each<[string, (text: string) => string, string]>([
  ['deletes a continued property', (text) => withoutLines(text, ({ key }) => key === 'a'), '# a=0||b : 3\\\\|c=4|'],
  ['deletes the other lines', (text) => withoutLines(text, ({ key }) => key === undefined), 'a=1\\|  2|b : 3\\\\|c=4|'],
  ['replaces a value in its place', (text) => withValue(text, 'b', '5'), '# a=0|a=1\\|  2||b=5|c=4|'],
  ['appends a new key', (text) => withValue(text, 'd', '5'), `${TEXT}|d=5|`],
  ['appends lines', (text) => withLines(text, ['x', 'y']), `${TEXT}|x|y|`],
  ['changes nothing for an equal value', (text) => withValue(text, 'a', '12'), TEXT],
  ['changes nothing if no line comes or goes', (text) => withoutLines(withLines(text, []), () => false), TEXT],
])('%s', (_, edit, expected) => {
  expect(edit(TEXT)).toBe(expected.replaceAll('|', '\r\n'))
})

it('edits a file with 80,000 continued lines, which a quadratic search would not finish', () => {
  const continued = `a=${'b\\\n'.repeat(80_000)}c\n`
  expect(withValue(`${continued}d=1\n`, 'd', '2')).toBe(`${continued}d=2\n`)
})
