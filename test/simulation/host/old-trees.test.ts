/** A server releases a tree that it has replaced, because its memory limits leave room for only two trees. */
import { expect, it } from 'vitest'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import type { Driver } from '../../../src/host/host.js'
import type { ServerEvent } from '../../../src/server/event.js'
import { empty } from '../../../src/service/database.js'
import { usedBytes } from '../../support/used-bytes.js'
import { namesOf, simulate } from './scenario.js'

/** Returns the loaded or received data in an event. Any holder of the result of recovery also holds its entries. */
const dataIn = (event: ServerEvent): readonly object[] => {
  if (event.kind === 'Started')
    return event.database.tree.root === empty.tree.root ? [] : [event.database.tree.root, event.durable.entries]
  return event.kind === 'Received' && event.packet.type === 'SNAP' ? [event.packet.snapshot.tree.root] : []
}

/** Reports the data that a server loads or receives. It bypasses the checkers, because they keep old states. */
const watchingData =
  (onData: (data: object) => void): HostPatch =>
  (host) => ({
    ...host,
    wrapDriver: (driver) => {
      const step: Driver['step'] = (config, server, event, now) => {
        for (const data of dataIn(event)) onData(data)
        return driver.step(config, server, event, now)
      }
      return { ...driver, step }
    },
  })

it('releases the trees that it has loaded at startup and received from the leader', { tags: 'gate' }, async () => {
  const references: WeakRef<object>[] = []
  const patch = watchingData((data) => references.push(new WeakRef(data)))
  await simulate({ patch, settings: 'commitLogCount=1 snapCount=4' }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.write(3, namesOf('before', 10))
    await zab.stop(1)
    await zab.write(3, namesOf('missed', 10))
    await zab.serve(1)
    await zab.write(1, ['after'])
    await zab.loop.sleep(2000)
    // A measurement collects the garbage.
    usedBytes()
    expect(references.map((each) => each.deref() !== undefined)).toEqual([false, false, false])
  })
})
