/** What the applications of one burst share, and how each of them connects. */
import { type Acl, type Client, isError, type SessionOptions } from '../../../../src/client/api/index.js'
import { establish, transportOver } from '../../../../src/client/shell/transport.js'
import { limits } from '../../../../src/configuration/limits.js'
import { isBefore, ZERO } from '../../../../src/core/zxid.js'
import type { Network } from '../../../../src/host/host.js'
import { globalClock, type Clock } from '../../../../src/host/runtime/clock.js'
import { OPEN, permission } from '../../../../src/service/acl.js'
import { makeRandom, pick, type Random, shuffle } from '../../../world/random.js'
import type { Ensemble } from '../../ensemble/ensemble.js'
import { PORTS } from '../../ensemble/installation.js'
import type { Recorder } from '../../ensemble/run-log.js'
import type { Server } from '../../ensemble/server.js'
import type { EventLoop } from '../../system/event-loop.js'
import { Aim } from './aim.js'
import { Tap } from './tap.js'
import { TreeHistory } from './tree-history.js'

export const USER = 'application'
const START_MS = 5000

export class Stage {
  readonly loop: EventLoop
  readonly log: Recorder
  /** The burst's own choices. They stay the same while shrinking removes earlier commands. */
  readonly random: Random
  readonly aim: Aim
  readonly history: TreeHistory
  /** The ACL of every new node. If it admits only `USER`, a client fails unless it logs in on each connection. */
  readonly acl: readonly Acl[]
  /** An outage takes a session timeout, so a burst has only one. */
  private hasHadOutage = false
  private rival: { readonly tap: Tap; readonly client: Promise<Client> } | undefined

  constructor(
    readonly ensemble: Ensemble,
    readonly network: Network,
  ) {
    this.loop = ensemble.loop
    this.log = ensemble.log
    this.random = makeRandom(~ensemble.schedule.seed)
    this.aim = new Aim(this.random)
    this.history = new TreeHistory(pick(this.random, ['', '/app']))
    this.acl = pick(this.random, [OPEN, [{ permissions: permission.ALL, id: { scheme: 'auth', id: '' } }]])
  }

  get isProtected(): boolean {
    return this.acl !== OPEN
  }

  get isFaulty(): boolean {
    return this.ensemble.schedule.losesResponses === true
  }

  /** Starts the servers of a trial, and waits until they serve. */
  async startServers(): Promise<void> {
    const { servers } = this.ensemble
    for (const server of servers) server.start()
    if (!(await this.loop.waitFor(() => servers.every(({ isServing }) => isServing), START_MS)))
      this.log.report('NO-RECOVERY', 'the server of a trial does not serve')
  }

  /** Waits until every member has applied the transactions so far. */
  async catchUp(): Promise<void> {
    const { zxid } = this.history
    const hasApplied = ({ state }: Server): boolean => !isBefore(state?.database.lastProcessed ?? ZERO, zxid)
    await this.loop.waitFor(() => this.ensemble.members().every(hasApplied), Infinity)
  }

  /** Returns true with the chance 1/`count`. */
  oneIn(count: number): boolean {
    return this.random.below(count) === 0
  }

  /** Waits for a time that ends within a rival's request, or after several. */
  pause(): Promise<void> {
    return this.loop.sleep(pick(this.random, [0.1, 2, 10, 50]))
  }

  /** Acts through a client that no fault strikes, so that the action falls into a gap of a recipe. It may fail. */
  async interfere(action: (rival: Client) => Promise<unknown>): Promise<void> {
    if (this.rival === undefined) {
      const machine = new ClientMachine(this, new Aim(this.random))
      this.rival = { tap: machine.tap, client: machine.connect({}) }
    }
    this.rival.tap.unpromptedRequests = 0
    await this.rival.client.then(action).catch((error: unknown) => {
      if (!isError(error)) throw error
    })
  }

  /** Returns true if the caller may cause the outage of this burst now. */
  takeOutage(): boolean {
    if (this.hasHadOutage || !this.aim.isOn) return false
    this.hasHadOutage = true
    return true
  }
}

/** The machine of one client. It knows which timers that client has set. */
export class ClientMachine {
  readonly tap: Tap
  /** The timers that have neither fired nor been cleared. */
  readonly timers = new Map<NodeJS.Timeout | undefined, { readonly afterMs: number; readonly fire: () => void }>()
  /** The client's functions that learn of a sleep of the machine. */
  readonly wakeListeners = new Set<(missedMs: number) => void>()

  constructor(
    private readonly stage: Stage,
    aim = stage.aim,
  ) {
    const { log, loop, network, random } = stage
    this.tap = new Tap({ aim, log, loop, network, random })
  }

  /** Does what `connect` does on Node. */
  connect(given: SessionOptions & { readonly signal?: AbortSignal }): Promise<Client> {
    const { ensemble, history, isProtected, loop, network, random } = this.stage
    const key = pick<'ip' | 'name'>(random, ['ip', 'name'])
    const members = shuffle(random, ensemble.members())
    const servers = members.map(({ machine }) => ({ host: machine.node[key], port: PORTS.client }))
    const credentials = isProtected ? [{ scheme: 'digest', auth: `${USER}:password` }] : []
    const options = { sessionTimeoutMs: pick(random, [3000, 5000]), credentials, ...given }
    const host = {
      clock: this.clock,
      limits: { ...limits, ...ensemble.schedule.limits },
      network: { ...network, dial: this.tap.dial },
      randomBytes: (count: number) => Uint8Array.from({ length: count }, () => random.below(256)),
      reportError: loop.main.onUncaught,
    }
    return establish(transportOver(host, servers, options), history.chroot, options)
  }

  private readonly clock: Clock = {
    ...globalClock,
    setTimeout: (run, afterMs) => {
      const fire = (): void => {
        this.clock.clearTimeout(timer)
        run()
      }
      const timer = globalClock.setTimeout(fire, afterMs)
      this.timers.set(timer, { afterMs, fire })
      return timer
    },
    watchSleep: (onWake) => {
      this.wakeListeners.add(onWake)
      return () => void this.wakeListeners.delete(onWake)
    },
    clearTimeout: (timer) => {
      this.timers.delete(timer)
      globalClock.clearTimeout(timer)
    },
  }
}
