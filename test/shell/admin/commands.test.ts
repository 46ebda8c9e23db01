// What the admin server tells of a leader; that it has the form of ZooKeeper's, test/interop/admin-server.test.ts sees to.
import { describe, expect, it } from 'vitest'
import { ALL_COMMANDS, commandOf, COMMANDS } from '../../../src/shell/admin/commands.js'
import type { Administered } from '../../../src/shell/admin/four-letter-words.js'
import { jsonPieces } from '../../../src/shell/admin/json.js'
import { monitorText } from '../../../src/shell/admin/monitor.js'
import type { AdminView } from '../../../src/shell/admin/view.js'
import { view } from './view.js'

const ZOOKEEPER_NOT_INITIALIZED = 'server is not initialized'
const ZOOKEEPER_TRACE_MASK_MISSING = 'setTraceMask requires long traceMask argument'

const changes: string[] = []

const server: Administered = {
  view: () => view,
  resetStatistics: () => changes.push('server'),
  resetConnections: () => changes.push('connections'),
  traceMask: { current: 306n },
}

const ask = (name: string, seen: AdminView = view, parameters: Readonly<Record<string, string>> = {}): unknown => {
  const answer = commandOf(name)?.answer(seen, server, (parameter) => parameters[parameter])
  if (answer === undefined) throw new Error(`there is no command ${name}`)
  return typeof answer === 'string' ? answer : JSON.parse([...jsonPieces(answer, () => [])].join(''))
}

describe('commands', () => {
  it('have names that are theirs alone', () => {
    const names = ALL_COMMANDS.flatMap((command) => command.names)
    expect(new Set(names).size).toBe(names.length)
    expect(commandOf('mntr')).toBe(commandOf('monitor'))
    expect(commandOf('toString')).toBeUndefined()
  })

  it('tell sessions, their nodes and their watches', () => {
    expect(ask('dump')).toEqual({
      expiry_time_to_session_ids: { 164000: [0x1000000000000ab], 166000: [-0x100000000000000] },
      session_id_to_ephemeral_paths: { [String(0x1000000000000abn)]: ['/lock'] },
    })
    const bySession = ask('watches') as {
      readonly session_id_to_watched_paths: Readonly<Record<string, readonly string[]>>
    }
    expect(bySession.session_id_to_watched_paths[String(0x1000000000000abn)]?.toSorted()).toEqual(['/a', '/b'])
    expect(ask('wchp')).toMatchObject({ path_to_session_ids: { '/b': [0x1000000000000ab] } })
    expect(ask('wchs')).toEqual({ num_connections: 2, num_paths: 2, num_total_watches: 3 })
  })

  it('tell of a connection without a session only what there is', () => {
    expect(ask('cons')).toMatchObject({
      connections: [{ last_operation: 'GETD', last_cxid: 31 }, { last_cxid: -1 }, {}],
    })
    expect(ask('stats')).toMatchObject({ connections: [{ packets_sent: 51 }, {}, {}] })
    expect(JSON.stringify(ask('stats'))).not.toContain('session_id')
    const connections = () => Array.from(view.connections(), (each) => ({ ...each, isSecure: each.id === 2 }))
    expect(ask('cons', { ...view, connections })).toMatchObject({ connections: [{}, {}], secure_connections: [{}] })
  })

  it('count the fsyncs that took longer than a second', () => {
    const distribution = { bounds: [500, 1000, 2500], counts: [9, 8, 3, 1], sum: 0 }
    const slow = {
      ...view,
      disk: { ...view.disk, syncTimes: { ...view.disk.syncTimes, percentile: () => 0, distribution } },
    }
    expect(ask('srvr', slow)).toMatchObject({ server_stats: { fsync_threshold_exceed_count: 4 } })
    expect(ask('srvr')).toMatchObject({ server_stats: { fsync_threshold_exceed_count: 0 } })
  })

  it('have the lines of mntr, numbers as numbers', () => {
    const lines = monitorText(view).trimEnd().split('\n')
    const monitor = ask('monitor') as Readonly<Record<string, unknown>>
    expect(Object.keys(monitor)).toEqual(lines.map((line) => line.slice('zk_'.length, line.indexOf('\t'))))
    expect(monitor).toMatchObject({ avg_latency: 1.625, server_state: 'leader', znode_count: 16 })
  })

  it('say who leads, on a follower too, and that a server that is alone has nobody', () => {
    const following = { ...view, state: { ...view.state, service: { kind: 'Follower', leader: 2, epoch: 5 } as const } }
    expect(ask('lead', following)).toEqual({ is_leader: false, leader_id: 2, leader_ip: 'zoo2' })
    expect(ask('lead')).toEqual({ is_leader: true, leader_id: 1, leader_ip: 'zoo1' })
    expect(ask('lead', { ...view, standalone: true })).toBe(ZOOKEEPER_NOT_INITIALIZED)
    expect(ask('zabstate')).toMatchObject({
      voting: true,
      zab_epoch: 5,
      zabstate: 'broadcast',
      last_zxid: '0x50000001d',
    })
    expect(ask('observers')).toMatchObject({ synced_observers: 1, observers: [{ sid: 4, queued_packets_size: 64 }] })
  })

  it('change what they say they change', () => {
    expect([ask('crst'), ask('srst'), ask('orst')]).toEqual([{}, {}, {}])
    expect(changes.splice(0)).toEqual(['connections', 'server'])
    expect(ask('stmk', view, { traceMask: '-7' })).toEqual({ tracemask: -7 })
    expect(ask('gtmk')).toEqual({ tracemask: -7 })
    expect(ask('stmk')).toBe(ZOOKEEPER_TRACE_MASK_MISSING)
    expect(ask('stmk', view, { traceMask: '1e3' })).toMatch(/got 1e3$/)
    for (const {
      isChange,
      names: [name],
    } of COMMANDS)
      expect([name, isChange ?? false]).toEqual([name, /reset|set_/.test(name)])
  })

  it('say that there is no snapshot where there is none', () => {
    expect(ask('lsnp')).toEqual({ zxid: '400000009', timestamp: 1_763_954_000 })
    expect(ask('lsnp', { ...view, newestSnapshot: () => undefined })).toBeTypeOf('string')
  })
})
