/**
 * Replaces serve.js in the build (bootstrap.mjs). Loads the server bundle with V8's code cache, which saves about a
 * third of the CPU time at startup.
 */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import type * as Serve from './serve.js'

const BUNDLE = fileURLToPath(new URL('serve.bundle.cjs', import.meta.url))
/** The cache file: a SHA-256 digest followed by V8's code cache (.ci/compiled-code.mjs). */
const CODE = fileURLToPath(new URL('serve.bundle.code', import.meta.url))
const DIGEST_BYTES = 32

const text = readFileSync(BUNDLE)

const digestOf = (code: Buffer): Buffer => createHash('sha256').update(text).update(code).digest()

/**
 * Returns the code cache if its digest matches. V8 itself rejects a cache that was created by another V8 version or
 * with other flags. However, V8 detects neither a corrupt cache nor a source change that keeps the length the same.
 */
const readCodeCache = (): Buffer | undefined => {
  try {
    const cache = readFileSync(CODE)
    const code = cache.subarray(DIGEST_BYTES)
    return digestOf(code).equals(cache.subarray(0, DIGEST_BYTES)) ? code : undefined
  } catch {
    // The build did not create a cache.
    return undefined
  }
}

// The bundle is ASCII, so Latin-1 avoids decoding and uses one byte per character.
const script = new Script(text.toString('latin1'), { filename: BUNDLE, cachedData: readCodeCache() })

const exported: Partial<typeof Serve> = {}
const bundle: unknown = script.runInThisContext()
if (typeof bundle !== 'function') throw new Error(`${BUNDLE} is not a valid server bundle. Rebuild the project`)
Reflect.apply(bundle, undefined, [createRequire(import.meta.url), exported])

export const { serve } = exported

/** True if V8 rejected the code cache, or undefined if no valid cache file was found. */
export const isCodeRejected = script.cachedDataRejected

/** Returns the content of a cache file with all code that V8 has compiled so far. */
export const compiledCode = (): Buffer => {
  const code = script.createCachedData()
  return Buffer.concat([digestOf(code), code])
}
