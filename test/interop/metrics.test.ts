/**
 * Checks deploy/grafana against a running ensemble. promtool must accept the rules and metrics, and every query must
 * return data.
 */
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { METRICS } from '../../src/admin/metrics.js'
import { startPrometheus } from '../deploy/prometheus.js'
import { backupDirectoryOf } from '../../src/admin/daily-backups.js'
import { connect } from '../support/client.js'
import { Authority } from '../support/certificates.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { get, withHttp } from '../support/http.js'
import { ROOT } from '../support/server-process.js'

const RULES = join(ROOT, 'deploy/grafana/alerts.yml')

interface Dashboard {
  readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[]
}

/** The dashboard queries, with Grafana's variables substituted. */
const queries = (
  JSON.parse(readFileSync(join(ROOT, 'deploy/grafana/dashboard.json'), 'utf8')) as Dashboard
).panels.flatMap(({ targets }) =>
  targets.map(({ expr }) => expr.replaceAll('$job', 'zab').replaceAll('$__rate_interval', '10s')),
)

const expressions = Array.from(
  readFileSync(RULES, 'utf8').matchAll(/^ +expr: (.+)$/gm),
  ([, expression = '']) => expression,
)

/** Strips the threshold from an alert expression, so that it returns data on a healthy ensemble. */
const withoutThreshold = (expression: string): string => expression.replace(/ (?:[<>]|==) [\d. *]+$/, '')

const promtool = (args: readonly string[], input = '') =>
  spawnSync('/usr/bin/promtool', args, { input, encoding: 'utf8', cwd: join(ROOT, 'test/deploy') })

/** These names come from ZooKeeper, so they are exempt from promtool's naming rules. */
const zooKeeperNames: ReadonlySet<string> = new Set(
  METRICS.filter(({ kind }) => kind !== 'summary').map(({ name }) => name),
)

const lintErrors = (metrics: string): readonly string[] => {
  const { stderr, stdout } = promtool(['check', 'metrics'], metrics)
  return `${stdout}${stderr}`.split('\n').filter((line) => line !== '' && !zooKeeperNames.has(line.split(' ')[0] ?? ''))
}

describe('metrics', () => {
  it('provide data for every dashboard query and alert rule', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble()
    const ports = await withHttp(ensemble.servers)
    const keyStore = new Authority(temporaryDirectory()).issue({ days: 100 })
    appendFileSync(
      join(ensemble.server(1).directory, 'zoo.cfg'),
      `\nadmin.portUnification=true\nssl.quorum.keyStore.location=${keyStore}\n`,
    )
    mkdirSync(backupDirectoryOf(ensemble.server(1).dataDirectory))
    await ensemble.start()
    const metrics = [...ports.values()].map((each) => each.metrics)
    const client = await connect((await ensemble.leader()).address)
    await client.create('/a', 'data')
    await client.get('/a')
    const { query } = await startPrometheus(metrics, RULES)

    const emptyQueries: string[] = []
    for (const expression of [...queries, ...expressions.map(withoutThreshold), 'zab_planted'])
      if ((await query(expression)).length === 0) emptyQueries.push(expression)
    expect(emptyQueries).toEqual(['zab_planted'])
    expect(await query('zab_server_info{state="leader"}')).toHaveLength(1)
    // A healthy ensemble must not trigger an alert.
    expect((await query('ALERTS{alertstate="firing"}')).map(({ labels }) => labels['alertname'])).toEqual([])

    const { text } = await get(metrics[0] ?? 0, '/metrics')
    expect(lintErrors(text)).toEqual([])
    expect(lintErrors(`${text}zab_x{ 1\n`)).not.toEqual([])
  })

  it('trigger each alert only under its intended conditions', () => {
    expect(promtool(['check', 'rules', RULES]).status).toBe(0)
    const { status, stderr, stdout } = promtool(['test', 'rules', 'alerts.yml'])
    expect(`${status} ${stdout}${stderr}`).toMatch(/^0 /)
    const tested = readFileSync(join(ROOT, 'test/deploy/alerts.yml'), 'utf8')
    for (const [, name = ''] of readFileSync(RULES, 'utf8').matchAll(/alert: (\w+)/g)) expect(tested).toContain(name)
  })
})
