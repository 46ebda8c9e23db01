/** Workloads for sessions, syncs and watches (SESS-6). */
import * as fc from 'fast-check'
import { libraries } from '../../world/command.js'
import { between, objects } from '../combinators.js'
import type { Episode, Participants, Steps } from '../episodes.js'
import { append, either, episodes, heal, maybe, moveClient, repeat, request } from '../episodes.js'
import { slowLink, using, wait } from '../episodes.js'

/** A client moves before it receives its new session id, so the orphaned session expires. */
export const orphanedSession: Episode = ({ server, client, ownRequest }) => [
  [ownRequest, request(client, { op: 'closeSession' }), wait(20, 130)],
  [{ kind: 'move', client, server }, wait(6000, 9000)],
]

/** A session moves to another server while its writes are still in flight on a slow link. */
export const moveWithPendingWrites: Episode = ({ server, other, third, client }) => [
  [moveClient(client, server), slowLink(server, other), slowLink(server, third)],
  [repeat(2, append(client)), wait(1, 5)],
  [{ kind: 'move', client, server: other, abrupt: true }, wait(100, 1000), heal],
]

/** A client syncs and reads on a lagging server after another client's write has returned. */
export const syncOnLaggingServer: Episode = ({ server, other, third, client, otherClient }) => {
  const syncAndRead = [request(client, { op: 'sync' }), request(client, { op: 'getChildren', path: '/' })]
  return [
    [moveClient(client, server), moveClient(otherClient, other), slowLink(other, server), slowLink(third, server)],
    repeat(3, append(otherClient), wait(12, 30), syncAndRead, wait(1, 100)),
    heal,
  ]
}

// --- watches

interface Watched extends Participants {
  readonly path: string
  /** `client` sets every kind of one-shot watch on the path. */
  readonly watch: Steps
  /** `client` reads the path. */
  readonly read: Steps
  /** `otherClient` sends a random write, which triggers a watch on the path if it succeeds. */
  readonly change: Steps
}

/** Turns an episode on a watched path into one that picks the path at random. */
const onPath =
  (episode: (watched: Watched) => Steps): Episode =>
  (participants) =>
    using(fc.constantFrom('/a', '/a', '/b', '/a/c'), (path) => {
      const { client, otherClient } = participants
      const value = fc.nat(999)
      const action = fc.oneof(
        objects({ op: 'create', path }, { value }),
        objects({ op: 'setData', path }, { value }),
        objects({ op: 'delete', path }, {}),
        objects({ op: 'createEphemeral', path: `${path}/e` }, { value }),
        objects({ op: 'createSequential', path: `${path}/s` }, { value }),
      )
      return episode({
        ...participants,
        path,
        watch: (['exists', 'getChildren', 'getData'] as const).map((op) => request(client, { op, path, watch: true })),
        read: request(client, { op: 'getData', path }),
        change: objects({ kind: 'request', client: otherClient }, { action }),
      })
    })

/** A connected client receives watch events between repeated reads. */
const whileConnected = onPath(({ client, watch, change, read }) =>
  repeat(2, watch, wait(1, 10), change, change, request(client, { op: 'sync' }), read, wait(1, 30)),
)

/** A watched node changes while its client is disconnected. The client restores its watches once or twice. */
const whileDisconnected = onPath(({ server, client, otherClient, path, watch, change, read }) => {
  const move = { kind: 'move', client, server } as const
  const leave = either({ kind: 'drop', client }, move, { ...move, abrupt: true })
  return [
    [request(otherClient, { op: 'create', path, value: 0 }), watch, wait(10, 100)],
    [leave, change, change, wait(20, 120), maybe(leave), wait(100, 300)],
    [read, wait(1, 30)],
  ]
})

/** A watched ephemeral node is deleted when its session closes. */
const ephemeralDeletion = onPath(({ client, otherClient, path, watch }) => [
  request(otherClient, { op: 'delete', path }),
  [request(otherClient, { op: 'createEphemeral', path, value: 0 }), wait(10, 100)],
  [watch, wait(1, 30), request(otherClient, { op: 'closeSession' }), wait(1, 300)],
  [request(client, { op: 'exists', path }), wait(1, 30)],
])

/** A persistent watch reports a series of changes, and its client may move to another server. */
const persistentWatch = onPath(({ server, client, path, watch, change, read }) => {
  const round = [change, change, wait(1, 30), read]
  return using(fc.constantFrom({ path }, { path, recursive: true }, { path: '/', recursive: true }), (scope) => [
    [request(client, { op: 'addWatch', ...scope }), maybe(watch), wait(10, 100), round],
    [maybe({ kind: 'move', client, server }), round, round],
    [maybe(request(client, { op: 'removeWatch', ...scope })), round, wait(1, 30)],
  ])
})

const CACHED = ['/w1', '/w2', '/w3']

/** A cache misses changes, and then loses its connection once or twice more while it restores its watches (SESS-9). */
const interruptedRestoration: Episode = ({ server, other, third, client }) =>
  using(fc.constantFrom(...libraries), (library) => {
    const cache = { kind: 'cache', library } as const
    const paths = fc.shuffledSubarray(CACHED, { minLength: 2 })
    const change = using(fc.constantFrom(...CACHED), (path) => request(client, { op: 'setData', path, value: 1 }))
    const interrupted = objects({ ...cache, server: other, paths: CACHED }, { cutAfter: between(1, 3) })
    return [
      [CACHED.map((path) => request(client, { op: 'create', path, value: 0 })), wait(300, 600)],
      [objects({ ...cache, server }, { paths }), wait(50, 100), cache],
      repeat(between(1, 2), change, maybe(change), wait(30, 60), interrupted, wait(30, 60)),
      [{ ...cache, server: third, paths: CACHED }, wait(50, 100)],
    ]
  })

/** Changes watched nodes while their clients are connected or disconnected. */
export const watchers = episodes(
  whileConnected,
  whileDisconnected,
  whileDisconnected,
  ephemeralDeletion,
  persistentWatch,
  persistentWatch,
  interruptedRestoration,
  interruptedRestoration,
)
