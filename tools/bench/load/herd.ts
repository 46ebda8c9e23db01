/** A *herd* is a group of sessions that watch one node. After each change, they all read it again at the same time. */
import type { ClientOperation } from '../../../src/client/protocol.js'
import type { ResponseBody } from '../../../src/service/response.js'
import { timed } from './drive.js'
import type { HerdKind, LoadOutcome, Turn } from './job.js'
import { createAll, creation, firstOf, LARGE_DATA, syncAll, update } from './requests.js'
import type { Session } from './session.js'

/** The node that a herd watches. Its changes are numbered from 1. */
interface Subject {
  readonly create: (writer: Session) => Promise<void>
  readonly change: (number: number) => ClientOperation
  /** Reads the node and sets the next watch. */
  readonly read: ClientOperation
  /** Returns whether a response is complete and shows exactly this number of changes. */
  readonly isCurrent: (body: ResponseBody | undefined, changes: number) => boolean
}

const REGISTRY = '/providers'
const PROVIDERS = 1000
/** Dubbo registers a provider under its whole URL, so a name has about 500 bytes. */
const PROVIDER_URL = `dubbo%3A%2F%2Fcom.example.OrderService%3F${'methods%3Dget%2Cput%26'.repeat(20)}`

const provider = (number: number): string => `${REGISTRY}/${number}-${PROVIDER_URL}`

/** One more provider joins and leaves in turn, so the list does not grow on a faster server. */
const registry: Subject = {
  create: (writer) => createAll(writer, [REGISTRY, ...Array.from({ length: PROVIDERS }, (_, n) => provider(n))]),
  change: (number) =>
    number % 2 === 1 ? creation(provider(PROVIDERS)) : { op: 'delete', path: provider(PROVIDERS), version: 0 },
  read: { op: 'getChildren2', path: REGISTRY, watch: true },
  isCurrent: (body, changes) => body?.op === 'getChildren2' && body.children.length === PROVIDERS + (changes % 2),
}

const STATE = '/state.json'

/** Solr keeps the state of a whole collection in one node. */
const state: Subject = {
  create: (writer) => createAll(writer, [STATE], LARGE_DATA),
  change: () => update(STATE, LARGE_DATA),
  read: { op: 'getData', path: STATE, watch: true },
  isCurrent: (body, changes) =>
    body?.op === 'getData' && body.stat.version === changes && body.data?.length === LARGE_DATA.length,
}

const SUBJECTS: Readonly<Record<HerdKind, Subject>> = { discovery: registry, 'large-value': state }

/**
 * Creates the node, which the first session changes and the others watch. Returns a function that runs one turn of at
 * least one change, and counts the reads. A turn rejects after a wrong response, and never ends if an event is missing.
 */
export const prepareHerd = async (
  kind: HerdKind,
  sessions: readonly Session[],
): Promise<(turn: Turn) => Promise<LoadOutcome>> => {
  const subject = SUBJECTS[kind]
  const writer = firstOf(sessions)
  const watchers = sessions.slice(1)
  let changes = 0
  const read = async (watcher: Session): Promise<void> => {
    const { body, error } = await watcher.call(subject.read)
    if (!subject.isCurrent(body, changes)) throw new Error(`a read does not show change ${changes} (error ${error})`)
  }
  const change = async (): Promise<void> => {
    changes += 1
    const reads = watchers.map((watcher) => watcher.nextEvent().then(() => read(watcher)))
    await Promise.all([...reads, writer.callAll([subject.change(changes)])])
  }
  await subject.create(writer)
  await syncAll(watchers)
  await Promise.all(watchers.map(read))
  return ({ operations, seconds }) =>
    timed(async () => {
      const endMs = performance.now() + seconds * 1000
      let reads = 0
      do {
        await change()
        reads += watchers.length
      } while (reads < operations && performance.now() < endMs)
      return reads
    })
}
