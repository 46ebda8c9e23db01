/** An operator's machine. It has the directory of `zab init`, and runs the production commands on it. */
import { dirname } from 'node:path'
import type { Host } from '../../../src/host/host.js'
import type { FolderHost } from '../../../src/operator/folders/host.js'
import type { ReconfigRequest } from '../../../src/service/request.js'
import { editingRequests } from '../clients/requests.js'
import { replaceData } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { installGenerated } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import type { Interruption, Moment } from '../schedule/schedule.js'
import { startCommand } from '../system/command.js'
import { loseUnsynced } from '../system/disk.js'
import { Machine } from '../system/machine.js'
import { seededCertificates } from './certificates.js'
import { type Directory, directoryOn, folderIn, OUT } from './folders.js'

const HARDWARE = { syncMs: 1, memoryBytes: 1 << 30 } as const

/** Marks a moment of the running command between `start` and `exit`. An interruption may follow. */
export type Reach = (moment: Moment) => void

export interface Listeners {
  readonly onMoment?: (moment: Moment) => void
  /** Called with each such request as it leaves the machine. */
  readonly onReconfig?: (request: ReconfigRequest, reach: Reach) => void
}

export class Workstation {
  readonly machine: Machine

  constructor(
    private readonly ensemble: Ensemble,
    name: string,
  ) {
    this.machine = new Machine(ensemble.network, name, HARDWARE)
  }

  /** The files that a command would read now. */
  get directory(): Directory {
    return directoryOn(this.machine.disk)
  }

  /** The files that no power cut can lose. */
  get durableDirectory(): Directory {
    return directoryOn(this.machine.disk.restart(loseUnsynced))
  }

  /** Replaces the directory, durably. */
  async receive(directory: Directory): Promise<void> {
    const { disk } = this.machine
    await disk.makeDirectory(dirname(OUT))
    for (const path of disk.paths()) await disk.remove(path)
    for (const [name, text] of directory) {
      await disk.makeDirectory(dirname(`${OUT}/${name}`))
      disk.put(`${OUT}/${name}`, new TextEncoder().encode(text))
    }
    disk.writeBack()
  }

  /**
   * Runs a command once. Resolves to undefined if it is interrupted before it prints its result.
   * @param pending the interruptions that have not happened yet. This function removes each one that it uses.
   */
  async run<A>(
    name: string,
    pending: Set<Interruption>,
    main: (host: Host & FolderHost, reach: Reach) => Promise<A>,
    { onMoment, onReconfig }: Listeners = {},
  ): Promise<A | undefined> {
    const { log, loop } = this.ensemble
    const interrupt = ({ after, isPowerCut }: Interruption): void => {
      log.reach(`a command is interrupted after ${after}`)
      log.note('essential', isPowerCut ? `${this.machine.node.name} loses its power` : `${name} is interrupted`)
      if (isPowerCut) this.machine.cutPower()
      else command.kill()
    }
    /** Returns the interruption that is due at the moment, if there is one. */
    const pass = (moment: Moment): readonly Interruption[] => {
      log.reach(`a command reaches ${moment}`)
      onMoment?.(moment)
      const due = [...pending].find(({ after }) => after === moment)
      return due !== undefined && pending.delete(due) ? [due] : []
    }
    const reach = (moment: Moment): void => {
      const process = loop.current
      for (const due of pass(moment))
        command.afterEffects(due.effects ?? 0, () => loop.schedule(process, due.ms ?? 0, () => interrupt(due)))
    }
    log.note('essential', `${this.machine.node.name} runs ${name}`)
    const command = startCommand(this.machine, async (host): Promise<A> => {
      reach('start')
      const dial = editingRequests(host.dial, (request) => {
        if (request.op === 'reconfig') onReconfig?.(request, reach)
        return request
      })
      const result = await main({ ...host, dial, certificates: seededCertificates(host) }, reach)
      // The delay lets an interruption hide the result.
      await loop.sleep(1)
      return result
    })
    const result = await command.ended
    if (result !== undefined) pass('exit').forEach(interrupt)
    return result
  }

  /** Erases a stopped server's data, and installs its folder, if it has one. */
  async install(server: Server): Promise<void> {
    const { zooCfg } = folderIn(this.directory, server.id)
    if (zooCfg === '') return
    await replaceData(server)
    await installGenerated(server.machine, zooCfg, this.ensemble.schedule)
  }
}
