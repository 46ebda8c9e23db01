/** Checks a client history in which Apache ZooKeeper 3.8.0 loses a write (ZOOKEEPER-4643). */
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { runZab } from '../../support/zab-process.js'

it('detects the loss of an acknowledged write', () => {
  const file = fileURLToPath(new URL('lost-write.ndjson', import.meta.url))
  const { status, stdout } = runZab('check', 'history', file, '--json')
  expect(JSON.parse(stdout)).toMatchObject({
    results: [{ verdict: { kind: 'Violation', clauses: ['COMMITTED-DURABLE'] } }],
  })
  expect(status).toBe(1)
})
