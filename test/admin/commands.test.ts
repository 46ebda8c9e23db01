// Tests the admin commands on a leader. test/interop/admin-server.test.ts checks compatibility with Apache ZooKeeper.
import { describe, expect, it } from 'vitest'
import { ALL_COMMANDS, commandOf, COMMANDS, needsSuperuser } from '../../src/admin/commands.js'
import type { AdminTarget } from '../../src/admin/commands.js'
import { jsonChunks } from '../../src/admin/json.js'
import { monitorText } from '../../src/admin/metrics.js'
import type { AdminView } from '../../src/admin/view.js'
import { view } from './view.js'

const ZOOKEEPER_NOT_INITIALIZED = 'server is not initialized'
const ZOOKEEPER_TRACE_MASK_MISSING = 'setTraceMask requires long traceMask argument'

const changes: string[] = []

const server: AdminTarget = {
  view: () => view,
  resetStatistics: () => changes.push('server'),
  resetConnections: () => changes.push('connections'),
  traceMask: { current: 306n },
}

const run = (name: string, adminView: AdminView = view, parameters: Readonly<Record<string, string>> = {}): unknown => {
  const response = commandOf(name)?.json(adminView, server, new URLSearchParams(parameters))
  if (response === undefined) throw new Error(`unknown command ${name}`)
  return typeof response === 'string' ? response : JSON.parse([...jsonChunks(response, () => ({}))].join(''))
}

