/** Tests the warnings about stray quotes, comments, placeholders, misspelled keys and shared addresses. */
import { describe, expect, it } from 'vitest'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { errorsIn, problem, summarize } from './problems.js'
import { value } from '../support/decoded.js'

const problemsOf = (...lines: readonly string[]) => {
  const parsed = parse(lines.join('\n'), 'zoo.cfg')
  return parsed._tag === 'Left' ? errorsIn(parsed) : parsed.right.warnings.map(summarize)
}

describe('the check for suspicious values', () => {
  const categories = Object.entries({
    quoted: ['"/data"', "'/data'"],
    comment: ['/data # of this server'],
    placeholder: ['${ZOO_DATA_DIR}', '/var/$NAME/data', '~/data', '{{ .Values.dataDir }}', '%DATA%'],
    invisible: ['/data\u200b'],
  })
  const allValues = categories.flatMap(([, values]) => values)
  const warningFor = (value: string) => problemsOf(`dataDir=${value}`)[0]?.text

  it.each(categories)('gives a specific warning for the category %s', (_, values) => {
    for (const value of values) {
      expect(problemsOf(`dataDir=${value}`)).toEqual([problem('Warning zoo.cfg:1 dataDir')])
      expect(allValues.filter((other) => warningFor(other) === warningFor(value))).toEqual(values)
    }
  })

  it.each(['/data', '/data#1', '/data/100%', '/a b', '/it’s'])('accepts %s', (value) => {
    expect(problemsOf(`dataDir=${value}`)).toEqual([])
  })

  it.each([
    ['enforceQuota', 'true # why', 'true'],
    ['readonlymode.enabled', '"true"', 'true'],
    ['forceSync', "'no' # why", 'no'],
    ['snapCount', '5000\u200b', '5000'],
  ])('refuses %s=%j, which Apache ZooKeeper would replace with another value', (key, typed, meant) => {
    expect(problemsOf('dataDir=/data', `${key}=${typed}`)[0]).toEqual(
      problem(`Invalid zoo.cfg:2 ${key}`, `${key}=${meant}`),
    )
  })

  it.each(['enforceQuota=false # why', 'forceSync="yes"'])(
    'starts with %s, because the slip changes nothing',
    (line) => {
      expect(parse(`dataDir=/data\n${line}`, 'zoo.cfg')._tag).toBe('Right')
    },
  )

  it('reports a trailing comment together with the error that it causes', () => {
    expect(problemsOf('dataDir=/data', 'clientPort=2181 # for all')).toEqual([
      problem('Invalid zoo.cfg:2 clientPort', '2181 # for all', 0, 65535, 'clientPort=2181'),
      problem('Invalid zoo.cfg:2 clientPort', warningFor('/data # comment') ?? expect.unreachable()),
    ])
  })
})

describe('unknown keys', () => {
  it('get spelling suggestions when a required key is missing', () => {
    expect(problemsOf('datadir=/data')).toEqual([
      problem('Missing zoo.cfg:0 dataDir'),
      problem('Invalid zoo.cfg:1 datadir', 'dataDir'),
    ])
  })

  it('cause a bounded number of errors in a file that is not a zoo.cfg', () => {
    expect(problemsOf(...Array.from({ length: 1000 }, (_, index) => `line ${index}`))).toHaveLength(11)
  })
})

const warnings = (...servers: readonly string[]) => {
  const lines = ['dataDir=/d', 'initLimit=1', 'syncLimit=1', 'multiAddress.enabled=true', ...servers]
  return value(parse(lines.join('\n'), 'zoo.cfg')).warnings.map(summarize)
}

describe('server lines', () => {
  it.each([
    ['the same quorum address', 'a:1:2', 'a:1:3', 'a:1'],
    ['the same election address', 'a:1:2', 'a:3:2', 'a:2'],
    ['an election address reused as a quorum address', 'a:1:2', 'a:2:3', 'a:2'],
    ['two spellings of the same host', '[::1]:1:2', '[0:0::1]:1:2', '[0:0::1]:1'],
    ['overlapping address lists', 'a:1:2|b:1:2', 'c:1:2|B.:1:2', 'B.:1'],
  ])('cause a warning if they have %s', (_, one, other, address) => {
    const found = warnings(`server.1=${one}`, `server.2=${other}`)
    expect(found).toEqual([problem('Warning zoo.cfg:6 server.2', address, 'server.1', 5)])
  })

  it('cause one warning for each line that repeats an address, in file order', () => {
    const found = warnings('server.3=a:1:2', 'server.1=a:1:2', 'server.2=a:1:2')
    expect(found).toEqual([
      problem('Warning zoo.cfg:6 server.1', 'server.3', 5),
      problem('Warning zoo.cfg:7 server.2', 'server.3', 5),
    ])
  })

  it('cause no warning if their addresses are distinct or wildcards', () => {
    expect(warnings('server.1=a:1:2', 'server.2=b:1:2', 'server.3=a:3:4')).toEqual([])
    expect(warnings('server.1=0.0.0.0:1:2', 'server.2=[::]:1:2', 'server.3=c:1:2')).toEqual([])
  })
})
