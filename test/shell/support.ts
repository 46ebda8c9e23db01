// Runs a real server in this process, with ephemeral ports and a temporary directory.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as E from 'fp-ts/lib/Either.js'
import { ZERO } from '../../src/core/zxid.js'
import type { StartConfiguration } from '../../src/configuration/start-configuration.js'
import type { Host } from '../../src/host/host.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { type RunningServer, startServer } from '../../src/shell/running-server.js'
import { Mailbox } from '../transport/support.js'
import { defaultSettings } from '../../src/configuration/settings.js'
import { hostLimits } from '../support/limits.js'
import { tagged } from '../support/messages.js'

export interface TestServer extends RunningServer {
  /** Warnings and errors, in order. */
  readonly warnings: Mailbox<string>
  /** Stops the server and deletes its directory. */
  readonly dispose: () => Promise<void>
}

const ALONE = { id: 1, role: 'participant', host: '127.0.0.1', quorumPort: 0, electionPort: 0 } as const

/** Includes an observer that never starts, so that tests can connect with its id. */
export const withObserver: StartConfiguration['ensemble'] = {
  version: ZERO,
  members: [ALONE, { ...ALONE, id: 9, role: 'observer' }],
  quorums: { kind: 'Majority', voters: [1] },
}

export const configurationIn = (directory: string): StartConfiguration => ({
  ...defaultSettings(directory),
  self: 1,
  // A single-voter ensemble opens all three ports, unlike a standalone server.
  ensemble: {
    version: ZERO,
    members: [ALONE],
    quorums: { kind: 'Majority', voters: [1] },
  },
  standalone: false,
  clientTls: undefined,
  quorumTls: undefined,
  dataLogDir: directory,
  clientAddress: { host: '127.0.0.1', port: 0 },
  tickTimeMs: 1000,
  minSessionTimeoutMs: 2000,
  maxSessionTimeoutMs: 20_000,
  preAllocSizeKiB: 64,
  fourLetterWords: ['ruok', 'srvr', 'mntr', 'isro'],
  adminServer: undefined,
})

/** The optional features of the host on Node, and that host without them. */
export const { extras: nodeExtras, ...hostWithoutExtras } = nodeHost

/** Starts a server and waits until it is the leader. */
export const startTestServer = async (
  changes: Partial<StartConfiguration> = {},
  host: Partial<Host> = {},
): Promise<TestServer> => {
  const directory = await mkdtemp(join(tmpdir(), 'zab-runtime-'))
  const warnings = new Mailbox<string>()
  const serving = new Mailbox<string>()
  const started = await startServer(
    { ...nodeHost, limits: hostLimits, ...host },
    { ...configurationIn(directory), ...changes },
    {
      info: (text, event) => {
        if (event === 'election.leads') serving.put(text)
      },
      warn: (text, event) => warnings.put(tagged(text, event)),
      error: (text, event) => warnings.put(tagged(text, event)),
    },
  )
  if (E.isLeft(started)) {
    await rm(directory, { recursive: true, force: true })
    throw new Error(`the server did not start: ${warnings.waiting.join('; ')}`)
  }
  await serving.next()
  return {
    ...started.right,
    warnings,
    dispose: async () => {
      await started.right.stop()
      await rm(directory, { recursive: true, force: true })
    },
  }
}
