/** The page's entry point. It opens the run that the address names, or else the run of a report or the first scenario. */
import { render } from 'preact'
import { isRight } from 'fp-ts/lib/Either.js'
import { renderScenario } from '../../../simulation/world/scenario/scenario.js'
import type { Player } from '../stage/player.js'
import { unpackInBrowser } from '../token.js'
import { App } from './app.js'
import { readEmbedded } from './embedded.js'
import { ignoreDoubleClicks, keepFocus } from './keys.js'
import { openInReport, openLink } from './link.js'

const page = document.querySelector('#page')
const report = readEmbedded('report')
const openHash = (hash: string) => (report === undefined ? openLink(hash) : openInReport(report, hash))
const first = await openHash(location.hash)

// Two tokens of one scenario may differ, because the browser compresses in its own way.
const reported = report === undefined ? undefined : await unpackInBrowser(report.token)
const reportedJson = reported !== undefined && isRight(reported) ? renderScenario(reported.right) : undefined
/** Returns the report while the page shows its run, and the user has not changed it. */
const reportOf = ({ run, isLive }: Player) =>
  !isLive && renderScenario(run.scenario) === reportedJson ? report : undefined

if (page !== null) {
  ignoreDoubleClicks()
  keepFocus(page)
  page.replaceChildren()
  render(<App {...{ first, openHash, reportOf }} />, page)
}
