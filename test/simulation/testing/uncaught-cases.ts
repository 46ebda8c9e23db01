/**
 * Tests of errors that the program of a run does not handle. Each test runner reports such errors in its own way, so
 * test/deploy/samples.test.ts runs this file under each. It can therefore import only packages and types.
 */
import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { createRequire } from 'node:module'
import { connect } from 'node:net'
import * as fc from 'fast-check'
import type * as Testing from '../../../simulation/testing/index.js'

type Ensemble = Testing.Ensemble
type Register = (title: string, body: () => Promise<void>) => unknown

/** The part of node-zookeeper-client that these tests use. */
interface Library {
  readonly createClient: (hosts: string) => {
    readonly connect: () => void
    readonly create: (path: string, callback: () => void) => void
    readonly close: () => void
  }
}

const copied = { queueMicrotask, setImmediate }
const realTurn = () => new Promise((resolve) => copied.setImmediate(resolve))

const throwing = (text: string) => (): never => {
  throw new Error(text)
}

/** Returns an async callback, for a caller that ignores its promise. */
const asAsync =
  (task: () => unknown): (() => unknown) =>
  async () =>
    task()

/** The ways in which a program can leave an error unhandled. Each does so in the program's last turn, if it can. */
const SOURCES: Readonly<Record<string, (fail: () => never, ensemble: Ensemble) => unknown>> = {
  'a promise': (fail) => void Promise.resolve().then(fail),
  'a long chain of promises and ticks': (fail) =>
    void (async () => {
      for (let turn = 0; turn < 100; turn += 1) await new Promise((resolve) => process.nextTick(resolve))
      fail()
    })(),
  'an async timer': (fail, { sleep }) => setTimeout(asAsync(fail)) && sleep(20),
  queueMicrotask: (fail) => queueMicrotask(fail),
  'a copy of queueMicrotask': (fail) => Reflect.apply(copied.queueMicrotask, undefined, [fail]),
  'process.nextTick': (fail) => process.nextTick(fail),
  'several ticks and promises': (fail) => {
    for (let count = 0; count < 5; count += 1)
      process.nextTick(() => {
        void Promise.resolve().then(fail)
        fail()
      })
  },
  'a listener of an AbortSignal': (fail) => {
    const controller = new AbortController()
    controller.signal.addEventListener('abort', fail)
    controller.abort()
  },
  'an async listener of an EventTarget': (fail) => {
    const target = new EventTarget()
    target.addEventListener('event', asAsync(fail))
    target.dispatchEvent(new Event('event'))
  },
  'an error event without a listener': (fail) =>
    Promise.resolve()
      .then(fail)
      .catch((error: unknown) => process.nextTick(() => new EventEmitter().emit('error', error))),
  'a promise that a watcher starts': async (fail, { client }) => {
    const watching = client()
    await watching.exists('/a', () => void Promise.resolve().then(fail))
    await watching.create('/a')
  },
}

/** Requires that the run fails with this text, followed by the report. */
const failsWith = (text: string, run: Promise<unknown>): Promise<void> =>
  assert.rejects(run, { message: new RegExp(`${text}[^]*Requests and faults`) })

