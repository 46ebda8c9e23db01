/** A server releases a tree that it has replaced, because its memory limits leave room for only two trees. */
import { expect, it } from 'vitest'
import type { HostPatch } from '../../../simulation/host/server.js'
import type { Driver } from '../../../src/host/host.js'
import type { ServerEvent } from '../../../src/server/event.js'
import { type Database, empty } from '../../../src/service/database.js'
import { usedBytes } from '../../support/used-bytes.js'
import { namesOf, simulate } from './scenario.js'

const databaseIn = (event: ServerEvent): Database | undefined => {
  if (event.kind === 'Started') return event.database
  return event.kind === 'Received' && event.packet.type === 'SNAP' ? event.packet.snapshot : undefined
}

/** Reports each tree that a server loads or receives. It bypasses the checkers, because they keep old states. */
const watchingTrees =
  (onTree: (root: object) => void): HostPatch =>
  (host) => ({
    ...host,
    wrapDriver: (driver) => {
      const step: Driver['step'] = (config, server, event, now) => {
        const root = databaseIn(event)?.tree.root
        if (root !== undefined && root !== empty.tree.root) onTree(root)
        return driver.step(config, server, event, now)
      }
      return { ...driver, step }
    },
  })

it('releases the trees that it has loaded at startup and received from the leader', { tags: 'gate' }, async () => {
  const roots: WeakRef<object>[] = []
  const patch = watchingTrees((root) => roots.push(new WeakRef(root)))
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
    expect(roots.map((root) => root.deref() !== undefined)).toEqual([false, false])
  })
})
