/**
 * A whole server closes stalled readers only if their responses keep replaced values alive.
 *
 * @module-tag gate
 */
import { expect, it } from 'vitest'
import { create } from '../../../simulation/host/clients/clients.js'
import { PORTS } from '../../../simulation/host/ensemble/installation.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { ZERO } from '../../../src/core/zxid.js'
import { encodeClientRequest, encodeConnectRequest } from '../../../src/wire/client.js'
import { Writer } from '../../../src/wire/jute.js'
import { type Scenario, simulate } from './scenario.js'

const VALUE = new Uint8Array(1_000_000)

/** All clients together may leave 4 MB unread. */
const patch: HostPatch = (host) => ({ ...host, limits: { ...host.limits, bufferUnitBytes: 2 * VALUE.length } })

/** Requests a value, and reads nothing. */
const stall = async (zab: Scenario, name: string, path: string): Promise<void> => {
  const { network } = zab.ensemble
  const address = { host: zab.server(1).machine.node.ip, port: PORTS.client }
  const socket = network.viewOf(network.addNode(name), zab.loop.main).dial(address)
  const writer = new Writer()
  const session = { sessionId: 0n, password: new Uint8Array(16), timeoutMs: 40_000 }
  encodeConnectRequest(writer, { ...session, protocolVersion: 0, lastZxidSeen: ZERO, readOnly: false })
  encodeClientRequest(writer, { xid: 1, request: { op: 'getData', path, watch: false } })
  socket.on('error', () => undefined).write(writer.written())
  await zab.loop.sleep(200)
}

it.each([
  ['/read', true],
  ['/other', false],
])('with writes to %s, closes stalled readers: %s', (path, isClosed) =>
  simulate({ voters: 1, patch }, async (zab) => {
    await zab.serve(1)
    const writer = zab.connect(1)
    for (const each of ['/read', '/other']) expect((await writer.request(create(each, VALUE)))?.error).toBe(0)
    for (const reader of [1, 2, 3, 4, 5, 6]) {
      await stall(zab, `reader${reader}`, '/read')
      expect((await writer.request({ op: 'setData', path, data: VALUE, version: -1 }))?.error).toBe(0)
    }
    expect(zab.linesOf(1).some(({ line }) => line.includes('output_unread'))).toBe(isClosed)
  }),
)
