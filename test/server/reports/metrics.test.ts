/** The statistics of a server. They are read frequently, so expensive values must be computed lazily. */
import { expect, it } from 'vitest'
import { metricsOf } from '../../../src/server/reports/metrics.js'
import { Ensemble } from '../ensemble.js'
import { createContainer, createEphemeral } from '../requests.js'

it('counts ephemeral nodes only when ephemeralCount is read', () => {
  const ensemble = Ensemble.started({ participants: 1 })
  const client = ensemble.connect(1)
  client.request(createEphemeral('/a'))
  client.request(createContainer('/container'))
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
  expect([metrics.mode, metrics.nodeCount, reads]).toEqual(['leader', 6, 0])
  expect([metrics.ephemeralCount, reads]).toEqual([1, 1])
})

it('names the phase of a server that does not serve yet', () => {
  const ensemble = new Ensemble({ participants: 2 })
  ensemble.holdsPersisted = true
  expect(ensemble.metrics(2)).toMatchObject({ peerState: 'stopped', outstandingProposals: 0 })
  ensemble.startEmpty(2)
  expect(ensemble.metrics(2).peerState).toBe('looking - election')
  ensemble.startEmpty(1)
  ensemble.advance(1000)
  expect(ensemble.metrics(2).peerState).toBe('leading - discovery')
})
