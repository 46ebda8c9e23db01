/** State enumeration for tests that inspect a small model. */
import type { Model } from '../../../simulation/exploration/model.js'

/** Calls `inspect` once for each reachable state. */
export const visitAll = (model: Model, inspect: (state: Int32Array) => void): void => {
  const fingerprint = new Int32Array(2)
  const representative = new Int32Array(model.width)
  const seen = new Set<string>()
  const queue: Int32Array[] = []
  const visit = (next: Int32Array): void => {
    model.canonicalize(next, representative, fingerprint)
    const key = `${fingerprint.join()} ${model.budgetOf(representative)}`
    if (seen.has(key)) return
    seen.add(key)
    queue.push(representative.slice())
  }
  visit(model.initial)
  for (let state = queue.pop(); state !== undefined; state = queue.pop()) {
    inspect(state)
    model.successors(state, visit)
  }
}