describe('admin commands', () => {
  it('have unique names and aliases', () => {
    const names = ALL_COMMANDS.flatMap((command) => command.names)
    expect(new Set(names).size).toBe(names.length)
    expect(commandOf('mntr')).toBe(commandOf('monitor'))
    expect(commandOf('toString')).toBeUndefined()
  })

  it('list sessions, ephemeral nodes and watches', () => {
    expect(run('dump')).toEqual({
      expiry_time_to_session_ids: { 164000: [0x1000000000000ab], 166000: [-0x100000000000000] },
      session_id_to_ephemeral_paths: { [String(0x1000000000000abn)]: ['/lock'] },
    })
    const bySession = run('watches') as {
      readonly session_id_to_watched_paths: Readonly<Record<string, readonly string[]>>
    }
    expect(bySession.session_id_to_watched_paths[String(0x1000000000000abn)]?.toSorted()).toEqual(['/a', '/b'])
    expect(run('wchp')).toMatchObject({ path_to_session_ids: { '/b': [0x1000000000000ab] } })
    expect(run('wchs')).toEqual({ num_connections: 2, num_paths: 2, num_total_watches: 3 })
  })

  it('list connections, with session details only where they apply', () => {
    expect(run('cons')).toMatchObject({
      connections: [{ last_operation: 'GETD', last_cxid: 31 }, { last_cxid: -1 }, {}],
    })
    expect(run('stats')).toMatchObject({ connections: [{ packets_sent: 51 }, {}, {}] })
    expect(JSON.stringify(run('stats'))).not.toContain('session_id')
    const connections = () => Array.from(view.connections(), (each) => ({ ...each, isSecure: each.id === 2 }))
    expect(run('cons', { ...view, connections })).toMatchObject({ connections: [{}, {}], secure_connections: [{}] })
  })

  it('count the fsyncs that took longer than a second', () => {
    const distribution = { bounds: [500, 1000, 2500], counts: [9, 8, 3, 1], sum: 0 }
    const slow = {
      ...view,
      disk: { ...view.disk, syncTimes: { ...view.disk.syncTimes, percentile: () => 0, distribution } },
    }
    expect(run('srvr', slow)).toMatchObject({ server_stats: { fsync_threshold_exceed_count: 4 } })
    expect(run('srvr')).toMatchObject({ server_stats: { fsync_threshold_exceed_count: 0 } })
  })

  it('report the mntr metrics with numeric values as JSON numbers', () => {
    const lines = monitorText(view).trimEnd().split('\n')
    const monitor = run('monitor') as Readonly<Record<string, unknown>>
    expect(Object.keys(monitor)).toEqual(lines.map((line) => line.slice('zk_'.length, line.indexOf('\t'))))
    expect(monitor).toMatchObject({ avg_latency: 1.625, server_state: 'leader', znode_count: 16 })
  })

  it('identify the leader in an ensemble, and return an error on a standalone server', () => {
    const following = { ...view, state: { ...view.state, service: { kind: 'Follower', leader: 2, epoch: 5 } as const } }
    expect(run('lead', following)).toEqual({ is_leader: false, leader_id: 2, leader_ip: 'zoo2' })
    expect(run('lead')).toEqual({ is_leader: true, leader_id: 1, leader_ip: 'zoo1' })
    expect(run('lead', { ...view, standalone: true })).toBe(ZOOKEEPER_NOT_INITIALIZED)
    expect(run('zabstate')).toMatchObject({
      voting: true,
      zab_epoch: 5,
      zabstate: 'broadcast',
      last_zxid: '0x50000001d',
    })
    expect(run('observers')).toMatchObject({ synced_observers: 1, observers: [{ sid: 4, queued_packets_size: 64 }] })
  })

  it("show a follower's own addresses, and the sizes of proposals only on the leader", () => {
    const following: AdminView = {
      ...view,
      own: { ...view.own, id: 2 },
      metrics: { ...view.metrics, mode: 'follower' },
      state: { ...view.state, service: { kind: 'Follower', leader: 1, epoch: 5 } },
    }
    expect(JSON.stringify(run('zabstate', following))).toMatch(/zoo2:2888.*zoo2:3888/)
    const sizes = { last_buffer_size: 55, min_buffer_size: 48, max_buffer_size: 89 }
    expect(run('srvr')).toMatchObject({ proposal_stats: sizes })
    expect(run('srvr', following)).not.toHaveProperty('proposal_stats')
  })

  it('describe the settings and the voters with the names of Apache ZooKeeper', () => {
    expect(run('conf')).toMatchObject({ client_port: 2181, data_log_dir: null, server_id: null })
    expect(run('dirs')).toEqual({ datadir_size: 4096, logdir_size: 65_552 })
    expect(run('icfg')).toEqual({ initial_configuration: 'clientPort=2181\n' })
    expect(run('isro')).toEqual({ read_only: false })
    expect(run('isro', { ...view, metrics: { ...view.metrics, mode: 'read-only' } })).toEqual({ read_only: true })
    const voter = { server_addresses: ['zoo2:2888'], election_addresses: ['zoo2:3888'], learner_type: 'participant' }
    const [own, other] = ['127.0.0.1:2181', ''].map((address): unknown =>
      expect.objectContaining({ client_address: address }),
    )
    expect(run('voting_view')).toEqual({ current_config: { 1: own, 2: expect.objectContaining(voter), 3: other } })
    expect(run('voting_view', { ...view, standalone: true })).toEqual({ current_config: {} })
    expect(run('zabstate', { ...view, standalone: true })).toEqual({ voting: false, zabstate: '' })
  })

  it('need the superuser if they reveal data, unless the whitelist has their word', () => {
    const needs = (name: string, word: string) => needsSuperuser(commandOf(name) ?? expect.unreachable(), [word])
    expect([needs('hash', 'hash'), needs('hash', 'dirs'), needs('dirs', 'hash')]).toEqual([false, true, false])
  })

  it('are marked as state-changing if they reset statistics or set the trace mask', () => {
    expect([run('crst'), run('srst'), run('orst')]).toEqual([{}, {}, {}])
    expect(changes.splice(0)).toEqual(['connections', 'server'])
    expect(run('stmk', view, { traceMask: '-7' })).toEqual({ tracemask: -7 })
    expect(run('gtmk')).toEqual({ tracemask: -7 })
    expect(run('stmk')).toBe(ZOOKEEPER_TRACE_MASK_MISSING)
    expect(run('stmk', view, { traceMask: '1e3' })).toMatch(/got 1e3$/)
    for (const {
      isMutating,
      names: [name],
    } of COMMANDS)
      expect([name, isMutating ?? false]).toEqual([name, /reset|set_/.test(name)])
  })

  it('report the last snapshot, or an error if there is none', () => {
    expect(run('lsnp')).toEqual({ zxid: '400000009', timestamp: 1_763_954_000 })
    expect(run('lsnp', { ...view, newestSnapshot: () => undefined })).toBeTypeOf('string')
  })
})
