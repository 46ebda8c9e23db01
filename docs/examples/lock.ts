// Tests a distributed lock with fast-check commands, on a simulated ensemble with crashes and partitions.
// With --broken, a holder ignores the state of its session, and fast-check prints a shrunk counterexample.
import assert from 'node:assert/strict'
import fc from 'fast-check'
import type { Client, Ensemble, Fault } from 'zab/testing'
import { arbitraries, createEnsemble, showFault, ZooKeeperError } from 'zab/testing'

/** ZooKeeper's lock recipe: the lowest sequential node owns the lock, and each waiting client watches its predecessor. */
const acquire = async (client: Client): Promise<void> => {
  const own = await client.create('/lock-', '', { ephemeral: true, sequential: true })
  for (;;) {
    const ahead = (await client.children('/')).filter((name) => name.startsWith('lock-') && `/${name}` < own)
    const previous = ahead.sort().at(-1)
    if (previous === undefined) return
    await new Promise(
      (wake, fail) => void client.exists(`/${previous}`, { watch: wake }).then((stat) => stat ?? wake(stat), fail),
    )
  }
}

/** A disconnected client must not use the lock: its session may have expired, which deletes its node. */
const isStillHeld = (client: Client): boolean => client.state === 'connected' || process.argv.includes('--broken')

/** The model: the clients that have acquired the lock and have not released it. */
type Owners = Set<Client>
type Command = fc.AsyncCommand<Owners, Ensemble>

/** Every command acts, then checks mutual exclusion while simulated time passes. */
const command = (name: string, act: (owners: Owners, ensemble: Ensemble) => void, durationMs = 100): Command => ({
  toString: () => name,
  check: () => true,
  run: async (owners, ensemble) => {
    act(owners, ensemble)
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 100) {
      await ensemble.sleep(100)
      assert.ok([...owners].filter(isStillHeld).length <= 1, 'two clients hold the lock')
    }
  },
})
const request = command('request', (owners, ensemble) => {
  const client = ensemble.client()
  // A failed create may still have taken effect. Ending the session deletes the node in either case.
  const giveUp = (error: unknown) => (error instanceof ZooKeeperError ? client.close() : assert.fail(String(error)))
  void acquire(client).then(() => owners.add(client), giveUp)
})
const release = command('release', (owners) => {
  for (const client of owners) void client.close()
  owners.clear()
})
const inject = (fault: Fault) => command(`inject(${showFault(fault)})`, (_, ensemble) => ensemble.inject(fault))
const wait = (ms: number) => command(`wait(${ms})`, () => undefined, ms)

// Half of the faults isolate a client, because session expiry is the hard case for a lock.
const faults = fc.oneof(arbitraries(fc).fault(), fc.record({ kind: fc.constant('cutClient'), client: fc.nat(2) }))
const commands = [fc.constantFrom(request, request, release), faults.map(inject), fc.constantFrom(500, 6000).map(wait)]
const schedules = fc.commands(commands, { maxCommands: 30, size: 'max' })
const isExclusive = fc.asyncProperty(fc.noShrink(fc.nat()), schedules, (seed, schedule) => {
  const ensemble = createEnsemble({ seed })
  return ensemble.run(() => fc.asyncModelRun(() => ({ model: new Set<Client>(), real: ensemble }), schedule))
})
await fc.assert(isExclusive, { seed: 1, numRuns: 50 })
console.log('mutual exclusion held in 50 runs')
