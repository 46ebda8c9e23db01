/** A server in a peer test. It reports unexpected exits, and its disk can be checked after a crash. */
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { isLeft } from 'fp-ts/lib/Either.js'
import { separate } from 'fp-ts/lib/ReadonlyArray.js'
import type { Configuration } from '../../../src/core/configuration.js'
import { locate } from '../../../src/operator/node/location.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { diskOf } from '../../../src/storage/inspection/disk.js'
import { readOnlyFiles } from '../../../src/storage/inspection/read-only.js'
import { markAsNew, prepareDirectory } from '../../../src/launcher/node/directory.js'
import type { LaunchOptions } from '../../../src/launcher/node/launched-server.js'
import { LaunchedServer, showExit } from '../../../src/launcher/node/launched-server.js'
import type { ZooCfgValues } from '../../../src/launcher/plan.js'
import type { ServerSpec } from '../../../src/operator/folders/server-specs.js'
import { planServer } from '../../../src/launcher/plan.js'
import type { Verdict } from '../../verdict.js'
import { all, inconclusive } from '../../verdict.js'
import { checkDirectories } from '../directories/check.js'
import { diagnose } from '../directories/diagnosis.js'
import type { Recorder } from './recorder.js'

/** The number of committed transactions that a leader keeps in memory. It is small, to force SNAP. */
export const COMMITTED_WINDOW = 60
/** The time for which the last messages of a killed server may still be in flight. */
export const DRAIN_MS = 50

const COMMON_SETTINGS = { commitLogCount: COMMITTED_WINDOW, preAllocSize: 64 }

/**
 * Returns the program and the arguments that run a user's shell command. Its standard input is empty, and the end of
 * that input must not stop the server.
 */
export const inShell = (command: string): readonly string[] => [
  '/bin/sh',
  '-c',
  `exec </dev/null; unset ZAB_EXIT_ON_STDIN_END; ${command}`,
]

/** Compares the data directories of stopped servers. */
export const checkDisks = async (directories: readonly string[], countsQuorums: boolean): Promise<Verdict> => {
  const { left: missing, right: locations } = separate(directories.map((each) => locate(each)))
  const verdict = await checkDirectories(readOnlyFiles(diskOf(nodeHost)), locations, {
    timing: 'Stopped',
    countsQuorums,
  })
  return all([verdict, ...missing.map(inconclusive)])
}

export interface MemberOptions extends Pick<LaunchOptions, 'command'> {
  readonly spec: ServerSpec
  /** Holds the member's zoo.cfg, output and data directory. */
  readonly directory: string
  /** The members, with the addresses at which this member reaches them. */
  readonly configuration: Configuration
  readonly settings: ZooCfgValues
  /** Called when the process exits unexpectedly or fails to start. */
  readonly onExit: (how: string) => void
}

export class Member extends LaunchedServer {
  private readonly onExit: MemberOptions['onExit']
  private isKilled = false

  /** Prepares the member's directory without starting it. */
  constructor({ spec, directory, configuration, settings, command, onExit }: MemberOptions) {
    const client = { host: spec.host, port: spec.client }
    // A simulated full disk must not affect the log file.
    super({ id: spec.id, directory, dataDirectory: join(directory, 'data'), client }, { command, logWriter: 'Parent' })
    this.onExit = onExit
    prepareDirectory(planServer(this.location, configuration, { ...settings, ...COMMON_SETTINGS }))
    // In some scenarios only a quorum votes, so an empty server must not wait for all voters.
    markAsNew(this.location)
  }

  /** Spawns the server unless it is running. `onExit` reports any exit that `kill` did not cause. */
  override start(): void {
    if (this.isRunning()) return
    this.isKilled = false
    super.start()
    void this.ended.then((exit) => {
      if (!this.isKilled) this.onExit(showExit(exit))
    })
  }

  override kill(): Promise<void> {
    this.isKilled = true
    return super.kill()
  }

  /**
   * Kills the server and passes the state on its disk to the checker, as if the server had restarted. Everything that
   * the server promised or acknowledged must be there. `afterDrain` runs once its last messages have arrived.
   */
  async killAndInspect(recorder: Recorder, afterDrain?: () => void): Promise<void> {
    await this.kill()
    await pause(DRAIN_MS)
    afterDrain?.()
    const { id: server, dataDirectory } = this.location
    const location = locate(dataDirectory)
    if (isLeft(location)) {
      recorder.recordProblem(`the disk of server ${server} was not checked: ${location.left}`)
      return
    }
    const { acceptedEpoch, currentEpoch, end, problems } = await diagnose(
      diskOf(nodeHost),
      location.right,
      () => undefined,
    )
    const found = {
      ...(acceptedEpoch === undefined ? {} : { acceptedEpoch }),
      ...(currentEpoch === undefined ? {} : { currentEpoch }),
      lastZxid: end,
    }
    recorder.recordEvent({ kind: 'Started', server, found })
    for (const problem of problems) recorder.recordProblem(problem)
  }
}
