/** Ports for servers that tests start: nobody else gets them, though many tests run at the same time. */
import { reservePorts } from '../../cli/start/ports.js'

let row: readonly number[] = []

/** In a row, at most 49 of them. */
export const freePorts = async (count: number): Promise<readonly number[]> => {
  if (row.length < count) row = (await reservePorts()) ?? []
  if (row.length < count) throw new Error(`no ${count} free ports in a row`)
  const ports = row.slice(0, count)
  row = row.slice(count)
  return ports
}

export const freePort = async (): Promise<number> => {
  const [port = 0] = await freePorts(1)
  return port
}

/** Reserves 49 consecutive ports and returns the first, for programs that choose their own ports upwards from it. */
export const freeRange = async (): Promise<number> => {
  const [port = 0] = await freePorts(49)
  return port
}
