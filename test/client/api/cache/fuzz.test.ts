/** Fuzzes `Client.cache` on simulated servers. test/interop/recipes.test.ts runs the workload on Apache ZooKeeper. */
import { describe } from 'vitest'
import { cacheWorkload } from '../../workloads/cache.js'
import { fuzzWorkload } from '../../workloads/harness.js'

describe('the workload', () => fuzzWorkload(cacheWorkload))
