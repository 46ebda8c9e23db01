/** Tests that concurrent callers, in one process or in several, get separate free ports. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { describe, expect, it, onTestFinished } from 'vitest'
import { choosePorts, reservePorts, reserveRange } from '../../../src/launcher/node/ports.js'
import { build, ROOT } from '../../support/server-process.js'

/** The number of ports that `reservePorts` returns. */
const RESERVED = 49

const isFreeBut =
  (...used: readonly number[]) =>
  (port: number): Promise<boolean> =>
    Promise.resolve(!used.includes(port))

/** Reserves ports that no other test uses. */
const reserved = async (): Promise<readonly number[]> => (await reservePorts()) ?? []

/** Reserves ports in another process, which holds them until the test ends. All such processes report the same pid. */
const reserveInChild = async (): Promise<readonly string[]> => {
  const program = `
    import { reservePorts } from './dist/src/launcher/node/ports.js'
    Object.defineProperty(process, 'pid', { value: ${process.pid} })
    console.log(String(await reservePorts()))
    process.stdin.resume()`
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { cwd: ROOT })
  onTestFinished(() => void child.kill())
  for await (const line of createInterface(child.stdout)) return line.split(',')
  return []
}

describe('port selection', () => {
  it('skips ports that are in use or already assigned', async () => {
    expect(await choosePorts(2181, 3, new Set(), isFreeBut())).toEqual([2181, 2182, 2183])
    expect(await choosePorts(2181, 3, new Set([2181]), isFreeBut(2183))).toEqual([2182, 2184, 2185])
  })

  it('stops at port 65535', async () => {
    expect(await choosePorts(65_534, 2, new Set(), isFreeBut())).toEqual([65_534, 65_535])
    expect(await choosePorts(65_534, 3, new Set(), isFreeBut())).toBeUndefined()
  })

  it('never reserves a port twice, even before it is bound', async () => {
    const ranges = await Promise.all(Array.from({ length: 8 }, reservePorts))
    const ports = ranges.flatMap((range) => range ?? [])
    expect(ports).toHaveLength(ranges.length * RESERVED)
    expect(new Set(ports).size).toBe(ports.length)
  })

  it('gives separate ports to processes that start their search at the same range', async () => {
    build()
    const ranges = await Promise.all(Array.from({ length: 4 }, reserveInChild))
    expect(new Set(ranges.flat()).size).toBe(ranges.length * RESERVED)
  })
})

describe('port range reservation', () => {
  const WIDTH = 12
  /** The port after each range is its lock. */
  const STRIDE = WIDTH + 1

  it('gives concurrent callers separate ranges and reuses a released range', async () => {
    const [first = 0] = await reserved()
    const reserve = () => reserveRange(first, 3, WIDTH)
    const ranges = await Promise.all([reserve(), reserve(), reserve()])
    expect(ranges.map((range) => range?.ports[0]).toSorted()).toEqual([first, first + STRIDE, first + 2 * STRIDE])
    for (const range of ranges) range?.release()
    const again = await reserve()
    expect(again?.ports).toEqual([first, first + 1, first + 2])
    again?.release()
  })

  it('skips a range with a busy client port, and fails beyond port 65535', async () => {
    const [first = 0] = await reserved()
    const blocker = createServer().listen(first + 1, '127.0.0.1')
    await once(blocker, 'listening')
    const range = await reserveRange(first, 3, WIDTH)
    expect(range?.ports[0]).toBe(first + STRIDE)
    range?.release()
    blocker.close()
    expect(await reserveRange(65_530, 3, WIDTH)).toBeUndefined()
  })
})
