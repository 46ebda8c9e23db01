/** What one can do to the ensemble: to a message under way, to a server, to all of them. */
import type { Command } from '../../../model/simulator/command.js'
import type { Hand } from '../run/hands.js'
import { handsOn } from '../run/hands.js'
import type { MessageView, ServerView } from '../run/view.js'

export type Act = (...commands: readonly Command[]) => void

interface DoProperties extends Hand {
  readonly act: Act
  readonly isDisabled?: boolean
}

export const Do = ({ act, label, command, isDisabled = false }: DoProperties) => (
  <button type="button" data-command={command.kind} disabled={isDisabled} onClick={() => act(command)}>
    {label}
  </button>
)

// --- to a message

interface ToMessageProperties {
  readonly message: MessageView
  readonly act: Act
  readonly close: () => void
}

export const ToMessage = ({ message, act, close }: ToMessageProperties) => {
  const { from, to, what, place, isHeldBack } = message
  const { arrive, delay, lose } = handsOn(message)
  return (
    <aside class="chosen-message" aria-label="A message under way">
      <p>
        <b>{what}</b> from {from} to {to}
        {place === 0 ? '' : `, behind ${place} other${place === 1 ? '' : 's'}: the first of them`}
      </p>
      <Do act={act} {...arrive} isDisabled={isHeldBack} />
      <Do act={act} {...delay} isDisabled={isHeldBack} />
      <Do act={act} {...lose} />
      <button type="button" onClick={close} aria-label="Close">
        ✕
      </button>
    </aside>
  )
}

// --- to servers

interface ToServersProperties {
  readonly servers: readonly ServerView[]
  /** One of them. */
  readonly chosen: number
  readonly choose: (server: number) => void
  readonly act: Act
}

const FREEZE_MS = 3000

const WRITE: Command = { kind: 'request', client: 0, action: { op: 'createSequential', path: '/yours', value: 0 } }

export const ToServers = ({ servers, chosen, choose, act }: ToServersProperties) => (
  <section class="hands" aria-labelledby="hands-title">
    <h2 id="hands-title">Do something to them</h2>
    <p>
      <Do act={act} label="A client writes" command={WRITE} />
      <Do act={act} label="Heal all lines" command={{ kind: 'heal' }} />
    </p>
    <fieldset>
      <legend class="unseen">Which server</legend>
      {servers.map(({ id, name }) => (
        <label key={id}>
          <input type="radio" name="server" checked={id === chosen} onChange={() => choose(id)} />
          <span class="unseen">Server</span> {name}
        </label>
      ))}
    </fieldset>
    <p>
      {servers.find(({ id }) => id === chosen)?.role === 'down' ? (
        <Do act={act} label="Restart" command={{ kind: 'restart', server: chosen }} />
      ) : (
        <>
          <Do act={act} label="Crash" command={{ kind: 'crash', server: chosen, loss: 'none' }} />
          <Do act={act} label="Crash, un-synced writes lost" command={{ kind: 'crash', server: chosen, loss: 'all' }} />
          <Do
            act={act}
            label={`Freeze ${FREEZE_MS / 1000} s`}
            command={{ kind: 'pause', server: chosen, ms: FREEZE_MS }}
          />
        </>
      )}
      <Do act={act} label="Cut off" command={{ kind: 'isolate', server: chosen }} />
    </p>
    <p role="group" aria-labelledby="cut-title">
      <span id="cut-title">Cut the line to</span>
      {servers
        .filter(({ id }) => id !== chosen)
        .map(({ id, name }) => (
          <button
            key={id}
            type="button"
            onClick={() => act({ kind: 'cut', from: chosen, to: id }, { kind: 'cut', from: id, to: chosen })}
          >
            {name}
          </button>
        ))}
    </p>
  </section>
)
