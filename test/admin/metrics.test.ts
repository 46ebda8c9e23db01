// Tests the mntr output that exporters and dashboards read.
import { describe, expect, it } from 'vitest'
import { OMITTED_METRICS } from '../../tools/scripts/pages/omitted-metrics.js'
import { METRICS, monitorText } from '../../src/admin/metrics.js'
import { version } from '../../src/admin/view.js'
import type { AdminView } from '../../src/admin/view.js'
import { view } from './view.js'

const linesOf = (seen: AdminView): readonly string[] => monitorText(seen).trimEnd().split('\n')

describe('mntr', () => {
  it('reports the metrics of a leader', () => {
    const lines = linesOf(view)
    // Monitoring tools assume that the first line is the version.
    expect(lines.slice(0, 4)).toEqual([
      `zk_version\t${version}`,
      'zk_server_state\tleader',
      'zk_peer_state\tleading - broadcast',
      'zk_quorum_size\t3',
    ])
    for (const line of [
      ...['zk_avg_latency\t1.625', 'zk_max_latency\t13', 'zk_packets_received\t54', 'zk_num_alive_connections\t3'],
      ...['zk_znode_count\t16', 'zk_watch_count\t4', 'zk_ephemerals_count\t6', 'zk_approximate_data_size\t44'],
      ...['zk_global_sessions\t7', 'zk_uptime\t60000', 'zk_learners\t2', 'zk_synced_followers\t1'],
      ...['zk_leader_uptime\t30000', 'zk_last_proposal_size\t55', 'zk_max_proposal_size\t89', 'zk_proposal_count\t3'],
      ...['zk_last_client_response_size\t-1', 'zk_connection_drop_probability\t0.0', 'zk_zab_epoch\t5'],
      ...['zk_last_zxid\t21474836509', 'zk_open_file_descriptor_count\t30'],
    ])
      expect(lines).toContain(line)
  })

  it('prints avg, min, max, cnt and sum for each summary metric, plus percentiles where ZooKeeper has them', () => {
    const of = (name: string): readonly string[] => linesOf(view).filter((line) => line.includes(`_${name}\t`))
    expect(of('fsynctime')).toEqual([
      ...['zk_avg_fsynctime\t1.2', 'zk_min_fsynctime\t0', 'zk_max_fsynctime\t3', 'zk_cnt_fsynctime\t3'],
      'zk_sum_fsynctime\t4',
    ])
    expect(of('readlatency')).toEqual([
      ...['zk_avg_readlatency\t50.5', 'zk_min_readlatency\t1', 'zk_max_readlatency\t100', 'zk_cnt_readlatency\t100'],
      ...['zk_sum_readlatency\t5050', 'zk_p50_readlatency\t50', 'zk_p95_readlatency\t95', 'zk_p99_readlatency\t99'],
      'zk_p999_readlatency\t100',
    ])
  })

  it('omits metrics that do not apply to a standalone server or an observer', () => {
    const alone = linesOf({ ...view, standalone: true }).join('\n')
    expect(alone).toContain('zk_server_state\tstandalone\n')
    expect(alone).not.toMatch(/quorum_size|learners|peer_state|leader_uptime|observer_master/)
    expect(alone).toContain('zk_proposal_count\t0\n')
    const observing: AdminView = {
      ...view,
      metrics: { ...view.metrics, mode: 'observer' },
      state: { ...view.state, service: { kind: 'Observer', leader: 3, epoch: 5 } },
    }
    expect(linesOf(observing)).toContain('zk_observer_master_id\t3')
    expect(linesOf(observing).join('\n')).not.toContain('learners')
  })

  it('prints one metric per line with unique names, and all but three values are numeric', () => {
    const words = linesOf(view).filter((line) => !/^zk_\w+\t-?\d+(\.\d+)?$/.test(line))
    expect(words.map((line) => line.split('\t')[0])).toEqual(['zk_version', 'zk_server_state', 'zk_peer_state'])
    expect(new Set(linesOf(view).map((line) => line.split('\t')[0])).size).toBe(linesOf(view).length)
  })

  it('does not report any metric that is documented as omitted', () => {
    const names = METRICS.map(({ name }) => name)
    const leftOut = OMITTED_METRICS.flatMap(({ names: all }) => all)
    expect(leftOut.filter((name) => names.includes(name))).toEqual([])
    expect(new Set(leftOut).size).toBe(leftOut.length)
  })
})
