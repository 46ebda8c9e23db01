/** The button that shares the current step. */
import { useState } from 'preact/hooks'
import type { Player } from '../stage/player.js'
import { linkTo } from './link.js'

/** The time for which the button confirms the copy. */
const CONFIRMATION_MS = 2000

/** Renders the button that writes the link to the current step into the address bar and the clipboard. */
export const CopyLink = ({ player }: { readonly player: Player }) => {
  const [confirmation, confirm] = useState<string>()
  const copy = async (): Promise<void> => {
    history.replaceState(undefined, '', await linkTo(player))
    try {
      await navigator.clipboard.writeText(location.href)
      confirm('Copied')
    } catch {
      // A page without HTTPS has no clipboard, and the user may deny access to it.
      confirm('In URL')
    }
    setTimeout(() => confirm(undefined), CONFIRMATION_MS)
  }
  return (
    <button
      type="button"
      data-control="link"
      title="Copy a link to this step"
      aria-live="polite"
      onClick={() => void copy()}
    >
      {confirmation ?? 'Link'}
    </button>
  )
}
