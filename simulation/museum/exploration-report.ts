/** Formats the shortest counterexample that exploration finds for a bug. */
import type { ServerId } from '../../src/core/configuration.js'
import type { QuorumMessage } from '../../src/core/message.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Bounds } from '../exploration/bounds.js'
import { serversOf, showBounds } from '../exploration/bounds.js'
import type { Exploration } from '../exploration/explore.js'
import type { Action } from '../exploration/state.js'
import type { Counterexample } from '../exploration/search.js'
import { showAction } from '../exploration/trace.js'
import { claimOf, describeClaim } from '../refinement/messages.js'
import type { Violation } from '../refinement/violation.js'
import { wrapIndented, wrapNumbered, wrap } from '../reports/columns.js'
import type { Bug } from './bug.js'
import { REFINEMENT } from './counterexample.js'
import type { Detectable } from './exploration-targets.js'
import { describeCheck, headerLines, violationLines } from './report.js'

const SHORTEST = 'The search is breadth first, so no shorter counterexample exists within these bounds.'

/** Only the check of refinement names a guard. The explorer's own checks cite a clause. */
const requirementOf = (violation: Violation, clauseTitle: (id: string) => string | undefined): string =>
  describeCheck('guard' in violation ? REFINEMENT : (violation.clauses[0] ?? violation.id), clauseTitle)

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
    ...wrapIndented(`${violation.id}: ${requirementOf(violation, clauseTitle)}`, '  '),
    ...violationLines(violation.what),
    '',
    ...wrap(`Trace with ${showBounds(bounds)}${showWindow(bounds)}`),
    ...path.flatMap((action, index) => wrapNumbered(`${String(index + 1).padStart(4)}. ${showAction(action)}`)),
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
const sequenceDiagram = (
  servers: readonly ServerId[],
  { violation, path }: Counterexample<Action, Violation>,
): string => {
  const [first = 1] = servers
  const all = servers.length === 1 ? `S${first}` : `S${first},S${servers.at(-1) ?? first}`
  return [
    'sequenceDiagram',
    ...servers.map((server) => `  participant S${server}`),
    ...path.map((action) => `  ${diagramLineOf(action)}`),
    `  Note over ${all}: VIOLATED ${violation.id}`,
  ].join('\n')
}

/** Returns the Mermaid line for one action: an arrow between two servers, or else a note over one server. */
const diagramLineOf = (action: Action): string => {
  const { server } = action
  if (action.kind === 'Drop') return `S${server}--xS${action.learner}: closes the connection`
  if (action.kind === 'Lose') return `S${action.event.from}--xS${server}: connection lost`
  if (action.kind === 'Arrive') {
    const { event } = action
    if (event.kind === 'Connected') return `S${event.from}-->>S${server}: connects`
    if (event.kind === 'Disconnected') return `S${event.from}--xS${server}: connection closed`
    if (event.kind === 'Received') return `S${event.from}->>S${server}: ${labelOf(event.message)}`
  }
  return `Note over S${server}: ${withoutSubject(showAction(action))}`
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
