// Tests that faults crash, restart and pause the application's processes, with each kind of client.
import { AsyncLocalStorage } from 'node:async_hooks'
import { EventEmitter, getEventListeners, once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Ensemble, Scenario } from '../../../simulation/testing/index.js'
import { arbitraries, createEnsemble, isError } from '../../../simulation/testing/index.js'
import { connect } from '../../../src/client/node/index.js'
import { sized } from '../../support/campaign.js'
import { dial } from '../../support/client.js'
import { mentioning } from '../../support/messages.js'
import { runDetails } from '../../support/run-details.js'

const SESSION_MS = 4000
/** The leader has expired a silent session by then. */
const EXPIRED_MS = 10_000
const LONG_MS = 60_000

const inRun = <A>(program: (ensemble: Ensemble) => Promise<A>): Promise<A> => {
  const ensemble = createEnsemble({ servers: 1 })
  return ensemble.run(() => program(ensemble))
}

const forever = (): Promise<never> => new Promise(() => undefined)

/** Opens a session, and returns a function that creates an ephemeral node in it. */
type Open = (ensemble: Ensemble) => Promise<(path: string) => Promise<unknown>>

const CLIENTS: Readonly<Record<string, Open>> = {
  'ensemble.client': async ({ client }) => {
    const own = client()
    return (path) => own.create(path, '', { ephemeral: true })
  },
  'zab/client': async ({ connectString }) => {
    const own = await connect(connectString, { sessionTimeoutMs: SESSION_MS })
    return (path) => own.create(path, '', { ephemeral: true })
  },
  'node-zookeeper-client': async ({ connectString }) => {
    const own = await dial(connectString, { sessionTimeoutMs: SESSION_MS })
    return (path) => own.create(path, '', 'EPHEMERAL')
  },
}

describe.each(Object.entries(CLIENTS))('a process with %s', (_name, open) => {
  it('restarts after a crash, while its old session lingers until it expires', () =>
    inRun(async (ensemble) => {
      let starts = 0
      void ensemble.process(async () => {
        starts += 1
        await (await open(ensemble))(`/start-${starts}`)
        await forever()
      })
      await ensemble.sleep(EXPIRED_MS)
      await ensemble.inject({ kind: 'crashProcess' })
      await ensemble.sleep(SESSION_MS / 2)
      expect(Object.keys(ensemble.tree())).toEqual(['/start-1', '/start-2'])
      await ensemble.sleep(EXPIRED_MS)
      expect(Object.keys(ensemble.tree())).toEqual(['/start-2'])
    }))

  it.each([
    [1000, ['/a', '/b']],
    [EXPIRED_MS, []],
  ])('gets no response and sends no ping during a pause of %i ms', (ms, nodes) =>
    inRun(async (ensemble) => {
      let answeredAtMs: number | undefined
      const sent = new EventEmitter()
      void ensemble.process(async () => {
        const create = await open(ensemble)
        await create('/a')
        const response = create('/b').finally(() => (answeredAtMs = ensemble.nowMs()))
        await wait(1)
        sent.emit('sent')
        await response
        await forever()
      })
      await once(sent, 'sent')
      const resumesAtMs = ensemble.nowMs() + ms
      await ensemble.inject({ kind: 'pauseProcess', ms })
      await ensemble.sleep(resumesAtMs - 1 - ensemble.nowMs())
      expect([answeredAtMs, Object.keys(ensemble.tree())]).toEqual([undefined, nodes])
      // After the long pause, the response may fail.
      if (nodes.length === 0) return
      await ensemble.sleep(EXPIRED_MS)
      expect(Object.keys(ensemble.tree())).toEqual(nodes)
      expect(answeredAtMs).toBeGreaterThanOrEqual(resumesAtMs)
    }),
  )

  it('fails the run if it uses a client from outside', async () => {
    const run = inRun(async (ensemble) => {
      const create = await open(ensemble)
      await ensemble.process(() => create('/a').catch(String))
    })
    await expect(run).rejects.toThrow(mentioning('process 0', 'ensemble.process'))
  })
})

