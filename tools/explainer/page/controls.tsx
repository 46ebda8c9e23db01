/** The controls that inject faults. */
import type { Command } from '../../../simulation/world/command.js'
import type { UserAction } from '../run/message-actions.js'
import { messageActionsOf } from '../run/message-actions.js'
import type { MessageView, View } from '../run/view.js'
import { actionsFor } from '../stage/faults.js'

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
  readonly view: View
  /** The id of the selected server. */
  readonly chosen: number
  readonly choose: (server: number) => void
  readonly act: Act
}

/** Renders the server selector and the buttons for faults, which include those of the stage. */
export const ServerControls = ({ view, view: { servers }, chosen, choose, act }: ServerControlsProperties) => (
  <section class="controls" aria-labelledby="controls-title">
    <h2 id="controls-title">Faults</h2>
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
      {servers
        .filter(({ id }) => id === chosen)
        .flatMap((server) => actionsFor(server, view))
        .map(({ label, command }) => (
          <CommandButton key={label} act={act} label={label} command={command} />
        ))}
    </p>
    <p role="group" aria-labelledby="cut-title">
      <span id="cut-title">Cut the link to server</span>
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
