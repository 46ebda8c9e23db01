// Injects one fault into a simulated ensemble, and shows that retrying a sequential create is not safe.
import assert from 'node:assert/strict'
import { createEnsemble, isError } from 'zab/testing'

const ensemble = createEnsemble()
const client = ensemble.client()
const enqueue = (): Promise<string> => client.create('/jobs/job-', 'send the invoice', { sequential: true })

await ensemble.run(async () => {
  await client.create('/jobs')
  // The servers execute the next write, but the connection breaks before the response arrives.
  await ensemble.inject({ kind: 'loseResponse' })
  try {
    await enqueue()
  } catch (error) {
    if (!isError(error, 'CONNECTIONLOSS')) throw error
    await enqueue()
  }
})

console.log(ensemble.summary())
assert.deepEqual(ensemble.tree()['/jobs']?.children, ['job-0000000000', 'job-0000000001'])
