/** The three ports of a server: who may come in, where it listens, and where it finds the others. */
import type { ServerId } from '../../core/configuration.js'
import type { ServerConfig } from '../../server/server.js'
import type { StartConfiguration } from '../configuration/start-configuration.js'
import { makeDoorkeeper } from '../network/admission.js'
import type { ClientPort, ClientPortOptions } from '../network/client-port.js'
import { makeClientPort } from '../network/client-port.js'
import type { ElectionLinks } from '../network/election-links.js'
import { makeElectionLinks } from '../network/election-links.js'
import { inTurn, memberAddresses } from '../network/member-addresses.js'
import type { QuorumPort } from '../network/quorum-port.js'
import { makeQuorumPort } from '../network/quorum-port.js'
import { LARGEST_MAX_BUFFER_BYTES, limits } from '../runtime/limits.js'
import type { Log } from '../runtime/log.js'
import type { LoopTurn } from '../runtime/loop-turn.js'
import type { StatisticsRecorder } from '../runtime/statistics.js'
import { descriptorShares, maxFileDescriptors } from './descriptors.js'
import type { ServerEngine } from './engine.js'
import type { Transports } from './transports.js'

export interface ServerPorts {
  readonly quorum: QuorumPort
  readonly election: ElectionLinks
  readonly clients: ClientPort
}

/** What they stand in. */
export interface PortsHost {
  readonly configuration: StartConfiguration
  readonly config: ServerConfig
  readonly engine: ServerEngine
  readonly turn: LoopTurn
  readonly log: Log
  readonly statistics: StatisticsRecorder
  readonly transports: Transports
  /** The payload of a notification has come. */
  readonly notified: (from: ServerId, payload: Uint8Array) => void
  readonly answerWord: ClientPortOptions['answerWord']
  readonly isServing: ClientPortOptions['isServing']
}

export const makePorts = (host: PortsHost): ServerPorts => {
  const { configuration, config, engine, turn, log, statistics, transports } = host
  const { self, ensemble } = configuration
  const shared = { self, dispatch: engine.dispatch, turn, log, statistics }
  const member = ensemble.members.find(({ id }) => id === self)
  const ownHost = ownHostOf(configuration)
  // Whom zoo.cfg lists and the ensemble does not: it has left, or we have not joined yet and ask them all.
  const addresses = memberAddresses(() => {
    const { committed, lastSeen } = engine.server().peer.configuration
    return [committed, lastSeen, ensemble]
  })
  const isChangeable = config.core.reconfiguration === 'Enabled'
  const doorkeeper = makeDoorkeeper({
    addressesOf: addresses('quorumPort'),
    strangers: isChangeable,
    fromAnywhere: configuration.membersFromAnywhere,
    proveTheirHost: configuration.membersProveTheirHost,
    log,
    nowMs: () => performance.now(),
  })
  doorkeeper.expect(ensemble.members.map(({ id }) => id))
  const firstPacketTimeoutMs = limits.firstPacketTicks * configuration.tickTimeMs
  return {
    quorum: makeQuorumPort({
      ...shared,
      transport: transports.servers,
      doorkeeper,
      address: { host: ownHost, port: member?.quorumPort ?? 0 },
      addressOf: inTurn(addresses('quorumPort')),
      firstPacketTimeoutMs,
      aliveMs: configuration.tickTimeMs,
      configurationText: config.configurationText,
    }),
    election: makeElectionLinks({
      ...shared,
      transport: transports.servers,
      doorkeeper,
      address: { host: member?.host ?? ownHost, port: member?.electionPort ?? 0 },
      listenHost: ownHost,
      addressOf: inTurn(addresses('electionPort')),
      advertisedAddresses: isChangeable ? limits.advertisedAddresses : 0,
      handshakeTimeoutMs: firstPacketTimeoutMs,
      received: host.notified,
    }),
    clients: makeClientPort({
      ...shared,
      maxFrameBytes: Math.min(configuration.maxBufferBytes, LARGEST_MAX_BUFFER_BYTES),
      maxConnectionsPerHost: configuration.maxClientCnxns,
      maxConnections: descriptorShares(maxFileDescriptors(), configuration.maxCnxns).clients,
      answerWord: host.answerWord,
      isServing: host.isServing,
    }),
  }
}

/**
 * Where this server itself listens is said by zoo.cfg, and stays so until it is started again. Several addresses of one
 * server have one port here: on all of them is on every address of the machine.
 */
const ownHostOf = ({ ensemble, quorumListenOnAllIPs, self }: StartConfiguration): string => {
  const member = ensemble.members.find(({ id }) => id === self)
  return quorumListenOnAllIPs || member?.otherAddresses !== undefined ? '0.0.0.0' : (member?.host ?? '127.0.0.1')
}
