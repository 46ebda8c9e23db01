/** One use of a runbook, and the steps that several runbooks share. */
import type { Network } from '../../../src/host/host.js'
import type { Workload } from '../clients/workload.js'
import { replaceData } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import type { Server } from '../ensemble/server.js'
import type { Operation, RunbookStep } from '../schedule/schedule.js'
import type { DataCommands } from './data-commands.js'
import type { MemberOperator } from './member-operator.js'
import { stop } from './operator.js'

export interface Task extends Omit<Operation, 'kind' | 'runbook' | 'server'> {
  readonly ensemble: Ensemble
  /** The view of the clients' machine. */
  readonly network: Network
  readonly workload: Workload
  readonly commands: DataCommands
  /** Defined only for a generated ensemble. */
  readonly operator: MemberOperator | undefined
  /** The member that the runbook or its slip singles out. */
  readonly server: Server
}

/** A server that must not serve gets this long to do so. It suffices for an election. */
export const ELECTION_WAIT_MS = 3000

export const idsOf = (servers: readonly Server[]) => servers.map(({ id }) => id)
export const without = (server: Server, servers: readonly Server[]) => servers.filter((each) => each !== server)
export const spareOf = (ensemble: Ensemble) => ensemble.servers.find((each) => !ensemble.members().includes(each))
export const majorityOf = (ensemble: Ensemble): number => (ensemble.membership.voters.length >> 1) + 1
export const stopAll = (ensemble: Ensemble) => stop(ensemble, { group: idsOf(ensemble.servers) })

/** Returns false for the one step that the operator omits on one server. */
export const performs = ({ omits, server }: Task, step: RunbookStep, target: Server): boolean =>
  step !== omits || target !== server

export const installAll = async (ensemble: Ensemble): Promise<void> => {
  for (const server of ensemble.servers) await ensemble.install(server)
}

/** Starts servers. If the task has a power cut, they start again after it. */
export const start = async ({ ensemble, operations }: Task, servers: readonly Server[]): Promise<void> => {
  for (const server of servers) server.start()
  if (operations !== undefined) await stop(ensemble, { group: idsOf(servers), how: 'powerCut', operations })
  for (const server of servers) server.start()
}

export const expectNoService = async ({ ensemble, workload }: Task, server: Server): Promise<void> => {
  if (await workload.read(server, ELECTION_WAIT_MS))
    ensemble.log.report('NO-GUESS', `server ${server.id} serves, although it must wait for the operator`)
}

export const wipe = (server: Server): Promise<void> => {
  server.noteDamage()
  return replaceData(server)
}
