/** Generates a continuous write load and records which writes were acknowledged. */
import { onTestFinished } from 'vitest'
import type { Client } from './client.js'
import { nameOf } from './client.js'
import { untilTrue } from './wait.js'

export interface Writer {
  /** Paths whose creation was acknowledged. */
  readonly acknowledged: () => readonly string[]
  /** Returns the number of writes with an unknown outcome. */
  readonly unknown: () => number
  /** Waits until a write that starts after this call is acknowledged. */
  readonly waitForProgress: () => Promise<void>
  /** Stops writing and waits for the writes in flight. */
  readonly stop: () => Promise<void>
}

/**
 * Creates nodes under the parent path until stopped, or until the test ends. `pipelined` is the number of requests to
 * keep in flight. Each node has a number as its name and the same number as its data.
 */
export const startWriting = (client: Client, parent: string, pipelined: number): Writer => {
  const acknowledged: string[] = []
  let unknown = 0
  let next = 0
  let stopped = false
  // A closed client rejects every write at once, so a loop that outlived a failed test would never yield.
  onTestFinished(() => void (stopped = true))
  const loop = async (): Promise<void> => {
    while (!stopped) {
      const name = String(next++)
      const path = `${parent}/${name}`
      try {
        await client.create(path, name)
        acknowledged.push(path)
      } catch (error) {
        // After a connection loss, the write may or may not have been applied. The library reconnects automatically.
        if (nameOf(error) !== 'CONNECTION_LOSS') throw error
        unknown += 1
      }
    }
  }
  const loops = Promise.all(Array.from({ length: pipelined }, loop))
  // `stop` reports any failure.
  loops.catch(() => undefined)
  return {
    acknowledged: () => acknowledged,
    unknown: () => unknown,
    waitForProgress: () => {
      const before = acknowledged.length
      return untilTrue('the writes continue', () => acknowledged.length > before + pipelined)
    },
    stop: async () => {
      stopped = true
      await loops
    },
  }
}
