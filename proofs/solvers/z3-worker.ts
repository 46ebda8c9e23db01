/** A worker process that runs checks sequentially with Z3 from npm. It exits when its parent disconnects. */
import type { SolverResponse, Check } from './engine.js'
import { loadZ3 } from './z3.js'
import { toError } from 'fp-ts/lib/Either.js'

export type FromWorker =
  | { readonly kind: 'ready'; readonly version: string }
  | { readonly kind: 'missing'; readonly reason: string }
  | { readonly kind: 'answer'; readonly answer: SolverResponse }
  | { readonly kind: 'failed'; readonly reason: string }

const send = (message: FromWorker): void => {
  process.send?.(message)
}

process.once('disconnect', () => process.exit())
// The terminal sends Ctrl-C to both processes. The parent handles it.
process.on('SIGINT', () => undefined)

try {
  const z3 = await loadZ3()
  process.on('message', (message) => {
    // Only the parent writes to this channel, and it sends one check at a time.
    z3.check(message as Check).then(
      (answer) => send({ kind: 'answer', answer }),
      (error: unknown) => send({ kind: 'failed', reason: toError(error).message }),
    )
  })
  send({ kind: 'ready', version: z3.version })
} catch (error) {
  send({ kind: 'missing', reason: toError(error).message })
}
