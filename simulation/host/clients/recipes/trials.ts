/**
 * Tries the client against a standalone server with its own clock. A request costs little there, and nothing disturbs it
 * except the faults of a trial. So the trials can afford many rounds of locks, and can expect exact results.
 */
import { register } from '../../../../src/client/node/registration.js'
import { Ensemble } from '../../ensemble/ensemble.js'
import type { Recorder } from '../../ensemble/run-log.js'
import type { HostSchedule } from '../../schedule/schedule.js'
import type { EventLoop } from '../../system/event-loop.js'
import { SimulatedNetwork } from '../../system/network.js'
import { Burst } from './burst.js'
import { tryCalls } from './calls.js'
import { Queues } from './queues.js'
import { ClientMachine, Stage } from './stage.js'
import { tryTexts } from './texts.js'

const LOCK_ROUNDS = 5
const SESSION_TIMEOUT_MS = 5000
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
  await startServer(stage)
  await new Burst(stage, [new Queues(stage)]).run(LOCK_ROUNDS)
  const report = (): void => log.report('CLIENT-CALL', 'a trial of the client does not end')
  loop.schedule(loop.main, 20 * SESSION_TIMEOUT_MS, report)
  await tryCalls(stage)
  if (stage.isFaulty && stage.oneIn(2)) await tryMove(stage)
}

const startServer = async ({ ensemble: { servers }, log, loop }: Stage): Promise<void> => {
  for (const server of servers) server.start()
  if (!(await loop.waitFor(() => servers.every(({ isServing }) => isServing), SESSION_TIMEOUT_MS)))
    log.report('NO-RECOVERY', 'a standalone server does not serve')
}

/** A registration keeps its node through an outage, after which only a new call of `open` finds the server. */
const tryMove = async (stage: Stage): Promise<void> => {
  const { ensemble, history, log, loop } = stage
  const machines: ClientMachine[] = []
  const open = (signal: AbortSignal) => {
    const machine = new ClientMachine(stage)
    machines.push(machine)
    return machine.connect({ signal, sessionTimeoutMs: SESSION_TIMEOUT_MS })
  }
  await using _registration = await register(open, '/moved', '')
  const start = history.now
  log.note('essential', 'the server of a registration stops, and returns at another address')
  for (const { tap } of machines) tap.isolate(Infinity)
  for (const server of ensemble.servers) server.stop('kill')
  await loop.sleep(stage.random.between(1.5 * SESSION_TIMEOUT_MS, 2 * SESSION_TIMEOUT_MS))
  await startServer(stage)
  await loop.sleep(2 * SESSION_TIMEOUT_MS)
  if (history.changes(history.content('/moved'), start).length > 0)
    log.report('CLIENT-SESSION', 'a registration loses its node after an outage of the server')
}
