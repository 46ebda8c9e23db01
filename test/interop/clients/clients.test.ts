/**
 * Checks that third-party clients produce the same transcripts with zab as with Apache ZooKeeper 3.9.6. Set
 * `ZAB_FULL=1 ZAB_GOLDEN=write` to record the transcripts again from Apache ZooKeeper.
 * With `ZOOKEEPER_RELEASE=3.8`, the Java client and the shell of 3.8.0 run against zab.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { beforeAll, describe, expect, it } from 'vitest'
import { RELEASE } from '../../support/apache.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import type { Kind } from '../../support/server-process.js'
import { startServers } from './ensemble.js'
import { c, compile, java, nativeNode, zkCli } from './libraries.js'
import { BUILD_TIMEOUT_MS, buildNativeClient } from './native-client.js'
import type { Program } from './program.js'
import { run } from './program.js'
import { normalizeTranscript } from './transcript.js'
import { inFullRun } from '../../support/campaign.js'

interface Case {
  readonly name: string
  /** The programs, keyed by transcript name. They run in order against the same ensemble. */
  readonly programs: Readonly<Record<string, (directory: string, connectString: string) => Program>>
  readonly settings?: Readonly<Record<string, string>>
}

/** Cases whose client comes from the release under test. */
const JAVA_CASES: readonly Case[] = [
  {
    name: 'the Java client',
    programs: {
      operations: java('Operations'),
      reconfiguration: java('Reconfiguration'),
      failover: java('Failover'),
    },
  },
  ...inFullRun({
    name: 'the Java client without a quorum',
    programs: { 'read-only': java('ReadOnly') },
    // Without local sessions, a read-only Apache ZooKeeper server fails to create a session.
    settings: { localSessionsEnabled: 'true', localSessionsUpgradingEnabled: 'true' },
  }),
  { name: 'zkCli.sh', programs: { zkcli: zkCli } },
]

const NATIVE_CASES: readonly Case[] = [
  { name: 'the Java tutorial and the C client', programs: { tutorial: java('Tutorial'), c } },
  // Compiling this client takes a minute.
  ...inFullRun({ name: 'the native npm client', programs: { native: nativeNode } }),
]

const isReference = RELEASE === '3.9'
const KINDS: readonly Kind[] = isReference ? [...inFullRun('apache'), 'zab'] : ['zab']
const CASES = isReference ? [...JAVA_CASES, ...NATIVE_CASES] : JAVA_CASES

/** Adapts a recorded transcript to the client under test. The shell of 3.8.0 does not print the zxid of an event. */
const expectedOf = (recorded: string): string => (isReference ? recorded : recorded.replace(/ zxid: \S+$/gm, ''))

/** Unlike Apache ZooKeeper, zab logs the first voters, so their version is the zxid of that entry (RECFG-9). */
const withFirstEntry = (recorded: string): string => recorded.replace(/^version=100000000$/m, 'version=100000001')

/** On `quit`, zkCli.sh may exit before its event thread prints Closed. The client creates that event, not the server. */
const withoutFinalClose = (transcript: string): string => transcript.replace(/WatchedEvent state:Closed .*\n$/, '')

/** Runs the programs in order and fails at the first transcript that differs. */
const compareAll = async (kind: Kind, { programs, settings }: Case): Promise<void> => {
  const directory = temporaryDirectory()
  compile(directory)
  const ensemble = await startServers(kind, settings)
  for (const [name, program] of Object.entries(programs)) {
    const transcript = normalizeTranscript(await run(program(directory, ensemble.connectString), ensemble))
    const file = fileURLToPath(new URL(`transcripts/${name}.txt`, import.meta.url))
    if (kind === 'apache' && process.env['ZAB_GOLDEN'] === 'write') writeFileSync(file, transcript)
    const expected = withoutFinalClose(expectedOf(readFileSync(file, 'utf8')))
    expect(withoutFinalClose(transcript), name).toBe(kind === 'zab' ? withFirstEntry(expected) : expected)
  }
}

if (CASES.some(({ programs }) => 'native' in programs)) beforeAll(buildNativeClient, BUILD_TIMEOUT_MS)

describe.each(KINDS)('third-party clients with three %s servers', (kind) => {
  it.each(CASES)('produce the expected transcript: $name', (each) => compareAll(kind, each))
})
