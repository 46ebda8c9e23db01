/**
 * Third-party clients produce the transcripts that were recorded with Apache ZooKeeper 3.8.0, both with Apache's servers
 * and with ours. `ZAB_GOLDEN=write` records the transcripts again, from Apache's servers only.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { beforeAll, describe, expect, it } from 'vitest'
import { temporaryDirectory } from '../../support/ensemble.js'
import type { Kind } from '../../support/server-process.js'
import { startServers } from './ensemble.js'
import { c, compile, java, nativeNode, zkCli } from './libraries.js'
import { BUILD_TIMEOUT_MS, buildNativeClient } from './native-client.js'
import type { Program } from './program.js'
import { run } from './program.js'
import { comparable } from './transcript.js'

interface Case {
  readonly name: string
  /** One after the other, with the same servers; by the names of their transcripts. */
  readonly programs: Readonly<Record<string, (directory: string, connectString: string) => Program>>
  readonly settings?: Readonly<Record<string, string>>
}

const CASES: readonly Case[] = [
  { name: 'a first program in Java, and the C client', programs: { tutorial: java('Tutorial'), c } },
  {
    name: 'the Java client',
    programs: {
      operations: java('Operations'),
      reconfiguration: java('Reconfiguration'),
      failover: java('Failover'),
    },
  },
  {
    name: 'the Java client without a quorum',
    programs: { 'read-only': java('ReadOnly') },
    // Without local sessions Apache's read-only server answers a client with an error in the place of a session.
    settings: { localSessionsEnabled: 'true', localSessionsUpgradingEnabled: 'true' },
  },
  { name: 'the native client of npm', programs: { native: nativeNode } },
  { name: 'zkCli.sh', programs: { zkcli: zkCli } },
]

/** What is compared is in the order of the programs: the first difference ends the test. */
const compareAll = async (kind: Kind, { programs, settings }: Case): Promise<void> => {
  const directory = temporaryDirectory()
  compile(directory)
  const ensemble = await startServers(kind, settings)
  for (const [name, program] of Object.entries(programs)) {
    const said = comparable(await run(program(directory, ensemble.connectString), ensemble))
    const file = fileURLToPath(new URL(`transcripts/${name}.txt`, import.meta.url))
    if (kind === 'apache' && process.env['ZAB_GOLDEN'] === 'write') writeFileSync(file, said)
    expect(said, name).toBe(readFileSync(file, 'utf8'))
  }
}

beforeAll(buildNativeClient, BUILD_TIMEOUT_MS)

describe.each<Kind>(['apache', 'zab'])('clients of three servers (%s)', (kind) => {
  it.each(CASES)('$name', (each) => compareAll(kind, each))
})
