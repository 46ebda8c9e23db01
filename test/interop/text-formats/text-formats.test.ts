/** Compares our parsers with Java's `Properties` and `ConfigFile`, and with ZooKeeper's client, on generated files. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as fc from 'fast-check'
import { chain, isLeft, isRight, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import * as t from 'io-ts'
import { beforeAll, expect, it } from 'vitest'
import { clientTlsOf } from '../../../src/configuration/client-tls.js'
import { parseMembersFile } from '../../../src/configuration/members-file.js'
import { parsePropertiesFile } from '../../../src/configuration/properties-file.js'
import { usersOfJaas } from '../../../src/configuration/sasl-users.js'
import { renderProperty } from '../../../src/text/properties.js'
import { parseConfigurationText } from '../../../src/membership/configuration-text.js'
import { secretOf } from '../../../src/service/sasl/digest-md5.js'
import { jaasFiles, propertiesFiles, withTypo, type Written } from '../../configuration/written-files.js'
import { apacheClassPath, JAVA_OPTIONS } from '../../support/apache.js'
import { SEED, sized } from '../../support/campaign.js'
import { cover } from '../../support/cover.js'
import { value } from '../../support/decoded.js'
import { sharedDirectory } from '../../support/ensemble.js'
import '../../support/secrets.js'

const sample = <A>(arbitrary: fc.Arbitrary<A>): Promise<readonly A[]> =>
  fc.sample(arbitrary, { seed: SEED, numRuns: sized(300, 10_000) })
const textsOf = (files: fc.Arbitrary<Written>): fc.Arbitrary<string> => files.map(({ text }) => text)

const MEMBERS = `${[1, 2, 3].map((id) => `server.${id}=127.0.0.1:288${id}:388${id};218${id}\n`).join('')}version=1\n`
const SPACING = [' ', '\t', '\n', '\r', '\\', '\\\n', '#', '!', '=', ':']

const properties = await sample(propertiesFiles)
const jaas = await sample(jaasFiles)
const values = await sample(fc.string({ unit: 'binary' }).map((text) => `/${text}à/`))
const files = {
  properties: [
    ...properties.map(({ text }) => text),
    ...values.map((text) => renderProperty('key', text)),
    ...(await sample(withTypo(textsOf(propertiesFiles), SPACING))),
  ],
  jaas: [
    ...jaas.map(({ text }) => text),
    ...(await sample(withTypo(textsOf(jaasFiles), [...SPACING, ...Array.from('"\'/*;{},@1')]))),
  ],
  client: await sample(withTypo(fc.constant('zookeeper.request.timeout=1\nzookeeper.client.secure = true\n'), SPACING)),
  members: await sample(withTypo(fc.constant(MEMBERS), SPACING)),
}

const Results = t.array(t.union([t.null, t.record(t.string, t.string)]))
const results = new Map<string, t.TypeOf<typeof Results>[number]>()
const scratch = sharedDirectory()

beforeAll(() => {
  const input = Object.entries(files).flatMap(([format, texts]) => texts.map((text) => [format, text]))
  const source = fileURLToPath(new URL('ReadFiles.java', import.meta.url))
  const quiet = '-Dorg.slf4j.simpleLogger.defaultLogLevel=off'
  const args = [...JAVA_OPTIONS, quiet, '-cp', apacheClassPath('3.9'), source, join(scratch, 'file')]
  const output = execFileSync('java', args, { input: JSON.stringify(input), encoding: 'utf8', maxBuffer: 1 << 26 })
  for (const [index, result] of value(Results.decode(JSON.parse(output))).entries())
    results.set(String(input[index]), result)
})

/** Returns what Java has found in a file, or null if it refuses the file. */
const inJava = (format: keyof typeof files, text: string): Readonly<Record<string, string>> | null => {
  const result = results.get(String([format, text]))
  if (result === undefined) throw new Error(`Java has not read ${JSON.stringify(text)}`)
  return result
}

/** ZooKeeper trims keys and values. */
const trimmed = (found: Readonly<Record<string, string>> | null) =>
  found && Object.fromEntries(Object.entries(found).map(([key, text]) => [key.trim(), text.trim()]))

it('generates files whose meaning Java confirms', () => {
  for (const { meaning, text } of properties) expect(trimmed(inJava('properties', text)), text).toEqual(meaning)
  for (const { meaning, text } of jaas) expect(inJava('jaas', text), text).toEqual(meaning)
})

it('writes properties that Java reads back', () => {
  for (const text of values) expect(inJava('properties', renderProperty('key', text))).toEqual({ key: text })
})

/**
 * Two uses of a backslash differ. We refuse a line that continues within a Unicode escape. After a line with only a
 * backslash, we take a comment for an unknown key, and Java takes the end of the file for an empty key.
 */
const hasKnownDifference = (text: string): boolean =>
  /\\u\w{0,3}\\[\r\n]|(?:^|[\r\n])[ \t\f]*\\[\r\n]\s*(?:[#!]|$)/.test(text)

it('reads properties as Java does, also with a typo', () => {
  const classify = cover({ isCompared: 80 })
  for (const text of files.properties) {
    const [ours, theirs] = [parsePropertiesFile(text, 'file'), inJava('properties', text)]
    // If two keys are equal after trimming, the order of a hash table decides in ZooKeeper.
    const isAmbiguous = Object.keys(theirs ?? {}).length !== Object.keys(trimmed(theirs) ?? {}).length
    const isCompared = !isAmbiguous && !hasKnownDifference(text)
    classify({ isCompared })
    const found = isLeft(ours) ? null : Object.fromEntries(ours.right.map((each) => [each.key, each.value]))
    if (isCompared) expect(found, JSON.stringify(text)).toEqual(trimmed(theirs))
  }
})

it('finds the users that Java finds in a JAAS file with a typo, or refuses the file', () => {
  const classify = cover({ isRefused: 5, isCompared: 60 })
  for (const text of files.jaas) {
    const [ours, theirs] = [usersOfJaas(text, 'file', 'Server'), inJava('jaas', text)]
    classify({ isRefused: isLeft(ours), isCompared: isRight(ours) && theirs !== null })
    if (isLeft(ours) || theirs === null) continue
    const users = Object.entries(theirs).map(([user, password]) => [user, secretOf(user, password)] as const)
    expect(ours, JSON.stringify(text)).toEqual(right(new Map(users)))
  }
})

it("uses TLS exactly if Java's client does, unless it refuses the client file", () => {
  const classify = cover({ isSecure: 10, isRefused: 20 })
  for (const text of files.client) {
    const ours = pipe(
      parsePropertiesFile(text, 'file'),
      chain((lines) => clientTlsOf(lines, 'file', String)),
    )
    classify({ isSecure: isRight(ours) && ours.right !== undefined, isRefused: isLeft(ours) })
    if (isRight(ours)) expect({ secure: String(ours.right !== undefined) }, text).toEqual(inJava('client', text))
  }
})

it('requests the members that zkCli.sh requests for `reconfig -file`, unless one of them refuses the file', () => {
  const classify = cover({ isCompared: 10 })
  for (const text of files.members) {
    const [ours, theirs] = [parseMembersFile(text, 'file'), inJava('members', text)?.['members']]
    classify({ isCompared: isRight(ours) && theirs !== undefined })
    if (isLeft(ours) || theirs === undefined) continue
    expect(ours.right.quorums, text).toEqual(value(parseConfigurationText(theirs)).quorums)
  }
})
