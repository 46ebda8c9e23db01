// Tests that Node's sockets, and an unmodified client library on top of them, reach the simulated servers inside a run.
import { once } from 'node:events'
import net, { connect, createConnection, Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import * as tls from 'node:tls'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Ensemble, Scenario } from '../../../simulation/testing/index.js'
import { arbitraries, createEnsemble } from '../../../simulation/testing/index.js'
import { connect as connectClient } from '../../../src/client/node/index.js'
import type { Client } from '../../support/client.js'
import { dial, nameOf } from '../../support/client.js'
import { mentioning } from '../../support/messages.js'
import { runDetails } from '../../support/run-details.js'

const [host, port] = ['192.0.2.1', 2181]
const WAIT_MS = 3000

const inRun = <A>(program: (ensemble: Ensemble) => Promise<A>): Promise<A> => {
  const ensemble = createEnsemble({ servers: 1 })
  return ensemble.run(() => program(ensemble))
}

describe('a socket', () => {
  const copied = net.connect
  class Subclass extends Socket {}

  it.each<readonly [string, (onConnect: () => void) => Socket]>([
    ['options', (onConnect) => net.connect({ host, port }, onConnect)],
    ['a named import', (onConnect) => createConnection(port, host, onConnect)],
    ['a function copied before the run', (onConnect) => copied(port, host, onConnect)],
    ['a new Socket', (onConnect) => new Socket().connect({ host, port }, onConnect)],
    ['a subclass', (onConnect) => new Subclass().connect(port, host, onConnect)],
    ["the server's name", (onConnect) => connect(port, 'server-1', onConnect)],
  ])('connects through %s, and sends what was written before', async (_name, open) => {
    await inRun(async () => {
      const seen: unknown[] = []
      const socket = open(() => seen.push(socket.readyState, socket.pending, socket.remoteAddress, socket.remotePort))
      seen.push(socket.readyState)
      socket.setNoDelay().setKeepAlive(true).unref().write('ruok')
      expect(await text(socket)).toBe('imok')
      expect(seen).toEqual(['opening', 'open', false, host, port])
      expect([socket.bytesWritten, socket.bytesRead]).toEqual(['ruok'.length, 'imok'.length])
    })
  })

  it('is refused by a crashed server, and can connect again after the restart', async () => {
    await inRun(async ({ inject }) => {
      await inject({ kind: 'crash', server: 1 })
      const socket = connect(port, host)
      const ending = ['error', 'close'].map((event) => new Promise((resolve) => socket.once(event, resolve)))
      expect(await Promise.all(ending)).toMatchObject([{ code: 'ECONNREFUSED' }, true])
      await inject({ kind: 'restart', server: 1 })
      expect(await text(socket.connect(port, host).end('ruok'))).toBe('imok')
    })
  })

  it('fails a write to a server that refuses the connection', async () => {
    await inRun(async ({ inject }) => {
      await inject({ kind: 'crash', server: 1 })
      const socket = connect(port, host).on('error', () => undefined)
      expect(await new Promise((resolve) => socket.write('ruok', resolve))).toBeInstanceOf(Error)
    })
  })

  it('waits for a paused server, and times out in simulated time', async () => {
    await inRun(async ({ inject, nowMs }) => {
      await inject({ kind: 'pause', server: 1, ms: 2 * WAIT_MS })
      const socket = connect({ host, port, timeout: WAIT_MS })
      await once(socket, 'timeout')
      expect([nowMs(), socket.connecting]).toEqual([WAIT_MS, true])
      await once(socket, 'connect')
      expect(nowMs()).toBeGreaterThanOrEqual(2 * WAIT_MS)
    })
  })

  it.each([
    [['ru', 'ok'], 'imok'],
    [['stmk', '\0\0\0\0', '\0\0\0\x05'], '5'],
  ])('gets the response to a four-letter word that arrives as %j', async (pieces, response) => {
    await inRun(async ({ sleep }) => {
      const socket = connect(port, host)
      for (const piece of pieces) await sleep(WAIT_MS).then(() => socket.write(piece))
      expect(await text(socket)).toBe(response)
    })
  })

  it('gets no response to a four-letter word until a paused server resumes', async () => {
    await inRun(async ({ inject, nowMs }) => {
      const socket = connect(port, host)
      await once(socket, 'connect')
      await inject({ kind: 'pause', server: 1, ms: WAIT_MS })
      socket.write('ruok')
      expect(await text(socket)).toBe('imok')
      expect(nowMs()).toBeGreaterThanOrEqual(WAIT_MS)
    })
  })

  it.each<readonly [string, () => unknown]>([
    ['localhost:2181', () => connect(port)],
    ['/run/database', () => connect('/run/database')],
    ['tls://192.0.2.1:2181', () => tls.connect({ host, port })],
  ])('fails the run if it connects to %s, even if the program does not wait for it', async (address, open) => {
    await expect(inRun(async () => void open())).rejects.toThrow(mentioning(address, 'ensemble.connectString'))
  })

  it("carries zab/client's own connect, with a value that exceeds the TCP window", async () => {
    const value = 'x'.repeat(100_000)
    await inRun(async ({ connectString }) => {
      const client = await connectClient(connectString)
      await client.create('/large', value)
      expect((await client.get('/large')).data).toHaveLength(value.length)
      await client.close()
    })
  })
})

