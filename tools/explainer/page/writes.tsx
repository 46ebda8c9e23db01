/** The list of all writes with their fates, and the buttons that send one. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ClientWrite } from '../run/frame.js'
import type { ServerView } from '../run/view.js'
import { describeFate, explainDrop, nameWrite } from '../stage/describe-writes.js'
import type { Fate } from '../stage/fates.js'
import { SENT } from '../stage/fates.js'
import type { Moment } from '../stage/narration.js'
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
  readonly moment: Moment
  /** The text of the caption on the page, which the list does not repeat. */
  readonly told?: string | undefined
}

/** Renders the writes, newest first. Those that are dropped or lost come before all others, so that they stay in view. */
export const Writes = ({ moment: { view, fates }, told = '' }: ListProperties) => {
  const rows = view.writes.map((write) => ({ write, fate: fates[write.id] ?? SENT })).toReversed()
  const isGone = ({ write, fate }: (typeof rows)[number]): boolean => 'successor' in fate || write.outcome === 'lost'
  return rows.length === 0 ? null : (
    <section class="writes" aria-label="Writes" tabIndex={0}>
      <ul>
        {[...rows.filter(isGone), ...rows.filter((row) => !isGone(row))].map(({ write, fate }, index) => (
          <li key={write.id} class={write.outcome} data-fate={fate.kind}>
            <b>{nameWrite(write)}</b> sent to server {write.server}; {OUTCOMES[write.outcome]}
            <span class="fate">{describeFate(fate)}</span>
            <Reason fate={fate} told={told} isOpen={index === 0} />
          </li>
        ))}
      </ul>
    </section>
  )
}

const Reason = ({ fate, told, isOpen }: { readonly fate: Fate; readonly told: string; readonly isOpen: boolean }) => {
  if (!('successor' in fate) || told.includes(explainDrop(fate))) return null
  const reason = <p class="reason">{explainDrop(fate)}</p>
  return isOpen ? reason : <Collapsible summary="Why?">{() => reason}</Collapsible>
}
