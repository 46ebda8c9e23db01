/**
 * The workload of `Client.update`. Clients increment a counter, so that rivals write equal bytes. They also append
 * unique entries to a list, which another client keeps deleting and creating again, so that versions repeat.
 */
import type { Client, NodeContent } from '../../../src/client/api/index.js'
import { isError, operation } from '../../../src/client/api/index.js'
import { ignoring } from '../../../src/client/api/retry.js'
import type { Stage, Workload } from './harness.js'

type Recipe = (client: Client, path: string, change: (node: NodeContent | undefined) => string) => Promise<string>

type Result = { readonly kind: 'applied'; readonly data: string } | { readonly kind: 'unknown' | 'unapplied' }

/** One result of an append's function. `input` is the czxid of the node that the function saw. */
interface Entry {
  readonly call: string
  readonly attempt: number
  readonly input: string | undefined
}

/** The final entries of one of the list's successive nodes. */
interface List {
  readonly czxid: string
  readonly entries: readonly Entry[]
}

interface History {
  readonly increments: readonly Result[]
  readonly count: number
  readonly appends: ReadonlyMap<string, Result>
  readonly lists: readonly List[]
}

const CLIENTS = 3
const CALLS = 2
const RESETS = 3
const INTERRUPTIONS = ['CONNECTIONLOSS', 'SESSIONEXPIRED', 'SESSIONMOVED', 'REQUESTTIMEOUT'] as const

// Only this file writes the lists.
const entriesOf = (data: string): readonly Entry[] => JSON.parse(data || '[]') as readonly Entry[]
const textOf = (node: NodeContent | undefined): string => node?.data.toString() ?? ''

const resultOf = (call: Promise<string>): Promise<Result> =>
  call.then(
    (data): Result => ({ kind: 'applied', data }),
    (error: unknown): Result => {
      if (!isError(error, ...INTERRUPTIONS, 'BADVERSION')) throw error
      return { kind: error.outcome === 'unknown' ? 'unknown' : 'unapplied' }
    },
  )

/** Moves the list to a node that is named after its czxid, so that a late repetition fails. */
const archive = async (client: Client, isCreatedAgain: boolean): Promise<void> => {
  const { data, stat } = await client.get('/list')
  const move = [operation.create(`/archive-${stat.czxid}`, data), operation.delete('/list', stat.version)]
  await client.multi(isCreatedAgain ? [...move, operation.create('/list')] : move)
}

const readLists = async (client: Client): Promise<readonly List[]> => {
  const names = (await client.children('/')).filter((name) => name === 'list' || name.startsWith('archive-'))
  return Promise.all(
    names.map(async (name) => {
      const node = await client.get(`/${name}`)
      return { czxid: name.split('-')[1] ?? `${node.stat.czxid}`, entries: entriesOf(textOf(node)) }
    }),
  )
}

const run = async ({ connect, sleep, random, settle }: Stage, update: Recipe): Promise<History> => {
  const increments: Result[] = []
  const appends = new Map<string, Result>()
  const write = async (id: number): Promise<void> => {
    const client = await connect()
    for (let index = 0; index < CALLS; index += 1) {
      increments.push(await resultOf(update(client, '/count', (node) => `${Number(textOf(node)) + 1}`)))
      const call = `${id}.${index}`
      let attempt = 0
      const append = (node: NodeContent | undefined): string => {
        const entry: Entry = { call, attempt: (attempt += 1), input: node && `${node.stat.czxid}` }
        return JSON.stringify([...entriesOf(textOf(node)), entry])
      }
      appends.set(call, await resultOf(update(client, '/list', append)))
    }
  }
  const reset = async (): Promise<void> => {
    const client = await connect()
    for (let index = 0; index < RESETS; index += 1) {
      await sleep(random.between(100, 300))
      await archive(client, random.below(2) === 0).catch(
        ignoring(...INTERRUPTIONS, 'NONODE', 'NODEEXISTS', 'BADVERSION'),
      )
    }
  }
  await Promise.all([reset(), ...Array.from({ length: CLIENTS }, (_, id) => write(id))])
  const reader = await settle()
  const count = Number(textOf(await reader.get('/count').catch(ignoring('NONODE'))))
  return { increments, count, appends, lists: await readLists(reader) }
}

const checkCounter = ({ increments, count }: History): readonly string[] => {
  const values = increments.flatMap((result) => (result.kind === 'applied' ? [result.data] : []))
  const unknownCount = increments.filter(({ kind }) => kind === 'unknown').length
  return [
    ...(new Set(values).size < values.length || count < values.length ? ['false-success'] : []),
    ...(count > values.length + unknownCount ? ['surplus-write'] : []),
  ]
}

const checkLists = ({ appends, lists }: History): readonly string[] => {
  // A write that hits a new node with the old version replaces entries, which ZooKeeper cannot prevent.
  const isOverwritten = lists.some(({ czxid, entries }) => entries.some(({ input = czxid }) => input !== czxid))
  const stored = lists.flatMap(({ entries }) => entries)
  return [...appends].flatMap(([call, result]) => {
    const attempts = new Set(stored.filter((entry) => entry.call === call).map(({ attempt }) => attempt))
    if (attempts.size > (result.kind === 'unapplied' ? 0 : 1)) return ['surplus-write']
    if (result.kind !== 'applied' || (attempts.size === 0 && isOverwritten)) return []
    return attempts.has(entriesOf(result.data).at(-1)?.attempt ?? 0) ? [] : ['false-success']
  })
}

/** Decides after a lost response whether the write was applied, or throws the error. */
type Guess = (error: unknown, written: string, before: NodeContent | undefined, now: NodeContent | undefined) => boolean

/** Returns a plain compare-and-set loop. */
const loop =
  (wasApplied: Guess): Recipe =>
  async (client, path, change) => {
    const read = (): Promise<NodeContent | undefined> => client.get(path).catch(ignoring('NONODE'))
    for (;;) {
      const node = await read()
      const data = change(node)
      try {
        await (node ? client.set(path, data, { version: node.stat.version }) : client.create(path, data))
        return data
      } catch (error) {
        if (isError(error, 'BADVERSION', 'NONODE', 'NODEEXISTS')) continue
        const now = await client
          .sync()
          .then(read)
          .catch(() => giveUp(error))
        if (wasApplied(error, data, node, now)) return data
      }
    }
  }

const giveUp = (error: unknown): never => {
  throw error
}

const hasResult = ({ increments, appends }: History, kind: Result['kind']): boolean =>
  [...increments, ...appends.values()].some((result) => result.kind === kind)

export const updateWorkload: Workload<Recipe, History> = {
  recipe: (client, path, change) => client.update(path, change),
  run,
  check: (history) => [...checkCounter(history), ...checkLists(history)],
  situations: {
    hasSuccess: [80, (history) => hasResult(history, 'applied')],
    hasUnknown: [15, (history) => hasResult(history, 'unknown')],
    hasNewList: [30, ({ lists }) => lists.length > 1],
  },
  bugs: {
    'starts again after a lost response': ['surplus-write', loop(() => false)],
    'takes equal bytes for its own': [
      'false-success',
      loop((error, written, _, now) => textOf(now) === written || giveUp(error)),
    ],
    'takes a missing node for a failed write': [
      'surplus-write',
      loop((error, _, __, now) => now !== undefined && giveUp(error)),
    ],
  },
  variations: { 'reports each lost response as unknown': loop(giveUp) },
}
