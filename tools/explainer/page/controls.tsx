/** The controls that send requests and inject faults. */
import type { Command } from '../../../model/simulator/command.js'
import type { UserAction } from '../run/message-actions.js'
import { messageActionsOf } from '../run/message-actions.js'
import type { MessageView, ServerView } from '../run/view.js'

export type Act = (...commands: readonly Command[]) => void

interface CommandButtonProperties extends UserAction {
  readonly act: Act
  readonly isDisabled?: boolean
}

/** Renders a button that runs a simulator command. */
export const CommandButton = ({ act, label, command, isDisabled = false }: CommandButtonProperties) => (
  <button type="button" data-command={command.kind} disabled={isDisabled} onClick={() => act(command)}>
    {label}
  </button>
)

interface MessageControlsProperties {
  readonly message: MessageView
  readonly act: Act
  readonly close: () => void
}

/** Renders the buttons that deliver, delay or drop the selected message. */
export const MessageControls = ({ message, act, close }: MessageControlsProperties) => {
  const { from, to, what, queueIndex, isHeldBack } = message
  const { arrive, delay, lose } = messageActionsOf(message)
  return (
    <aside class="chosen-message" aria-label="Selected message">
      <p>
        <b>{what}</b> from {from} to {to}
        {queueIndex === 0
          ? ''
          : `, queued behind ${queueIndex} other${queueIndex === 1 ? '' : 's'}. The buttons act on the first message in the queue.`}
      </p>
      <CommandButton act={act} {...arrive} isDisabled={isHeldBack} />
      <CommandButton act={act} {...delay} isDisabled={isHeldBack} />
      <CommandButton act={act} {...lose} />
      <button type="button" onClick={close} aria-label="Close">
        ✕
      </button>
    </aside>
  )
}

interface ServerControlsProperties {
  readonly servers: readonly ServerView[]
  /** The id of the selected server. */
  readonly chosen: number
  readonly choose: (server: number) => void
  readonly act: Act
}

const PAUSE_MS = 3000

const WRITE: Command = { kind: 'request', client: 0, action: { op: 'createSequential', path: '/yours', value: 0 } }

/** Renders the server selector and the buttons for writes, crashes, pauses and partitions. */
export const ServerControls = ({ servers, chosen, choose, act }: ServerControlsProperties) => (
  <section class="controls" aria-labelledby="controls-title">
    <h2 id="controls-title">Requests and faults</h2>
    <p>
      <CommandButton act={act} label="Send a write" command={WRITE} />
      <CommandButton act={act} label="Heal the network" command={{ kind: 'heal' }} />
    </p>
    <fieldset>
      <legend class="visually-hidden">Target server</legend>
      {servers.map(({ id, name }) => (
        <label key={id}>
          <input type="radio" name="server" checked={id === chosen} onChange={() => choose(id)} />
          <span class="visually-hidden">Server</span> {name}
        </label>
      ))}
    </fieldset>
    <p>
      {servers.find(({ id }) => id === chosen)?.role === 'down' ? (
        <CommandButton act={act} label="Restart" command={{ kind: 'restart', server: chosen }} />
      ) : (
        <>
          <CommandButton act={act} label="Crash" command={{ kind: 'crash', server: chosen, loss: 'none' }} />
          <CommandButton
            act={act}
            label="Crash and lose unsynced writes"
            command={{ kind: 'crash', server: chosen, loss: 'all' }}
          />
          <CommandButton
            act={act}
            label={`Pause for ${PAUSE_MS / 1000} s`}
            command={{ kind: 'pause', server: chosen, ms: PAUSE_MS }}
          />
        </>
      )}
      <CommandButton act={act} label="Isolate" command={{ kind: 'isolate', server: chosen }} />
    </p>
    <p role="group" aria-labelledby="cut-title">
      <span id="cut-title">Partition from server</span>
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
