/** The network over which a command reaches an ensemble. */
import { randomBytes } from 'node:crypto'
import type { SurveyHost } from '../../../src/operator/survey/access.js'
import { clientNetwork } from '../../../src/transport/node/network.js'
import { dialOf, type TlsFlags } from './credentials.js'

/** Returns the network of this machine, which dials with TLS if the flags say so. */
export const networkOf = (flags: TlsFlags): SurveyHost => ({ ...clientNetwork(dialOf(flags)), randomBytes })
