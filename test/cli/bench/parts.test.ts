/** Command lines of others, their processor time, V8's profiles, and how wrong usage is answered. */
import * as E from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { parseCommand } from '../../../cli/bench/command-words.js'
import { leaderAmong } from '../../../cli/bench/ensemble.js'
import { selfTimes } from '../../../cli/bench/profile.js'
import { parseProcStat, usageOf } from '../../../cli/bench/usage.js'
import { runZab } from '../../support/zab-process.js'

describe('command', () => {
  const words = (text: string): unknown => {
    const parsed = parseCommand(text)
    return E.isLeft(parsed) ? parsed.left : parsed.right('/tmp/zoo.cfg')
  }

  it.each([
    ['server {cfg}', ['server', '/tmp/zoo.cfg']],
    ['  java  -cp "a b:c" x={cfg}', ['java', '-cp', 'a b:c', 'x=/tmp/zoo.cfg']],
    ["sh -c 'exec run {cfg}'", ['sh', '-c', 'exec run /tmp/zoo.cfg']],
  ])('%j', (text, expected) => {
    expect(words(text)).toEqual(expected)
  })

  it.each(['server zoo.cfg', ''])('%j is refused', (text) => {
    expect(parseCommand(text)).toEqual(E.left(expect.stringContaining('{cfg}')))
  })

  it('rejects an unclosed quote', () => {
    expect(E.isRight(parseCommand('server "{cfg}"'))).toBe(true)
    expect(E.isLeft(parseCommand('server "{cfg}'))).toBe(true)
  })
})

describe('usage', () => {
  it('is read after the name of the program, whatever that contains', () => {
    const stat = '12 (a) b (c) S 1 77 77 0 -1 4194304 100 0 0 0 250 50 0 0 20 0 1 0 100 1 1'
    expect(parseProcStat(stat, 5)).toEqual({ group: 77, cpuUs: 3_000_000, residentBytes: 5 })
  })

  it('is nothing for a group without processes', () => {
    expect(usageOf([999_999_999])).toEqual([{ cpuUs: 0, residentBytes: 0 }])
  })
})

describe('leader', () => {
  const answer = (mode: string) => ({ mode, zxid: 1n })

  it.each([
    ['the one that leads', [answer('follower'), answer('leader'), answer('follower')], 2],
    ['a server by itself', [answer('standalone')], 1],
    ['nobody while one is silent', [answer('leader'), undefined, answer('follower')], undefined],
    ['nobody while two believe that they lead', [answer('leader'), answer('follower'), answer('leader')], undefined],
    ['nobody while all follow', [answer('follower'), answer('follower')], undefined],
  ])('is %s', (_, answers, leader) => {
    const servers = answers.map((_one, index) => index + 1)
    expect(leaderAmong(servers, answers)).toBe(leader)
  })
})

describe('profile', () => {
  it('adds up the time of each function, and leaves idle time out', () => {
    const node = (id: number, functionName: string, url: string) => ({
      id,
      callFrame: { functionName, url, lineNumber: 9 },
    })
    const profile = {
      nodes: [
        node(1, 'step', 'file:///x/y/src/core/step.js'),
        node(2, '(idle)', ''),
        node(3, '', 'file:///x/node_modules/p/i.js'),
        node(4, 'step', 'file:///x/y/src/core/step.js'),
      ],
      samples: [1, 2, 3, 4],
      timeDeltas: [10, 1000, 20, 50],
    }
    expect(selfTimes(profile)).toEqual([
      ['step src/core/step.js:10', 0.75],
      ['(anonymous) node_modules/p/i.js:10', 0.25],
    ])
  })
})

describe('zab bench', () => {
  it.each([
    [
      ['--only', 'writes,nonsense'],
      ['nonsense', 'start, memory, writes, reads'],
    ],
    [
      ['--against', 'server'],
      ['--against', '{cfg}'],
    ],
    [
      ['--write', 'delete'],
      ['--write', 'create, set'],
    ],
    [
      ['--seconds', '0'],
      ['--seconds', '3600'],
    ],
  ])('%j is wrong usage, and says why', (args, values) => {
    const { status, stderr } = runZab('bench', ...args)
    for (const value of values) expect(stderr).toContain(value)
    expect(status).toBe(2)
  })
})
