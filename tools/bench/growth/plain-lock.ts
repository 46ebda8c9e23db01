/** ZooKeeper's lock recipe without any handling of faults. It is the reference for the growth of `Client.lock`. */
import type { Client, Lock } from 'zab/client'

export type PlainLock = Pick<Lock, 'token' | 'release'>

const sequenceOf = (name: string): string => name.slice(-10)

const predecessorOf = (sequence: string, names: readonly string[]): string =>
  names.reduce((last, name) => (sequenceOf(name) < sequence && sequenceOf(name) > sequenceOf(last) ? name : last), '')

/** Waits for the lock. Each name begins with the session's id, as the recipe advises, so the lists are equally long. */
export const plainLock = async (client: Client, path: string): Promise<PlainLock> => {
  const own = await client.create(`${path}/${client.sessionId}-lock-`, '', { ephemeral: true, sequential: true })
  for (;;) {
    const predecessor = predecessorOf(sequenceOf(own), await client.children(path))
    if (predecessor === '') return { token: BigInt(sequenceOf(own)), release: () => client.delete(own) }
    const change = Promise.withResolvers<unknown>()
    if ((await client.exists(`${path}/${predecessor}`, { watch: change.resolve })) !== undefined) await change.promise
  }
}
