/** Explains a run to the author of an application: what each client did, what still waits, and the final tree. */
import type { JsonWritable } from '../../src/client/api/json.js'
import { withJson } from '../../src/client/api/json.js'
import { alignColumns } from '../../src/text/tables.js'
import { pluralize } from '../../src/text/quantities.js'
import { isLocal } from '../../src/service/path.js'
import type { SessionId } from '../../src/service/session.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import type { Node } from '../../src/service/tree.js'
import { find, statOf, subtree } from '../../src/service/tree.js'
import { diagnose } from './diagnosis.js'
import { excerptOf } from './excerpt.js'
import type { ImmediateFault } from './fault.js'
import { isProcessFault, showFault } from './fault.js'
import type { ClientRecord } from './gateway.js'
import type { Injection, Injector } from './injector.js'
import type { Committed } from './servers.js'
import { roleOf } from './servers.js'
import type { Simulation } from './simulation.js'
import type { TimelineEntry } from './timeline.js'
import { hasSucceeded, resultOf, showData, showResult } from './timeline.js'

/** One committed node in {@link Ensemble.tree}. */
export interface TreeNode extends JsonWritable {
  /** The data, decoded as UTF-8. */
  readonly data: string
  /** The number of changes of the data. */
  readonly version: number
  /** The names of the children, sorted. */
  readonly children: readonly string[]
  /** The `sessionId` of the client that owns an ephemeral node. A fault accepts it as `client`. */
  readonly owner?: SessionId
}

/** The committed nodes by path, without the root and ZooKeeper's own nodes. */
export type Tree = Readonly<Record<string, TreeNode>>

const nodesOf = ({ database }: Committed): readonly (readonly [path: string, node: Node])[] =>
  [...subtree('', database.tree.root)].filter(([path]) => path !== '' && !isLocal(`${path}/`))

/** Returns the tree after all committed transactions. */
export const treeOf = ({ committed }: Simulation): Tree => {
  const view = (node: Node): TreeNode => {
    const { version, ephemeralOwner } = statOf(node)
    const content = {
      data: new TextDecoder().decode(node.data ?? undefined),
      version,
      children: SortedMaps.keys(node.children).toSorted(),
    }
    return ephemeralOwner === 0n ? content : withJson({ ...content, owner: ephemeralOwner })
  }
  return Object.fromEntries(nodesOf(committed()).map(([path, node]) => [path, view(node)]))
}

/** The first line of every report. */
export const HEADING = 'Diagnosis:'

interface Failure {
  readonly message: string
  /** These lines open the diagnosis. */
  readonly hints: readonly string[]
}

