// Four-letter words: the texts that scripts and monitoring agents compare, letter by letter.
import { describe, expect, it } from 'vitest'
import { UNTRUSTED, zxid } from '../../../src/core/zxid.js'
import { FIRST_TRACE_MASK, makeAnswer } from '../../../src/shell/admin/four-letter-words.js'
import { showDecimal } from '../../../src/shell/admin/monitor.js'
import type { AdminView } from '../../../src/shell/admin/view.js'
import { version } from '../../../src/shell/admin/view.js'
import { wordOf } from '../../../src/shell/admin/words.js'
import { limits } from '../../../src/shell/runtime/limits.js'
import { client, meterOf, view, watching } from './view.js'

const ZOOKEEPER_NOT_SERVING = 'This ZooKeeper instance is not currently serving requests'

/** What has been asked to begin anew. */
const resets: string[] = []

const answers = (seen: AdminView, whitelist: 'all' | readonly string[] = 'all') =>
  makeAnswer(whitelist, {
    view: () => seen,
    resetStatistics: () => resets.push('server'),
    resetConnections: () => resets.push('connections'),
    traceMask: { current: FIRST_TRACE_MASK },
  })

const piecesOf = (word: string, seen: AdminView): readonly string[] => {
  const known = wordOf(Buffer.from(word).readUInt32BE())
  if (known === undefined) throw new Error(`${word} is not known`)
  const answer = answers(seen)(known)
  return typeof answer === 'string' ? [answer] : [...answer]
}

const say = (word: string, seen: AdminView = view): string => piecesOf(word, seen).join('')

const notServing: AdminView = { ...view, metrics: { ...view.metrics, mode: 'not serving' } }
const standalone: AdminView = { ...view, standalone: true }
const learner: AdminView = {
  ...view,
  metrics: { ...view.metrics, mode: 'observer' },
  state: { ...view.state, leadership: undefined, service: { kind: 'Observer', leader: 3, epoch: 5 } },
}

