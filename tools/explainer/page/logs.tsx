/** The table of servers and their logs. */
import type { ServerView } from '../run/view.js'
import { PROGRESS } from '../run/vocabulary.js'
import { showStatus } from '../stage/draw-stage.js'
import { showTimeout } from '../stage/draw-timeouts.js'
import { LOOKS, entryOf, shownZxids, snapshotNoteOf } from '../stage/entries.js'
import type { Moment } from '../stage/narration.js'
import { pluralize } from '../../../src/text/quantities.js'

interface Properties {
  readonly moment: Moment
  readonly active: ReadonlySet<number>
}

/** Renders one row per server, with its role, epochs and log. */
export const Logs = ({ moment, active }: Properties) => {
  const { servers, logs, atMs } = moment.view
  const hidden = logs.hidden + logs.columns.length - shownZxids(logs).length
  const snapshotNote = snapshotNoteOf(moment)
  return (
    <section class="logs" aria-label="Servers and their logs">
      <table>
        <thead>
          <tr>
            <th scope="col">server</th>
            <th scope="col" class="epoch" title="The last election round in which the server took part">
              round
            </th>
            <th scope="col" class="epoch" title="acceptedEpoch on disk: the highest epoch that the server has promised">
              promised
            </th>
            <th scope="col" class="epoch" title="currentEpoch on disk: the highest epoch that the server has adopted">
              adopted
            </th>
            <th scope="col">
              log{hidden > 0 ? ` (${pluralize(hidden, 'earlier entry', 'earlier entries')} hidden)` : ''}
            </th>
          </tr>
        </thead>
        <tbody>
          {servers.map((server) => (
            <tr key={server.id} class={`${server.status}${active.has(server.id) ? ' active' : ''}`}>
              <th scope="row">
                <b>{server.name}</b> <span class="server-status">{showStatus(server)}</span>{' '}
                <small>{describeRole(server)}</small>
                {server.timeout === undefined ? null : (
                  <span class="visually-hidden">, {showTimeout(server.timeout, atMs)}</span>
                )}
              </th>
              <td class="epoch">{server.round}</td>
              <td class="epoch">{server.promised}</td>
              <td class="epoch">{server.adopted}</td>
              <td>
                <Log moment={moment} server={server} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <p class="legend" aria-hidden="true">
        {Object.entries(PROGRESS).map(([look, meaning]) => (
          <span key={look}>
            <i class={`key ${look}`} /> {meaning}
          </span>
        ))}
        {snapshotNote === undefined ? null : <span class="snapshot-key">{snapshotNote}</span>}
      </p>
    </section>
  )
}

/** Renders the newest entries of a log. Equal zxids line up, and entries that do not fit continue on the next line. */
const Log = ({ moment, server }: { readonly moment: Moment; readonly server: ServerView }) => {
  const { logs } = moment.view
  const zxids = shownZxids(logs)
  const last = [...(logs.rows.get(server.id)?.keys() ?? [])].at(-1)
  if (last === undefined || !zxids.includes(last))
    return <small>{last === undefined ? 'empty' : `ends at ${last}`}</small>
  return (
    <div class="entries" style={{ '--characters': Math.max(...zxids.map(({ length }) => length)) }}>
      {zxids.map((zxid) => {
        const entry = entryOf(moment, server, zxid)
        if (entry === undefined) return <span key={zxid} />
        const what = logs.rows.get(server.id)?.get(zxid)?.what ?? ''
        return (
          <span key={zxid} class={`entry ${entry.look}`} title={`${zxid} ${what}: ${LOOKS[entry.look]}`}>
            {entry.label}
            <span class="visually-hidden"> {LOOKS[entry.look]}</span>
          </span>
        )
      })}
    </div>
  )
}

/** Returns what the stage omits about a server's role: the votes, or the leader and the phase. */
const describeRole = ({ role, phase, leader, vote, receivedVotes }: ServerView): string => {
  switch (role) {
    case 'down':
      return ''
    case 'looking':
      return vote === undefined
        ? ''
        : `votes for ${vote}${receivedVotes.length === 0 ? '' : `; other votes: ${receivedVotes.join(', ')}`}`
    case 'leading':
      return showPhase(phase)
    case 'following':
    case 'observing':
      return `${role === 'following' ? 'follows' : 'observes'} ${leader ?? '?'}: ${showPhase(phase)}`
  }
}

/** Converts a phase name such as `CollectingAcks` to `collecting acks`. */
const showPhase = (phase: string | undefined): string =>
  (phase ?? '').replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase()
