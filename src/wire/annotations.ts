/**
 * *Annotations* are the values that this implementation adds to a configuration text, as comments before its first line:
 *
 *     #lease=12000+2000 32000+2000
 *     #floor.2=0x300000011
 *     server.1=one.example.org:2888:3888:participant
 *
 * They travel in notifications and in NEWLEADER, and the superblock stores some. Apache ZooKeeper ignores all of them.
 * A release ignores those that it does not know, and drops them when it writes the superblock. So any annotation may be
 * missing, and its reader must then be as safe as a release without it. A malformed annotation counts as missing.
 */
import type { ServerId } from '../core/configuration.js'
import type { Zxid } from '../core/zxid.js'
import * as Zxids from '../core/zxid.js'
import type { EpochTerms, Terms } from '../server/packet.js'
import { type Address, parseHostAndPort, showAddress } from '../addresses/host-port.js'
import { MAX_MEMBERS } from '../membership/configuration-text.js'
import { type Secret, secret } from '../service/secret.js'

/** The address on which a server's status page listens. The host may be a wildcard. */
export interface StatusAddress extends Address {
  readonly scheme: 'http' | 'https'
}

interface Values {
  /** In a notification: the sender's `ensembleId`, or '' if it has none (RECV-16.2). */
  readonly ensemble: string
  /** In a notification: the sender has reconfiguration on (RECFG-1). */
  readonly reconfigEnabled: true
  /** In a notification: the id in the sender's history, which may be '' (RECV-16.9). */
  readonly history: string
  /** In a notification: the transaction that has confirmed that id. */
  readonly confirmed: Zxid
  /** In a notification: the floor of its receiver, or zero. */
  readonly yourFloor: Zxid
  /** In a notification: the last commit that the sender's superblock records. */
  readonly recorded: Zxid
  /** In a notification: the sender's history ends before its floor. */
  readonly outdated: true
  /** In NEWLEADER: the leader's session secret (SESS-10.2). */
  readonly secret: Secret
  /** In NEWLEADER: the leader's status page, to which the pages of its learners link. */
  readonly status: StatusAddress
  /** In NEWLEADER and the superblock: the terms of the leases (SESS-7.10). */
  readonly lease: EpochTerms
  /** In the superblock: the floors of the other voters. */
  readonly floor: ReadonlyMap<ServerId, Zxid>
}

export type Annotations = { readonly [Name in keyof Values]?: Values[Name] | undefined }

/** The text of a value. It has one line per *suffix*, which is what follows the annotation's name. */
interface Form<A> {
  readonly show: (value: A) => readonly string[]
  readonly parse: (suffixes: readonly string[]) => A | undefined
}

/** The form `#name=value`. `pattern` describes the whole suffix, and `parse` receives its groups. */
const single = <A>(
  pattern: RegExp,
  show: (value: A) => string,
  parse: (groups: readonly string[]) => A | undefined,
): Form<A> => ({
  show: (value) => [`=${show(value)}`],
  parse: ([suffix = '']) => {
    const found = pattern.exec(suffix)
    return found === null ? undefined : parse(found.slice(1))
  },
})

const flag: Form<true> = { show: () => [''], parse: ([suffix]) => (suffix === '' ? true : undefined) }

const text = (pattern: RegExp): Form<string> => single(pattern, String, ([value]) => value)

const zxid = single(/^=(0x[\da-f]{1,16})$/, Zxids.toHex, ([value = '']) => Zxids.parse(value))

const status = single<StatusAddress>(
  /^=(https?):\/\/([\w.:[\]-]{1,300})$/,
  (address) => `${address.scheme}://${showAddress(address)}`,
  ([scheme, authority = '']) => {
    const address = parseHostAndPort(authority)
    return address && { ...address, scheme: scheme === 'https' ? scheme : 'http' }
  },
)

const showTerms = ({ leaseMs, tickMs }: Terms): string => `${leaseMs}+${tickMs}`

/** Each duration is positive, because a learner paces its link by them. */
const lease = single<EpochTerms>(
  /^=([1-9]\d{0,14})\+([1-9]\d{0,14}) ([1-9]\d{0,14})\+([1-9]\d{0,14})$/,
  ({ current, running }) => `${showTerms(current)} ${showTerms(running)}`,
  (groups) => {
    const termsAt = (index: number): Terms => ({ leaseMs: Number(groups[index]), tickMs: Number(groups[index + 1]) })
    return { current: termsAt(0), running: termsAt(2) }
  },
)

/** The form `#name.ID=ZXID`. The lines are sorted, so that equal maps have equal bytes, and cause no write. */
const zxidPerServer: Form<ReadonlyMap<ServerId, Zxid>> = {
  show: (zxids) => [...zxids].toSorted(([one], [other]) => one - other).map(([id, at]) => `.${id}=${Zxids.toHex(at)}`),
  parse: (suffixes) => {
    const entries = suffixes.flatMap((suffix) => {
      const [, id, rest = ''] = /^\.(\d{1,16})(=.*)$/.exec(suffix) ?? []
      const at = zxid.parse([rest])
      return at === undefined ? [] : [[Number(id), at] as const]
    })
    return entries.length === 0 ? undefined : new Map(entries)
  },
}

/** The annotations, in the order of their lines. Release 0.2.0 reads its own only in this order, so append new ones. */
const FORMS: { readonly [Name in keyof Values]: Form<Values[Name]> } = {
  ensemble: text(/^=([\w.-]{0,128})$/),
  reconfigEnabled: flag,
  history: text(/^=([\w:-]{0,64})$/),
  confirmed: zxid,
  secret: single<Secret>(
    /^=([\da-f]{64})$/,
    (value) => value.reveal(),
    ([value = '']) => secret(value),
  ),
  status,
  lease,
  floor: zxidPerServer,
  yourFloor: zxid,
  recorded: zxid,
  outdated: flag,
}

const NAMES = Object.keys(FORMS) as readonly (keyof Values)[]

const linesOf = <Name extends keyof Values>(name: Name, value: Values[Name] | undefined): readonly string[] =>
  value === undefined ? [] : FORMS[name].show(value).map((suffix) => `#${name}${suffix}\n`)

/** Returns the configuration text with the annotations before it. */
export const annotate = (annotations: Annotations, configurationText: string): string =>
  NAMES.flatMap((name) => linesOf(name, annotations[name])).join('') + configurationText

/** Matches each comment before the first other line. Its groups are the name and the suffix. */
const COMMENTS = /^#(\w*)(?!\w)(.*)\n/gmy

/** The most comments that are read. The superblock has one per voter, and a few others. */
const MAX_COMMENTS = 2 * MAX_MEMBERS

/** Returns the annotations of a configuration text, which may come from an unauthenticated peer. */
export const annotationsOf = (configurationText: string): Annotations => {
  const comments = Map.groupBy(configurationText.matchAll(COMMENTS).take(MAX_COMMENTS), ([, name]) => name)
  const entries = NAMES.flatMap((name) => {
    const suffixes = comments.get(name)?.map(([, , suffix = '']) => suffix)
    const value = suffixes && FORMS[name].parse(suffixes)
    return value === undefined ? [] : [[name, value] as const]
  })
  return Object.fromEntries(entries)
}