describe('four-letter words', () => {
  it('srvr', () => {
    const lines =
      `Zookeeper version: ${version}\nLatency min/avg/max: 0/1.625/13\nReceived: 54\nSent: 56\nConnections: 3\n` +
      'Outstanding: 3\nZxid: 0x50000001d\nMode: leader\nNode count: 16\n'
    expect(say('srvr')).toBe(`${lines}Proposal sizes last/min/max: 55/48/89\n`)
    expect(say('srvr', standalone)).toBe(lines.replace('leader', 'standalone'))
    const none = { ...view, protocol: { ...view.protocol, proposalSizes: meterOf() } }
    expect(say('srvr', none)).toContain('last/min/max: -1/-1/-1\n')
  })

  it('stat lists connections, between the version and the rest of srvr', () => {
    const clients =
      ' /127.0.0.1:48554[1](queued=0,recved=47,sent=51)\n /[::1]:9[0](queued=2,recved=1,sent=0)\n' +
      ' /127.0.0.1:7[0](queued=0,recved=1,sent=0)\n'
    const [first = '', ...rest] = say('srvr').split('\n')
    expect(say('stat')).toBe([first, 'Clients:', clients, ...rest].join('\n'))
  })

  it('cons tells what each connection has last asked, and how long it took', () => {
    const [asked, fresh, word, end, ...more] = say('cons').split('\n')
    expect(asked).toBe(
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

  it('dump: at the leader sessions by their end, elsewhere with their time-outs', () => {
    const ephemerals =
      'ephemeral nodes dump:\nSessions with Ephemerals (1):\n0x1000000000000ab:\n\t/lock\nConnections dump:\n' +
      'Connections Sets (2)/(3):\n1 expire at Mon Nov 24 03:14:26 UTC 2025:\n' +
      '\tip: /127.0.0.1:48554 sessionId: 0x1000000000000ab\n2 expire at Mon Nov 24 03:14:32 UTC 2025:\n' +
      '\tip: /[::1]:9 sessionId: 0xff00000000000000\n\tip: /127.0.0.1:7 sessionId: 0x0\n'
    expect(say('dump')).toBe(
      'SessionTracker dump:\nSession Sets (2)/(2):\n1 expire at Mon Nov 24 03:14:24 UTC 2025:\n\t0x1000000000000ab\n' +
        `1 expire at Mon Nov 24 03:14:26 UTC 2025:\n\t0xff00000000000000\n${ephemerals}`,
    )
    const [, rest = ''] = say('dump', learner).split('SessionTracker dump:\nGlobal Sessions(2):\n')
    expect(rest.split('\n').slice(0, 2).toSorted()).toEqual(['0x1000000000000ab\t4000ms', '0xff00000000000000\t6000ms'])
    expect(rest).toContain(`ms\n${ephemerals}`)
  })

  it('wchs, wchc and wchp count and list watches of data, not those of children', () => {
    expect(say('wchs')).toBe('2 connections watching 2 paths\nTotal watches:3\n')
    const bySession = say('wchc')
    expect(bySession).toMatch(/^0x1000000000000ab\n(\t\/[ab]\n){2}/m)
    expect(bySession).toMatch(/^0xff00000000000000\n\t\/a\n/m)
    expect(bySession).toMatch(/\n\n$/)
    const byPath = say('wchp')
    expect(byPath).toMatch(/^\/a\n(\t0x(1000000000000ab|ff00000000000000)\n){2}/m)
    expect(byPath).toMatch(/^\/b\n\t0x1000000000000ab\n/m)
    expect(byPath.split('\n')).toHaveLength(5 + 2)
  })

  it('dirs, hash, crst, srst, gtmk and stmk', () => {
    expect(say('dirs')).toBe('datadir_size: 4096\nlogdir_size: 65552\n')
    expect(say('hash')).toBe('500000000: -12\n500000080: 34\n')
    expect([say('crst'), say('srst')]).toEqual(['Connection stats reset.\n', 'Server stats reset.\n'])
    expect(resets.splice(0)).toEqual(['connections', 'server'])
    const answer = answers(view)
    expect([answer('gtmk'), answer('stmk', 7n), answer('gtmk')]).toEqual(['306', '7', '7'])
  })

  it('envi has the lines of ZooKeeper, and says nothing of a Java that is not there', () => {
    const [title, ...lines] = say('envi').trimEnd().split('\n')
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

  it('show words of others without what would move a cursor or end a line', () => {
    const planted = { ...view, membership: 'server.1=\u001b[2J\u2028\r\u009bh:1:2' }
    expect(say('conf', planted)).toContain('server.1=\\u001b[2J\\u2028\\u000d\\u009bh:1:2')
    expect(say('wchp', watching(view, [client.id, '/\u001b[2J']))).toMatch(/^\/\\u001b\[2J$/m)
  })

  it('conf ends with the membership, without a line end', () => {
    expect(say('conf')).toBe('clientPort=2181\nmembership: \nserver.1=h:1:2:participant\nversion=0')
  })

  it('a server that does not serve says so, and still answers what needs no service', () => {
    const words = ['srvr', 'stat', 'mntr', 'conf', 'cons', 'crst', 'srst', 'dump', 'wchs', 'wchc', 'wchp', 'dirs']
    for (const word of words) expect(say(word, notServing)).toBe(`${ZOOKEEPER_NOT_SERVING}\n`)
    expect(resets).toEqual([])
    expect(say('hash', notServing)).toBe(ZOOKEEPER_NOT_SERVING)
    expect(say('ruok', notServing)).toBe('imok')
    expect(say('isro', notServing)).toBe('null')
    expect(say('gtmk', notServing)).toBe('306')
    expect(say('envi', notServing)).toMatch(/^Environment:\n/)
    expect(say('isro')).toBe('rw')
  })

  it('say that a server without a quorum serves reads', () => {
    const readOnly: AdminView = { ...view, metrics: { ...view.metrics, mode: 'read-only' } }
    expect(say('isro', readOnly)).toBe('ro')
    expect(say('srvr', readOnly).split('\n')[1]).toBe('READ-ONLY mode; serving only read-only clients')
  })

  it('a word that is not in the whitelist is not executed; srvr always is', () => {
    const answer = answers(view, ['mntr'])
    expect(answer('ruok')).toBe('ruok is not executed because it is not in the whitelist.\n')
    expect(answer('srst')).toBe('srst is not executed because it is not in the whitelist.\n')
    expect(resets).toEqual([])
    expect(answer('srvr')).toBe(say('srvr'))
  })

  it('other bytes are no word', () => {
    expect(wordOf(45)).toBeUndefined()
    expect(wordOf(0xffffffff)).toBeUndefined()
    expect(wordOf(0x72756f6b)).toBe('ruok')
  })

  it('decimals as Java prints them', () => {
    expect([0, 3, 3.66666, 1.625].map(showDecimal)).toEqual(['0.0', '3.0', '3.6667', '1.625'])
  })
})

describe('long lists', () => {
  const many = (count: number, name: string): AdminView =>
    watching(view, ...Array.from({ length: count }, (_, index) => [client.id, `/${name}${index}`] as const))

  it('are made in pieces, each as much as a slice may take', () => {
    const pieces = piecesOf('wchc', many(10_000, ''))
    expect(pieces.length).toBeGreaterThanOrEqual(10_000 / limits.listingLinesPerSlice)
    for (const piece of pieces) expect(piece.split('\n').length).toBeLessThanOrEqual(limits.listingLinesPerSlice + 2)
    expect(pieces.join('').match(/^\t/gm)).toHaveLength(10_000 + 3)
  })

  it('end where they are too long, and say how much is left out', () => {
    const name = 'x'.repeat(100_000)
    const text = say('wchp', many(200, name))
    expect(text.length).toBeLessThan(limits.listingCharacters + 200)
    const leftOut = Number(/\n\([^\d\n]*(\d+).*\)\n\n$/.exec(text)?.[1])
    const shown = text.split('\n').length - 3
    expect(leftOut + shown).toBe(2 * 200 + 5)
  })

  it('of clients do not cost the figures that follow them', () => {
    const connections = () => Array.from({ length: 200_000 }, () => client)
    const text = say('stat', { ...view, connections })
    expect(text).toMatch(/\n\(.*\d.*\)\n\nLatency min\/avg\/max: /)
    expect(text).toMatch(/\nNode count: 16\n/)
  })
})

it('a zxid that is none is −1 in hexadecimal', () => {
  const last = { operation: 'SESS', xid: 0, zxid: UNTRUSTED, atMs: 60_000 }
  expect(say('cons', { ...view, connections: () => [{ ...client, last }] })).toContain(
    'lop=SESS,est=1763954000000,to=4000,lcxid=0x0,lzxid=0xffffffffffffffff,lresp=160000,',
  )
  expect(zxid(5, 29)).toEqual(view.metrics.lastZxid)
})
