/**
 * The script that refreshes the status page. A reload would lose the keyboard's focus and the selection, so the script
 * replaces only the nodes that have changed. It then restarts the stylesheet's countdown to "out of date".
 */
import { SAMPLE_INTERVAL_MS } from './recent-rates.js'
import { STALE_AFTER_MS } from './status-style.js'

export const STATUS_SCRIPT = `
const patch = (node, next) => {
  const children = [...next.childNodes]
  if (node.childNodes.length === children.length && node.cloneNode().isEqualNode(next.cloneNode()))
    children.forEach((child, index) => patch(node.childNodes[index], child))
  else node.replaceWith(next)
}
const refresh = async () => {
  const response = await fetch(location.href, { cache: 'no-store', signal: AbortSignal.timeout(${STALE_AFTER_MS}) })
  if (response.status !== 200) return
  const page = new DOMParser().parseFromString(await response.text(), 'text/html')
  document.title = page.title
  patch(document.body, page.body)
  for (const animation of document.getAnimations()) animation.currentTime = 0
}
const refreshLater = () => setTimeout(() => refresh().catch(() => {}).then(refreshLater), ${SAMPLE_INTERVAL_MS})
refreshLater()
`
