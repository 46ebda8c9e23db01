/**
 * An open loop: requests arrive at random times, at a fixed average rate, however slowly the servers respond. A latency
 * counts from the request's scheduled time, so a pause shows in every request that it delays.
 */
import type { ClientOperation } from '../../../src/client/protocol.js'
import { drivePipeline, timed } from './drive.js'
import type { Job, LoadOutcome, SteadySamples, Turn } from './job.js'
import { createAll, creation, firstOf, syncAll, update } from './requests.js'
import type { Session } from './session.js'

export const STEADY_READS_PER_WRITE = 4

const ROOT = '/steady'
const FOLDERS = 500

/** An open loop has no back-pressure, so this limit on the requests in flight bounds the load client's memory. */
const MAX_BACKLOG_BYTES = 256 * 1024 * 1024
/** The estimated memory of a request in flight, without its data. */
const REQUEST_BYTES = 1000

const folderOf = (node: number): string => `${ROOT}/${node % FOLDERS}`
const pathOf = (node: number): string => `${folderOf(node)}/node-${node}`

const randomBelow = (limit: number): number => Math.floor(Math.random() * limit)

/** Returns a function that runs one turn. A `create` turn adds nodes. Any other turn reads and updates random nodes. */
export const prepareSteady = async (
  { outstanding, sizeBytes }: Pick<Job, 'outstanding' | 'sizeBytes'>,
  sessions: readonly Session[],
  onProgress: (acknowledged: number) => void,
): Promise<(turn: Turn) => Promise<LoadOutcome>> => {
  const data = new Uint8Array(sizeBytes)
  const maxInFlight = MAX_BACKLOG_BYTES / (REQUEST_BYTES + sizeBytes)
  let nodes = 0
  const requestOf = (isWrite: boolean): ClientOperation => {
    const path = pathOf(randomBelow(nodes))
    return isWrite ? update(path, data) : { op: 'getData', path, watch: false }
  }
  await createAll(firstOf(sessions), [ROOT, ...Array.from({ length: FOLDERS }, (_, node) => folderOf(node))])
  return async (turn) => {
    if (turn.operation === 'create')
      return drivePipeline(sessions, outstanding, () => creation(pathOf(nodes++), data), turn, onProgress)
    await syncAll(sessions)
    const steady = { writesMs: [], readsMs: [], delaysMs: [] }
    return { ...(await timed(() => driveOpenLoop(sessions, requestOf, maxInFlight, turn, steady))), steady }
  }
}

interface Sent {
  readonly scheduledMs: number
  readonly isWrite: boolean
}

/**
 * Sends the turn's number of writes, and their share of reads, in about the turn's time. Appends to `samples`, and
 * returns the number of requests. Rejects if a request fails, a connection is lost or too many requests are in flight.
 */
const driveOpenLoop = (
  sessions: readonly Session[],
  requestOf: (isWrite: boolean) => ClientOperation,
  maxInFlight: number,
  { operations, seconds }: Turn,
  { delaysMs, readsMs, writesMs }: Readonly<Record<keyof SteadySamples, number[]>>,
): Promise<number> =>
  new Promise((resolve, reject) => {
    const total = operations * (1 + STEADY_READS_PER_WRITE)
    const elapsedSince = (startMs: number): number => Number((performance.now() - startMs).toFixed(3))
    const senders = sessions.map((session) => {
      const inFlight: Sent[] = []
      session.onClose = (reason) => reject(new Error(reason))
      session.onReply = ({ error }) => {
        const sent = inFlight.shift()
        if (sent === undefined || error !== 0) return reject(new Error(`a request failed with error ${error}`))
        const latenciesMs = sent.isWrite ? writesMs : readsMs
        latenciesMs.push(elapsedSince(sent.scheduledMs))
        if (writesMs.length + readsMs.length === total) resolve(total)
      }
      return (sent: Sent): void => {
        inFlight.push(sent)
        session.send(requestOf(sent.isWrite))
      }
    })
    let scheduledMs = performance.now()
    const sendDue = (): void => {
      while (delaysMs.length < total && scheduledMs <= performance.now()) {
        if (delaysMs.length - writesMs.length - readsMs.length > maxInFlight)
          return reject(new Error('the servers or the load client cannot keep up. Lower --rate or --size'))
        const isWrite = delaysMs.length % (1 + STEADY_READS_PER_WRITE) === 0
        delaysMs.push(elapsedSince(scheduledMs))
        senders[randomBelow(senders.length)]?.({ scheduledMs, isWrite })
        // Exponential gaps imitate many independent clients.
        scheduledMs -= ((seconds * 1000) / total) * Math.log(1 - Math.random())
      }
      if (delaysMs.length < total) setTimeout(sendDue, Math.max(1, scheduledMs - performance.now()))
    }
    sendDue()
  })
