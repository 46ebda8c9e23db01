/** A button that covers a server on the stage, and the menu of faults that it opens. */
import { useLayoutEffect, useState } from 'preact/hooks'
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

/** Renders the button and its menu. The browser places the popover, closes it and restores the focus. */
export const ServerMenu = ({ server, description, style, actions, act, onOpenChange }: Properties) => {
  const [isOpen, setOpen] = useState(false)
  // The cleanup also runs if an open menu disappears with its scenario.
  useLayoutEffect(() => {
    if (!isOpen) return undefined
    onOpenChange(true)
    return () => onOpenChange(false)
  }, [isOpen])
  const id = `menu-${server}`
  return (
    <>
      <button type="button" class="server-button" style={style} data-server={server} popovertarget={id}>
        <span class="visually-hidden">{description}</span>
      </button>
      <div
        id={id}
        class="menu"
        popover="auto"
        onBeforeToggle={({ newState }) => setOpen(newState === 'open')}
        onToggle={({ currentTarget }) => currentTarget.querySelector('button')?.focus()}
        onKeyDown={moveFocus}
      >
        {actions.map(({ label, hint, command }) => (
          <button
            key={label}
            type="button"
            data-command={command.kind}
            onClick={() => {
              document.getElementById(id)?.hidePopover()
              act(command)
            }}
          >
            <b>{label}</b> <small>{hint}</small>
          </button>
        ))}
      </div>
    </>
  )
}

/** Moves the focus to the next or previous item on the down or up arrow, and wraps around at both ends. */
const moveFocus = (event: KeyboardEvent): void => {
  if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return
  event.preventDefault()
  const items = [...document.querySelectorAll<HTMLElement>('.menu:popover-open button')]
  const focused = items.findIndex((item) => item === event.target)
  items.at((focused + (event.key === 'ArrowDown' ? 1 : -1)) % items.length)?.focus()
}
