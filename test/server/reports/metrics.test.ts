/** Metrics are read frequently, so expensive values must be computed lazily. */
import { expect, it } from 'vitest'
import { metricsOf } from '../../../src/server/reports/metrics.js'
import { Ensemble } from '../ensemble.js'
import { createEphemeral } from '../requests.js'

it('counts ephemeral nodes only when ephemeralCount is read', () => {
  const ensemble = Ensemble.started({ participants: 1 })
  ensemble.connect(1).request(createEphemeral('/a'))
  const server = ensemble.server(1)
  let reads = 0
  const database = {
    ...server.database,
    get ephemerals() {
      reads += 1
      return server.database.ephemerals
    },
  }
  const metrics = metricsOf(ensemble.configuration(1), { ...server, database })
  expect([metrics.mode, metrics.nodeCount, reads]).toEqual(['leader', 5, 0])
  expect([metrics.ephemeralCount, reads]).toEqual([1, 1])
})
