/** The warnings that a server has already given, so that it does not repeat them. */
import { type Outcome, outcome, type View } from '../part.js'
import { safeSessionTimeoutMs } from '../sessions/lease.js'

export interface Warnings {
  /** The shortest session timeout that this server has warned about, or Infinity. */
  readonly unsafeTimeoutMs: number
  /** The reason why this learner last refused a leader, shown to the operator until the server serves again. */
  readonly leaderRefusal: string | undefined
}

export const initial: Warnings = { unsafeTimeoutMs: Infinity, leaderRefusal: undefined }

/** Warns about a session timeout that is too short for SESS-7, unless the server has warned about a shorter one. */
export const warnIfUnsafe = ({ config, server }: View, warnings: Warnings, timeoutMs: number): Outcome<Warnings> => {
  const safeMs = safeSessionTimeoutMs(config.core.timing)
  const isAlone = server.peer.configuration.committed.members.length === 1
  if (timeoutMs >= Math.min(safeMs, warnings.unsafeTimeoutMs) || isAlone) return outcome(warnings)
  const text =
    `granting a session timeout of ${timeoutMs} ms. Below ${safeMs} ms, a network fault can give one lock to two ` +
    `clients. Remedy: set minSessionTimeout=${safeMs}, or lower syncLimit or tickTime. See docs/operate.md#timeouts`
  return outcome({ ...warnings, unsafeTimeoutMs: timeoutMs }, [{ kind: 'Log', line: ['warn', text, 'session.unsafe'] }])
}

/** Records why this learner has refused a leader. */
export const recordRefusal = (warnings: Warnings, reason: string | undefined): Warnings => ({
  ...warnings,
  leaderRefusal: reason,
})

/** Forgets the last refusal, because the server has begun to serve. */
export const forgetRefusal = (warnings: Warnings): Warnings => ({ ...warnings, leaderRefusal: undefined })
