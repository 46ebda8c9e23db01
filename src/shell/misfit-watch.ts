/** Warns about *misfits*: replicated data that exceeds this server's limits. It caches the costly search. */
import type { Misfit } from '../admin/misfits.js'
import type { Log } from '../host/runtime/log.js'

/** Returns the misfits. It looks for them again if the last result is at least `maxAgeMs` old. */
export type MisfitWatch = (maxAgeMs: number) => readonly Misfit[]

/** Returns a watch that logs each resource once when it stops fitting. */
export const makeMisfitWatch = (find: () => readonly Misfit[], log: Pick<Log, 'warn'>): MisfitWatch => {
  let misfits: readonly Misfit[] = []
  let foundAtMs = -Infinity
  return (maxAgeMs) => {
    if (performance.now() - foundAtMs < maxAgeMs) return misfits
    const known = misfits.map(({ resource }) => resource)
    misfits = find()
    foundAtMs = performance.now()
    for (const { resource, text } of misfits) if (!known.includes(resource)) log.warn(text, 'data.misfit')
    return misfits
  }
}
