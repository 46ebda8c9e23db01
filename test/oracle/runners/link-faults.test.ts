/** Tests the one-way faults of the relay on real sockets, and their place in the schedules of `zab conform`. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { connect, createServer } from 'node:net'
import { right } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { readScript } from '../../../oracle/runners/peer/walk.js'
import type { Direction } from '../../../oracle/runners/peer/gate.js'
import { openRelay } from '../../../oracle/runners/peer/relay.js'
import { freePort } from '../../support/ports.js'
import { drawSchedule } from './schedule.js'

const host = '127.0.0.1'

/** Opens a relay and one connection through it. `sender` writes in the given direction, and `receiver` reads. */
const openLink = async (direction: Direction) => {
  const [port, targetPort] = [await freePort(), await freePort()]
  const server = createServer().listen(targetPort, host)
  await once(server, 'listening')
  let onRecorded = (): void => undefined
  const open = () => () => onRecorded()
  const relay = await openRelay({ host, port, target: { host, port: targetPort }, open })
  onTestFinished(() => {
    relay.close()
    server.close()
  })
  const caller = connect(port, host)
  const member = await new Promise<Socket>((resolve) => server.once('connection', resolve))
  const [sender, receiver] = direction === 'inbound' ? [caller, member] : [member, caller]
  /** Runs `act`, and waits until the relay has read its data. */
  const relayed = (act: () => unknown): Promise<void> =>
    new Promise((resolve) => {
      onRecorded = resolve
      act()
    })
  /** Sends a text in the opposite direction, and returns the text that arrives. */
  const reply = async (text: string): Promise<string> => {
    receiver.write(text)
    return String(await once(sender, 'data'))
  }
  return { relay, sender, receiver: receiver.resume(), relayed, reply }
}

describe.each<Direction>(['inbound', 'outbound'])('a fault of the %s traffic', (direction) => {
  it('drops only that direction, and closes the connection when the fault ends', async () => {
    const { relay, sender, receiver, relayed, reply } = await openLink(direction)
    relay.setFault({ kind: 'drop', direction })
    await relayed(() => sender.write('lost'))
    expect(await reply('back')).toBe('back')
    relay.setFault(undefined)
    await Promise.all([once(sender, 'close'), once(receiver, 'close')])
    expect(receiver.bytesRead).toBe(0)
  })

  it('keeps a connection that lost nothing', async () => {
    const { relay, reply } = await openLink(direction)
    relay.setFault({ kind: 'drop', direction })
    relay.setFault(undefined)
    expect(await reply('back')).toBe('back')
  })

  it('delays only that direction, and keeps the order when the fault ends', async () => {
    const { relay, sender, receiver, relayed, reply } = await openLink(direction)
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    relay.setFault({ kind: 'delay', direction, delayMs: 100 })
    await relayed(() => sender.write('a'))
    vi.advanceTimersByTime(99)
    await relayed(() => sender.write('b'))
    expect(await reply('back')).toBe('back')
    expect(receiver.bytesRead).toBe(0)

    vi.advanceTimersByTime(1)
    expect(String(await once(receiver, 'data'))).toBe('a')
    relay.setFault(undefined)
    sender.end('c')
    expect((await receiver.toArray()).join('')).toBe('bc')
  })
})

it('draws both faults in both directions, and reads them back from a saved schedule', () => {
  const script = drawSchedule(1, 60_000)
  const faults = script.moves.flatMap(({ move }) => ('direction' in move ? [`${move.kind} ${move.direction}`] : []))
  expect(new Set(faults)).toEqual(new Set(['drop inbound', 'drop outbound', 'delay inbound', 'delay outbound']))
  expect(readScript(JSON.stringify(script))).toEqual(right(script))
})
