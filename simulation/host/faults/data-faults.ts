/** Performs the commands that damage or replace a server's data, on disk or in memory. */
import type { Network } from '../../../src/host/host.js'
import {
  damageFiles,
  excuseForForeignData,
  excuseForReplacement,
  excuseForServer,
  replaceData,
  superblockOf,
} from '../ensemble/damage.js'
import { Ensemble } from '../ensemble/ensemble.js'
import type { Excuse } from '../ensemble/excuses.js'
import type { Machine } from '../system/machine.js'
import type { MemberOperator } from '../operator/member-operator.js'
import { stop } from '../operator/operator.js'
import { recoveryLimitMs } from '../ensemble/promises.js'
import { SILENT } from '../ensemble/run-log.js'
import type { HostCommand } from '../schedule/schedule.js'
import { showHostCommand } from '../schedule/show.js'
import type { Server } from '../ensemble/server.js'
import { Workload } from '../clients/workload.js'

/** Omits and counts each fault that would exceed the promise. */
export class DataFaults {
  constructor(
    private readonly ensemble: Ensemble,
    private readonly network: Network,
    private readonly workload: Workload,
    private readonly operator: MemberOperator | undefined,
  ) {}

  /**
   * Damages a server, unless that exceeds the promise. Returns a description of the effect, if there is any.
   * @param position the index of the command in its schedule
   */
  async damage(
    command: Extract<HostCommand, { readonly kind: 'damage' | 'replaceData' }>,
    position: number,
  ): Promise<string | undefined> {
    const { ensemble } = this
    const [server] = ensemble.select([command.server])
    if (server === undefined || server.isMissing || this.isExcused(excuseForServer(ensemble, server))) return undefined
    if (command.kind === 'replaceData') {
      const [peer] = ensemble.select(command.peer === undefined ? [] : [command.peer])
      if (command.peer !== undefined && (peer === undefined || peer === server)) return undefined
      // The peer may still have a copy of this server's own data. That is the fault of disk-images.ts.
      if (peer !== undefined && superblockOf(peer.machine.disk)?.identity.server === server.id) return undefined
      if (command.isReinstalled && ensemble.requested.length > 0) return undefined
      if (this.isExcused(excuseForReplacement(server))) return undefined
      const { foreignEpoch } = command
      const [firstWrite] = this.workload.acknowledged.values()
      if (foreignEpoch !== undefined && this.isExcused(excuseForForeignData(ensemble, firstWrite))) return undefined
      const foreign =
        foreignEpoch === undefined ? undefined : await this.runOtherEnsemble(foreignEpoch, server, `other${position}`)
      server.stop('kill')
      server.hasForeignData = foreign !== undefined || peer?.hasForeignData === true
      server.noteDamage()
      await replaceData(server, foreign ?? peer?.machine)
      if (command.isReinstalled) await this.operator?.workstation.install(server)
      return showHostCommand(command)
    }
    const state = server.isRunning ? (command.isLive ? 'running' : 'killed') : 'stopped'
    if (command.isLive !== true) server.stop('kill')
    const changes = await damageFiles(ensemble, server, command.files)
    if (changes.length > 0) return `on the ${state} server ${server.id}, ${changes.join(' and ')}`
    return state === 'killed' ? `kill server ${server.id}` : undefined
  }

  /** Lets the server diverge during a write, unless that exceeds the promise. */
  async diverge(server: Server): Promise<void> {
    server.confirmDivergence = () => !this.isExcused(excuseForServer(this.ensemble, server))
    await this.workload.write(1, 1, 1)
    server.confirmDivergence = undefined
  }

  /** Counts the excuse, if there is one. */
  private isExcused(excuse: Excuse | undefined): boolean {
    return excuse !== undefined && this.ensemble.log.excuse(excuse)
  }

  /**
   * Runs another ensemble until it reaches an epoch, and returns the machine whose data the victim gets. Without an
   * `ensembleId`, that data must name the victim and enough voters, or the victim would notice the mistake at its start.
   */
  private async runOtherEnsemble(epoch: number, victim: Server, domain: string): Promise<Machine | undefined> {
    const { membership, network, schedule } = this.ensemble
    const [voters, source] = schedule.lacksId ? [Math.max(membership.voters.length, victim.id), victim.id] : [2, 1]
    const other = new Ensemble(network, { ...schedule, voters, observers: 0, joiners: 0 }, SILENT, domain)
    const workload = new Workload(other, this.network)
    for (const server of other.servers) await other.install(server)
    for (let count = 0; count < epoch; count += 1) {
      for (const server of other.servers) server.start()
      await workload.prepare(recoveryLimitMs(other))
      await workload.expectService(other.select([source]))
      await stop(other, { group: other.membership.voters })
    }
    return other.servers[source - 1]?.machine
  }
}
