/**
 * Finds the patterns in a run that commonly break applications. Each line states only what the gateway and the commit
 * log show, because the program may have handled it correctly.
 */
import { errorCode } from '../../src/service/error.js'
import { parentOf } from '../../src/service/path.js'
import { find } from '../../src/service/tree.js'
import type { Committed } from './servers.js'
import type { Simulation } from './simulation.js'
import type { TimelineEntry } from './timeline.js'
import { hasSucceeded, resultOf, showResult } from './timeline.js'

/** The patterns, from the one that most often explains a failure to the one that is most often harmless. */
const PATTERNS = [
  'duplicate',
  'waitsForOrphan',
  'unnoticedExpiry',
  'pastDuplicate',
  'failedRetry',
  'rewrite',
  'expiry',
] as const

type Finding = readonly [pattern: (typeof PATTERNS)[number], text: string]

const MAX_FINDINGS = 5

const LATE_CREATE_ADVICE = [
  'A create was delayed, so a lookup without sync can miss its node. The locks of kazoo and Curator have this bug.',
  'See docs/findings/README.md#locks-deadlock-after-a-reconnect in the package zab.',
  'Call sync before the lookup, or omit this fault with zab sandbox --without delayRequest.',
]

/** Returns the most suspicious findings, one per line. */
export const diagnose = (simulation: Simulation): readonly string[] => {
  const { steps } = simulation.timeline
  const committed = simulation.committed()
  const lost = lostWritesOf(simulation)
  const findings = [
    ...lost.flatMap((step) => [...findRetry(steps, step, committed), ...findWaiters(simulation, step, committed)]),
    ...lost.flatMap((step) => findRewrite(steps, step, committed)),
    ...findExpiries(simulation, committed),
  ]
  const ranked = PATTERNS.flatMap((wanted) => findings.flatMap(([pattern, text]) => (pattern === wanted ? text : [])))
  const hasLateDuplicate = lost.some(
    (step) =>
      steps[steps.indexOf(step) - 1]?.text.startsWith('delayRequest') === true &&
      isLockNode(step) &&
      findRetry(steps, step, committed).length > 0,
  )
  return [...ranked.slice(0, MAX_FINDINGS), ...(hasLateDuplicate ? LATE_CREATE_ADVICE : [])]
}

/** Returns whether a client waits for an ephemeral node that its owner has created twice. */
export const isBlockedByDuplicate = (simulation: Simulation): boolean => {
  const committed = simulation.committed()
  return lostWritesOf(simulation).some(
    (step) =>
      findWaiters(simulation, step, committed).length > 0 &&
      findRetry(simulation.timeline.steps, step, committed).some(([pattern]) => pattern === 'duplicate'),
  )
}

/** Returns the writes that took effect, and whose responses were lost. */
const lostWritesOf = ({ timeline, committed }: Simulation): readonly TimelineEntry[] =>
  timeline.steps.filter((step) => step.state.kind === 'lost' && hasSucceeded(resultOf(step, committed().results)))

const createdBy = (step: TimelineEntry, { results }: Committed): string | undefined => {
  const body = results.get(step.key ?? '')?.body
  return body?.op === 'create' || body?.op === 'create2' ? body.path : undefined
}

const isLockNode = ({ text }: TimelineEntry): boolean => text.includes(' ephemeral sequential')

/** Finds the repetition of a write that took effect without a response, if that created a second node or failed. */
const findRetry = (steps: readonly TimelineEntry[], lost: TimelineEntry, committed: Committed): readonly Finding[] => {
  const { client, text } = lost
  const first = createdBy(lost, committed)
  // Locks such as Curator's give each attempt a new name.
  const queueOf = (step: TimelineEntry): string | undefined => {
    const path = isLockNode(step) ? createdBy(step, committed) : undefined
    return path === undefined ? undefined : parentOf(path)
  }
  const queue = queueOf(lost)
  const isRetry = (step: TimelineEntry): boolean =>
    step.text === text || (queue !== undefined && queueOf(step) === queue)
  // A client that writes to the new node has found it.
  const retry = steps.find(
    (step) =>
      step.index > lost.index &&
      step.client === client &&
      committed.results.has(step.key ?? '') &&
      (isRetry(step) || (first !== undefined && step.text.includes(first))),
  )
  const result = committed.results.get(retry?.key ?? '')
  if (retry === undefined || !isRetry(retry) || result === undefined) return []
  if (result.error !== errorCode.OK)
    return [['failedRetry', `client ${client} repeated ${text}, which had taken effect, and got ${showResult(result)}`]]
  const second = createdBy(retry, committed)
  if (first === undefined || second === undefined || first === second) return []
  const nodes = [first, second].map((path) => find(committed.database.tree, path))
  const verb = nodes.every((node) => node !== undefined && node.stat.ephemeralOwner !== 0n) ? 'owns' : 'created'
  const parent = parentOf(first) || '/'
  const what = `client ${client} ${verb} two nodes in ${parent}, and never got the response for the first: ${first}`
  return [[nodes[0] === undefined ? 'pastDuplicate' : 'duplicate', what]]
}

/** Finds a setData that follows one without a response on the same node, as when a counter is incremented twice. */
const findRewrite = (
  steps: readonly TimelineEntry[],
  { client, index, text }: TimelineEntry,
  { results }: Committed,
): readonly Finding[] => {
  const target = /^setData \S+ /.exec(text)?.[0]
  if (target === undefined) return []
  const next = steps.find((step) => step.index > index && step.client === client && step.text.startsWith(target))
  return hasSucceeded(results.get(next?.key ?? ''))
    ? [['rewrite', `client ${client} wrote again after ${text}, which had taken effect without a response`]]
    : []
}

/** Finds the clients that watch an ephemeral node whose create got no response. */
const findWaiters = ({ injector }: Simulation, lost: TimelineEntry, committed: Committed): readonly Finding[] => {
  const path = createdBy(lost, committed)
  const owner = path === undefined ? undefined : find(committed.database.tree, path)?.stat.ephemeralOwner
  if (path === undefined || owner !== injector.gateway.clients[lost.client ?? -1]?.sessionId) return []
  return injector.gateway.clients
    .filter(({ connection, watches }) => connection !== undefined && watches.paths().includes(path))
    .map(({ number }) => {
      const creator = number === lost.client ? 'it' : `client ${lost.client}`
      return [
        'waitsForOrphan',
        `client ${number} waits for ${path}, which ${creator} created without getting the response`,
      ]
    })
}

/** Finds the clients that lost an ephemeral node through an expiry, the latest expiry first. */
const findExpiries = ({ injector }: Simulation, { expired }: Committed): readonly Finding[] =>
  [...expired].reverse().flatMap(([sessionId, [path]]): readonly Finding[] => {
    const client = injector.gateway.clientOf(sessionId)
    if (client === undefined || path === undefined) return []
    const what = `client ${client.number} lost ${path} when its session expired`
    return client.staleServer === undefined
      ? [['expiry', what]]
      : [['unnoticedExpiry', `${what}, but server ${client.staleServer} kept answering it`]]
  })
