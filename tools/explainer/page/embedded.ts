/** Reads the data that the build and `zab fuzz --html` have put into the page. */
import type { Embedded } from '../embedded.js'

/** Returns the value of a script element, or undefined if the page has none with this id. */
export const readEmbedded = <Id extends keyof Embedded>(id: Id): Embedded[Id] | undefined => {
  const json = document.getElementById(id)?.textContent
  // `embed` has written the element from a value of this type, for the same build of the page.
  return typeof json === 'string' ? (JSON.parse(json) as Embedded[Id]) : undefined
}
