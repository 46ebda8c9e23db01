/** Sessions that send only pings. */
import { setTimeout as sleep } from 'node:timers/promises'
import { timed } from './drive.js'
import type { LoadOutcome, Turn } from './job.js'
import type { Session } from './session.js'

/** A client sends a ping after a third of its session timeout, so every 4 s. */
export const IDLE_TIMEOUT_MS = 12_000

/** Delays the start of a session. Real clients do not send their pings at the same moment. */
export const awaitShareOfPingPeriod = (share: number): Promise<void> => sleep((share * IDLE_TIMEOUT_MS) / 3)

/** Returns a function that waits for one turn, and counts the sessions. It rejects if one has lost its connection. */
export const prepareIdle = (sessions: readonly Session[]): ((turn: Turn) => Promise<LoadOutcome>) => {
  const loss = new Promise<string>((resolve) => {
    for (const session of sessions) session.onClose = resolve
  })
  return ({ seconds }) =>
    timed(async () => {
      const reason = await Promise.race([loss, sleep(seconds * 1000, undefined, { ref: false })])
      if (reason !== undefined) throw new Error(`an idle session has lost its connection: ${reason}`)
      return sessions.length
    })
}
