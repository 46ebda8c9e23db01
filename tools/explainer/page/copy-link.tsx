/** The button that shares the current step. */
import { useState } from 'preact/hooks'
import type { Screen } from './link.js'
import { linkTo } from './link.js'

/** The time for which the button confirms the copy. */
const CONFIRMATION_MS = 2000

/** Renders the button that copies a link, which opens paused at the current step. */
export const CopyLink = ({ screen }: { readonly screen: Screen }) => {
  const [confirmation, confirm] = useState<string>()
  const copy = async (): Promise<void> => {
    const link = await linkTo({ ...screen, player: { ...screen.player, isPlaying: false } })
    try {
      await navigator.clipboard.writeText(new URL(link, location.href).href)
      confirm('Copied')
    } catch {
      // A page without HTTPS has no clipboard, and the user may deny access to it. The address has the same state.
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
