/** Runs the contract against `zab/testing`. This file needs no build, so mutation testing can run it. */
import { describe, expect } from 'vitest'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { type Backend, testContract } from './contract.js'

const simulated: Backend = async (program) => {
  const ensemble = createEnsemble({ servers: 1 })
  await ensemble.run(() => program(async (options, chroot = '/app') => ensemble.client({ ...options, chroot })))
  expect(ensemble.verdict()).not.toMatchObject({ kind: 'Violation' })
}

describe('zab/testing', () => testContract(simulated))
