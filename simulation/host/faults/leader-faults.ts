/** Performs the commands that strike whichever server leads. */
import type { Ensemble } from '../ensemble/ensemble.js'
import { inject } from '../ensemble/inject.js'
import type { Server } from '../ensemble/server.js'
import type { Workload } from '../clients/workload.js'

const leaderOf = (ensemble: Ensemble): Server | undefined =>
  ensemble.servers.find(({ state }) => state?.service.kind === 'Leader')

/** Kills the leader's process. */
export const killLeader = (ensemble: Ensemble): void => {
  const leader = leaderOf(ensemble)
  if (leader === undefined) return
  ensemble.log.note('essential', `kill leader ${leader.id}`)
  leader.stop('kill')
}

/** Isolates the leader, and then sends it `count` writes. */
export const isolateLeader = async (ensemble: Ensemble, workload: Workload, count: number): Promise<void> => {
  const leader = leaderOf(ensemble)
  if (leader === undefined) return
  ensemble.log.note('essential', 'is the leader', leader.id)
  await workload.writeAfter(leader, count, () => inject(ensemble, { kind: 'isolate', server: leader.id }))
}

/** Lets the followers elect another leader, while a client returns to the old one. */
export const deposeLeader = async (ensemble: Ensemble, workload: Workload): Promise<void> => {
  const leader = leaderOf(ensemble)
  const followers = ensemble.voters().filter((each) => each !== leader)
  const follower = followers.find(({ isServing }) => isServing)
  if (leader === undefined || follower === undefined) return
  ensemble.log.note('essential', 'is the leader', leader.id)
  await workload.returnToDeposed(leader, follower, () => {
    inject(ensemble, { kind: 'partition', group: followers.map(({ id }) => id) })
    for (const socket of followers.flatMap(({ machine }) => [...machine.node.sockets]))
      if (socket.peer?.node === leader.machine.node) socket.abort()
  })
}
