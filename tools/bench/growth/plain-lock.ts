/** ZooKeeper's lock recipe without any handling of faults. It is the reference for the growth of `Client.lock`. */
import type { Client, Lock } from 'zab/client'

export type PlainLock = Pick<Lock, 'token' | 'release'>

const PREFIX = 'lock-'

/** Waits for the lock. Like `Client.lock`, it lists the queue after each change of its predecessor. */
export const plainLock = async (client: Client, path: string): Promise<PlainLock> => {
  const own = await client.create(`${path}/${PREFIX}`, '', { ephemeral: true, sequential: true })
  const name = own.slice(path.length + 1)
  for (;;) {
    const predecessor = (await client.children(path)).reduce(
      (last, other) => (other < name && other > last ? other : last),
      '',
    )
    if (predecessor === '') return { token: BigInt(name.slice(PREFIX.length)), release: () => client.delete(own) }
    const change = Promise.withResolvers<unknown>()
    if ((await client.exists(`${path}/${predecessor}`, { watch: change.resolve })) !== undefined) await change.promise
  }
}