describe('a crash', () => {
  it('runs none of the remaining code, whatever wakes it', () =>
    inRun(async (ensemble) => {
      const ran: string[] = []
      const note = (name: string) => (): void => void ran.push(name)
      const [stop, emitter] = [new AbortController(), new EventEmitter()]
      const ofTest = ensemble.sleep(2000)
      const other = ensemble.client()
      void ensemble.process(async () => {
        const client = ensemble.client({ onStateChange: (state) => state === 'connected' || note(state)() })
        await client.exists('/a', note('watcher'))
        setTimeout(note('timeout'), 2000)
        setInterval(note('interval'), 2000)
        stop.signal.addEventListener('abort', note('abort listener'))
        emitter.once('event', note('listener'))
        const promises = [ofTest, ensemble.sleep(2000), wait(LONG_MS, '', stop), once(emitter, 'event')]
        await Promise.all(
          promises.map(async (promise, index) => {
            try {
              await promise
            } finally {
              ran.push(`finally ${index}`)
            }
          }),
        )
      })
      await ensemble.sleep(1000)
      await ensemble.inject({ kind: 'crashProcess', process: 0, ms: LONG_MS })
      stop.abort()
      emitter.emit('event')
      await other.create('/a')
      await ensemble.sleep(EXPIRED_MS)
      expect([ran, ensemble.verdict().kind]).toEqual([[], 'Consistent'])
    }))

  it.each([1, 2, 3])('can follow step %i of awaits that take no time', async (steps) => {
    const ran: number[] = []
    await inRun(async ({ inject, process }) => {
      await inject({ kind: 'crashProcess', steps })
      await process(async () => {
        for (const index of [0, 1, 2, 3]) await Promise.resolve(ran.push(index))
      })
    })
    expect(ran).toEqual([...[0, 1, 2, 3].slice(0, steps + 1), 0, 1, 2, 3])
  })

  it('lets the test runner finish its output', () =>
    inRun(async ({ inject, process, sleep }) => {
      await inject({ kind: 'crashProcess', steps: 1 })
      let starts = 0
      await process(async () => {
        starts += 1
        console.log('')
        await sleep(1)
        await sleep(1)
      })
      expect(starts).toBe(2)
    }))
})

describe('a pause', () => {
  it("holds timers and the test's promises, and then runs them in order", () =>
    inRun(async ({ inject, process, sleep, nowMs }) => {
      const ran: unknown[] = []
      const ofTest = sleep(100)
      const done = process(async () => {
        for (const ms of [300, 200]) setTimeout(() => ran.push([ms, nowMs()]), ms)
        await ofTest
        ran.push([100, nowMs()])
        await sleep(1)
      })
      await inject({ kind: 'pauseProcess', ms: 5000 })
      await done
      expect(ran).toEqual([100, 200, 300].map((ms) => [ms, 5000]))
    }))

  it('does not report a rejection that the process handles after it', () =>
    inRun(async ({ inject, process }) => {
      await inject({ kind: 'pauseProcess', steps: 1 })
      const caught = await process(async () => {
        await Promise.resolve()
        const failing = Promise.reject(new Error('late'))
        await Promise.resolve()
        return failing.catch(() => true)
      })
      expect(caught).toBe(true)
    }))
})

