/** Follows the changelog's steps from the previous release to this one and back, beside writers and idle sessions. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { zooCfgFile } from '../../../oracle/runners/launcher/directory.js'
import type { Client } from '../../../src/client/node/index.js'
import { connect } from '../../../src/client/node/index.js'
import type { SessionId } from '../../../src/service/session.js'
import { hasMark } from '../../../src/service/session-key.js'
import type { Verdict } from '../../../src/operator/survey/verdict.js'
import type { Ensemble } from '../../support/ensemble.js'
import { makeEnsemble, SAMPLE_TIMING } from '../../support/ensemble.js'
import { ROOT, ServerProcess } from '../../support/server-process.js'
import { until } from '../../support/wait.js'
import { startZab } from '../../support/zab-process.js'
import { previousRelease } from '../../support/older-builds.js'
import type { Successor } from './roll.js'
import { roll } from './roll.js'

/** The `minSessionTimeout` that 0.1.0 needs for locks with the sample's timeouts. */
const MINIMUM_MS = 36_000
const MINIMUM_LINE = `minSessionTimeout=${MINIMUM_MS}\n`

/** The timeout that the idle sessions ask for. It is below the minimum, and outlasts a restart on a busy machine. */
const REQUESTED_MS = 20_000

const zooCfgOf = ({ location }: ServerProcess): string => readFileSync(zooCfgFile(location), 'utf8')

const hasMinimum = (server: ServerProcess): boolean => zooCfgOf(server).includes(MINIMUM_LINE)

const drawsSecret = (server: ServerProcess): boolean =>
  server.checkout === ROOT && !zooCfgOf(server).includes('sessionSecrets')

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
  expect(verdict.protectsNewSessions).toBe(servers.every(drawsSecret) ? 'yes' : 'no')
}

interface IdleSession {
  readonly client: Client
  readonly sessionId: SessionId
  readonly serverId: number
  readonly path: string
  /** The timeout that the session has got at its creation. */
  readonly firstTimeoutMs: number
}

/** Opens a session with an ephemeral node on each server. Each knows only its server, so it resumes on every release. */
const openSessions = ({ servers }: Ensemble): Promise<readonly IdleSession[]> =>
  Promise.all(
    servers.map(async (server) => {
      const client = await connect(server.address, { sessionTimeoutMs: REQUESTED_MS })
      onTestFinished(() => client.close())
      const path = await client.create('/idle-', '', { ephemeral: true, sequential: true })
      expect(hasMark(client.sessionId)).toBe(servers.every(drawsSecret))
      const firstTimeoutMs = hasMinimum(server) ? MINIMUM_MS : REQUESTED_MS
      return { client, sessionId: client.sessionId, serverId: server.id, path, firstTimeoutMs }
    }),
  )

/**
 * Asserts that the session still owns its node. It keeps its first timeout, unless its server or the leader runs 0.1.0.
 * It must then get the minimum, because it would otherwise be unsafe.
 */
const expectSession = async (
  ensemble: Ensemble,
  { client, firstTimeoutMs, path, serverId, sessionId }: IdleSession,
): Promise<void> => {
  const server = ensemble.server(serverId)
  const connection = new RegExp(`sid=0x${sessionId.toString(16)},.*\\bto=(\\d+)`)
  const grantedMs = await until(
    `${path} has resumed`,
    async () => connection.exec((await server.fourLetter('cons')) ?? '')?.[1],
  )
  const isUpgraded = [server, await ensemble.leader()].every(({ checkout }) => checkout === ROOT)
  expect(Number(grantedMs), path).toBe(isUpgraded ? firstTimeoutMs : MINIMUM_MS)
  expect([client.sessionId, (await client.exists(path))?.ephemeralOwner], path).toEqual([sessionId, sessionId])
}

it('upgrades and goes back without losing an acknowledged write or a session', { timeout: 600_000 }, async () => {
  const older = previousRelease()
  expect(versionOf(older)).not.toBe(versionOf(ROOT))
  const settings = { ...SAMPLE_TIMING, minSessionTimeout: MINIMUM_MS }
  const first = await makeEnsemble({ checkouts: [older, older, older], settings })
  await first.start()
  const steps = [
    install(ROOT),
    edit((zooCfg) => zooCfg.replace(MINIMUM_LINE, '')),
    edit((zooCfg) => `${zooCfg}${MINIMUM_LINE}sessionSecrets=public\n`),
    install(older),
  ]
  const sessions = [...(await openSessions(first))]
  const { acknowledged, unknown } = await roll(first, steps, async (ensemble, restarts) => {
    await expectStatus(ensemble)
    // Sessions that begin after one step must survive the later steps.
    if (restarts % ensemble.servers.length === 0) sessions.push(...(await openSessions(ensemble)))
    await Promise.all(sessions.map((session) => expectSession(ensemble, session)))
  })
  process.stdout.write(`${acknowledged} writes, ${unknown} with connection loss\n`)
  expect(acknowledged).toBeGreaterThan(100)
})
