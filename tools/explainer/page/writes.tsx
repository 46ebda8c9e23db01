/** The list of all writes with their fates, and the buttons that send one. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ClientWrite } from '../run/frame.js'
import type { ServerView } from '../run/view.js'
import { describeFate, explainFate } from '../stage/describe-writes.js'
import type { WriteRow } from '../stage/write-list.js'
import { isGone } from '../stage/write-list.js'
import { Collapsible } from './collapsible.js'

interface ButtonsProperties {
  readonly servers: readonly Pick<ServerView, 'id'>[]
  readonly write: (server: ServerId) => void
}

/** Renders one button per server. */
export const WriteButtons = ({ servers, write }: ButtonsProperties) => (
  <div class="write-to" role="group" aria-labelledby="write-to-title">
    <span id="write-to-title">Send a write to server</span>
    <div>
      {servers.map(({ id }) => (
        <button key={id} type="button" data-write={id} data-repeats onClick={() => write(id)}>
          {id}
        </button>
      ))}
    </div>
  </div>
)

/** What the client knows. */
const OUTCOMES: Readonly<Record<ClientWrite['outcome'], string>> = {
  pending: 'the client waits',
  acknowledged: 'the client got a ✓',
  failed: 'the client got an error',
  unknown: 'the client got no response',
  lost: 'the client got a ✓, but the write is lost',
}

interface ListProperties {
  readonly rows: readonly WriteRow[]
  /** The text of the caption on the page, which the list does not repeat. */
  readonly told?: string | undefined
}

/** Renders the writes. Each write of the user has its reason, and so has any other that is gone. */
export const Writes = ({ rows, told = '' }: ListProperties) =>
  rows.length === 0 ? null : (
    <section class="writes" aria-label="Writes" tabIndex={0}>
      <ul>
        {rows.map((row, index) => (
          <Row key={row.key} row={row} told={told} isFirst={index === 0} />
        ))}
      </ul>
    </section>
  )

const Row = ({ row, told, isFirst }: { readonly row: WriteRow; readonly told: string; readonly isFirst: boolean }) => {
  const { number, name, server, outcome, fate } = row
  const isUsers = number !== undefined
  const text = isUsers || isGone(row) ? explainFate(fate, server) : ''
  const reason = told.includes(text) ? null : <p class="reason">{text}</p>
  return (
    <li class={outcome} data-fate={fate.kind} data-yours={number}>
      <b>{isUsers ? `Your write ${'proposal' in fate ? name : `(${name})`}` : name}</b> to server {server}
      {outcome === undefined ? '' : `; ${OUTCOMES[outcome]}`}
      <span class="fate">{describeFate(fate)}</span>
      {reason === null || isUsers || isFirst ? reason : <Collapsible summary="Why?">{() => reason}</Collapsible>}
    </li>
  )
}
