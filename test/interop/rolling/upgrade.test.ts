/** Follows the changelog's steps from the previous release to this one and back, beside writers and idle sessions. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { zooCfgFile } from '../../../src/launcher/node/directory.js'
import type { Client } from '../../../src/client/node/index.js'
import { connect } from '../../../src/client/node/index.js'
import type { SessionId } from '../../../src/service/session.js'
import { hasMark } from '../../../src/service/session-key.js'
import { SUPERBLOCK, VERSION_DIRECTORY } from '../../../src/storage/files/names.js'
import { annotationsOf } from '../../../src/wire/annotations.js'
import type { Verdict } from '../../../src/operator/survey/verdict.js'
import type { Ensemble } from '../../support/ensemble.js'
import { makeEnsemble, SAMPLE_TIMING } from '../../support/ensemble.js'
import { ROOT, ServerProcess } from '../../support/server-process.js'
import { until, untilTrue } from '../../support/wait.js'
import { startZab } from '../../support/zab-process.js'
import { previousRelease } from '../../support/older-builds.js'
import type { Successor } from './roll.js'
import { roll } from './roll.js'

/** The timeout of the idle sessions. It outlasts a restart on a busy machine. */
const TIMEOUT_MS = 20_000

const zooCfgOf = ({ location }: ServerProcess): string => readFileSync(zooCfgFile(location), 'utf8')

/** Returns the names of the annotations that the server's superblock has. */
const annotationsIn = ({ dataDirectory }: ServerProcess): readonly string[] => {
  const text = readFileSync(join(dataDirectory, VERSION_DIRECTORY, SUPERBLOCK), 'utf8')
  const lines: readonly string[] = JSON.parse(text.slice(text.indexOf('\n'))).configuration
  return Object.keys(annotationsOf(lines.join('\n')))
}

const install =
  (checkout: string): Successor =>
  ({ clientPort, directory, id }) =>
    new ServerProcess(id, 'zab', directory, clientPort, [], checkout)

const edit =
  (change: (zooCfg: string) => string): Successor =>
  (server) => {
    const edited = change(zooCfgOf(server))
    expect(edited).not.toBe(zooCfgOf(server))
    writeFileSync(zooCfgFile(server.location), edited)
    return server
  }

const versionOf = (checkout: string): string => {
  const { version }: { readonly version: string } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'))
  return `3.9.6-zab${version}`
}

/** Runs the runbook's check, which must pass and show the release of each server. */
const expectStatus = async ({ connectString, servers }: Ensemble): Promise<void> => {
  const { code, output } = await startZab(['status', '--json', connectString]).waitForExit()
  expect(code, output).toBe(0)
  const verdict: Verdict = JSON.parse(output)
  expect(verdict.servers).toMatchObject(servers.map(({ checkout, id }) => ({ id, version: versionOf(checkout) })))
  expect(verdict.mayStop).toEqual(servers.map(({ id }) => id))
  expect(verdict.protectsNewSessions).toBe('yes')
}

interface IdleSession {
  readonly client: Client
  readonly sessionId: SessionId
  readonly serverId: number
  readonly path: string
}

/** Opens a session with an ephemeral node on each server. Each knows only its server, so it resumes on every release. */
const openSessions = ({ servers }: Ensemble): Promise<readonly IdleSession[]> =>
  Promise.all(
    servers.map(async (server) => {
      const client = await connect(server.address, { sessionTimeoutMs: TIMEOUT_MS })
      onTestFinished(() => client.close())
      const path = await client.create('/idle-', '', { ephemeral: true, sequential: true })
      expect(hasMark(client.sessionId)).toBe(true)
      return { client, sessionId: client.sessionId, serverId: server.id, path }
    }),
  )

/** Asserts that the session still owns its node, and has its timeout. */
const expectSession = async (ensemble: Ensemble, { client, path, serverId, sessionId }: IdleSession): Promise<void> => {
  const server = ensemble.server(serverId)
  const connection = new RegExp(`sid=0x${sessionId.toString(16)},.*\\bto=(\\d+)`)
  const grantedMs = await until(
    `${path} has resumed`,
    async () => connection.exec((await server.fourLetter('cons')) ?? '')?.[1],
  )
  expect(Number(grantedMs), path).toBe(TIMEOUT_MS)
  expect([client.sessionId, (await client.exists(path))?.ephemeralOwner], path).toEqual([sessionId, sessionId])
}

it('upgrades, changes syncLimit and goes back without losing a write or a session', { timeout: 600_000 }, async () => {
  const older = previousRelease()
  expect(versionOf(older)).not.toBe(versionOf(ROOT))
  const first = await makeEnsemble({ checkouts: [older, older, older], settings: SAMPLE_TIMING })
  await first.start()
  const steps = [install(ROOT), edit((zooCfg) => zooCfg.replace(/^syncLimit=.*/m, 'syncLimit=7')), install(older)]
  const sessions = [...(await openSessions(first))]
  const { acknowledged, unknown } = await roll(first, steps, async (ensemble, restarts) => {
    await expectStatus(ensemble)
    // The previous release must open these superblocks.
    if (restarts === 2 * ensemble.servers.length)
      await untilTrue('every superblock has annotations', () =>
        ensemble.servers.every((server) => annotationsIn(server).join() === 'lease,floor'),
      )
    // Sessions that begin after one step must survive the later steps.
    if (restarts % ensemble.servers.length === 0) sessions.push(...(await openSessions(ensemble)))
    await Promise.all(sessions.map((session) => expectSession(ensemble, session)))
  })
  process.stdout.write(`${acknowledged} writes, ${unknown} with connection loss\n`)
  expect(acknowledged).toBeGreaterThan(100)
})
