/** Input that applies to the whole page: keyboard shortcuts, the focus, and the guard against double clicks. */
import { useLayoutEffect } from 'preact/hooks'

export interface Keys {
  readonly ArrowLeft: () => void
  readonly ArrowRight: () => void
  readonly Home: () => void
  readonly End: () => void
  readonly ' ': () => void
}

/** Selects the elements that handle all these keys themselves. A listing scrolls. */
const TAKES_ALL_KEYS = 'dialog, pre'
/** Selects the elements that handle Home, End or the space bar themselves. */
const TAKES_OTHER_KEYS = 'input[type=radio], button, select, summary'

/** Registers the shortcuts. The arrow keys step wherever the focus is, except in a dialog or a listing. */
export const useKeys = (keys: Keys): void => {
  useLayoutEffect(() => {
    const actions = new Map<string, () => void>(Object.entries(keys))
    const onKey = (event: KeyboardEvent): void => {
      const action = actions.get(event.key)
      if (action === undefined || event.ctrlKey || event.metaKey || event.altKey) return
      const excluded = event.key.startsWith('Arrow') ? TAKES_ALL_KEYS : `${TAKES_ALL_KEYS}, ${TAKES_OTHER_KEYS}`
      if (event.target instanceof Element && event.target.closest(excluded) !== null) return
      event.preventDefault()
      action()
    }
    document.addEventListener('keydown', onKey)
    return () => document.removeEventListener('keydown', onKey)
  }, [keys])
}

/** Ignores the second click of a double click, except on elements with the attribute `data-repeats`. */
export const ignoreDoubleClicks = (): void => {
  const ignore = (event: MouseEvent): void => {
    if (event.detail < 2 || !(event.target instanceof Element) || event.target.closest('[data-repeats]') !== null)
      return
    event.preventDefault()
    event.stopPropagation()
  }
  document.addEventListener('click', ignore, { capture: true })
}

/** Moves the focus to the closest button when an action removes or disables the element that has it. */
export const keepFocus = (page: Element): void => {
  /** The element that last had the focus, followed by its ancestors. */
  let path: readonly Element[] = []
  page.addEventListener('focusin', (event) => {
    path = event.composedPath().filter((target) => target instanceof Element)
  })
  new MutationObserver(() => {
    const [focused] = path
    if (focused === undefined || (focused.isConnected && !focused.matches(':disabled'))) return
    path
      .flatMap((each) => (each.isConnected ? [...each.querySelectorAll<HTMLElement>('button:enabled')] : []))
      .find((button) => button.checkVisibility())
      ?.focus({ preventScroll: true })
  }).observe(page, { subtree: true, childList: true, attributeFilter: ['disabled'] })
}
