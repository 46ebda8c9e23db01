// Tests the exact output of the four-letter words, which scripts and monitoring tools parse.
import { describe, expect, it } from 'vitest'
import { UNTRUSTED, zxid } from '../../src/core/zxid.js'
import { DEFAULT_TRACE_MASK, makeFourLetterHandler, wordOf } from '../../src/admin/four-letter-words.js'
import { showDecimal } from '../../src/admin/text.js'
import type { AdminView } from '../../src/admin/view.js'
import { version } from '../../src/admin/view.js'
import { limits } from '../../src/configuration/limits.js'
import { client, meterOf, view, withWatches } from './view.js'

const ZOOKEEPER_NOT_SERVING = 'This ZooKeeper instance is not currently serving requests'

/** The statistics resets requested so far. */
const resets: string[] = []

const handlerFor = (adminView: AdminView, whitelist: 'all' | readonly string[] = 'all') =>
  makeFourLetterHandler(whitelist, {
    view: () => adminView,
    resetStatistics: () => resets.push('server'),
    resetConnections: () => resets.push('connections'),
    traceMask: { current: DEFAULT_TRACE_MASK },
  })

const chunksOf = (word: string, adminView: AdminView): readonly string[] => {
  const known = wordOf(Buffer.from(word).readUInt32BE())
  if (known === undefined) throw new Error(`unknown command ${word}`)
  const answer = handlerFor(adminView)(known)
  return typeof answer === 'string' ? [answer] : [...answer]
}

const run = (word: string, adminView: AdminView = view): string => chunksOf(word, adminView).join('')

const notServing: AdminView = { ...view, metrics: { ...view.metrics, mode: 'not serving' } }
const standalone: AdminView = { ...view, standalone: true }
const learner: AdminView = {
  ...view,
  metrics: { ...view.metrics, mode: 'observer' },
  state: { ...view.state, leadership: undefined, service: { kind: 'Observer', leader: 3, epoch: 5 } },
}

