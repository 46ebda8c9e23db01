/** Warnings about zoo.cfg lines that are valid, but probably not what the operator meant. */
import type { Configuration, Member } from '../core/configuration.js'
import type { ConfigurationWarning } from '../text/configuration-error.js'
import { canonicalHost, isWildcardHost, showAddress } from '../addresses/host-port.js'
import type { Property } from '../text/properties.js'
import { addressesOf, parseId } from '../membership/server-line.js'
import type { Setting } from './java-options.js'
import { plainKey } from './keys.js'
import { isSupportedKey, isUnknownKey, nearestKey } from './unsupported-keys.js'

/** The maximum number of unknown keys that get a spelling suggestion. A file with more is probably not a zoo.cfg. */
const MAX_SUGGESTIONS = 20

/** Returns one warning per unknown key, with a spelling suggestion if there is one. */
export const unknownKeys = (properties: readonly Setting[], file: string): readonly ConfigurationWarning[] =>
  properties
    .filter(({ key }) => isUnknownKey(key))
    .map(({ key, line, variable }, index) => {
      const nearest = index < MAX_SUGGESTIONS ? nearestKey(key) : undefined
      const suggestion = nearest === undefined ? '' : ` (did you mean ${nearest}?)`
      return { file: variable ?? file, line, key, reason: `unknown key, ignored${suggestion}` }
    })

/** Returns one warning per line whose key is set again later. */
export const duplicateKeys = (properties: readonly Property[], file: string): readonly ConfigurationWarning[] => {
  const lastLines = new Map(properties.map(({ key, line }) => [plainKey(key), line]))
  return properties.flatMap(({ key, line }) => {
    const last = lastLines.get(plainKey(key)) ?? line
    return last !== line && isSupportedKey(key) ? [{ file, line, key, reason: `line ${last} overrides this one` }] : []
  })
}

/** The parser takes quotes, trailing comments, placeholders and invisible characters literally. */
const SUSPICIOUS_PATTERNS: readonly (readonly [sign: RegExp, reason: string])[] = [
  [/^["'].*["']$/s, 'the quotation marks become part of the value; remove them'],
  [/[ \t][#!]/, 'a trailing comment becomes part of the value; move it to its own line'],
  [/\$\{|\$\(|^\$\w|\/\$\w|\{\{|^~|^%\w+%/, 'variables and placeholders are not expanded; use the literal value'],
  [/[\p{Cc}\p{Cf}]/u, 'the value contains an invisible character; retype the value'],
]

/** Returns one warning per suspicious value, for the first pattern that matches. */
export const suspiciousValues = (properties: readonly Setting[], file: string): readonly ConfigurationWarning[] =>
  properties.flatMap(({ key, value, line, variable }) => {
    const reason = suspicionAbout(value)
    return reason === undefined ? [] : [{ file: variable ?? file, line, key, reason }]
  })

/** Returns the probable mistake in a value, with its remedy. */
export const suspicionAbout = (value: string): string | undefined =>
  SUSPICIOUS_PATTERNS.find(([pattern]) => pattern.test(value))?.[1]

/** Returns a value as its author has probably meant it: without a trailing comment, quotes and invisible characters. */
export const intendedValueOf = (value: string): string =>
  (value.split(/[ \t][#!]/, 1)[0] ?? '')
    .replaceAll(/[\p{Cc}\p{Cf}]/gu, '')
    .trim()
    .replace(/^["'](.*)["']$/s, '$1')

const SERVER = 'server.'

/** A quorum or election address that a server listens on. */
interface Endpoint {
  readonly id: number
  readonly purpose: string
  readonly canonicalAddress: string
  readonly shown: string
}

/**
 * Returns one warning for each server line that reuses an address from an earlier line. This is not an error, because
 * Apache ZooKeeper rejects duplicates during reconfiguration but not at startup.
 */
export const sharedAddresses = (
  { members }: Configuration,
  properties: readonly Property[],
  file: string,
): readonly ConfigurationWarning[] => {
  const lineOf = new Map(
    properties.flatMap(({ key, line }) => (key.startsWith(SERVER) ? [[parseId(key.slice(SERVER.length)), line]] : [])),
  )
  const lineOfServer = (id: number): number => lineOf.get(id) ?? 0
  const firstUsers = new Map<string, Endpoint>()
  const warnings: ConfigurationWarning[] = []
  for (const member of members.toSorted((one, other) => lineOfServer(one.id) - lineOfServer(other.id))) {
    const endpoints = endpointsOf(member)
    const own = endpoints.find(({ canonicalAddress }) => firstUsers.has(canonicalAddress))
    const earlier = own && firstUsers.get(own.canonicalAddress)
    for (const each of endpoints)
      if (!firstUsers.has(each.canonicalAddress)) firstUsers.set(each.canonicalAddress, each)
    if (own === undefined || earlier === undefined) continue
    const reason =
      `the ${own.purpose} address ${own.shown} is also the ${earlier.purpose} address ` +
      `of server.${earlier.id} on line ${lineOfServer(earlier.id)}; ` +
      'these servers cannot run at the same time, and peers would confuse them'
    warnings.push({ file, line: lineOfServer(member.id), key: `server.${member.id}`, reason })
  }
  return warnings
}

/** Returns a member's endpoints. Wildcard addresses are skipped, because they do not identify a host. */
const endpointsOf = (member: Member): readonly Endpoint[] =>
  (['quorum', 'election'] as const).flatMap((purpose) =>
    addressesOf(member, `${purpose}Port`)
      .filter(({ host }) => !isWildcardHost(host))
      .map((address) => ({
        id: member.id,
        purpose,
        canonicalAddress: `${canonicalHost(address.host)} ${address.port}`,
        shown: showAddress(address),
      })),
  )
