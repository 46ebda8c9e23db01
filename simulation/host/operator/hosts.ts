/** The operators' work on the servers' machines. Each id has its own machine, which is off until it gets its folder. */
import type { Member, ServerId } from '../../../src/core/configuration.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import type { Server } from '../ensemble/server.js'
import { linesOf } from './member-checks.js'
import type { Workstation } from './workstation.js'

export class Hosts {
  /** The voters whose machines stay off until the current tasks have ended. */
  lost: readonly Server[] = []
  /** The servers that an operator has installed, or is about to install. */
  private readonly installed: Set<Server>
  /** The installed servers that the operators have not retired. */
  private readonly inService: Set<Server>
  private names = 0

  constructor(private readonly ensemble: Ensemble) {
    this.installed = new Set(ensemble.members())
    this.inService = new Set(ensemble.members())
    for (const server of ensemble.servers) server.isMissing = !this.installed.has(server)
  }

  /** Returns a name that no host has had. */
  newName(): string {
    return `new${(this.names += 1)}.${this.ensemble.domain}`
  }

  lose(voters: readonly ServerId[]): void {
    this.lost = this.ensemble.voters().filter(({ id }) => voters.includes(id))
    for (const server of this.lost) {
      server.noteDamage()
      discard(server)
    }
  }

  /** Installs a new server after a delay, unless a colleague does so, or has removed it by then. */
  planInstallation({ host, id }: Member, workstation: Workstation, afterMs: number): void {
    const { ensemble } = this
    for (const server of ensemble.select([id]).filter((each) => !this.installed.has(each))) {
      this.installed.add(server)
      ensemble.loop.schedule(ensemble.loop.main, afterMs, () => {
        if (ensemble.members().includes(server)) void this.install(server, host, workstation)
      })
    }
  }

  /** Gives the new machine its name and its folder. A previous host with that name is then gone for good. */
  private async install(server: Server, host: string, workstation: Workstation): Promise<void> {
    const { log, servers } = this.ensemble
    log.note('essential', `the operator installs and starts server ${server.id} as ${host}`)
    for (const namesake of servers.filter(({ machine }) => machine.node.name === host)) {
      log.reach('a new host takes the name of a dead one')
      discard(namesake)
      namesake.machine.node.name = ''
    }
    server.machine.node.name = host
    this.inService.add(server)
    await workstation.install(server)
    boot(server)
  }

  /** Discards every machine but those of these members. A member with a new id gets an empty machine. Starts none. */
  keepOnly(members: readonly Member[]): void {
    for (const server of this.ensemble.servers) {
      const { node } = server.machine
      const host = members.find(({ id }) => id === server.id)?.host
      if (host === undefined) discard(server)
      else server.isMissing = false
      node.name = host ?? (members.some((each) => each.host === node.name) ? '' : node.name)
    }
  }

  /** Reinstalls each member that has missed a change, if it knows none of the voters. */
  async repairMissed(missed: readonly Member[], workstation: Workstation): Promise<void> {
    const { log, membership } = this.ensemble
    for (const server of this.ensemble.members().filter((each) => missed.some(({ id }) => id === each.id))) {
      log.reach('zab member names a member that has missed a change')
      if (linesOf(server)?.members.some(({ id }) => membership.voters.includes(id)) !== false) continue
      log.note('essential', `the operator reinstalls server ${server.id} from its folder`)
      server.stop('kill')
      server.noteDamage()
      await workstation.install(server)
      server.start()
    }
  }

  /** Ends the current tasks: discards the removed hosts unless `keepsOld`, and lets the other lost ones boot. */
  retire(keepsOld: boolean): void {
    const members = this.ensemble.members()
    for (const server of this.inService) {
      if (!members.includes(server)) this.inService.delete(server)
      if (!members.includes(server) && !keepsOld) discard(server)
      else if (this.lost.includes(server) && server.machine.node.name !== '') boot(server)
    }
    this.lost = []
  }
}

const discard = (server: Server): void => {
  server.stop('powerCut')
  server.isMissing = true
}

const boot = (server: Server): void => {
  server.isMissing = false
  server.start()
}
