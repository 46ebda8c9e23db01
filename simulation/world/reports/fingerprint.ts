/**
 * A 32-bit FNV-1a hash of a run, used to verify that a replay is identical. It includes the names of event kinds,
 * effect kinds and packet types, so renaming one changes the fingerprint.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ServerEvent } from '../../../src/server/event.js'

export interface Fingerprint {
  readonly add: (nowMs: number, server: ServerId, event: ServerEvent, effects: readonly ServerEffect[]) => void
  readonly value: () => number
}

const FNV_OFFSET_BASIS = 0x811c9dc5
const FNV_PRIME = 0x01000193

/** Creates an incremental hash of server steps. */
export const makeFingerprint = (): Fingerprint => {
  const hash = new Fnv1a()
  return {
    add: (nowMs, server, event, effects) => {
      hash.mix(nowMs)
      hash.mix(server)
      hash.mixString(event.kind)
      if (event.kind === 'Received') hash.mixString(event.packet.type)
      for (const effect of effects) mixEffect(hash, effect)
    },
    value: () => hash.value >>> 0,
  }
}

/** Mixes an effect's kind and identifying fields into the hash. */
const mixEffect = (hash: Fnv1a, effect: ServerEffect): void => {
  hash.mixString(effect.kind)
  if (effect.kind === 'Send') {
    hash.mixString(effect.packet.type)
    hash.mix(effect.to)
  } else if (effect.kind === 'Persist') hash.mix(effect.token)
  else if (effect.kind === 'ClientSend' && effect.message.kind === 'Reply') {
    hash.mix(effect.message.xid)
    hash.mix(effect.message.zxid.counter)
  }
}

class Fnv1a {
  value = FNV_OFFSET_BASIS
  private readonly stringHashes = new Map<string, number>()

  /** Mixes in a 32-bit value as two 16-bit halves. */
  mix(word: number): void {
    const withLowHalf = Math.imul(this.value ^ (word & 0xffff), FNV_PRIME)
    this.value = Math.imul(withLowHalf ^ (word >>> 16), FNV_PRIME)
  }

  /** Mixes in a string. There are few distinct strings, so their hashes are cached. */
  mixString(text: string): void {
    const stringHash = this.stringHashes.get(text) ?? hashOf(text)
    this.stringHashes.set(text, stringHash)
    this.mix(stringHash)
  }
}

/** Returns a 32-bit polynomial hash of the text. */
export const hashOf = (text: string): number => {
  let sum = 7
  for (let index = 0; index < text.length; index += 1) sum = (Math.imul(sum, 31) + text.charCodeAt(index)) | 0
  return sum
}
