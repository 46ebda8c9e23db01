/** The size of the log triggers snapshots, so that a purge can delete large writes. */
import { expect, it } from 'vitest'
import { namesOf, type Scenario, simulate } from './scenario.js'

const LIMIT_KIB = 400
const VALUE = 'x'.repeat(10_000)

const snapshotsOf = (zab: Scenario): number => [...zab.dataOf(1).keys()].filter((name) => /^snapshot/.test(name)).length

it.each([
  // Each snapshot follows 20 to 40 of the 100 writes. The first snapshot is the empty one.
  [LIMIT_KIB, 3, 6],
  [0, 1, 1],
])(
  'with snapSizeLimitInKb=%i, takes %i to %i snapshots, also across restarts',
  { tags: 'gate' },
  (limit, least, most) =>
    simulate({ voters: 1, settings: `snapSizeLimitInKb=${limit}` }, async (zab) => {
      // No process writes enough for a snapshot by itself.
      for (const round of namesOf('round', 10)) {
        await zab.serve(1)
        await zab.write(1, namesOf(`${round}-`, 10), VALUE)
        await zab.loop.sleep(1000)
        await zab.stop(1)
      }
      expect(snapshotsOf(zab)).toBeGreaterThanOrEqual(least)
      expect(snapshotsOf(zab)).toBeLessThanOrEqual(most)
    }),
)
