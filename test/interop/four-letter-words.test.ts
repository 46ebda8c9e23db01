/**
 * Compares four-letter word output with Apache ZooKeeper 3.9.6 after the same workload, for every server role. Line
 * order and format must match, as must all values that do not depend on timing.
 */
import { describe, expect, it } from 'vitest'
import { OMITTED_METRICS } from '../../tools/scripts/pages/omitted-metrics.js'
import { FOUR_LETTER_WORDS } from '../../src/admin/four-letter-words.js'
import { startStandalone } from '../support/standalone.js'
import type { Client } from '../support/client.js'
import { connect } from '../support/client.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { untilTrue } from '../support/wait.js'

/** Returns the distinct line formats of a response, with placeholders for server-specific values. */
const shapeOf = (word: string, text: string): readonly string[] => {
  const lines = text.split('\n').map((line) =>
    word === 'envi' || word === 'conf'
      ? line.replace(/=.*/, '=')
      : line
          .replace(/^(Zookeeper version: 3\.9)\.\d+-.*, built on \d{4}-\d\d-\d\d \d\d:\d\d UTC$/, '$1')
          .replace(/[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d UTC \d{4}/, 'DATE')
          .replace(/\/127\.0\.0\.1:\d+/, 'ADDRESS')
          .replace(/^(\t?)\/[\w/]+$/, '$1PATH')
          .replace(/lop=[A-Z]+/, 'lop=OPERATION')
          .replace(/0x[0-9a-f]+/g, 'HEXADECIMAL')
          .replace(/-?\d+\.\d{1,4}(?!\d)/g, 'DECIMAL')
          .replace(/-?\b\d+\b/g, 'WHOLE'),
  )
  const kinds = [...new Set(lines)]
  // The order of connections is unspecified.
  return word === 'cons' ? kinds.toSorted() : kinds
}

const ARGUMENTS: Readonly<Record<string, string>> = { stmk: '\0\0\0\0\0\0\x01\x32' }

const sendCommand = async (server: ServerProcess, word: string): Promise<string> => {
  const response = await server.fourLetter(`${word}${ARGUMENTS[word] ?? ''}`)
  if (response === undefined) throw new Error(`server ${server.id} does not respond to ${word}`)
  return response
}

/** `crst` and `srst` run last, because they reset the statistics. */
const words = [...FOUR_LETTER_WORDS.keys()].toSorted(
  (one, other) => Number(/rst$/.test(one)) - Number(/rst$/.test(other)),
)

const shapesOf = async (server: ServerProcess): Promise<Readonly<Record<string, readonly string[]>>> => {
  const shapes: Record<string, readonly string[]> = {}
  for (const word of words) if (word !== 'mntr') shapes[word] = shapeOf(word, await sendCommand(server, word))
  return shapes
}

const metricsOf = async (server: ServerProcess): Promise<ReadonlyMap<string, string>> =>
  new Map(
    (await sendCommand(server, 'mntr'))
      .trimEnd()
      .split('\n')
      .map((line) => {
        const [, name = '', value = ''] = /^zk_(\w+)\t(.+)$/.exec(line) ?? []
        expect(name, line).not.toBe('')
        return [name, value] as const
      }),
  )

const formOf = (value = ''): string =>
  /^-?\d+$/.test(value) ? 'whole' : /^-?\d+\.\d{1,4}$/.test(value) ? 'decimal' : 'text'

/** Strips the statistic prefix, such as `avg_`, from a metric name. */
const summaryOf = (name: string): string => name.replace(/^(?:avg|min|max|cnt|sum|p50|p95|p99|p999)_/, '')

const patterns = OMITTED_METRICS.flatMap(({ names }) => names).map(
  (name) => [name, new RegExp(`^${name.replace('*', '\\w+')}$`)] as const,
)

/** The metrics that Apache ZooKeeper does not report. */
const OWN = ['zab_epoch', 'last_zxid', 'outstanding_proposals']

/** Lists the differences between the `mntr` output of two servers with the same role. */
const differences = (ours: ReadonlyMap<string, string>, theirs: ReadonlyMap<string, string>): readonly string[] => [
  ...[...theirs.keys()]
    .filter((name) => !ours.has(name) && !patterns.some(([, pattern]) => pattern.test(summaryOf(name))))
    .map((name) => `${name} is missing`),
  ...[...ours.keys()]
    .filter((name) => !theirs.has(name) && !OWN.includes(name) && !name.startsWith('ended_'))
    .map((name) => `${name} does not exist in Apache ZooKeeper`),
  ...[...ours]
    .filter(([name, value]) => theirs.has(name) && formOf(value) !== formOf(theirs.get(name)))
    .map(([name, value]) => `${name} is ${value}, but ${theirs.get(name)} in Apache ZooKeeper`),
]

const noop = (): void => undefined

/** Creates nodes, sets data and child watches, and triggers one watch. */
const populate = async (client: Client, parent: string): Promise<void> => {
  await client.create(parent, 'data')
  await client.create(`${parent}/lock`, 'größer', 'EPHEMERAL')
  await client.get(parent, noop)
  await client.setData(parent, 'other data')
  await client.get(parent, noop)
  await client.get(`${parent}/lock`, noop)
  await client.children(parent, noop)
}

/** Metrics that depend only on the workload, not on timing. */
const SAME = [
  ...['znode_count', 'watch_count', 'ephemerals_count', 'approximate_data_size', 'global_sessions', 'local_sessions'],
  ...['num_alive_connections', 'connection_request_count', 'watch_bytes', 'min_client_response_size'],
  ...['max_client_response_size', 'auth_failed_count', 'digest_mismatches_count', 'looking_count', 'proposal_count'],
  ...['connection_revalidate_count', 'snapshot_error_count', 'snapshot_rate_limited_count'],
]

describe('four-letter words', () => {
  it('match Apache ZooKeeper on a standalone server', async () => {
    const observe = async (kind: Kind) => {
      const server = await startStandalone(kind, temporaryDirectory())
      await populate(await connect(server.address), '/a')
      const last = /lop=\w+/.exec(await sendCommand(server, 'cons'))?.[0]
      return {
        last,
        figures: await metricsOf(server),
        shapes: await shapesOf(server),
        fresh: await sendCommand(server, 'cons'),
      }
    }
    const [ours, theirs] = [await observe('zab'), await observe('apache')]
    expect([ours.last, theirs.last]).toEqual(['lop=GETC', 'lop=GETC'])
    expect(ours.shapes).toEqual(theirs.shapes)
    expect(shapeOf('wchs', 'Total watches:3\n')).not.toEqual(theirs.shapes['wchs'])
    expect(shapeOf('cons', ours.fresh)).toEqual(shapeOf('cons', theirs.fresh))
    expect(differences(ours.figures, theirs.figures)).toEqual([])
    expect(SAME.map((name) => [name, ours.figures.get(name)])).toEqual(
      SAME.map((name) => [name, theirs.figures.get(name)]),
    )
    // Negative control: remove one metric and change the format of another.
    const [first = '', second = ''] = ['zk_uptime', 'zk_max_latency'].map((name) => name.slice(3))
    const corrupted = new Map([...ours.figures, [second, '1.5']])
    corrupted.delete(first)
    expect(differences(corrupted, theirs.figures)).toEqual([
      `${first} is missing`,
      `${second} is 1.5, but ${theirs.figures.get(second)} in Apache ZooKeeper`,
    ])
  })

  it('match Apache ZooKeeper in every ensemble role, including the tree digests', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'apache', 'zab', 'zab', 'apache'], observers: 2 })
    await ensemble.startLedByThird()
    const leader = await ensemble.leader()
    const client = await connect(leader.address)
    await populate(client, '/a')
    await Promise.all(Array.from({ length: 300 }, (_, index) => client.create(`/a/${index}`)))
    await ensemble.waitForSync()

    const observe = async (server: ServerProcess) => {
      if (server !== leader) await (await connect(server.address)).get('/a', noop)
      return { figures: await metricsOf(server), shapes: await shapesOf(server) }
    }
    const digests = await Promise.all(ensemble.servers.map((server) => sendCommand(server, 'hash')))
    expect(digests[0]).toMatch(/^100000080: -?\d+\n100000100: -?\d+\n$/)
    expect(new Set(digests).size).toBe(1)

    const found = new Map<string, Awaited<ReturnType<typeof observe>>>()
    for (const server of ensemble.servers) found.set(`${await server.mode()} ${server.kind}`, await observe(server))
    // Fail over to a leader of the other implementation. With equal histories, server 2 wins.
    await ensemble.waitForSync()
    await leader.kill()
    await untilTrue('a new leader is elected', async () => (await ensemble.leader()) !== leader)
    const next = await ensemble.leader()
    expect(next.kind).not.toBe(leader.kind)
    await populate(await connect(next.address), '/b')
    found.set(`leader ${next.kind}`, await observe(next))

    const seen = new Set<string>()
    for (const role of ['leader', 'follower', 'observer']) {
      const [ours, theirs] = [found.get(`${role} zab`), found.get(`${role} apache`)]
      if (ours === undefined || theirs === undefined) throw new Error(`expected one ${role} of each implementation`)
      expect({ role, ...ours.shapes }).toEqual({ role, ...theirs.shapes })
      expect([role, ...differences(ours.figures, theirs.figures)]).toEqual([role])
      for (const name of theirs.figures.keys()) seen.add(summaryOf(name))
    }
    // Every metric that is documented as omitted must exist in Apache ZooKeeper.
    expect(
      patterns.filter(([, pattern]) => ![...seen].some((name) => pattern.test(name))).map(([name]) => name),
    ).toEqual([])
  })
})
