/** Tests graceful shutdown, `zab start` and a new observer with real processes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { exitCode } from '../../src/configuration/limits.js'
import { connect } from '../support/client.js'
import { makeEnsemble, memberLine, temporaryDirectory } from '../support/ensemble.js'
import { get } from '../support/http.js'
import { freePorts } from '../support/ports.js'
import { ROOT } from '../support/server-process.js'
import { expectEqualTrees } from '../support/trees.js'
import { untilTrue, within } from '../support/wait.js'
import { eventLine, lineWith } from '../support/messages.js'
import { runZab, startZab } from '../support/zab-process.js'

describe('SIGTERM', () => {
  it('stops each server with exit code 0 and preserves its data', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const client = await connect(ensemble.connectString)
    for (let index = 0; index < 50; index += 1) await client.create(`/node-${index}`, String(index))
    await client.close()
    const before = await expectEqualTrees(ensemble)
    expect(await ensemble.stopAll()).toEqual([0, 0, 0])
    await ensemble.start()
    expect(await expectEqualTrees(ensemble)).toEqual(before)
  })
})

describe('zab start', () => {
  /** Printed once the ensemble serves. */
  const SUGGESTED_COMMAND = '--send srvr'
  const CONNECT_STRING = /[\w.]+:\d+(?:,[\w.]+:\d+)+/

  it('runs three servers with plain-text output, exits with 0 on SIGTERM, and keeps data across restarts', async () => {
    const data = temporaryDirectory()
    const [port = 0] = await freePorts(12)
    const dataLines = new Set<string | undefined>()
    const keptLines = new Set<string | undefined>()
    for (const round of ['first', 'second']) {
      const started = startEnsemble(data, port)
      await started.waitForOutput(SUGGESTED_COMMAND)
      const connectString = CONNECT_STRING.exec(started.output())?.[0] ?? ''
      expect(connectString.split(',')).toHaveLength(3)
      // The ensemble is ready with a quorum, so the third server may still be starting.
      await untilTrue('all servers serve', () => runZab('status', connectString).status === 0)
      const [first = ''] = connectString.split(',')
      expect(await outputOf(['status', first, '--send', 'srvr'])).toMatch(
        /^Zookeeper version: .*\nMode: (leader|follower)$/ms,
      )
      expect((await outputOf(['status', first])).match(/^\d .* (?:leader|follower) /gm)).toHaveLength(3)
      expect(await outputOf(['status', '--alone', first])).toMatch(/^.*\b(?:leader|follower)\b.*\n$/)
      const client = await connect(connectString)
      if (round === 'second') expect(await client.text('/kept')).toBe('first')
      else await client.create('/kept', round)
      await client.close()
      expect(started.output()).toContain(data)
      dataLines.add(lineWith(data).exec(started.output())?.[0])
      for (const id of [1, 2, 3])
        for (const line of [/^sessionSecrets=.*/m, /^ensembleId=.*/m])
          keptLines.add(line.exec(readFileSync(join(data, `server.${id}/zoo.cfg`), 'utf8'))?.[0])
      // The output is not a terminal, so it must contain no escape sequences.
      expect(started.output()).not.toContain('\u001b')
      expect(await started.stop()).toBe(0)
    }
    // The output distinguishes a recovery from a first start.
    expect(dataLines.size).toBe(2)
    expect([...keptLines]).toEqual([expect.stringMatching(/=\w{64}$/), expect.stringMatching(/=\w{16}$/)])
    const logs = [1, 2, 3].map((id) => readFileSync(join(data, `server.${id}`, 'server.log'), 'utf8'))
    for (const log of logs) {
      // The last number of the line is the epoch. An election during the shutdown may use up an epoch.
      const roles = [...log.matchAll(/(\d+)[^\d\n]*\[election\.(?:leads|follows)\]/g)]
      expect(Number(roles.at(-1)?.[1])).toBeGreaterThan(Number(roles[0]?.[1]))
    }
    expect(alarmsIn(logs)).toEqual([])
  })

  it('creates a superuser whose password file authorizes a backup', async () => {
    const data = temporaryDirectory()
    const [port = 0] = await freePorts(12)
    const started = startEnsemble(data, port)
    await started.waitForOutput(SUGGESTED_COMMAND)
    const [first = '', second = ''] = started.output().match(/http:\/\/[\w.]+:\d+\//g) ?? []
    const passwordFile = join(data, 'admin.password')
    expect(started.output()).toContain(passwordFile)
    expect(statSync(passwordFile).mode & 0o777).toBe(0o600)
    const password = readFileSync(passwordFile, 'utf8').trim()
    expect(started.output()).not.toContain(password)

    const backup = join(data, 'monday.snapshot')
    await outputOf([
      'backup',
      new URL(first).host,
      '--auth',
      'digest:admin',
      '--password-file',
      passwordFile,
      '--out',
      backup,
    ])
    expect(readFileSync(backup, 'latin1')).toMatch(/^ZKSN/)
    const refused = await get(Number(new URL(second).port), '/commands/snapshot', {
      authorization: 'digest admin:guessed',
    })
    expect(refused.status).toBe(403)
    expect(await started.stop()).toBe(0)
  })
})

