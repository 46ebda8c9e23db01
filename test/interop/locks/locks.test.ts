/** Runs the unmodified locks of kazoo and Curator on real servers. No lock has two holders, and no lock deadlocks. */
import { describe, expect, it } from 'vitest'
import { GENERATED_TIMING } from '../../../src/configuration/generated.js'
import { longSessionTimeoutMs } from '../../../src/server/sessions/lease.js'
import { connect } from '../../support/client.js'
import { SAMPLE_TIMING } from '../../support/ensemble.js'
import { ROOT } from '../../support/server-process.js'
import { untilTrue } from '../../support/wait.js'
import { previousRelease } from '../../support/older-builds.js'
import { openLink, startCluster } from './cluster.js'
import { startLibraries } from './contender.js'
import type { Lane } from './scenarios.js'
import { findOverlaps, hasAcquired, nodesOf, serversByRole } from './scenarios.js'

const GENERATED = { settings: GENERATED_TIMING, timeoutsMs: [GENERATED_TIMING.minSessionTimeout] }

/** The holders have the shortest session that the sample's timeouts allow. */
const SHORTEST = { settings: SAMPLE_TIMING, timeoutsMs: [4000] }

it('passes each lock on without overlap through partitions, kills, a frozen leader and a disk stall', async () => {
  const lanes: readonly Lane[] = [
    { ...GENERATED, scenarios: ['isolated-leader', 'frozen-leader', 'killed-leader', 'killed-follower'] },
    { ...GENERATED, scenarios: ['isolated-follower', 'no-sending', 'no-receiving', 'stalled-disks'] },
    { ...SHORTEST, scenarios: ['isolated-follower'] },
  ]
  expect(await findOverlaps(lanes)).toEqual([])
})

describe("with the timeouts of Apache ZooKeeper's sample zoo.cfg", { tags: 'full' }, () => {
  it('passes each lock on without overlap, with short and default session timeouts', async () => {
    // kazoo asks for 10 s by default. Curator asks for 60 s, and gets 40 s.
    const sample = { settings: SAMPLE_TIMING, timeoutsMs: [4000, 10_000, 60_000] }
    const lanes: readonly Lane[] = [
      { ...sample, scenarios: ['isolated-leader', 'frozen-leader', 'killed-leader'] },
      { ...sample, scenarios: ['isolated-follower', 'isolated-frozen-follower', 'killed-follower'] },
      { ...sample, scenarios: ['no-sending', 'no-receiving', 'stalled-disks'] },
    ]
    expect(await findOverlaps(lanes)).toEqual([])
  })

  it('keeps one holder beside the previous release, whichever release leads', async () => {
    const older = previousRelease()
    const lanes = [
      [ROOT, ROOT, older],
      [older, older, ROOT],
    ].map(
      (checkouts): Lane => ({
        ...SHORTEST,
        checkouts,
        scenarios: ['isolated-frozen-follower', 'isolated-leader'],
      }),
    )
    expect(await findOverlaps(lanes)).toEqual([])
  })

  // This also shows that the scenarios can find two holders.
  it('finds two holders under an Apache ZooKeeper leader, but only with a short timeout', async () => {
    const longMs = longSessionTimeoutMs({ ...SAMPLE_TIMING, tickTimeMs: SAMPLE_TIMING.tickTime })
    const lane: Lane = {
      settings: SAMPLE_TIMING,
      timeoutsMs: [4000, longMs],
      kinds: ['zab', 'zab', 'apache'],
      scenarios: ['isolated-follower'],
    }
    const paths = (await findOverlaps([lane])).map(({ path }) => path)
    expect(paths.toSorted()).toEqual(['/curator-isolated-follower-4000', '/kazoo-isolated-follower-4000'])
  })
})

it('creates one lock node if the client reconnects to any server while its create is in flight', async () => {
  const libraries = startLibraries()
  const cluster = await startCluster({ settings: GENERATED_TIMING })
  const { leader, follower, other } = await serversByRole(cluster)
  const admin = await connect(leader.address)
  const races = []
  for (const [library, open] of libraries)
    for (const [route, next] of Object.entries({ leader, same: follower, follower: other })) {
      const path = await admin.create(`/${library}-to-${route}`)
      const link = await openLink(follower.clientPort)
      // The Java client sleeps for a second after it has tried every address.
      const address = `127.0.0.1:${link.port}`
      races.push({
        path,
        link,
        next,
        contender: await open(path, [address, address], GENERATED_TIMING.minSessionTimeout),
      })
    }

  const resumeDisks = await cluster.stallDisks([follower, other])
  await Promise.all(
    races.map(async ({ path, link, next, contender }) => {
      contender.send('acquire')
      const isProposed = (): boolean => cluster.links.some(({ sent }) => sent.listener.includes(`${path}/`))
      await untilTrue(`the leader proposes a node of ${path}`, isProposed)
      link.target.port = next.clientPort
      link.cut()
      link.sent.dialler = ''
      await untilTrue(`the client looks for its node in ${path}`, () => link.sent.dialler.includes(path))
      expect(hasAcquired(contender), `${path} is acquired during the stall`).toBe(false)
    }),
  )
  resumeDisks()

  for (const { path, contender } of races) {
    const isDecided = async (): Promise<boolean> => hasAcquired(contender) || (await nodesOf(cluster, path)).length > 1
    await untilTrue(`${path} is acquired or deadlocked`, isDecided)
    expect.soft(await nodesOf(cluster, path), `nodes of ${path}`).toHaveLength(1)
    expect.soft(hasAcquired(contender), `${path} is acquired`).toBe(true)
  }
})