describe('a listener that other code calls', () => {
  /** Returns the functions that add a listener to an object of the test, and that make the object call it. */
  type Source = () => readonly [listen: (listener: () => void) => unknown, fire: () => unknown]
  const SOURCES: Readonly<Record<string, Source>> = {
    on: (bus = new EventEmitter()) => [(listener) => bus.on('job', listener), () => bus.emit('job')],
    once: (bus = new EventEmitter()) => [(listener) => bus.once('job', listener), () => bus.emit('job')],
    addEventListener: (stop = new AbortController()) => [
      (listener) => stop.signal.addEventListener('abort', listener),
      () => stop.abort(),
    ],
    handleEvent: (stop = new AbortController()) => [
      (handleEvent) => stop.signal.addEventListener('abort', { handleEvent }),
      () => stop.abort(),
    ],
  }

  it.each(Object.entries(SOURCES))('waits for the end of a pause, and its work ends at a crash: %s', (_name, source) =>
    inRun(async ({ inject, process, sleep, nowMs }) => {
      const [listen, fire] = source()
      const ranAtMs: number[] = []
      void process(async () => {
        listen(() => setInterval(() => ranAtMs.push(nowMs()), 100))
        await forever()
      })
      await inject({ kind: 'pauseProcess', ms: 1000 })
      fire()
      await sleep(1150)
      await inject({ kind: 'crashProcess', ms: LONG_MS })
      await sleep(1000)
      expect(ranAtMs).toEqual([1100])
    }),
  )

  it('may use the client of its own process when another process emits the event', () =>
    inRun(async ({ client, process, tree }) => {
      const bus = new EventEmitter()
      const serving = process((own = client()) => new Promise((done) => bus.on('job', () => done(own.create('/job')))))
      await Promise.all([serving, process(async () => bus.emit('job'))])
      expect(Object.keys(tree())).toEqual(['/job'])
    }))

  it('is added, listed and removed as outside a process', () =>
    inRun(async ({ process }) => {
      const use = async (): Promise<unknown> => {
        const [bus, target] = [new EventEmitter(), new EventTarget()]
        let calls = 0
        const count = (): void => void (calls += 1)
        bus.on('a', count).on('a', count).once('a', count).once('b', count).off('b', count)
        for (const type of ['a', 'a', 'b']) target.addEventListener(type, count)
        target.removeEventListener('b', count)
        for (const type of ['a', 'a', 'b']) {
          bus.emit(type)
          target.dispatchEvent(new Event(type))
        }
        const left = bus.off('a', count).listeners('a')
        return [calls, left.map((each) => each === count), getEventListeners(target, 'a').length]
      }
      expect(await process(use)).toEqual(await use())
    }))

  it('is removed when its process exits', () =>
    inRun(async ({ process }) => {
      const [bus, target] = [new EventEmitter(), new EventTarget()]
      await process(async () => {
        bus.on('a', String).once('a', String)
        target.addEventListener('a', String)
      })
      expect([getEventListeners(bus, 'a'), getEventListeners(target, 'a')]).toEqual([[], []])
    }))
})

it('lets a settled promise win a race against a value, as outside a process', async () => {
  const rivals: readonly unknown[] = [Promise.resolve('settled'), 'pending']
  expect(await inRun(({ process }) => process(() => Promise.race(rivals)))).toBe('settled')
})

it("keeps the application's asynchronous context in a timer", async () => {
  const requests = new AsyncLocalStorage<number>()
  const inTimer = (): Promise<unknown> => new Promise((resolve) => setTimeout(() => resolve(requests.getStore()), 1))
  expect(await inRun(({ process }) => process(() => requests.run(7, inTimer)))).toBe(7)
})

it.each(['crashProcess', 'pauseProcess'] as const)('ends %s early at a heal, even in a later run', async (kind) => {
  const ensemble = createEnsemble({ servers: 1 })
  const [done] = await ensemble.run(async () => {
    const started = [ensemble.process(() => ensemble.sleep(1000))]
    await ensemble.inject({ kind, ms: LONG_MS })
    return started
  })
  ensemble.heal()
  await ensemble.run(async () => done)
  expect(ensemble.nowMs()).toBe(1000)
})

it('exits with its function, and passes on its error', () =>
  inRun(async ({ process, sleep }) => {
    let ticks = 0
    const error = new Error('failed')
    const failing = process(async () => {
      setInterval(() => (ticks += 1), 100)
      await sleep(150)
      throw error
    })
    await expect(failing).rejects.toBe(error)
    await sleep(1000)
    expect(ticks).toBe(1)
  }))

it("fails the run at a process's unhandled rejection, even in its last step", async () => {
  const run = inRun(({ process }) => process(async () => void Promise.reject(new Error('stray'))))
  await expect(run).rejects.toThrow(mentioning('stray'))
})

it('restores promises and emitters after the run', async () => {
  const members = () => [Promise.prototype, EventEmitter.prototype].map(Object.getOwnPropertyDescriptors)
  const before = members().map((each) => Object.entries(each))
  await inRun(({ process, sleep }) => process(() => sleep(1)))
  expect(members().map((each) => Object.entries(each))).toEqual(before)
})

