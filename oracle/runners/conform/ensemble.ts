/** A loopback ensemble that includes the server under test. Relays record and check all traffic between servers. */
import { join } from 'node:path'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Address } from '../../../src/shell/network/address.js'
import type { EventDetail } from '../../protocol/event.js'
import type { Verdict } from '../../verdict.js'
import { assignRelayPorts, openRelays } from './routing.js'
import { Recorder } from './recorder.js'
import type { Relay } from './relay.js'
import { clientPortOf, HOST, loopbackConfiguration, Member, PORTS_PER_MEMBER } from './member.js'

/** Short timeouts allow many elections per minute. A small snapCount forces snapshots and log rollovers. */
const SETTINGS = ['tickTime=200', 'initLimit=15', 'syncLimit=5', 'snapCount=400']

export interface EnsembleOptions {
  readonly directory: string
  /** Five ports per member. */
  readonly ports: readonly number[]
  readonly subject: ServerId
  readonly subjectCommand: (zooCfg: string) => string
  readonly ownCommand: (zooCfg: string) => readonly string[]
  readonly except: readonly string[]
  readonly onEvent: (event: EventDetail) => void
  readonly onViolation: (verdict: Verdict) => void
  readonly onExit: (server: ServerId, how: string) => void
}

export interface RelayedEnsemble {
  readonly members: ReadonlyMap<ServerId, Member>
  /** Returns the relays that forward connections to `server`. */
  readonly relaysOf: (server: ServerId) => readonly Relay[]
  readonly clientsOf: (server: ServerId) => Address
  readonly recorder: Recorder
  readonly close: () => Promise<void>
}

export const IDS: readonly [ServerId, ...ServerId[]] = [1, 2, 3]

/** Each member needs two more ports for its relays. */
export const PORTS = (PORTS_PER_MEMBER + 2) * IDS.length

/** Writes the configurations and opens the relays, without starting any server. Rejects if a port is unavailable. */
export const makeRelayedEnsemble = async (options: EnsembleOptions): Promise<RelayedEnsemble> => {
  const { directory, ports, subject } = options
  const configuration = loopbackConfiguration(ports, IDS)
  // The relays use the ports that follow those of the members.
  const relayPorts = assignRelayPorts(configuration, ports[PORTS_PER_MEMBER * IDS.length] ?? 0)
  const memberOf = (id: ServerId): Member =>
    new Member({
      id,
      directory: join(directory, `server.${id}`),
      ports,
      configuration,
      relayPorts,
      settings: SETTINGS,
      command: id === subject ? options.subjectCommand : options.ownCommand,
      onExit: (how) => options.onExit(id, how),
    })
  const members = new Map(IDS.map((id) => [id, memberOf(id)]))
  const recorder = new Recorder({ ...options, configuration })
  const relays = await openRelays(configuration, HOST, relayPorts, recorder.open)
  return {
    members,
    relaysOf: (id) => relays.get(id) ?? [],
    clientsOf: (id) => ({ host: HOST, port: clientPortOf(ports, id) }),
    recorder,
    close: async () => {
      await Promise.all([...members.values()].map((member) => member.kill()))
      for (const each of relays.values()) for (const relay of each) relay.close()
    },
  }
}
