/**
 * A 32-bit FNV-1a hash of a run, used to verify that a replay is identical. It includes the names of event kinds,
 * effect kinds and packet types, so renaming one changes the fingerprint.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ServerEvent } from '../../../src/server/event.js'

const FNV_OFFSET_BASIS = 0x811c9dc5
const FNV_PRIME = 0x01000193

/** An incremental hash of server steps. */
export class Fingerprint {
  private hash = FNV_OFFSET_BASIS
  private readonly stringHashes = new Map<string, number>()

  readonly value = (): number => this.hash >>> 0

  add(nowMs: number, server: ServerId, event: ServerEvent, effects: readonly ServerEffect[]): void {
    this.mix(nowMs)
    this.mix(server)
    this.mixString(event.kind)
    if (event.kind === 'Received') this.mixString(event.packet.type)
    for (const effect of effects) this.mixEffect(effect)
  }

  /** Mixes an effect's kind and identifying fields into the hash. */
  private mixEffect(effect: ServerEffect): void {
    this.mixString(effect.kind)
    if (effect.kind === 'Send') {
      this.mixString(effect.packet.type)
      this.mix(effect.to)
    } else if (effect.kind === 'Persist') this.mix(effect.token)
    else if (effect.kind === 'ClientSend' && effect.message.kind === 'Reply') {
      this.mix(effect.message.xid)
      this.mix(effect.message.zxid.counter)
    }
  }

  /** Mixes in a 32-bit value as two 16-bit halves. */
  private mix(word: number): void {
    const withLowHalf = Math.imul(this.hash ^ (word & 0xffff), FNV_PRIME)
    this.hash = Math.imul(withLowHalf ^ (word >>> 16), FNV_PRIME)
  }

  /** Mixes in a string. There are few distinct strings, so their hashes are cached. */
  private mixString(text: string): void {
    this.mix(this.stringHashes.getOrInsertComputed(text, hashOf))
  }
}

/** Returns a 32-bit polynomial hash of the text. */
export const hashOf = (text: string): number => {
  let sum = 7
  for (let index = 0; index < text.length; index += 1) sum = (Math.imul(sum, 31) + text.charCodeAt(index)) | 0
  return sum
}
