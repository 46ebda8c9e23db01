/**
 * Entry point of the process that holds a cache of `zab/client`: `node holder.js <host:port> <root>`. CacheHolder.java
 * does the same with Curator. Each takes one command per input line, and responds with a number:
 *
 * - `load` opens the cache, and responds with the number of `created` events before its first complete view.
 * - `follow N` waits until the cache has reported N further changes, and responds with their number.
 * - `close` closes the cache, and responds with 0.
 */
import { createInterface } from 'node:readline'
import type { Cache, CacheEvent } from '../../../src/client/node/index.js'
import { connect } from '../../../src/client/node/index.js'

const [address = '', root = ''] = process.argv.slice(2)
const client = await connect(address)
let open: { readonly cache: Cache; readonly events: AsyncGenerator<CacheEvent, void> } | undefined

/** Consumes events until `isLast` accepts one, and returns the number of those with this type. */
const count = async (
  type: CacheEvent['type'],
  isLast: (event: CacheEvent, total: number) => boolean,
): Promise<number> => {
  for (let total = 0; ;) {
    const event = (await open?.events.next())?.value
    if (event === undefined) throw new Error('the cache is not open')
    if (event.type === type) total += 1
    if (isLast(event, total)) return total
  }
}

const execute = async ([command, changes]: readonly string[]): Promise<number> => {
  if (command === 'follow') return count('changed', (_, total) => total === Number(changes))
  open?.cache.close()
  if (command === 'close') return 0
  const cache = await client.cache(root)
  open = { cache, events: cache.events() }
  return count('created', ({ type }) => type === 'current')
}

for await (const line of createInterface(process.stdin)) process.stdout.write(`${await execute(line.split(' '))}\n`)
await client.close()
