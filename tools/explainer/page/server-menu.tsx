/** A button that covers a server on the stage, and the menu of faults that it opens. */
import * as menu from '@zag-js/menu'
import { normalizeProps, useMachine } from '@zag-js/preact'
import { useLayoutEffect } from 'preact/hooks'
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerAction } from '../stage/faults.js'
import type { Act } from './controls.js'

interface Properties {
  readonly server: ServerId
  /** The server's state in words, for screen readers. */
  readonly description: string
  /** The position and size of the button. */
  readonly style: Readonly<Record<string, string>>
  readonly actions: readonly ServerAction[]
  readonly act: Act
  readonly onOpenChange: (isOpen: boolean) => void
}

/** Renders the button and its menu. The menu returns the focus to the button when it closes. */
export const ServerMenu = ({ server, description, style, actions, act, onOpenChange }: Properties) => {
  const service = useMachine(menu.machine, {
    id: `server-${server}`,
    loopFocus: true,
    positioning: { placement: 'bottom', strategy: 'fixed', gutter: 10, overflowPadding: 8 },
    onSelect: ({ value }) => act(...actions.filter(({ label }) => label === value).map(({ command }) => command)),
  })
  const api = menu.connect(service, normalizeProps)
  // The cleanup also runs if an open menu disappears with its scenario.
  useLayoutEffect(() => {
    if (!api.open) return undefined
    onOpenChange(true)
    return () => onOpenChange(false)
  }, [api.open])
  return (
    <>
      <button {...api.getTriggerProps()} class="server-button" style={style} data-server={server}>
        <span class="visually-hidden">{description}</span>
      </button>
      <div {...api.getPositionerProps()}>
        <div {...api.getContentProps()} class="menu">
          {actions.map(({ label, hint, command }) => (
            <div key={label} {...api.getItemProps({ value: label })} data-command={command.kind}>
              <b>{label}</b> <small>{hint}</small>
            </div>
          ))}
        </div>
      </div>
    </>
  )
}
