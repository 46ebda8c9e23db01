/** Formats the shortest counterexample that exploration finds for a bug. */
import { wrapIndented, wrapNumbered, wrap } from '../reports/columns.js'
import { messagePredicates } from '../../spec/messages.js'
import { serversOf, showBounds } from '../exploration/system/bounds.js'
import type { Bounds } from '../exploration/system/bounds.js'
import type { Exploration, ExplorationCounterexample } from '../exploration/explore.js'
import { showTransition } from '../exploration/system/counterexample.js'
import type { Bug } from './bug.js'
import { describeCheck } from './checks.js'
import { REFINEMENT } from './counterexample.js'
import type { Detectable } from './exploration-targets.js'
import { headerLines, violationLines } from './report.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { QuorumMessage } from '../../src/core/message.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Transition } from '../exploration/system/transition.js'
import { claimOf, describeClaim } from '../refinement/messages.js'

const MESSAGE_REQUIREMENT = 'A message may be sent only when its precondition holds (spec/messages.ts).'

const SHORTEST = 'The search is breadth first, so no shorter counterexample exists within these bounds.'

/** Returns the report for an exploration result. `clauseTitle` looks up a title in spec/clauses. */
export const renderExplorationReport = (
  bug: Bug,
  target: Detectable,
  { counterexample, verdict }: Exploration,
  clauseTitle: (id: string) => string | undefined,
  hasDiagram = true,
): string => {
  const { bounds } = target
  if (counterexample === undefined)
    return [
      ...headerLines(bug, clauseTitle),
      `Exploration did not detect the bug: ${verdict === 'Held' ? 'all checks held in every state' : 'the search stopped early'}`,
      '',
    ].join('\n')
  const { violation, path } = counterexample
  return [
    ...headerLines(bug, clauseTitle),
    'Detected by',
    ...wrapIndented(
      `${violation.id}: ${violation.id in messagePredicates ? MESSAGE_REQUIREMENT : describeCheck(REFINEMENT, clauseTitle)}`,
      '  ',
    ),
    ...violationLines(violation.what),
    '',
    ...wrap(`Trace with ${showBounds(bounds)}${showWindow(bounds)}`),
    ...path.flatMap((transition, index) =>
      wrapNumbered(`${String(index + 1).padStart(4)}. ${showTransition(transition)}`),
    ),
    '',
    ...wrap(SHORTEST),
    '',
    ...(hasDiagram ? ['```mermaid', sequenceDiagram(serversOf(bounds), counterexample), '```', ''] : []),
  ].join('\n')
}

/** Formats the size of the committed window, if the bounds set one. */
const showWindow = ({ window }: Bounds): string => (window === undefined ? '' : ` (committed window: ${window})`)

/**
 * Returns Mermaid source. Arrows show arriving messages, notes show local steps, and crosses show closed
 * connections.
 */
const sequenceDiagram = (servers: readonly ServerId[], { violation, path }: ExplorationCounterexample): string => {
  const [first = 1] = servers
  const all = servers.length === 1 ? `S${first}` : `S${first},S${servers.at(-1) ?? first}`
  return [
    'sequenceDiagram',
    ...servers.map((server) => `  participant S${server}`),
    ...path.map((transition) => `  ${diagramLineOf(transition)}`),
    `  Note over ${all}: VIOLATED ${violation.id}`,
  ].join('\n')
}

/** Returns the Mermaid line for one transition: an arrow between two servers, or else a note over one server. */
const diagramLineOf = (transition: Transition): string => {
  const { server } = transition
  if (transition.kind === 'Drop') return `S${server}--xS${transition.learner}: closes the connection`
  if (transition.kind === 'Lost') return `S${transition.from}--xS${server}: connection lost`
  if (transition.kind === 'Arrive') {
    const { from, item } = transition
    if (item.kind === 'Open') return `S${from}-->>S${server}: connects`
    if (item.kind === 'Closed') return `S${from}--xS${server}: connection closed`
    if (item.kind === 'Message') return `S${from}->>S${server}: ${labelOf(item.message)}`
  }
  return `Note over S${server}: ${withoutSubject(showTransition(transition))}`
}

/**
 * Removes the server's name, which the note's position already shows. Replaces semicolons, which end a Mermaid line.
 */
const withoutSubject = (text: string): string => text.replace(/^server \d+:? /, '').replaceAll(';', ',')

/** Returns a short label for an arrow. */
const labelOf = (message: QuorumMessage<unknown>): string => {
  switch (message.type) {
    case 'FOLLOWERINFO':
      return `${message.role === 'observer' ? 'OBSERVERINFO' : message.type} accepted ${message.acceptedEpoch}`
    case 'ACK':
    case 'PING':
      return `${message.type} ${Zxids.show(message.zxid)}`
    default:
      return describeClaim(claimOf(message))
  }
}
