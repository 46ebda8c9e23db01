/**
 * Fuzzes docs/examples/service.ts, whose instances crash, restart and pause. As controls, the same test must fail once
 * a recipe is replaced with its usual naive version.
 */
import { EventEmitter, on } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { compileFunction } from 'node:vm'
import * as fc from 'fast-check'
import ts from 'typescript'
import { expect, it } from 'vitest'
import type { Scenario } from '../../simulation/testing/index.js'
import { arbitraries, createEnsemble } from '../../simulation/testing/index.js'
import { ignoring } from '../../src/client/api/retry.js'
import type { Client, NodeContent } from '../../src/client/node/index.js'
import * as library from '../../src/client/node/index.js'
import { SEED, sized } from '../support/campaign.js'
import { cover } from '../support/cover.js'

const SOURCE = readFileSync(new URL('../../docs/examples/service.ts', import.meta.url), 'utf8')
const SCRIPT = ts.transpile(SOURCE, { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2022 })

interface Application {
  readonly configure: (members: readonly string[], limit: number) => void
  readonly lead: (token: bigint, signal: AbortSignal) => Promise<void>
}

/** The example's exports. It is a user's program, so the project's modules do not import it. */
interface Example {
  readonly serve: (hosts: string, name: string, app: Application, shutdown: AbortSignal) => Promise<void>
  readonly raiseLimit: (client: Client) => Promise<string>
}

/** Replacements for exports of `zab/client`, and for methods of its clients. */
interface Replacements {
  readonly exports?: object
  readonly methods?: (client: Client) => object
}

const load = ({ exports, methods = () => ({}) }: Replacements) => {
  const patch = (client: Client): Client => Object.assign(client, methods(client))
  const connect: typeof library.connect = (...values) => library.connect(...values).then(patch)
  const loaded = {}
  Reflect.apply(compileFunction(SCRIPT, ['exports', 'require']), undefined, [
    loaded,
    () => ({ ...library, connect, ...exports }),
  ])
  // The script is the example, and has just assigned its exports.
  return { ...(loaded as Example), patch }
}

const INSTANCES = ['a', 'b', 'c']
const CHANGES = 12
const STEP_MS = 1000
/** Long enough for a fault to end, for a former session to expire, and for the next one to start. */
const SETTLE_MS = 30_000

/** Runs three instances while an operator adds members and raises the setting. Returns what they end with. */
const simulate = ({ serve, raiseLimit, patch }: ReturnType<typeof load>, { seed, faults }: Scenario) => {
  const ensemble = createEnsemble({ seed, sessionTimeoutMs: 10_000 })
  const shutdown = new AbortController()
  const views = new Map<string, string>()
  const steps: { readonly token: bigint; readonly term: symbol; readonly atMs: number }[] = []
  const raises: string[] = []
  const applicationOf = (name: string): Application => ({
    configure: (members, limit) => views.set(name, `${members.join()} ${limit}`),
    lead: async (token, signal) => {
      const term = Symbol(name)
      for (;;) {
        steps.push({ token, term, atMs: ensemble.nowMs() })
        // Like axios, this leader reports an abort with an error of its own.
        await setTimeout(STEP_MS, undefined, { signal }).catch(() => Promise.reject(new Error('canceled')))
      }
    },
  })
  const operate = async (): Promise<void> => {
    let client = patch(ensemble.client())
    const outcomeOf = (error: unknown): string => (library.isError(error) ? error.outcome : expect.fail(String(error)))
    for (let index = 0; index < CHANGES; index += 1) {
      if (client.state === 'expired') client = patch(ensemble.client())
      await client.create(`/service/members/guest-${index}`, '', { recursive: true }).catch(outcomeOf)
      raises.push(await raiseLimit(client).then(() => 'applied', outcomeOf))
      await ensemble.sleep(index % 4 === 3 ? 3000 : 0)
    }
  }
  return ensemble.run(async () => {
    await ensemble.inject(faults)
    const instances = INSTANCES.map((name) =>
      ensemble.process(() => serve(ensemble.connectString, name, applicationOf(name), shutdown.signal)),
    )
    await operate()
    ensemble.heal()
    await ensemble.sleep(SETTLE_MS)
    const lastSteps = steps.filter(({ atMs }) => atMs > ensemble.nowMs() - 2 * STEP_MS)
    const end = { tree: ensemble.tree(), views: new Map(views), steps: [...steps], lastSteps, raises }
    shutdown.abort()
    await Promise.all(instances)
    const happened = ensemble.faults().map(({ fault }) => fault)
    const hasOutage = happened.some((fault) => fault.kind === 'crashEnsemble' && fault.ms === 'twoSessions')
    return { ...end, hasOutage, faults: happened.map(({ kind }) => kind) }
  })
}

