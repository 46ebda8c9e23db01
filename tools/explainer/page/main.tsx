/** The page's entry point. It opens the run in the URL, or else the embedded run, or else the first scenario. */
import { render } from 'preact'
import { App } from './app.js'
import { ignoreDoubleClicks, keepFocus } from './keys.js'
import { openLink } from './link.js'

const page = document.querySelector('#page')
const embedded = document.querySelector('#run')?.textContent ?? ''
const openAddress = () => openLink(location.hash === '' ? embedded : location.hash)
const first = await openAddress()

if (page !== null) {
  ignoreDoubleClicks()
  keepFocus(page)
  page.replaceChildren()
  render(<App first={first} openAddress={openAddress} />, page)
}
