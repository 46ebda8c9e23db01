/** Tests the properties files that users write, in each spelling and with wrongly encoded bytes. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { dynamicFileIn } from '../../src/configuration/dynamic-file.js'
import { parsePropertiesFile } from '../../src/configuration/properties-file.js'
import { decodeText } from '../../src/configuration/text-file.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { MAX_SETTING_LENGTH } from '../../src/text/properties.js'
import { cover } from '../support/cover.js'
import { value } from '../support/decoded.js'
import { errorsIn, problem } from './problems.js'
import { propertiesFiles } from './written-files.js'

it('reads every spelling of keys and values', async () => {
  const classify = cover({ isContinued: 30, hasEscape: 30 })
  await fc.assert(
    fc.property(propertiesFiles, ({ meaning, text }) => {
      classify({ isContinued: /\\[\r\n]/.test(text), hasEscape: text.includes('\\u') })
      const found = value(parsePropertiesFile(text, 'file')).map((each) => [each.key, each.value])
      expect(Object.fromEntries(found)).toEqual(meaning)
    }),
  )
})

const inLatin1 = (text: string): string => decodeText(Buffer.from(text, 'latin1'))
const ZOO_CFG = 'dataDir=/data\nclientPort=2181\n'

it.each([
  ['dataLogDir=/données', 'Malformed zoo.cfg:3 dataLogDir'],
  ['ssl.keyStore.password=a\\\n  hidden-é', 'Malformed zoo.cfg:4 ssl.keyStore.password'],
  ['\xa0server.1=a:1:2', 'Malformed zoo.cfg:3 '],
  ['dynamicConfigFile=/é', 'Malformed zoo.cfg:3 dynamicConfigFile'],
] as const)('refuses %j in a zoo.cfg in ISO 8859-1', (line, id) => {
  const text = inLatin1(ZOO_CFG + line)
  expect(errorsIn(parse(text, 'zoo.cfg'))).toEqual([problem(id, 'UTF-8')])
  expect(JSON.stringify(parse(text, 'zoo.cfg'))).not.toContain('hidden')
  expect(dynamicFileIn(text)).toBeUndefined()
})

it.each(['# données', 'owner=José', 'dataLogDir=/donn\\ufffdes'])('accepts %j in a zoo.cfg in ISO 8859-1', (line) => {
  expect(errorsIn(parse(inLatin1(ZOO_CFG + line), 'zoo.cfg'))).toEqual([])
})

it('checks the encoding of every value unless the caller ignores its key', () => {
  const text = inLatin1('owner=José')
  expect(errorsIn(parsePropertiesFile(text, 'file'))).toEqual([problem('Malformed file:1 owner', 'UTF-8')])
  expect(errorsIn(parsePropertiesFile(text, 'file', () => false))).toEqual([])
})

it('refuses a backslash that swallows the next setting, but not one that continues a value', () => {
  const errorsFor = (next: string) => errorsIn(parsePropertiesFile(`dataDir=C:\\zk\\\n${next}\n`, 'file'))
  for (const next of ['server.3=c:1:2', '  server.3 = c:1:2'])
    expect(errorsFor(next)).toEqual([problem('Malformed file:1 dataDir', 'server.3')])
  expect(errorsFor('  OU=data')).toEqual([])
})

it('quotes no key from a file of one long line', () => {
  expect(errorsIn(parsePropertiesFile('x'.repeat(2000), 'file'))).toEqual([problem('Invalid file:1 ', 1000)])
})

it('limits the length of a setting with its continuation lines, but not that of a comment', () => {
  const longest = `a=\\\n${'b'.repeat(MAX_SETTING_LENGTH - 4)}`
  expect(value(parsePropertiesFile(`#${longest}${longest}`.replaceAll('\n', ''), 'file'))).toEqual([])
  expect(value(parsePropertiesFile(longest, 'file'))).toHaveLength(1)
  expect(errorsIn(parsePropertiesFile(`\n${longest}b`, 'file'))).toEqual([
    problem('Invalid file:2 ', MAX_SETTING_LENGTH),
  ])
})
