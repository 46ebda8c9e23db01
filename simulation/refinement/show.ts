/** Formats messages for counterexamples and reports. */
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import type { QuorumMessage } from '../../src/core/message.js'
import { votersOf } from '../../src/core/quorum.js'
import * as Zxids from '../../src/core/zxid.js'

/** Formats a quorum message with its epoch or zxid, such as `ACK 1:3`. */
export const showMessage = (message: QuorumMessage<unknown>): string => {
  switch (message.type) {
    case 'FOLLOWERINFO':
      return `${message.role === 'observer' ? 'OBSERVERINFO' : message.type} (accepted epoch ${message.acceptedEpoch})`
    case 'ACKEPOCH':
      return `ACKEPOCH (current epoch ${message.currentEpoch}, last zxid ${Zxids.show(message.lastZxid)})`
    case 'LEADERINFO':
    case 'NEWLEADER':
      return `${message.type} ${message.epoch}`
    case 'PROPOSAL':
    case 'INFORM':
    case 'INFORMANDACTIVATE':
      return `${message.type} ${Zxids.show(message.entry.zxid)}${withConfiguration(message.entry.configuration)}`
    case 'UPTODATE':
      return message.type
    case 'DIFF':
    case 'TRUNC':
    case 'SNAP':
    case 'COMMIT':
    case 'COMMITANDACTIVATE':
    case 'ACK':
    case 'PING':
      return `${message.type} ${Zxids.show(message.zxid)}`
  }
}

const withConfiguration = (configuration: Configuration | undefined): string =>
  configuration === undefined ? '' : ` with configuration ${showConfiguration(configuration)}`

/** Returns a text such as `1:2 (voters 1 and 3)`. */
const showConfiguration = ({ version, quorums }: Configuration): string => {
  const voters = votersOf(quorums)
  return `${Zxids.show(version)} (${voters.length === 1 ? 'voter' : 'voters'} ${showServers(voters)})`
}

/** Returns a text such as `1, 2 and 3`. */
const showServers = (servers: readonly ServerId[]): string =>
  servers.length <= 1 ? servers.join() : `${servers.slice(0, -1).join(', ')} and ${servers.at(-1) ?? ''}`
