/** The table of servers and their logs. */
import type { Cell, Logs as LogsOf, EntryStage } from '../run/logs.js'
import type { ServerView } from '../run/view.js'

const STAGES: Readonly<Record<EntryStage, string>> = {
  received: 'received',
  written: 'in the log',
  durable: 'on disk',
  delivered: 'delivered',
  snapshot: 'in the snapshot',
}

const LEGEND = [
  ['received', 'received'],
  ['written', 'written'],
  ['durable', 'on disk'],
  ['durable committed', 'committed'],
  ['delivered', 'delivered'],
] as const

interface Properties {
  readonly servers: readonly ServerView[]
  readonly logs: LogsOf
  readonly active: ReadonlySet<number>
}

/** Renders one row per server, with its role, epochs and log. Equal zxids share a column. */
export const Logs = ({ servers, logs, active }: Properties) => {
  // Attacks have no elections.
  const hasRounds = servers.some(({ round }) => round !== '')
  return (
    <div class="logs" tabIndex={0} role="region" aria-label="Servers and their logs">
      <table>
        <thead>
          <tr>
            <th scope="col">server</th>
            {hasRounds ? (
              <th scope="col" class="round" title="The last election round in which the server took part">
                round
              </th>
            ) : null}
            <th scope="col" title="acceptedEpoch on disk: the highest epoch that the server has promised">
              promised
            </th>
            <th scope="col" title="currentEpoch on disk: the highest epoch that the server has adopted">
              adopted
            </th>
            <th scope="col" colSpan={Math.max(1, logs.columns.length)}>
              log{logs.hidden > 0 ? ` (${logs.hidden} earlier entries hidden)` : ''}
            </th>
          </tr>
        </thead>
        <tbody>
          {servers.map((server) => (
            <tr key={server.id} class={`${server.role}${active.has(server.id) ? ' active' : ''}`}>
              <th scope="row">
                <b>{server.name}</b> <span class="phase">{describeRole(server)}</span>
              </th>
              {hasRounds ? <td class="epoch round">{server.round}</td> : null}
              <td class="epoch">{server.promised}</td>
              <td class="epoch">{server.adopted}</td>
              {logs.columns.map((zxid) => (
                <LogCell key={zxid} zxid={zxid} cell={logs.rows.get(server.id)?.get(zxid)} />
              ))}
              {logs.columns.length === 0 ? <td class="empty">empty</td> : null}
            </tr>
          ))}
        </tbody>
      </table>
      <p class="legend" aria-hidden="true">
        {LEGEND.map(([stage, what]) => (
          <span key={stage}>
            <i class={`cell ${stage} epoch-1`}>1:1</i> {what}
          </span>
        ))}
      </p>
    </div>
  )
}

/** Renders one log entry, coloured by epoch (six colours repeat). The cell is empty if the server lacks the entry. */
const LogCell = ({ zxid, cell }: { readonly zxid: string; readonly cell: Cell | undefined }) =>
  cell === undefined ? (
    <td />
  ) : (
    <td>
      <span
        class={`cell ${cell.stage}${cell.isCommitted ? ' committed' : ''} epoch-${Number(zxid.split(':')[0]) % 6}`}
        title={`${zxid} ${cell.what}: ${STAGES[cell.stage]}${cell.isCommitted ? '; committed' : ''}`}
      >
        {cell.stage === 'snapshot' ? `≤${zxid}` : zxid}
        <span class="visually-hidden">
          {' '}
          {STAGES[cell.stage]}
          {cell.isCommitted ? ', committed' : ''}
        </span>
      </span>
    </td>
  )

/** Returns the status text of a server: its role, with its vote or its leader and phase. */
const describeRole = ({ role, standing, phase, leader, vote, receivedVotes, isFrozen }: ServerView): string => {
  if (isFrozen) return 'paused'
  switch (role) {
    case 'down':
      return 'down'
    case 'looking':
      return vote === undefined
        ? 'looking'
        : `looking, votes for ${vote}${receivedVotes.length === 0 ? '' : `; other votes: ${receivedVotes.join(', ')}`}`
    case 'leading':
      return `${standing === 'candidate' ? 'candidate' : 'leads'}: ${showPhase(phase)}`
    case 'following':
    case 'observing':
      return `${role === 'following' ? 'follows' : 'observes'} ${leader ?? '?'}: ${showPhase(phase)}`
  }
}

/** Converts a phase name such as `CollectingAcks` to `collecting acks`. */
const showPhase = (phase: string | undefined): string =>
  (phase ?? '').replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase()
