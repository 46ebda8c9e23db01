/** A loopback ensemble that includes the server under test. Relays record and check all traffic between servers. */
import { join } from 'node:path'
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerSpec } from '../../../src/operator/folders/server-specs.js'
import { loopbackSpecs, PORTS_PER_SERVER } from '../../../src/launcher/plan.js'
import { ensembleOf } from '../../../src/operator/folders/server-specs.js'
import type { EventDetail } from '../../protocol/event.js'
import type { Verdict } from '../../verdict.js'
import { openRelays, relayedConfiguration } from './routing.js'
import { Recorder } from './recorder.js'
import type { Relay } from './relay.js'
import { inShell, Member } from './member.js'

/** Short timeouts allow many elections per minute. A small snapCount forces snapshots and log rollovers. */
const SETTINGS = { tickTime: 200, initLimit: 15, syncLimit: 5, snapCount: 400 }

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
  readonly recorder: Recorder
  readonly close: () => Promise<void>
}

export const IDS: readonly [ServerId, ...ServerId[]] = [1, 2, 3]

/** Each member needs two more ports for its relays. */
export const PORTS = (PORTS_PER_SERVER + 2) * IDS.length

/** Writes the configurations and opens the relays, without starting any server. Rejects if a port is unavailable. */
export const makeRelayedEnsemble = async (options: EnsembleOptions): Promise<RelayedEnsemble> => {
  const { directory, ports, subject } = options
  const specs = loopbackSpecs(IDS.length, ports, () => true)
  const configuration = ensembleOf(specs)
  // The relays use the ports that follow those of the members.
  const firstRelayPort = ports[PORTS_PER_SERVER * IDS.length] ?? 0
  const memberOf = (spec: ServerSpec): Member =>
    new Member({
      spec,
      directory: join(directory, `server.${spec.id}`),
      configuration: relayedConfiguration(configuration, spec.id, firstRelayPort),
      settings: SETTINGS,
      command: spec.id === subject ? (zooCfg) => inShell(options.subjectCommand(zooCfg)) : options.ownCommand,
      onExit: (how) => options.onExit(spec.id, how),
    })
  const members = new Map(specs.map((spec) => [spec.id, memberOf(spec)]))
  const recorder = new Recorder({ ...options, configuration })
  const relays = await openRelays(configuration, firstRelayPort, recorder.open)
  return {
    members,
    relaysOf: (id) => relays.get(id) ?? [],
    recorder,
    close: async () => {
      await Promise.all([...members.values()].map((member) => member.kill()))
      for (const each of relays.values()) for (const relay of each) relay.close()
    },
  }
}
