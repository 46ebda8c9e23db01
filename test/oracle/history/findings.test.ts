/** Checks the client history of Apache ZooKeeper 3.8.0 in docs/findings. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { checkHistory } from '../../../oracle/index.js'

it('detects the loss of an acknowledged write', () => {
  const lines = readFileSync('docs/findings/lost-write.ndjson', 'utf8').trimEnd().split('\n')
  expect(checkHistory(lines)).toMatchObject({ kind: 'Violation', clauses: ['COMMITTED-DURABLE'] })
})