/** Returns the warnings and errors in the logs. */
const alarmsIn = (logs: readonly string[]): readonly string[] =>
  logs.flatMap((log) => log.split('\n')).filter((line) => / (WARN|ERROR) /.test(line))

describe('an observer', () => {
  it('joins a running ensemble through the rolling restart described in docs/hand-written.md', {
    tags: 'full',
  }, async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab', 'zab'], observers: 1, joiners: [4] })
    const voters = [1, 2, 3].map((id) => ensemble.server(id))
    for (const server of voters) server.start()
    await ensemble.waitUntilServing()
    const client = await connect(ensemble.connectString)
    await client.create('/before', 'data')
    const observer = ensemble.server(4)
    const line = memberLine(observer)
    expect(line).toMatch(/^server\.4=127\.0\.0\.1:\d+:\d+:observer;127\.0\.0\.1:\d+$/)
    for (const server of voters) {
      appendFileSync(join(server.directory, 'zoo.cfg'), `${line}\n`)
      await server.stop()
      server.start()
      await ensemble.waitUntilServing()
    }
    observer.start()
    await observer.waitForMode('observer')
    expect(await (await connect(observer.address)).text('/before')).toBe('data')
    expect(await outputOf(['status', ensemble.connectString])).toMatch(
      /^(?:.*\b(?:leader|follower)\b.*\n){3}.*\bobserver\b.*\n$/m,
    )
    await expectEqualTrees(ensemble)
  })
})

/** Runs a command through the entry point of `npm run zab` and returns its standard output. */
const outputOf = async (args: readonly string[]): Promise<string> => {
  const child = spawn(process.execPath, [join(ROOT, 'tools/build/bootstrap.mjs'), 'zab', ...args], {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  let output = ''
  child.stdout.on('data', (part: Buffer) => (output += part.toString()))
  await within('zab to exit', once(child, 'close'))
  return output
}

/** Runs the script behind `npm start` directly. */
const startEnsemble = (data: string, port: number) => {
  const child = spawn(
    process.execPath,
    [join(ROOT, 'tools/build/bootstrap.mjs'), 'start', '--data', data, '--port', String(port)],
    { cwd: ROOT, stdio: ['ignore', 'pipe', 'pipe'] },
  )
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (part: Buffer) => (output += part.toString()))
  const exited = once(child, 'exit')
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(output)
    // The servers exit when their parent process exits.
    child.kill('SIGKILL')
    await exited
  })
  return {
    output: () => output,
    waitForOutput: (text: string) => untilTrue(`the output contains "${text}"`, () => output.includes(text)),
    stop: async () => {
      child.kill('SIGTERM')
      const [code]: unknown[] = await within('zab start to exit', exited)
      return code
    },
  }
}

it('exits within seconds under systemd if this machine lacks its address', async () => {
  const home = temporaryDirectory()
  const file = join(home, 'zoo.cfg')
  // RFC 5737 reserves this address for documentation, so no machine can bind it.
  writeFileSync(file, `dataDir=${home}\nclientPort=2181\nclientPortAddress=192.0.2.1\nadmin.enableServer=false\n`)
  const server = startZab(['server', file], ['env', `NOTIFY_SOCKET=${join(home, 'notify')}`])
  const { code, output } = await server.waitForExit()
  expect(code).toBe(exitCode.cannotListen)
  expect(output).toMatch(eventLine('port.refused', '192.0.2.1:2181', 3))
})
