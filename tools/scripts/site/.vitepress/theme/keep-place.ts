/**
 * Returns to the reader's place after Back, Forward and a reload. VitePress does that only between two of its own
 * pages, and not after a listing, the explainer or a link within a page.
 */

/** The state of a history entry, in the form that the router of VitePress reads. */
interface Place {
  readonly scrollPosition?: number
}

/** Records the place in the current history entry, and restores it. Call this once, after the first page is drawn. */
export const keepPlace = (): void => {
  const recorded = (): number | undefined => (history.state as Place | null)?.scrollPosition
  let toRestore = recorded()
  addEventListener('popstate', () => (toRestore = recorded()))
  // Diagrams and pictures arrive late and move the text, so the place holds until the reader acts.
  new ResizeObserver(() => {
    if (toRestore !== undefined) scrollTo(0, toRestore)
  }).observe(document.body)
  for (const type of ['pointerdown', 'keydown', 'wheel']) addEventListener(type, () => (toRestore = undefined), true)
  addEventListener('scrollend', () => {
    if (toRestore === undefined) history.replaceState({ scrollPosition: scrollY } satisfies Place, '')
  })
}
