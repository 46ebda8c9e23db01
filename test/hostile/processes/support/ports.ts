/** Reads a test server's quorum and election addresses from its zoo.cfg. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Address } from '../../../../src/addresses/host-port.js'
import type { ServerProcess } from '../../../support/server-process.js'

export interface Ports {
  readonly quorum: Address
  readonly election: Address
}

export const portsOf = ({ id, directory }: ServerProcess): Ports => {
  const line = new RegExp(`^server\\.${id}=([^:]+):(\\d+):(\\d+)`, 'm').exec(
    readFileSync(join(directory, 'zoo.cfg'), 'utf8'),
  )
  const [, host = '', quorum, election] = line ?? []
  return { quorum: { host, port: Number(quorum) }, election: { host, port: Number(election) } }
}
