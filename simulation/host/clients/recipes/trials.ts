/**
 * Tries the client against a standalone server with its own clock. A request costs little there, and nothing disturbs it
 * except the faults of a trial. So the trials can afford many rounds of locks, and can expect exact results.
 */
import { Ensemble } from '../../ensemble/ensemble.js'
import type { Recorder } from '../../ensemble/run-log.js'
import type { HostSchedule } from '../../schedule/schedule.js'
import type { EventLoop } from '../../system/event-loop.js'
import { SimulatedNetwork } from '../../system/network.js'
import { Burst } from './burst.js'
import { tryCalls } from './calls.js'
import { Queues } from './queues.js'
import { tryMove } from './services.js'
import { Stage } from './stage.js'
import { tryTexts } from './texts.js'

const LOCK_ROUNDS = 5
const CALLS_MS = 100_000
/** The server soon deletes the path of a lock that has no contender. */
const SETTINGS = ['reconfigEnabled=false extendedTypesEnabled=true znode.container.checkIntervalMs=100 preAllocSize=0']

export const tryClient = async (
  loop: EventLoop,
  log: Recorder,
  { seed, losesResponses }: Pick<HostSchedule, 'losesResponses' | 'seed'>,
): Promise<void> => {
  const network = new SimulatedNetwork(loop, 0.2)
  const setup = { level: 'host', seed, voters: 1, observers: 0, settings: SETTINGS, commands: [] } as const
  const ensemble = new Ensemble(network, { ...setup, ...(losesResponses && { losesResponses }) }, log, 'trial')
  const stage = new Stage(ensemble, network.viewOf(network.addNode('client'), loop.main))
  loop.hasStalls = false
  tryTexts(stage)
  for (const server of ensemble.servers) await ensemble.install(server)
  await stage.startServers()
  await new Burst(stage, [new Queues(stage)]).run(LOCK_ROUNDS)
  const report = (): void => log.report('CLIENT-CALL', 'a trial of the client does not end')
  loop.schedule(loop.main, CALLS_MS, report)
  await tryCalls(stage)
  if (stage.isFaulty && stage.oneIn(2)) await tryMove(stage)
}
