/** A collapsible section. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'

interface Properties {
  readonly class?: string
  readonly summary: ComponentChildren
  readonly children: () => ComponentChildren
}

/** Renders a collapsible section. The content is rendered lazily, because most sections stay closed. */
export const Collapsible = ({ class: name = '', summary, children }: Properties) => {
  const [isOpen, setOpen] = useState(false)
  return (
    <details class={name} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{summary}</summary>
      {isOpen ? children() : null}
    </details>
  )
}
