/** Loads the explainer, a self-contained HTML page that can embed a simulated run. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { escapeText } from '../../model/reports/markup.js'
import { makeDirectorySync } from '../../src/shell/storage/make-directory.js'
import { checkout } from '../../src/shell/runtime/project.js'

const BUILT = path.join('dist', 'bundle', 'explainer.html')

/** The placeholder for an embedded run, which page/main.tsx reads. */
const RUN_PLACEHOLDER = '<!-- embedded run -->'

/** The placeholder for a link back to the documentation site. */
const HOME_PLACEHOLDER = '<!-- home link -->'

const readExplainer = (): string => {
  const file = path.join(checkout(), BUILT)
  if (!existsSync(file)) throw new Error(`${file} is missing. Run: npm run build`)
  return readFileSync(file, 'utf8')
}

/**
 * Returns the explainer's HTML. If `run` is given, the page replays and checks that run. Throws if the page has not
 * been built.
 */
export const explainerPage = (run?: { readonly token: string; readonly title: string }): string => {
  const page = readExplainer()
  if (run === undefined) return page
  const query = new URLSearchParams({ run: run.token }).toString()
  return page
    .replace(/<title>[^<]*<\/title>/, () => `<title>${escapeText(run.title)}</title>`)
    .replace(RUN_PLACEHOLDER, () => `<script type="text/plain" id="run">${query}</script>`)
}

/**
 * Writes the explainer to `outDir/index.html` for static hosting, and returns that path. `home` is the target of an
 * optional back link.
 */
export const buildExplainer = (outDir: string, home?: string): string => {
  const back = home === undefined ? '' : `<a class="home" href="${escapeText(home)}">← All pages</a>`
  makeDirectorySync(outDir)
  const file = path.join(outDir, 'index.html')
  writeFileSync(
    file,
    explainerPage().replace(HOME_PLACEHOLDER, () => back),
  )
  return file
}
