/** The inputs of an operation besides its request and the tree. */
import type { Zxid } from '../../src/core/zxid.js'
import type { SessionId } from '../../src/service/session.js'
import type { Identities } from './access.js'

/** The server settings that affect results. */
export interface Settings {
  /** Enables TTL nodes. */
  readonly hasExtendedTypes: boolean
  /** Enables the ACL scheme `sasl`. */
  readonly hasSasl: boolean
  /** Enables the ACL scheme `x509`. */
  readonly hasX509: boolean
  /** Enforces hard quota limits. */
  readonly enforcesQuotas: boolean
  /** The maximum total size of one session's ephemeral paths, including a 4-byte length prefix per path. */
  readonly ephemeralLimitBytes: number
  /** The maximum size of a multiRead's result: its data, and 20 bytes per child name. Apache ZooKeeper has none. */
  readonly multiReadBytes: number
}

/** The session, identities and zxid with which an operation executes. */
export interface Context extends Settings {
  readonly session: SessionId
  readonly ids: Identities
  readonly zxid: Zxid
}
