/**
 * Runs this project's core as a reference node for `zab fuzz --node`. The `--acknowledge-early` option injects a bug to
 * demonstrate a failure report.
 */
import { createInterface } from 'node:readline'
import { isLeft } from 'fp-ts/lib/Either.js'
import { acknowledgesBeforeEntry } from '../../../proofs/faults/write-order.js'
import { checkedStep } from '../../../src/server/claims.js'
import type { CoreOverrides } from '../../node/reference.js'
import { makeReference } from '../../node/reference.js'

const overrides: CoreOverrides = process.argv.includes('--acknowledge-early')
  ? { step: (config, peer, event) => checkedStep(config, peer, event, acknowledgesBeforeEntry) }
  : {}

const respond = makeReference(overrides)
for await (const line of createInterface({ input: process.stdin })) {
  const reply = respond(line)
  if (isLeft(reply)) {
    process.stderr.write(`${reply.left}\n`)
    process.exit(1)
  }
  process.stdout.write(`${reply.right}\n`)
}