describe('four-letter words', () => {
  it('srvr reports the version, statistics and mode', () => {
    const lines =
      `Zookeeper version: ${version}\nLatency min/avg/max: 0/1.625/13\nReceived: 54\nSent: 56\nConnections: 3\n` +
      'Outstanding: 3\nZxid: 0x50000001d\nMode: leader\nNode count: 16\n'
    expect(run('srvr')).toBe(`${lines}Proposal sizes last/min/max: 55/48/89\n`)
    expect(run('srvr', standalone)).toBe(lines.replace('leader', 'standalone'))
    const none = { ...view, protocol: { ...view.protocol, proposalSizes: meterOf() } }
    expect(run('srvr', none)).toContain('last/min/max: -1/-1/-1\n')
  })

  it('stat prints the srvr output with the connection list after the version line', () => {
    const clients =
      ' /127.0.0.1:48554[1](queued=0,recved=47,sent=51)\n /[::1]:9[0](queued=2,recved=1,sent=0)\n' +
      ' /127.0.0.1:7[0](queued=0,recved=1,sent=0)\n'
    const [first = '', ...rest] = run('srvr').split('\n')
    expect(run('stat')).toBe([first, 'Clients:', clients, ...rest].join('\n'))
  })

  it('cons reports the last request and the latency of each connection', () => {
    const [active, fresh, word, end, ...more] = run('cons').split('\n')
    expect(active).toBe(
      ' /127.0.0.1:48554[1](queued=0,recved=47,sent=51,sid=0x1000000000000ab,lop=GETD,est=1763954000000,to=4000,' +
        'lcxid=0x1f,lzxid=0x50000001c,lresp=160000,llat=2,minlat=0,avglat=1,maxlat=2)',
    )
    expect(fresh).toBe(
      ' /[::1]:9[0](queued=2,recved=1,sent=0,sid=0xff00000000000000,lop=NA,est=1763954000000,to=6000,' +
        'lzxid=0xffffffffffffffff,lresp=0,llat=0,minlat=0,avglat=0,maxlat=0)',
    )
    expect(word).toBe(' /127.0.0.1:7[0](queued=0,recved=1,sent=0)')
    expect([end, more]).toEqual(['', ['']])
  })

  it('dump lists session expiry times on the leader and session timeouts on a learner', () => {
    const ephemerals =
      'ephemeral nodes dump:\nSessions with Ephemerals (1):\n0x1000000000000ab:\n\t/lock\nConnections dump:\n' +
      'Connections Sets (2)/(3):\n1 expire at Mon Nov 24 03:14:26 UTC 2025:\n' +
      '\tip: /127.0.0.1:48554 sessionId: 0x1000000000000ab\n2 expire at Mon Nov 24 03:14:32 UTC 2025:\n' +
      '\tip: /[::1]:9 sessionId: 0xff00000000000000\n\tip: /127.0.0.1:7 sessionId: 0x0\n'
    expect(run('dump')).toBe(
      'SessionTracker dump:\nSession Sets (2)/(2):\n1 expire at Mon Nov 24 03:14:24 UTC 2025:\n\t0x1000000000000ab\n' +
        `1 expire at Mon Nov 24 03:14:26 UTC 2025:\n\t0xff00000000000000\n${ephemerals}`,
    )
    const [, rest = ''] = run('dump', learner).split('SessionTracker dump:\nGlobal Sessions(2):\n')
    expect(rest.split('\n').slice(0, 2).toSorted()).toEqual(['0x1000000000000ab\t4000ms', '0xff00000000000000\t6000ms'])
    expect(rest).toContain(`ms\n${ephemerals}`)
  })

  it('wchs, wchc and wchp cover data watches but not child watches', () => {
    expect(run('wchs')).toBe('2 connections watching 2 paths\nTotal watches:3\n')
    const bySession = run('wchc')
    expect(bySession).toMatch(/^0x1000000000000ab\n(\t\/[ab]\n){2}/m)
    expect(bySession).toMatch(/^0xff00000000000000\n\t\/a\n/m)
    expect(bySession).toMatch(/\n\n$/)
    const byPath = run('wchp')
    expect(byPath).toMatch(/^\/a\n(\t0x(1000000000000ab|ff00000000000000)\n){2}/m)
    expect(byPath).toMatch(/^\/b\n\t0x1000000000000ab\n/m)
    expect(byPath.split('\n')).toHaveLength(5 + 2)
  })

  it('dirs, hash, crst, srst, gtmk and stmk respond in ZooKeeper’s format', () => {
    expect(run('dirs')).toBe('datadir_size: 4096\nlogdir_size: 65552\n')
    expect(run('hash')).toBe('500000000: -12\n500000080: 34\n')
    expect([run('crst'), run('srst')]).toEqual(['Connection stats reset.\n', 'Server stats reset.\n'])
    expect(resets.splice(0)).toEqual(['connections', 'server'])
    const answer = handlerFor(view)
    expect([answer('gtmk'), answer('stmk', 7n), answer('gtmk')]).toEqual(['306', '7', '7'])
  })

  it('envi lists ZooKeeper’s properties, with <NA> for Java-specific values', () => {
    const [title, ...lines] = run('envi').trimEnd().split('\n')
    const properties = new Map(
      lines.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
    )
    expect(title).toBe('Environment:')
    expect([...properties.keys()]).toEqual([
      ...['zookeeper.version', 'host.name', 'java.version', 'java.vendor', 'java.home', 'java.class.path'],
      ...['java.library.path', 'java.io.tmpdir', 'java.compiler', 'os.name', 'os.arch', 'os.version', 'user.name'],
      ...['user.home', 'user.dir', 'os.memory.free', 'os.memory.max', 'os.memory.total'],
    ])
    expect(properties.get('java.version')).toBe('<NA>')
    expect(properties.get('os.memory.max')).toMatch(/^[1-9]\d*MB$/)
  })

  it('escape control characters in untrusted text', () => {
    const injected = { ...view, membership: 'server.1=\u001b[2J\u2028\r\u009bh:1:2' }
    expect(run('conf', injected)).toContain('server.1=\\u001b[2J\\u2028\\u000d\\u009bh:1:2')
    expect(run('wchp', withWatches(view, [client.id, '/\u001b[2J']))).toMatch(/^\/\\u001b\[2J$/m)
  })

  it.each([
    ['wchp', withWatches(view, [client.id, '/a\n\t/b'])],
    ['wchc', withWatches(view, [client.id, '/a\n\t/b'])],
    ['conf', { ...view, configuration: [['dataDir', '/a\n\t/b'] as const] }],
    ['envi', { ...view, environment: () => [['user.dir', '/a\n\t/b'] as const] }],
  ])('%s keeps a value with a line end on its line', (word, injected) => {
    expect(run(word, injected)).toContain('/a\\u000a\\u0009/b\n')
  })

  it('conf ends with the membership and no trailing newline', () => {
    expect(run('conf')).toBe('clientPort=2181\nmembership: \nserver.1=h:1:2:participant\nversion=0')
  })

  it('report that the server is not serving if they need a leader and there is none', () => {
    const words = ['srvr', 'stat', 'mntr', 'conf', 'cons', 'crst', 'srst', 'dump', 'wchs', 'wchc', 'wchp', 'dirs']
    for (const word of words) expect(run(word, notServing)).toBe(`${ZOOKEEPER_NOT_SERVING}\n`)
    expect(resets).toEqual([])
    expect(run('hash', notServing)).toBe(ZOOKEEPER_NOT_SERVING)
    expect(run('ruok', notServing)).toBe('imok')
    expect(run('isro', notServing)).toBe('null')
    expect(run('gtmk', notServing)).toBe('306')
    expect(run('envi', notServing)).toMatch(/^Environment:\n/)
    expect(run('isro')).toBe('rw')
  })

  it('report read-only mode', () => {
    const readOnly: AdminView = { ...view, metrics: { ...view.metrics, mode: 'read-only' } }
    expect(run('isro', readOnly)).toBe('ro')
    expect(run('srvr', readOnly).split('\n')[1]).toBe('READ-ONLY mode; serving only read-only clients')
  })

  it('run only if whitelisted, except for srvr', () => {
    const answer = handlerFor(view, ['mntr'])
    expect(answer('ruok')).toBe('ruok is not executed because it is not in the whitelist.\n')
    expect(answer('srst')).toBe('srst is not executed because it is not in the whitelist.\n')
    expect(resets).toEqual([])
    expect(answer('srvr')).toBe(run('srvr'))
  })

  it('are distinguished from other four-byte values', () => {
    expect(wordOf(45)).toBeUndefined()
    expect(wordOf(0xffffffff)).toBeUndefined()
    expect(wordOf(0x72756f6b)).toBe('ruok')
  })

  it('format decimals as Java does', () => {
    expect([0, 3, 3.66666, 1.625].map(showDecimal)).toEqual(['0.0', '3.0', '3.6667', '1.625'])
  })
})

describe('long listings', () => {
  const many = (count: number, name: string): AdminView =>
    withWatches(view, ...Array.from({ length: count }, (_, index) => [client.id, `/${name}${index}`] as const))

  it('are generated in chunks with a bounded number of lines', () => {
    const pieces = chunksOf('wchc', many(10_000, ''))
    expect(pieces.length).toBeGreaterThanOrEqual(10_000 / limits.listingLinesPerSlice)
    for (const piece of pieces) expect(piece.split('\n').length).toBeLessThanOrEqual(limits.listingLinesPerSlice + 2)
    expect(pieces.join('').match(/^\t/gm)).toHaveLength(10_000 + 3)
  })

  it('are truncated at the size limit and report the number of omitted lines', () => {
    const name = 'x'.repeat(100_000)
    const text = run('wchp', many(200, name))
    expect(text.length).toBeLessThan(limits.listingCharacters + 200)
    const leftOut = Number(/\n\([^\d\n]*(\d+).*\)\n\n$/.exec(text)?.[1])
    const shown = text.split('\n').length - 3
    expect(leftOut + shown).toBe(2 * 200 + 5)
  })

  it('are followed by the stat summary even when truncated', { tags: 'gate' }, () => {
    const connections = () => Array.from({ length: 200_000 }, () => client)
    const text = run('stat', { ...view, connections })
    expect(text).toMatch(/\n\(.*\d.*\)\n\nLatency min\/avg\/max: /)
    expect(text).toMatch(/\nNode count: 16\n/)
  })
})

it('cons prints a missing zxid as −1 in hexadecimal', () => {
  const last = { operation: 'SESS', xid: 0, zxid: UNTRUSTED, atMs: 60_000 }
  expect(run('cons', { ...view, connections: () => [{ ...client, last }] })).toContain(
    'lop=SESS,est=1763954000000,to=4000,lcxid=0x0,lzxid=0xffffffffffffffff,lresp=160000,',
  )
  expect(zxid(5, 29)).toEqual(view.metrics.lastZxid)
})
