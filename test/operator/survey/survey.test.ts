/** Tests which addresses a survey asks, which words it sends, and how it reads the responses. */
import { left, right } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { NOT_SERVING } from '../../../src/admin/commands.js'
import { REPORT_WORD } from '../../../src/admin/report.js'
import { readSummary, survey } from '../../../src/operator/survey/survey.js'
import { showAddress } from '../../../src/addresses/host-port.js'
import { NODE_BYTES } from '../../../src/service/footprint.js'
import { costOf } from '../../../src/service/watch.js'
import { messageWith } from '../../support/messages.js'

const APACHE = 'Zookeeper version: 3.9.6\nMode: follower\n'

/** Names h1 twice. `respond` returns the responses of a host by their words, or undefined if the host is down. */
const surveyOf = async (respond: (host: string) => Readonly<Record<string, string>> | undefined) => {
  const words: string[] = []
  const given = ['h1', 'h1'].map((host) => ({ host, port: 2181 }))
  const results = await survey(given, {
    send: async ({ host }, word) => {
      words.push(word)
      const response = respond(host)?.[word]
      return response === undefined ? left('down') : right(response)
    },
    readMembership: async () => undefined,
  })
  return { results, words }
}

const listing = (id: number, line: string) => ({ srvr: APACHE, conf: `serverId=${id}\nmembership: \n${line}` })

it.each([
  ['h2:1:2', ['h2:2181']],
  ['h2:1:2;2281', ['h2:2281', 'h2:2181']],
  ['h2:1:2;front:2281', ['front:2281', 'front:2181']],
  ['h2:1:2;127.0.0.1:2181', ['h2:2181']],
  ['localhost:1:2;127.0.0.2:2181', ['127.0.0.2:2181']],
  ['0.0.0.0:1:2;2181', []],
])('looks for the member %s at %j', async (line, addresses) => {
  const { results } = await surveyOf((host) => (host === 'h1' ? listing(1, `server.2=${line}`) : undefined))
  expect(results.map(({ address, expectedIds, isGiven }) => [showAddress(address), isGiven, expectedIds])).toEqual([
    ['h1:2181', true, []],
    ...addresses.map((address) => [address, false, [2]]),
  ])
})

it.each([
  ['garbage', []],
  [NOT_SERVING, [REPORT_WORD]],
  [APACHE, ['conf', 'mntr']],
  [APACHE.replace('follower', 'standalone'), []],
  [APACHE.replace('3.9.6', '3.9.6-zab'), [REPORT_WORD, 'conf', 'mntr']],
])('follows the summary %j with the words %j', async (srvr, words) => {
  expect((await surveyOf(() => ({ srvr }))).words).toEqual(['srvr', ...words])
})

it('estimates the load of an Apache ZooKeeper server only from a complete response', async () => {
  const mntr = 'zk_approximate_data_size\t9\nzk_znode_count\t5\nzk_num_alive_connections\t4\nzk_watch_count\t7\n'
  const loadIn = async (text: string) => (await surveyOf(() => ({ srvr: APACHE, mntr: text }))).results[0]?.load
  expect([await loadIn(mntr), await loadIn(mntr.replace('watch', 'other'))]).toEqual([
    { treeBytes: 9 + 5 * NODE_BYTES, watchBytes: costOf({ size: 7, pathLength: 0 }), connections: 3 },
    undefined,
  ])
})

it.each([
  [right(''), { problem: messageWith('ZAB_CLIENT'), silence: 'Closed' }],
  [right('HTTP/1.1 400'), { problem: messageWith('Remedy') }],
  [right(NOT_SERVING), { role: 'not serving', problem: messageWith('leader') }],
  [right(`${NOT_SERVING}\nReason: R\n`), { role: 'not serving', problem: 'R' }],
  [right('Mode: read-only\n'), { role: 'read-only', problem: messageWith('quorum') }],
  [right('Zxid: 0x1\nMode: leader\nReason: R\n'), { role: 'leader', problem: 'R', zxid: '0x1' }],
  [left('ssl/tls alert certificate expired'), { problem: messageWith('alert'), silence: 'Expired' }],
  [left('tlsv13 alert certificate required'), { problem: messageWith('alert'), silence: 'Closed' }],
])('reads the summary %j', (response, statement) => {
  expect(readSummary(response)).toEqual(statement)
})
