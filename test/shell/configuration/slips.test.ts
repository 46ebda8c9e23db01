/** What a hand, a template or a chart puts around a value is told: as a warning, and beside the error that it causes. */
import { describe, expect, it } from 'vitest'
import { parse } from '../../../src/shell/configuration/zoo-cfg.js'
import { errorsIn, problem, summarize } from './problems.js'

const said = (...lines: readonly string[]) => {
  const parsed = parse(lines.join('\n'), 'zoo.cfg')
  return parsed._tag === 'Left' ? errorsIn(parsed) : parsed.right.warnings.map(summarize)
}

describe('a value with something around it', () => {
  const mistakes = Object.entries({
    quoted: ['"/data"', "'/data'"],
    comment: ['/data # of this server'],
    placeholder: ['${ZOO_DATA_DIR}', '/var/$NAME/data', '~/data', '{{ .Values.dataDir }}', '%DATA%'],
    invisible: ['/data\u200b'],
  })
  const allValues = mistakes.flatMap(([, values]) => values)
  const warningFor = (value: string) => said(`dataDir=${value}`)[0]?.text

  it.each(mistakes)('gets a warning specific to the mistake: %s', (_, values) => {
    for (const value of values) {
      expect(said(`dataDir=${value}`)).toEqual([problem('Warning zoo.cfg:1 dataDir')])
      expect(allValues.filter((other) => warningFor(other) === warningFor(value))).toEqual(values)
    }
  })

  it.each(['/data', '/data#1', '/data/100%', '/a b', '/it’s'])('is none: %s', (value) => {
    expect(said(`dataDir=${value}`)).toEqual([])
  })

  it('is told beside the error that it causes', () => {
    expect(said('dataDir=/data', 'clientPort=2181 # for all')).toEqual([
      problem('Invalid zoo.cfg:2 clientPort', '2181 # for all', 0, 65535, 'clientPort=2181'),
      problem('Invalid zoo.cfg:2 clientPort', warningFor('/data # comment') ?? expect.unreachable()),
    ])
  })
})

describe('a key that has a slip', () => {
  it('is named where the key that it meant is missed', () => {
    expect(said('datadir=/data')).toEqual([
      problem('Missing zoo.cfg:0 dataDir'),
      problem('Invalid zoo.cfg:1 datadir', 'dataDir'),
    ])
  })

  it('fills no screen where the file is something else', () => {
    expect(said(...Array.from({ length: 1000 }, (_, index) => `line ${index}`))).toHaveLength(11)
  })
})