it('refuses a process that no fault could stop, and a fault without its process', async () => {
  const ensemble = createEnsemble({ servers: 1 })
  const start = () => ensemble.process(forever)
  expect(start).toThrow(mentioning('ensemble.run'))
  for (const fault of [{ kind: 'crashProcess' }, { kind: 'pauseProcess', process: 0, after: 1 }] as const)
    expect(() => ensemble.inject(fault)).toThrow(expect.objectContaining({ code: 'BADARGUMENTS' }))
  await expect(ensemble.run(() => ensemble.process(start))).rejects.toThrow(mentioning('another process'))
  await expect(ensemble.listen()).rejects.toThrow(mentioning('processes'))
})

describe('scenarios', { tags: 'gate' }, () => {
  const scenarios = arbitraries(fc).scenario()
  const isTransient = (error: unknown): boolean => isError(error, 'CONNECTIONLOSS', 'REQUESTTIMEOUT', 'SESSIONEXPIRED')

  /** Returns whether each job that has left the queue was handled. */
  const handlesJobs =
    (order: 'deleteFirst' | 'handleFirst') =>
    async ({ seed, faults }: Scenario) => {
      const ensemble = createEnsemble({ seed })
      const [jobs, handled] = [['a', 'b', 'c'], new Set<string>()]
      const work = async (client = ensemble.client()): Promise<void> => {
        for (const job of await client.children('/')) {
          if (!jobs.includes(job)) continue
          const handle = () => ensemble.sleep(1000).then(() => handled.add(job))
          if (order === 'handleFirst') await handle()
          // The job is handled even if the delete fails, so that only a crash can lose it.
          await client.delete(`/${job}`).finally(order === 'deleteFirst' ? handle : undefined)
        }
      }
      await ensemble.run(async () => {
        const producer = ensemble.client()
        for (const job of jobs) await producer.create(`/${job}`)
        await ensemble.inject(faults)
        await ensemble.process(work).catch((error: unknown) => expect(isTransient(error)).toBe(true))
      })
      return jobs.every((job) => handled.has(job) || `/${job}` in ensemble.tree())
    }

  /** Returns whether the store has accepted no write of a holder after one of its successor. */
  const writesInOrder =
    (isFenced: boolean) =>
    async ({ seed, faults }: Scenario) => {
      const ensemble = createEnsemble({ seed, tickTimeMs: 500, syncLimit: 3, sessionTimeoutMs: 6000 })
      const tokens: bigint[] = []
      const isInOrder = (token: bigint, index: number): boolean => token >= (tokens[index - 1] ?? 0n)
      const write = async (token: bigint): Promise<void> => {
        await ensemble.sleep(10)
        if (!isFenced || isInOrder(token, tokens.length)) tokens.push(token)
      }
      const work = async (): Promise<void> => {
        const lock = await ensemble.client().lock('/lock')
        for (let count = 0; count < 3 && !lock.signal.aborted; count += 1) {
          await write(lock.token)
          await ensemble.sleep(1000)
        }
        await lock.release()
      }
      await ensemble.run(async () => {
        await ensemble.inject(faults)
        const holders = [1, 2, 3].map(() => ensemble.process(work))
        await Promise.all(holders.map((each) => each.catch((error: unknown) => expect(isTransient(error)).toBe(true))))
      })
      return tokens.every(isInOrder) && ensemble.verdict().kind !== 'Violation'
    }

  it.each([
    ['crashProcess', handlesJobs('deleteFirst'), handlesJobs('handleFirst')],
    ['pauseProcess', writesInOrder(false), writesInOrder(true)],
  ])('shrink a bug to one %s, which the correct program survives', async (kind, wrong, correct) => {
    const { counterexample } = await runDetails(fc.property(scenarios, wrong), { seed: 1 })
    expect(counterexample?.[0].faults).toMatchObject([{ kind }])
    await fc.assert(fc.property(scenarios, correct), {
      seed: 1,
      numRuns: sized(10, 300),
      examples: counterexample === null ? [] : [counterexample],
    })
  })
})