/** Returns the report. Unless `isComplete`, it shortens the timeline and long lists. */
export const reportOf = (simulation: Simulation, isComplete = false, failure?: Failure): string => {
  const { world, timeline } = simulation
  const { message = '', hints = [] } = failure ?? {}
  const committed = simulation.committed()
  const shown = isComplete ? timeline.steps : excerptOf(timeline.steps, committed, message)
  const omissions = shown.length === timeline.steps.length ? [] : [ALL_STEPS]
  const list = (lines: readonly string[]): readonly string[] =>
    isComplete || lines.length <= MAX_LIST
      ? lines
      : [...lines.slice(0, MAX_LIST), `… and ${lines.length - MAX_LIST} more`]
  const section = (heading: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [`${heading} none`] : [heading, ...lines.map((line) => `  ${line}`)]
  const unacknowledged = timeline.steps.filter((step) => hasSucceeded(resultOf(step, committed.results)))
  const showUnacknowledged = ({ atMs, client, text }: TimelineEntry): string =>
    `client ${client} at ${atMs} ms: ${text}`
  return [
    ...section(HEADING, [...hints, ...diagnose(simulation)]),
    ...section('Requests and faults:', [...linesOf(shown, committed), ...omissions]),
    ...section('Writes that took effect without a response:', list(unacknowledged.map(showUnacknowledged))),
    ...section('Still waiting:', list(waitsIn(simulation))),
    ...section('Final tree:', list(nodesOf(committed).map(([path, node]) => `${path} ${showNode(simulation, node)}`))),
    ...faultLines(simulation),
    `Servers: ${world.servers.map((id) => `${id} ${roleOf(world, id)}`).join(', ')}`,
  ].join('\n')
}

/** Returns the report of an ensemble. It ends with its faults in a form that a change of the program rarely outdates. */
export const summaryOf = (simulation: Simulation, failure?: Failure): string => {
  const { injector } = simulation
  const report = reportOf(simulation, false, failure)
  // A fault without effect can still change the later delays.
  const started = injector.submitted.filter(({ state }) => state === 'active' || state === 'done')
  if (started.length > MAX_LIST || !started.some(canGoStale)) return report
  const pins = started.map((each) =>
    showPinned({ fault: each.fault, ...each.cause, isRequired: injector.hasTakenEffect(each) }),
  )
  return `${report}\nTo keep this run as a test, use the same seed, and inject [\n  ${pins.join(',\n  ')}\n]`
}

/** Returns whether the fault has waited for the program, and could miss a changed one in silence. */
const canGoStale = ({ fault, cause, isRequired }: Injection): boolean =>
  !isRequired && (cause !== undefined || isProcessFault(fault))

type Pinned = Pick<Injection, 'fault' | 'on' | 'afterResponse' | 'isRequired'>

/** Formats a fault as JSON, with the message that it waits for instead of a count. */
const showPinned = ({ fault, on, afterResponse, isRequired }: Pinned): string =>
  JSON.stringify(withJson({ ...fault, on, afterResponse, required: isRequired || undefined }))

/** Returns one line per required fault that has not taken effect. */
export const missedLines = (injector: Injector): readonly string[] =>
  injector
    .missed()
    .map((each) => `The program may have changed, because this fault has not taken effect: ${showPinned(each)}`)

const MAX_LIST = 30

const ALL_STEPS = "For the omitted steps, call ensemble.steps(), or the sandbox's GET /summary."

/** Changes an error's message. The error keeps its identity, so that a test runner can still show its diff. */
export const editMessage = (error: unknown, edit: (text: string) => string): Error => {
  if (error instanceof Error) {
    const { message, stack = '' } = error
    const edited = edit(message)
    if (Reflect.set(error, 'message', edited)) {
      // Without this tag, `node:test` prints an error that only inherits from Error.prototype on one line.
      Reflect.defineProperty(error, Symbol.toStringTag, { value: 'Error' })
      // Node prints the stack, which has its own copy of the message.
      Reflect.set(
        error,
        'stack',
        message !== '' && stack.includes(message) ? stack.replace(message, () => edited) : edit(stack),
      )
      return error
    }
  }
  return new Error(edit(String(error)), { cause: error })
}

// --- the timeline

/** Returns one line per step of the timeline. */
export const stepsOf = ({ timeline, committed }: Simulation): readonly string[] => linesOf(timeline.steps, committed())

const linesOf = (shown: readonly TimelineEntry[], committed: Committed): readonly string[] => {
  const rows = shown.flatMap((step, position) => {
    const omitted = step.index - (shown[position - 1]?.index ?? -1) - 1
    const row = [`${step.atMs} ms`, step.client === undefined ? '' : `client ${step.client}`, showStep(step, committed)]
    return omitted === 0 ? [row] : [['', '', `… ${pluralize(omitted, 'step')} omitted`], row]
  })
  return alignColumns('rll', rows)
}

/** Says which faults took effect, and which still wait. */
const faultLines = ({ injector }: Simulation): readonly string[] => {
  const line = (heading: string, faults: readonly ImmediateFault[]): string => {
    const counts = [...Map.groupBy(faults, ({ kind }) => kind)].map(([kind, { length }]) => `${length} ${kind}`)
    return `${heading} ${(faults.length <= MAX_FAULTS ? faults.map(showFault) : counts).join(', ') || 'none'}`
  }
  // The random faults of `--chaos`, which have `onDue`, always include some that have not started.
  const unused = [...injector.waiting].flatMap(({ fault, onDue }) => (onDue === undefined ? fault : []))
  const used = injector.effects.map(({ injection }) => injection.fault)
  return [
    line('Faults that took effect:', used),
    ...(unused.length === 0 ? [] : [line('Faults that never started:', unused)]),
  ]
}

/** More faults are only counted by their kind. */
const MAX_FAULTS = 6

/** The report shows the latency of a response from this value on. */
const SLOW_MS = 100

const showStep = (step: TimelineEntry, committed: Committed): string => {
  const { text, state } = step
  switch (state.kind) {
    case 'event':
      return text
    case 'fault':
      return `FAULT ${text}`
    case 'pending':
      return `${text} → no response yet${showEffect(step, committed)}`
    case 'answered':
      return `${text} → ${state.result}${state.afterMs < SLOW_MS ? '' : ` (after ${state.afterMs} ms)`}`
    case 'dropped':
      return `${text} → NO RESPONSE, and it never reached a server`
    case 'lost':
      return `${text} → NO RESPONSE${showEffect(step, committed)}`
  }
}

const showEffect = (step: TimelineEntry, committed: Committed): string => {
  if (step.key === undefined) return ''
  const result = resultOf(step, committed.results)
  if (result === undefined) return ', and it has not taken effect'
  return `, ${hasSucceeded(result) ? 'but it TOOK EFFECT' : 'and it failed'}: ${showResult(result)}`
}

// --- the final state

/** Lists what the clients wait for: connections, responses and watch events. */
const waitsIn = (simulation: Simulation): readonly string[] => {
  const committed = simulation.committed()
  return simulation.injector.gateway.clients.flatMap((client) => waitsOf(simulation, committed, client))
}

const waitsOf = (simulation: Simulation, { database }: Committed, client: ClientRecord): readonly string[] => {
  const { number, sessionId, connection, watches, owner } = client
  if (owner?.state === 'ended') return []
  if (sessionId !== 0n && !SortedMaps.has(database.sessions, sessionId))
    return client.hasClosed
      ? []
      : watches.paths().map((path) => `client ${number} has expired, so its watch on ${path} never fires`)
  const showWatch = (path: string): string => {
    const node = find(database.tree, path)
    return `watches ${path} ${node === undefined ? '(missing)' : showNode(simulation, node)}`
  }
  return [
    ...(sessionId === 0n || connection === undefined ? ['is not connected'] : []),
    ...[...(connection?.inFlight.values() ?? [])].map(({ step }) => `awaits the response to ${step.text}`),
    ...watches.paths().map(showWatch),
  ].map((text) => `client ${number} ${text}`)
}

const showNode = ({ injector }: Simulation, node: Node): string => {
  const { version, dataLength, ephemeralOwner } = statOf(node)
  const data = dataLength === 0 ? [] : [showData(node.data)]
  const owner = ephemeralOwner === 0n ? [] : [`owned by client ${injector.gateway.clientOf(ephemeralOwner)?.number}`]
  return `(${[...data, `version ${version}`, ...owner].join(', ')})`
}
