/**
 * Four-letter words as Apache ZooKeeper 3.8 answers them: the same lines in the same order and form on servers of both kinds
 * that have lived through the same, in every role; the same numbers where time has no part in them. kazoo reads them, too.
 */
import { describe, expect, it } from 'vitest'
import { LEFT_OUT } from '../../src/shell/admin/left-out.js'
import { WORDS } from '../../src/shell/admin/words.js'
import { startAlone } from '../support/alone.js'
import type { Client } from '../support/client.js'
import { connect } from '../support/client.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { untilTrue } from '../support/wait.js'

/** What a word's answer is made of: each kind of line once, with letters for what differs from server to server. */
const shapeOf = (word: string, text: string): readonly string[] => {
  const lines = text.split('\n').map((line) =>
    word === 'envi' || word === 'conf'
      ? line.replace(/=.*/, '=')
      : line
          .replace(/^(Zookeeper version: 3\.8\.0)-.*, built on \d{4}-\d\d-\d\d \d\d:\d\d UTC$/, '$1')
          .replace(/[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d UTC \d{4}/, 'DATE')
          .replace(/\/127\.0\.0\.1:\d+/, 'ADDRESS')
          .replace(/^(\t?)\/[\w/]+$/, '$1PATH')
          .replace(/lop=[A-Z]+/, 'lop=OPERATION')
          .replace(/0x[0-9a-f]+/g, 'HEXADECIMAL')
          .replace(/-?\d+\.\d{1,4}(?!\d)/g, 'DECIMAL')
          .replace(/-?\b\d+\b/g, 'WHOLE'),
  )
  const kinds = [...new Set(lines)]
  // Connections come in any order.
  return word === 'cons' ? kinds.toSorted() : kinds
}

const ARGUMENTS: Readonly<Record<string, string>> = { stmk: '\0\0\0\0\0\0\x01\x32' }

const ask = async (server: ServerProcess, word: string): Promise<string> => {
  const answer = await server.word(`${word}${ARGUMENTS[word] ?? ''}`)
  if (answer === undefined) throw new Error(`server ${server.id} does not answer ${word}`)
  return answer
}

/** `crst` and `srst` last: they change what the others say. */
const words = Object.keys(WORDS).toSorted((one, other) => Number(/rst$/.test(one)) - Number(/rst$/.test(other)))

const shapesOf = async (server: ServerProcess): Promise<Readonly<Record<string, readonly string[]>>> => {
  const shapes: Record<string, readonly string[]> = {}
  for (const word of words) if (word !== 'mntr') shapes[word] = shapeOf(word, await ask(server, word))
  return shapes
}

const figuresOf = async (server: ServerProcess): Promise<ReadonlyMap<string, string>> =>
  new Map(
    (await ask(server, 'mntr'))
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

/** The name without the part that says which line of a summary it is. */
const summaryOf = (name: string): string => name.replace(/^(?:avg|min|max|cnt|sum|p50|p95|p99|p999)_/, '')

const patterns = LEFT_OUT.flatMap(({ names }) => names).map(
  (name) => [name, new RegExp(`^${name.replace('*', '\\w+')}$`)] as const,
)

/** The metrics that ZooKeeper 3.8 does not report. */
const OWN = ['snapshot_error_count', 'zab_epoch', 'last_zxid', 'outstanding_proposals']

/** What is wrong with our lines of `mntr`, beside those of a server that has the same role. */
const differences = (ours: ReadonlyMap<string, string>, theirs: ReadonlyMap<string, string>): readonly string[] => [
  ...[...theirs.keys()]
    .filter((name) => !ours.has(name) && !patterns.some(([, pattern]) => pattern.test(summaryOf(name))))
    .map((name) => `${name} is missing`),
  ...[...ours.keys()].filter((name) => !theirs.has(name) && !OWN.includes(name)).map((name) => `${name} is not theirs`),
  ...[...ours]
    .filter(([name, value]) => theirs.has(name) && formOf(value) !== formOf(theirs.get(name)))
    .map(([name, value]) => `${name} is ${value}, and ${theirs.get(name)} there`),
]

const nothing = (): void => undefined

/** Nodes of all kinds, and watches of all kinds; one of them has fired. */
const live = async (client: Client, parent: string): Promise<void> => {
  await client.create(parent, 'data')
  await client.create(`${parent}/lock`, 'größer', 'EPHEMERAL')
  await client.get(parent, nothing)
  await client.setData(parent, 'other data')
  await client.get(parent, nothing)
  await client.get(`${parent}/lock`, nothing)
  await client.children(parent, nothing)
}

/** Numbers that follow from what has been done, and not from when. */
const SAME = [
  ...['znode_count', 'watch_count', 'ephemerals_count', 'approximate_data_size', 'global_sessions', 'local_sessions'],
  ...['num_alive_connections', 'connection_request_count', 'watch_bytes', 'min_client_response_size'],
  ...['max_client_response_size', 'auth_failed_count', 'digest_mismatches_count', 'looking_count', 'proposal_count'],
]

describe('four-letter words', () => {
  it('of a server that is alone', async () => {
    const observe = async (kind: Kind) => {
      const server = await startAlone(kind, temporaryDirectory())
      await live(await connect(server.address), '/a')
      const last = /lop=\w+/.exec(await ask(server, 'cons'))?.[0]
      return {
        last,
        figures: await figuresOf(server),
        shapes: await shapesOf(server),
        fresh: await ask(server, 'cons'),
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
    // A line that we lack, and one that has another form.
    const [first = '', second = ''] = ['zk_uptime', 'zk_max_latency'].map((name) => name.slice(3))
    const planted = new Map([...ours.figures, [second, '1.5']])
    planted.delete(first)
    expect(differences(planted, theirs.figures)).toEqual([
      `${first} is missing`,
      `${second} is 1.5, and ${theirs.figures.get(second)} there`,
    ])
  })

  it('of leaders, followers and observers, which agree on the digests of their trees', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'apache', 'zab', 'zab', 'apache'], observers: 2 })
    await ensemble.start()
    const leader = await ensemble.leader()
    const client = await connect(leader.address)
    await live(client, '/a')
    await Promise.all(Array.from({ length: 300 }, (_, index) => client.create(`/a/${index}`)))
    await ensemble.level()

    const observe = async (server: ServerProcess) => {
      if (server !== leader) await (await connect(server.address)).get('/a', nothing)
      return { figures: await figuresOf(server), shapes: await shapesOf(server) }
    }
    const digests = await Promise.all(ensemble.servers.map((server) => ask(server, 'hash')))
    expect(digests[0]).toMatch(/^100000080: -?\d+\n100000100: -?\d+\n$/)
    expect(new Set(digests).size).toBe(1)

    const found = new Map<string, Awaited<ReturnType<typeof observe>>>()
    for (const server of ensemble.servers) found.set(`${await server.mode()} ${server.kind}`, await observe(server))
    // Another server of the other kind leads.
    await leader.kill()
    await untilTrue('another leads', async () => (await ensemble.leader()) !== leader)
    const next = await ensemble.leader()
    expect(next.kind).not.toBe(leader.kind)
    await live(await connect(next.address), '/b')
    found.set(`leader ${next.kind}`, await observe(next))

    const seen = new Set<string>()
    for (const role of ['leader', 'follower', 'observer']) {
      const [ours, theirs] = [found.get(`${role} zab`), found.get(`${role} apache`)]
      if (ours === undefined || theirs === undefined) throw new Error(`no two servers were ${role}`)
      expect({ role, ...ours.shapes }).toEqual({ role, ...theirs.shapes })
      expect([role, ...differences(ours.figures, theirs.figures)]).toEqual([role])
      for (const name of theirs.figures.keys()) seen.add(summaryOf(name))
    }
    // What is said to be left out is there at Apache's.
    expect(
      patterns.filter(([, pattern]) => ![...seen].some((name) => pattern.test(name))).map(([name]) => name),
    ).toEqual([])
  })
})
