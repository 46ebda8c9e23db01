import { expect, it } from 'vitest'
import { pemBlocksIn } from '../../src/configuration/pem-blocks.js'

const block = (label: string, body: string): string => `-----BEGIN ${label}-----\n${body}\n-----END ${label}-----\n`
const [KEY, CERTIFICATE] = [block('EC PRIVATE KEY', 'a\nb'), block('CERTIFICATE', 'c')]
const ENCRYPTED = block('RSA PRIVATE KEY', 'Proc-Type: 4,ENCRYPTED\n\nd')

it.each([
  ['blocks with any label', '', `before\n${KEY}between\n${CERTIFICATE}after`, [KEY, CERTIFICATE]],
  ['only the blocks with the ending', 'PRIVATE KEY', CERTIFICATE + KEY, [KEY]],
  ['no block that is commented out', '', KEY.replaceAll(/^(?=.)/gm, ' \t#') + KEY.replaceAll(/^(?=.)/gm, ';'), []],
  ['a block after a sign of a comment within a line', '', `a#${KEY}`, [KEY]],
  ['an indented block with other line ends', '', KEY.replaceAll('\n', ' \r\n\r  '), [KEY]],
  ['an encrypted key with the blank line after its headers', '', ENCRYPTED.replaceAll('\n', '\r\n'), [ENCRYPTED]],
])('finds %s', (_, ending, text, blocks) => {
  expect(pemBlocksIn(ending, text)).toEqual(blocks)
})
