// `zab museum ID`: any case will do, the story goes to stdout, an unknown bug is wrong usage and told what there is.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { EXIT } from '../../../cli/exit-code.js'
import { museum } from '../../../cli/museum/museum.js'
import { readClauseTitles } from '../../../cli/clauses/clause-titles.js'
import { catalogue } from '../../../proofs/museum/catalogue.js'
import { counterexamples } from '../../../proofs/museum/counterexamples.js'
import { explored } from '../../../proofs/museum/explored.js'
import { showBounds } from '../../../proofs/museum/explored-story.js'
import { tell } from '../../../proofs/museum/story.js'
import { firstLine, lastLine, unwrap } from '../../support/messages.js'

const flags = { seed: 1, root: '.' }

const written = (stream: 'stdout' | 'stderr'): (() => string) => {
  const spy = vi.spyOn(process[stream], 'write').mockReturnValue(true)
  return () => spy.mock.calls.map(([text]) => String(text)).join('')
}

const titles = readClauseTitles()

const fuzzedStory = (id: keyof typeof catalogue): string =>
  tell(catalogue[id], counterexamples[id], (clause) => titles.get(clause))

afterEach(() => {
  vi.restoreAllMocks()
})

describe('zab museum', () => {
  it('tells of one bug, as exploration finds it', () => {
    const out = written('stdout')
    expect(museum('zk-4643', flags)).toBe(EXIT.held)
    expect(firstLine(out())).toContain('ZK-4643')
    const sight = explored['ZK-4643']
    if (sight.kind !== 'InSight') expect.fail(sight.kind)
    for (const part of [catalogue['ZK-4643'].title, titles.get('SYNC-2'), showBounds(sight.bounds)])
      expect(unwrap(out())).toContain(part)
    expect(out()).toMatch(/src\/core\/learner\/\S+:\d+ \w+ \(SYNC-2\)/)
    expect(lastLine(out())).toContain('npm run -s zab -- museum ZK-4643 --by fuzzing')
  })

  it('by the name that the tracker gives it, with what a client would lose', () => {
    const out = written('stdout')
    expect(museum('ZOOKEEPER-4643', { ...flags, by: 'fuzzing' })).toBe(EXIT.held)
    expect(out()).toMatch(/^ZK-4643\b[^]*SYNC-2/)
    expect(unwrap(out())).toContain(catalogue['ZK-4643'].loss)
  })

  it('or as fuzzing finds it', () => {
    const out = written('stdout')
    expect(museum('ZK-4643', { ...flags, by: 'fuzzing' })).toBe(EXIT.held)
    expect(out()).toContain(fuzzedStory('ZK-4643'))
    expect(out()).toMatch(/npm run -s zab -- museum ZK-4643\n$/)
  })

  it('says why exploration cannot see a bug', () => {
    const out = written('stdout')
    expect(museum('ZK-1367', flags)).toBe(EXIT.held)
    expect(out()).toContain(fuzzedStory('ZK-1367'))
    const sight = explored['ZK-1367']
    if (sight.kind !== 'OutOfSight') expect.fail(sight.kind)
    expect(unwrap(out())).toContain(sight.why)
  })

  it('says which bugs there are', () => {
    const error = written('stderr')
    expect(museum('ZK-1', flags)).toBe(EXIT.usage)
    expect(error()).toMatch(/ZK-1\b.*ZK-335/)
  })

  it('records only in a checkout', () => {
    expect(() => museum('ZK-4643', { ...flags, record: true, root: '/nowhere' })).toThrow(/\/nowhere\/.*--root/)
  })
})