type End = Awaited<ReturnType<typeof simulate>>

/** Returns the parts of the service that have failed. */
const failuresOf = ({ tree, views, steps, lastSteps, raises }: End): readonly string[] => {
  const members = tree['/service/members']?.children ?? []
  const limit = Number(tree['/service/limit']?.data ?? 0)
  const countOf = (outcome: string): number => raises.filter((each) => each === outcome).length
  const holds = {
    // One leader remains. Its token is the highest, so that fenced storage accepts it, and no two terms share a token.
    election:
      lastSteps.length > 0 &&
      lastSteps.every((last) => steps.every(({ token }) => token <= last.token)) &&
      new Set(steps.map(({ token }) => token)).size === new Set(steps.map(({ term }) => term)).size,
    registration: INSTANCES.every((name) => members.includes(name)),
    cache: INSTANCES.every((name) => views.get(name) === `${members.join()} ${limit}`),
    update: countOf('applied') <= limit && limit <= countOf('applied') + countOf('unknown'),
  }
  return Object.entries(holds).flatMap(([part, isHeld]) => (isHeld ? [] : [part]))
}

it('keeps its members, its setting and one leader under random faults', { tags: 'gate' }, async () => {
  const service = load({})
  const classify = cover({
    hasCrash: 20,
    hasPause: 20,
    hasNewLeader: 20,
    hasUnknown: 5,
    hasDeletion: 20,
    hasOutage: 20,
  })
  const property = fc.property(arbitraries(fc).scenario({ hasOperator: true }), async (scenario) => {
    const end = await simulate(service, scenario)
    classify({
      hasCrash: end.faults.includes('crashProcess'),
      hasPause: end.faults.includes('pauseProcess'),
      hasDeletion: end.faults.includes('deleteLock'),
      hasOutage: end.hasOutage,
      hasNewLeader: end.steps[0]?.token !== end.steps.at(-1)?.token,
      hasUnknown: end.raises.includes('unknown'),
    })
    expect(failuresOf(end)).toEqual([])
  })
  await fc.assert(property, { numRuns: sized(30, 150), seed: SEED })
})

it('configures the application once at the start, and not once per node', () => {
  const ensemble = createEnsemble()
  const views: (readonly string[])[] = []
  const application: Application = { configure: (members) => views.push(members), lead: () => Promise.resolve() }
  return ensemble.run(async () => {
    await load({}).serve(ensemble.connectString, 'a', application, AbortSignal.timeout(3000))
    expect(views).toEqual([['a']])
  })
})

it('shows every instance in every view after an outage of all servers', { tags: 'gate' }, () => {
  const ensemble = createEnsemble({ sessionTimeoutMs: 10_000 })
  const views: string[] = []
  const application: Application = {
    configure: (members) => views.push(members.join()),
    lead: (_, signal) => setTimeout(1e9, undefined, { signal }),
  }
  return ensemble.run(async () => {
    const [{ serve }, shutdown] = [load({}), AbortSignal.timeout(80_000)]
    const instances = INSTANCES.map((name) => serve(ensemble.connectString, name, application, shutdown))
    await ensemble.sleep(3000)
    views.length = 0
    await ensemble.inject({ kind: 'crashEnsemble', ms: 30_000 })
    await Promise.all(instances)
    expect(views).toEqual(INSTANCES.map(() => INSTANCES.join()))
  })
})

