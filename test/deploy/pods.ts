/** Runs the pods of a StatefulSet of the chart as real servers on loopback. Only addresses and paths are replaced. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { getOrElseW } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { expect, onTestFinished } from 'vitest'
import { zooCfgOf } from '../../src/configuration/image-variables.js'
import { connect } from '../support/client.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { previousRelease } from '../support/older-builds.js'
import { freePorts } from '../support/ports.js'
import { ROOT, ServerProcess } from '../support/server-process.js'

const variable = t.intersection([t.type({ name: t.string }), t.partial({ value: t.string })])
const container = t.type({ image: t.string, env: t.readonlyArray(variable) })
const podSpec = t.type({ containers: t.readonlyArray(container), volumes: t.UnknownArray })
export const statefulSet = t.type({
  spec: t.type({ replicas: t.number, template: t.type({ metadata: t.UnknownRecord, spec: podSpec }) }),
})
export type StatefulSet = t.TypeOf<typeof statefulSet>

const MAX_PODS = 4

/** Returns pods without data, of which none runs yet. Call it inside a test. */
export const makePods = async () => {
  const directory = temporaryDirectory()
  const ports = await freePorts(3 * MAX_PODS)
  const portsOf = (ordinal: number): readonly number[] => ports.slice(3 * ordinal, 3 * ordinal + 3)
  const servers = new Map<number, ServerProcess>()
  let writes = 0
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') for (const each of servers.values()) process.stderr.write(`${each.logTail()}\n`)
    await Promise.all([...servers.values()].map((server) => server.kill()))
  })

  /** Replaces the pods' addresses in server lines. */
  const onLoopback = (text: string): string =>
    text.replaceAll(/zab-(\d)\.zab-servers:2888:3888(:\w+)?;2181/g, (_, ordinal: string, role: string = '') => {
      const [quorum, election, client] = portsOf(Number(ordinal))
      return `127.0.0.1:${quorum}:${election}${role};127.0.0.1:${client}`
    })

  const server = (ordinal: number): ServerProcess => servers.get(ordinal) ?? expect.unreachable()

  /** Starts a pod in place of any that runs. `peersPem` is the file in the Secret. */
  const replace = async (ordinal: number, { spec }: StatefulSet, peersPem: string): Promise<void> => {
    await servers.get(ordinal)?.stop()
    const { env, image } = spec.template.spec.containers[0] ?? expect.unreachable()
    const home = join(directory, String(ordinal))
    const local = (value: string): string =>
      onLoopback(value)
        .replaceAll('/peers/', `${home}/`)
        .replace('$(NAMESPACE)', 'default')
        .replace('quorumListenOnAllIPs=true', '')
    const variables = {
      ...Object.fromEntries(env.map(({ name, value = '' }) => [name, local(value)])),
      ZOO_MY_ID: `zab-${ordinal}`,
      ZOO_DATA_DIR: join(home, 'data'),
      ZOO_DATA_LOG_DIR: join(home, 'data'),
      ZOO_ADMINSERVER_ENABLED: 'false',
    }
    const zooCfg = getOrElseW((errors) => expect.unreachable(JSON.stringify(errors)))(zooCfgOf(variables))
    mkdirSync(join(home, 'data'), { recursive: true })
    writeFileSync(join(home, 'zoo.cfg'), zooCfg)
    writeFileSync(join(home, 'peers.pem'), peersPem, { mode: 0o600 })
    const checkout = image.endsWith(':0.2.0') ? previousRelease() : ROOT
    servers.set(ordinal, new ServerProcess(ordinal + 1, 'zab', home, portsOf(ordinal)[2] ?? 0, [], checkout))
    server(ordinal).start()
  }

  const remove = async (ordinal: number): Promise<void> => {
    await server(ordinal).stop()
    servers.delete(ordinal)
  }

  /** Waits until these pods serve. The first must then accept a write, and have all earlier ones. */
  const expectServing = async (...ordinals: readonly [number, ...number[]]): Promise<void> => {
    await Promise.all(ordinals.map((ordinal) => server(ordinal).waitUntilServing()))
    const client = await connect(server(ordinals[0]).address)
    await client.create(`/write-${(writes += 1)}`)
    expect((await client.children('/')).filter((name) => name.startsWith('write-'))).toHaveLength(writes)
    await client.close()
  }

  return { expectServing, onLoopback, ordinals: () => [...servers.keys()], remove, replace, server }
}
