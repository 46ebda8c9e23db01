/** Tests command parsing, CPU accounting, warnings and usage errors. */
import { spawnSync } from 'node:child_process'
import * as E from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { parseCommand } from '../../../tools/bench/parse-command.js'
import { leaderAmong } from '../../../tools/bench/ensemble.js'
import { describeMachine } from '../../../tools/bench/machine.js'
import { type BenchSetting, render } from '../../../tools/bench/render.js'
import { parseProcStat, usageOf } from '../../../tools/bench/usage.js'
import { ROOT } from '../../support/server-process.js'

describe('parseCommand', () => {
  const parse = (text: string): unknown => {
    const parsed = parseCommand(text)
    return E.isLeft(parsed) ? parsed.left : parsed.right('/tmp/zoo.cfg')
  }

  it.each([
    ['server {cfg}', ['server', '/tmp/zoo.cfg']],
    ['  java  -cp "a b:c" x={cfg}', ['java', '-cp', 'a b:c', 'x=/tmp/zoo.cfg']],
    ["sh -c 'exec run {cfg}'", ['sh', '-c', 'exec run /tmp/zoo.cfg']],
  ])('parses %j', (text, expected) => {
    expect(parse(text)).toEqual(expected)
  })

  it.each(['server zoo.cfg', ''])('rejects %j', (text) => {
    expect(parseCommand(text)).toEqual(E.left(expect.stringContaining('{cfg}')))
  })

  it('rejects an unclosed quote', () => {
    expect(E.isRight(parseCommand('server "{cfg}"'))).toBe(true)
    expect(E.isLeft(parseCommand('server "{cfg}'))).toBe(true)
  })
})

describe('resource usage', () => {
  it('parses a stat line whose program name contains parentheses', () => {
    const stat = '12 (a) b (c) S 1 77 77 0 -1 4194304 100 0 0 0 250 50 0 0 20 0 1 0 100 1 1'
    expect(parseProcStat(stat, 5)).toEqual({ group: 77, cpuUs: 3_000_000, residentBytes: 5 })
  })

  it('is zero for an empty process group', () => {
    expect(usageOf([999_999_999])).toEqual([{ cpuUs: 0, residentBytes: 0 }])
  })
})

describe('leaderAmong', () => {
  const response = (mode: string) => ({ mode, zxid: 1n })

  it.each([
    ['the only leader', [response('follower'), response('leader'), response('follower')], 2],
    ['a standalone server', [response('standalone')], 1],
    ['undefined if a server does not respond', [response('leader'), undefined, response('follower')], undefined],
    [
      'undefined if two servers report that they lead',
      [response('leader'), response('follower'), response('leader')],
      undefined,
    ],
    ['undefined if all servers are followers', [response('follower'), response('follower')], undefined],
  ])('returns %s', (_, responses, leader) => {
    const servers = responses.map((_one, index) => index + 1)
    expect(leaderAmong(servers, responses)).toBe(leader)
  })
})

describe('the report of a steady load', () => {
  const setting: BenchSetting = {
    ...{ phases: new Set(['steady'] as const), servers: 3, observers: 0, sessions: 8, outstanding: 64, size: 100 },
    ...{ seconds: 1, operations: 1000, nodes: 10, rate: 10, markdown: false },
    write: 'create',
  }

  it.each([
    [[1.8, 4.9], false],
    [[1.8, 5.1], true],
  ])('with delays of %j ms in its rounds advises a lower rate: %s', (steadyDelayP99Ms, hasWarning) => {
    const samples = { ours: { steadyDelayP99Ms }, theirs: undefined, floor: {} }
    const report = { ...samples, ending: 'Finished', written: [], isInMemory: false } as const
    expect(render(report, describeMachine(), setting).text.includes('--rate')).toBe(hasWarning)
  })
})

describe('npm run bench', () => {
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
      ['--budget', '5'],
      ['--budget', '5s'],
    ],
  ])('rejects %j with a usage error', { tags: 'gate' }, (args, values) => {
    const { status, stderr } = spawnSync(process.execPath, ['tools/build/bootstrap.mjs', 'bench', ...args], {
      cwd: ROOT,
      encoding: 'utf8',
    })
    for (const value of values) expect(stderr).toContain(value)
    expect(status).toBe(2)
  })
})
