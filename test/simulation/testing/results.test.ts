// Checks that applications can compare and serialize all that an ensemble returns. Its clients have their own contract.
import { expect, it } from 'vitest'
import type { Ensemble } from '../../../simulation/testing/index.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { trapsIn } from '../../support/traps.js'

/** The members that return nothing, a client, the program's own result, or addresses. */
type Unchecked = 'sleep' | 'inject' | 'heal' | 'client' | 'run' | 'process' | 'listen'

it('returns no zxid object from any member, and only results that JSON.stringify accepts', async () => {
  const ensemble = createEnsemble({ servers: 1 })
  const client = ensemble.client()
  await ensemble.run(async () => {
    await client.create('/lock', '', { ephemeral: true })
    await ensemble.inject({ kind: 'dropClient', client: client.sessionId })
  })
  const results: Record<Exclude<keyof Ensemble, Unchecked>, unknown> = {
    servers: ensemble.servers,
    connectString: ensemble.connectString,
    isUp: ensemble.isUp(1),
    leader: ensemble.leader(),
    nowMs: ensemble.nowMs(),
    tree: ensemble.tree(),
    summary: ensemble.summary(),
    steps: ensemble.steps(),
    faults: ensemble.faults(),
    verdict: ensemble.verdict(),
    fingerprint: ensemble.fingerprint(),
  }
  for (const [member, result] of Object.entries(results)) expect(trapsIn(result), member).toEqual([])
  expect(JSON.parse(JSON.stringify(results.tree))).toMatchObject({ '/lock': { owner: `${client.sessionId}` } })
})
