/** Waits for conditions with a timeout. Tests use these helpers instead of sleeping. */
import { setTimeout as pause } from 'node:timers/promises'

/** A probe of a server takes about 5 ms of CPU time, so faster polling slows the servers down. */
export const POLL_MS = 100

/** A generous timeout for operations that take a few seconds on an idle machine. */
export const WAIT_TIMEOUT_MS = 60_000

/**
 * Resolves to the first defined result of `poll`. Rejects after `limitMs` with an error that includes `description`.
 * A poll that has begun may take `limitMs` too.
 */
export const until = async <A>(
  description: string,
  poll: () => A | undefined | Promise<A | undefined>,
  limitMs = WAIT_TIMEOUT_MS,
): Promise<A> => {
  const deadline = performance.now() + limitMs
  for (;;) {
    const found = await within(`a check that ${description}`, Promise.resolve(poll()), limitMs)
    if (found !== undefined) return found
    if (performance.now() > deadline) throw new Error(`timed out after ${limitMs} ms waiting until ${description}`)
    await pause(POLL_MS)
  }
}

/** Resolves once `holds` returns true. */
export const untilTrue = async (
  description: string,
  holds: () => boolean | Promise<boolean>,
  limitMs = WAIT_TIMEOUT_MS,
): Promise<void> => {
  await until(description, async () => ((await holds()) ? true : undefined), limitMs)
}

/** Adds a timeout to a promise. The timeout error includes `description`. */
export const within = <A>(description: string, promise: Promise<A>, limitMs = WAIT_TIMEOUT_MS): Promise<A> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => reject(new Error(`timed out after ${limitMs} ms waiting for ${description}`)),
      limitMs,
    )
    promise.then(resolve, reject).finally(() => clearTimeout(timer))
  })
