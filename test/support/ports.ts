/** Reserves ports for test servers, so that concurrent tests never get the same port. */
import { reservePorts } from '../../src/launcher/node/ports.js'

let reserved: readonly number[] = []

/** Reserves up to 49 consecutive ports. */
export const freePorts = async (count: number): Promise<readonly number[]> => {
  if (reserved.length < count) reserved = (await reservePorts()) ?? []
  if (reserved.length < count) throw new Error(`cannot reserve ${count} consecutive ports`)
  const ports = reserved.slice(0, count)
  reserved = reserved.slice(count)
  return ports
}

export const freePort = async (): Promise<number> => {
  const [port = 0] = await freePorts(1)
  return port
}

/**
 * Reserves 49 consecutive ports and returns the first. This suits programs that take a base port and derive the others.
 */
export const freeRange = async (): Promise<number> => {
  const [port = 0] = await freePorts(49)
  return port
}
