/** The panel that lists possible next events. */
import type { Command } from '../../../simulation/world/command.js'
import { choicesOf } from '../run/choices.js'
import { messageActionsOf } from '../run/message-actions.js'
import type { Frame } from '../run/frame.js'
import { Collapsible } from './collapsible.js'
import type { Act } from './controls.js'
import { CommandButton } from './controls.js'

interface Properties {
  readonly frame: Frame
  readonly act: Act
}

/** Renders each possible next event with a preview of its outcome. */
export const Choices = ({ frame, act }: Properties) => (
  <Collapsible class="choices" summary="Possible next events">
    {() => <List frame={frame} act={act} />}
  </Collapsible>
)

/** Renders one item per pending event. An event without a due time is blocked, so it cannot be delivered yet. */
const List = ({ frame, act }: Properties) => (
  <ol>
    {choicesOf(frame).map(({ key, what, server, atMs, command, preview }) => (
      <li key={key}>
        <b>{what}</b> <small>{atMs === undefined ? 'blocked' : `due in ${Math.max(0, atMs - frame.atMs)} ms`}</small>
        <p>{preview === undefined ? 'No preview is available.' : `Server ${server} ${preview.join('; ')}.`}</p>
        <ChoiceButtons command={command} act={act} isHeldBack={atMs === undefined} />
      </li>
    ))}
  </ol>
)

interface ChoiceButtonsProperties {
  readonly command: Command
  readonly act: Act
  readonly isHeldBack: boolean
}

/** Renders the buttons for one event. Only messages can be delayed or dropped. */
const ChoiceButtons = ({ command, act, isHeldBack }: ChoiceButtonsProperties) => {
  if (command.kind !== 'arrive') return <CommandButton act={act} label="Trigger now" command={command} />
  const { arrive, delay, lose } = messageActionsOf(command)
  return (
    <>
      <CommandButton act={act} {...arrive} isDisabled={isHeldBack} />
      <CommandButton act={act} {...delay} isDisabled={isHeldBack} />
      <CommandButton act={act} {...lose} />
    </>
  )
}
