/** Shows the checks of whole servers a shell that adds a wrong field to a message. Clients would notice none of them. */
import { expect, it } from 'vitest'
import { PORTS } from '../../../../simulation/host/ensemble/installation.js'
import type { HostPatch } from '../../../../simulation/host/ensemble/server.js'
import { runHostSchedule } from '../../../../simulation/host/run-schedule.js'
import type { HostSchedule } from '../../../../simulation/host/schedule/schedule.js'
import { secret } from '../../../../src/service/secret.js'
import { start, stop } from '../commands.js'
import { below, rewriteOutput } from '../tampering.js'

/** Server 1 joins the leader again, with a history that has an id. */
const schedule: HostSchedule = {
  ...{ level: 'host', seed: 1, voters: 3, observers: 0, settings: [] },
  commands: [stop(1), start(1)],
}

const replace = (bytes: Uint8Array, text: RegExp, replacement: string): Buffer =>
  Buffer.from(Buffer.from(bytes).toString('latin1').replace(text, replacement), 'latin1')

const hidesConfirmation = rewriteOutput((chunk) => replace(chunk, /#confirmed=/, '#Confirmed='))

const sendsOtherSecret = below(({ perform }) => ({
  perform: (effect) =>
    perform(
      effect.kind === 'Send' && effect.packet.type === 'NEWLEADER'
        ? { ...effect, packet: { ...effect.packet, secret: secret('x'.repeat(43)) } }
        : effect,
    ),
}))

/** Changes the ensemble id before the socket has it. */
const claimsOtherId: HostPatch = (host) => ({
  ...host,
  dial: (address, ready, lookup) => {
    const socket = host.dial(address, ready, lookup)
    const write = socket.write.bind(socket)
    if (address.port === PORTS.quorum) socket.write = (bytes: Uint8Array) => write(replace(bytes, /example/, 'sampled'))
    return socket
  },
})

it.each<[string, string, HostPatch]>([
  ['NOTIFICATION', 'a notification omits the confirmation of the history', hidesConfirmation],
  ['HOST-5', 'NEWLEADER arrives with another secret', sendsOtherSecret],
  ['RECV-16', 'FOLLOWERINFO has another ensemble id', claimsOtherId],
])('reports %s if %s', { tags: 'gate' }, async (clause, _, patch) => {
  expect((await runHostSchedule(schedule, patch)).violation?.clause).toBe(clause)
})
