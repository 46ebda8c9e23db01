/** Tests the counters of client traffic, and which requests are timed. */
import { expect, it } from 'vitest'
import { ConnectionStatistics, StatisticsRecorder } from '../../src/admin/client-statistics.js'
import { UNTRUSTED, zxid } from '../../src/core/zxid.js'
import { type ErrorCode, errorCode } from '../../src/service/error.js'

const OPCODES = { ping: 11, getData: 4, setData: 5, auth: 100 }
const FOUR_LETTER_WORD_BYTES = 4

it('counts neither four-letter words nor pings as requests', () => {
  const totals = new StatisticsRecorder(0)
  const connection = new ConnectionStatistics(totals, () => 0)
  connection.recordReceived(FOUR_LETTER_WORD_BYTES)
  connection.recordRequest(1, OPCODES.ping)
  totals.recordLatency(1, { name: 'PING', isWrite: false })
  expect([totals.requests, totals.requestLatency.count]).toEqual([0, 0])
  connection.recordRequest(2, OPCODES.getData)
  totals.recordLatency(1, { name: 'GETD', isWrite: false })
  expect([totals.requests, totals.requestLatency.count]).toEqual([1, 1])
})

const makeConnection = () => {
  let nowMs = 100
  const totals = new StatisticsRecorder(0)
  const connection = new ConnectionStatistics(totals, () => nowMs)
  const replyAfter = (delayMs: number, xid: number, error: ErrorCode = 0): void => {
    nowMs += delayMs
    connection.recordSent({ kind: 'Reply', xid, zxid: zxid(1, 9), error, body: undefined })
  }
  return { connection, replyAfter, totals }
}

it('times one request at a time, as a read or a write, and keeps the last xid over a ping', () => {
  const { connection, replyAfter, totals } = makeConnection()
  connection.recordRequest(-4, OPCODES.auth)
  connection.recordRequest(1, OPCODES.setData)
  connection.recordRequest(2, OPCODES.getData)
  replyAfter(1, -4, errorCode.AUTHFAILED)
  replyAfter(6, 1)
  replyAfter(50, 2)
  for (const delayMs of [1, 2]) {
    connection.recordRequest(-2, OPCODES.ping)
    replyAfter(delayMs, -2)
  }
  expect(connection).toMatchObject({ sent: 5, latency: { sum: 10 }, last: { operation: 'PING', xid: 1, atMs: 160 } })
  expect(totals).toMatchObject({ packetsSent: 5, authenticationFailures: 1, latency: { count: 3, sum: 10 } })
  expect([totals.readLatency.sum, totals.writeLatency.sum, totals.requestLatency.sum]).toEqual([3, 7, 7])
  expect(Array.from(totals.operations, ([name, { sum }]) => `${name} ${sum}`)).toEqual(['SETD 7', 'PING 3'])
  expect([totals.slowestRequest.take(), totals.slowestRequest.take()]).toEqual([7, 0])
})

it.each([
  [true, 0, { operation: 'SESS', xid: 0, zxid: UNTRUSTED, atMs: 100 }],
  [false, 1, undefined],
])('times a session request only if it is new: %s', (isNew, sessionResumptions, last) => {
  const { connection, totals } = makeConnection()
  connection.recordSessionRequest(isNew)
  connection.recordSent({ kind: 'WatchNotification', type: 'NodeCreated', path: '/a', zxid: UNTRUSTED })
  expect(connection.last).toBeUndefined()
  const session = { sessionId: 1n, password: new Uint8Array(16), timeoutMs: 1, readOnly: false }
  connection.recordSent({ kind: 'ConnectResponse', ...session })
  expect([connection.last, totals]).toMatchObject([last, { requests: 1, sessionRequests: 1, sessionResumptions }])
})

it('counts bytes and endings until a reset, which keeps what Prometheus and the charts need', () => {
  const { connection, replyAfter, totals } = makeConnection()
  connection.recordReceived(20)
  connection.recordRequest(-2, OPCODES.ping)
  replyAfter(3, -2)
  totals.recordSize('Reply', 16)
  totals.recordSize('WatchNotification', 30)
  totals.recordSize('ConnectResponse', 37)
  for (const subject of ['client', 'tls', 'client'] as const) totals.recordEnding(subject, 'replaced')
  expect(connection).toMatchObject({ received: 1, last: { xid: -1 } })
  const bytes = { bytesReceived: 20, replyBytes: 16, eventBytes: 30, replySizes: { sum: 16 } }
  expect(totals).toMatchObject({ packetsReceived: 1, ...bytes })
  expect(Array.from(totals.endings.values(), ({ count, subject }) => `${subject} ${count}`)).toEqual([
    'client 2',
    'tls 1',
  ])
  for (const each of [connection, totals]) each.reset()
  expect(connection).toMatchObject({ received: 0, sent: 0, last: undefined, latency: { count: 0 } })
  expect(totals).toMatchObject({ bytesReceived: 0, latency: { count: 0 } })
  expect(totals.operations.size).toBe(1)
})