/** Creates the node in each session, and takes NODEEXISTS for the result of its own earlier attempt. */
const naiveRegister: typeof library.register = (open, path, data) =>
  new Promise((resolve, reject) => {
    const stop = new AbortController()
    const release = async (): Promise<void> => stop.abort()
    const work = async (client: Client, signal: AbortSignal): Promise<void> => {
      await client.create(path, data, { ephemeral: true, recursive: true }).catch(ignoring('NODEEXISTS'))
      resolve({ signal: stop.signal, release, [Symbol.asyncDispose]: release })
      await setTimeout(1e9, undefined, { signal })
    }
    library.runInSessions(open, work, { signal: stop.signal }).catch(reject)
  })

/** Loads the subtree once, and then reads each node that its recursive watch names. It reads nothing after a reconnect. */
const naiveCache = async (client: Client, root: string) => {
  const nodes = new Map<string, NodeContent>()
  const emitter = new EventEmitter()
  const persist = <A>(request: () => Promise<A>): Promise<A | undefined> =>
    request().catch((error: unknown) =>
      library.isError(error, 'CONNECTIONLOSS') ? persist(request) : ignoring('NONODE', 'SESSIONEXPIRED')(error),
    )
  const read = async (path: string): Promise<void> => {
    const node = await persist(() => client.get(path))
    if (node === undefined) nodes.delete(path)
    else nodes.set(path, node)
    emitter.emit('change')
  }
  const readAll = async (path: string): Promise<void> => {
    await read(path)
    for (const name of (await persist(() => client.children(path))) ?? []) await readAll(`${path}/${name}`)
  }
  await client.addWatch(root, ({ type, path }) => type.startsWith('Node') && void read(path), { recursive: true })
  await readAll(root)
  return {
    get: (path: string) => nodes.get(path),
    children: (parent: string) =>
      [...nodes.keys()].flatMap((path) => (path.startsWith(`${parent}/`) ? path.slice(parent.length + 1) : [])).sort(),
    async *events(options: { readonly signal: AbortSignal }) {
      const changes = on(emitter, 'change', options)
      yield { type: 'current' }
      yield* changes
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

/** Starts again after a conflict, and also after a lost connection. */
const naiveUpdate = async (client: Client, path: string, change: (node?: NodeContent) => string): Promise<void> => {
  try {
    const node = await client.get(path).catch(ignoring('NONODE'))
    if (node === undefined) await client.create(path, change(), { recursive: true })
    else await client.set(path, change(node), { version: node.stat.version })
  } catch (error) {
    if (!library.isError(error, 'BADVERSION', 'NODEEXISTS', 'CONNECTIONLOSS')) throw error
    await naiveUpdate(client, path, change)
  }
}

it.each<readonly [part: string, Replacements]>([
  ['registration', { exports: { register: naiveRegister } }],
  ['cache', { methods: (client) => ({ cache: naiveCache.bind(undefined, client) }) }],
  ['update', { methods: (client) => ({ update: naiveUpdate.bind(undefined, client) }) }],
])('fails within 100 scenarios with a naive %s, which passes without faults', { tags: 'gate' }, async (part, naive) => {
  const service = load(naive)
  expect(failuresOf(await simulate(service, { seed: SEED, faults: [] }))).toEqual([])
  for (const scenario of await fc.sample(arbitraries(fc).scenario(), { numRuns: 100, seed: SEED }))
    if (failuresOf(await simulate(service, scenario)).includes(part)) return
  expect.unreachable(`the naive ${part} has passed`)
})