/** Registers tests that pass, and that leave no error to the test runner. */
export const registerCaught = (test: Register, { createEnsemble, arbitraries, withRerun }: typeof Testing): void => {
  for (const [name, source] of Object.entries(SOURCES)) {
    const start = (text: string, ensemble = createEnsemble({ servers: 1 })) =>
      ensemble.run(async () => source(throwing(text), ensemble))

    test(`fails only the run with an error in ${name}, among concurrent runs`, async () => {
      const harmless = createEnsemble({ servers: 1 })
      await Promise.all([
        failsWith(
          'first',
          createEnsemble({ servers: 1 }).run(async () => void Promise.reject(new Error('first'))),
        ),
        failsWith('second', start('second')),
        harmless.run(() => harmless.client().create('/a')),
        failsWith('third', start('third')),
      ])
    })

    test(`fails only the run with an error in ${name}, while the ensemble listens`, async () => {
      const ensemble = createEnsemble({ servers: 1 })
      const { close } = await ensemble.listen()
      const harmless = ensemble.run(() => ensemble.sleep(30))
      await Promise.all([failsWith('injected', start('injected', ensemble)), harmless]).finally(close)
    })
  }

  test('fails a run whose socket has an error and no listener', async () => {
    const ensemble = createEnsemble({ servers: 1 })
    await ensemble.inject({ kind: 'crash', server: 1 })
    const program = async () => connect(2181, 'server-1') && ensemble.sleep(100)
    await failsWith('ECONNREFUSED', ensemble.run(program))
  })

  for (const isListening of [false, true])
    test(`fails a run whose callback throws in another client library (listening: ${isListening})`, async () => {
      const zookeeper: Library = createRequire(`${process.cwd()}/package.json`)('node-zookeeper-client')
      const ensemble = createEnsemble({ servers: 1 })
      const listening = isListening ? await ensemble.listen() : undefined
      const client = zookeeper.createClient((listening ?? ensemble).connectString)
      const program = async () => {
        client.connect()
        client.create('/a', throwing('injected'))
        await ensemble.sleep(60_000)
      }
      await failsWith('injected', ensemble.run(program))
      if (isListening) client.close()
      await listening?.close()
    })

  test('fails a run whose rejection has no reason', () =>
    failsWith(
      'undefined',
      createEnsemble({ servers: 1 }).run(async () => void new Promise((_, reject) => queueMicrotask(reject))),
    ))

  test('fails a run whose rejection gets its handler too late', async () => {
    const late: Promise<unknown>[] = []
    const { run, sleep } = createEnsemble({ servers: 1 })
    await failsWith(
      'injected',
      run(async () => late.push(Promise.reject(new Error('injected'))) && sleep(1)),
    )
    await Promise.allSettled(late)
  })

  test('accepts a rejection that gets its handler before Node reports it', () =>
    createEnsemble({ servers: 1 }).run(async () => {
      const rejected = Promise.reject(new Error('handled'))
      await new Promise((resolve) => process.nextTick(resolve))
      await rejected.catch(() => undefined)
    }))

  test('shrinks a rejection in the background to one fault, and repeats it', async () => {
    const beats = withRerun(async ({ seed, faults }: Testing.Scenario) => {
      const ensemble = createEnsemble({ seed, servers: 1 })
      await ensemble.run(async () => {
        const client = ensemble.client()
        await client.create('/heartbeat')
        await ensemble.inject(faults)
        setInterval(
          asAsync(() => client.set('/heartbeat', '')),
          100,
        )
        await ensemble.sleep(550)
      })
    })
    const onAllRunsComplete = ({ counterexample, errorInstance }: fc.RunDetails<[Testing.Scenario]>): void => {
      assert.equal(counterexample?.[0].faults.length, 1)
      assert.match(String(errorInstance), /^(?![^]*NOT REPEATABLE)[^]*CONNECTIONLOSS[^]*FAULT/)
    }
    await fc.assert(fc.property(arbitraries(fc).scenario(), beats), {
      seed: 1,
      endOnFailure: false,
      noDefaultPlugins: true,
      plugins: [() => ({ onAllRunsComplete })],
    })
  })

  test("fails an ensemble's next run with an error of the code that a successful run has started", async () => {
    const { run, sleep } = createEnsemble({ servers: 1 })
    await run(async () => void sleep(10).then(throwing('injected')))
    await failsWith(
      'injected',
      run(() => sleep(20)),
    )
  })

  test('ignores the later errors of a failed run, between runs and in the next run', async () => {
    const { run, sleep } = createEnsemble({ servers: 1 })
    const later = throwing('later')
    const program = async () => {
      void realTurn().then(realTurn).then(later)
      void sleep(10).then(later)
      setInterval(later, 10)
      setInterval(asAsync(later), 10)
      throw new Error('first')
    }
    await failsWith('first', run(program))
    for (let turn = 0; turn < 3; turn += 1) await realTurn()
    await run(() => sleep(50))
  })

  test('lets code that outlives a successful run wait for the next run', async () => {
    const ensemble = createEnsemble({ servers: 1 })
    const outside = new EventEmitter()
    await ensemble.run(async () => {
      const client = ensemble.client()
      void once(outside, 'done').then(() => Promise.all([ensemble.sleep(1), client.create('/late')]))
    })
    outside.emit('done')
    await realTurn()
    await ensemble.run(() => ensemble.sleep(2000))
    assert.ok('/late' in ensemble.tree())
  })

  test('ignores the errors that closing the ports causes in code that outlives a run', async () => {
    const ensemble = createEnsemble({ servers: 1 })
    const { connectString, close } = await ensemble.listen()
    const { closed } = await ensemble.run(async () => {
      const socket = connect(Number(connectString.split(':')[1]), '127.0.0.1').resume()
      await once(socket, 'connect')
      return { closed: new Promise((resolve) => socket.on('close', resolve).on('close', throwing('closed'))) }
    })
    await close()
    await closed
  })
}

/** A program whose error with this text must reach Node or the test runner. */
type Stray = (library: typeof Testing, text: string) => Promise<void>

/** Causes an error outside any run, after a run has failed and while another is active. */
const besideRun =
  (cause: (fail: () => never) => unknown): Stray =>
  async ({ createEnsemble }, text) => {
    const { run } = createEnsemble({ servers: 1 })
    await failsWith(
      'own',
      run(async () => process.nextTick(throwing('own'))),
    )
    const active = run(async () => undefined)
    cause(throwing(text))
    await active
  }

export const STRAY_ERRORS: Readonly<Record<string, Stray>> = {
  'a rejection beside a run': besideRun((fail) => Promise.resolve().then(fail)),
  'a tick beside a run': besideRun((fail) => process.nextTick(fail)),
  'a microtask beside a run': besideRun((fail) => queueMicrotask(fail)),
  'a failed run that the test does not await': async ({ createEnsemble }, text) => {
    void createEnsemble({ servers: 1 }).run(throwing(text))
    await realTurn()
  },
  'an error after a successful run': async ({ createEnsemble }, text) => {
    const outside = new EventEmitter()
    await createEnsemble({ servers: 1 }).run(async () => void once(outside, 'done').then(throwing(text)))
    outside.emit('done')
    await realTurn()
  },
}
