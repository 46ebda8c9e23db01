/** Translates between placeholders and real addresses in the configuration of a one-member ensemble. */
import * as Zxids from '../../../src/core/zxid.js'
import type { Zxid } from '../../../src/core/zxid.js'
import type { ReconfigRequest } from '../../../src/service/request.js'
import { OWN } from './step.js'
import type { DifferentialStep } from './step.js'

const VERSION = /(?<=^version=)[0-9a-f]+/m
/** A configuration version that never exists. */
const UNKNOWN = Zxids.zxid(0x7777, 7)

export class ConfigurationNames {
  /** The version of the most recently read configuration. */
  private version: Zxid = Zxids.ZERO

  /** @param own The value of `server.1` in zoo.cfg. */
  constructor(private readonly own: string) {}

  request({
    joining,
    leaving,
    newMembers,
    from,
  }: Extract<DifferentialStep, { readonly kind: 'reconfigure' }>): ReconfigRequest {
    const named = (text: string | null): string | null => text?.replaceAll(OWN, this.own) ?? null
    const fromConfig = { any: Zxids.UNTRUSTED, last: this.version, unknown: UNKNOWN }[from]
    return { op: 'reconfig', joining: named(joining), leaving, newMembers: named(newMembers), fromConfig }
  }

  /** Returns the normalized configuration, or undefined if the data is not a configuration. */
  show(data: Uint8Array | null, showZxid: (zxid: Zxid) => string): string | undefined {
    const text = new TextDecoder().decode(data ?? undefined)
    const version = text.startsWith('server.') ? VERSION.exec(text)?.[0] : undefined
    if (version === undefined) return undefined
    const digits = version.padStart(16, '0')
    this.version = Zxids.zxid(parseInt(digits.slice(0, 8), 16), parseInt(digits.slice(8), 16))
    const [members = ''] = this.own.split(';')
    const named = text.replaceAll(this.own, OWN).replaceAll(members, `${OWN} for members`)
    return JSON.stringify(named.replace(VERSION, showZxid(this.version)))
  }
}