describe('node-zookeeper-client', () => {
  const JOBS = ['a', 'b', 'c', 'd', 'e', 'f']
  type Submit = (client: Client, job: string) => Promise<unknown>
  const sequential: Submit = (client, job) => client.create('/job-', job, 'PERSISTENT_SEQUENTIAL')
  const idempotent: Submit = (client, job) =>
    client.create(`/job-${job}`, job).catch((error: unknown) => {
      if (nameOf(error) !== 'NODE_EXISTS') throw error
    })

  /** Submits each job until an attempt succeeds, and requires one node per job. Returns the ensemble. */
  const submitAll = async (submit: Submit, { seed, faults }: Scenario): Promise<Ensemble> => {
    const ensemble = createEnsemble({ seed })
    await ensemble.run(async () => {
      let client = await dial(ensemble.connectString)
      await ensemble.inject(faults)
      // The library never completes a request that is still queued when its session expires.
      const attempt = (job: string) =>
        Promise.race([
          submit(client, job).then(
            () => true,
            () => false,
          ),
          ensemble.sleep(WAIT_MS),
        ])
      for (const job of JOBS) while (!(await attempt(job))) client = await dial(ensemble.connectString)
      expect(Object.values(ensemble.tree()).map(({ data }) => data)).toEqual(JOBS)
    })
    return ensemble
  }

  const scenarios = arbitraries(fc).scenario()

  it('passes 20 scenarios with a correct program, and replays each exactly', { tags: 'gate' }, async () => {
    for (const scenario of await fc.sample(scenarios, { seed: 1, numRuns: 20 })) {
      const [first, again] = [await submitAll(idempotent, scenario), await submitAll(idempotent, scenario)]
      expect([again.fingerprint(), again.summary()]).toEqual([first.fingerprint(), first.summary()])
    }
  })

  it('shrinks a duplicate job to one fault', { tags: 'gate' }, async () => {
    const property = fc.property(scenarios, async (scenario) => {
      await submitAll(sequential, scenario)
    })
    const { counterexample, errorInstance } = await runDetails(property, { seed: 1 })
    expect(counterexample?.[0].faults).toHaveLength(1)
    expect(String(errorInstance)).toContain('TOOK EFFECT: /job-')
  })

  it('keeps an idle session alive with its pings', async () => {
    await inRun(async ({ connectString, sleep, tree }) => {
      const client = await dial(connectString, { sessionTimeoutMs: 2 * WAIT_MS })
      await client.create('/alive', '', 'EPHEMERAL')
      await sleep(10 * WAIT_MS)
      expect(tree()).toHaveProperty(['/alive'])
    })
  })
})
