/** Loads the explainer, a self-contained HTML page that can embed a simulated run. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { escapeText } from '../../src/text/markup.js'
import { makeDirectorySync } from '../../src/host/node/make-directory.js'
import { readProjectFile } from '../../src/host/node/project.js'
import { renderDocumentation } from './documentation.js'
import type { Report } from './embedded.js'
import { embed } from './embedded.js'

/** The placeholder for a report, which page/main.tsx reads. */
const REPORT_PLACEHOLDER = '<!-- report -->'

/** The placeholder for the documentation, or for a link to it, which page/header.tsx reads. */
const DOCUMENTATION_PLACEHOLDER = '<!-- documentation -->'

/** Returns the page with a link to the documentation site at `home`, or else with a copy of the first pages. */
const readExplainer = (home?: string): string => {
  const documentation =
    home === undefined
      ? `<template id="documentation">${renderDocumentation()}</template>`
      : `<link rel="help" href="${escapeText(home)}">`
  return readProjectFile('dist/bundle/explainer.html').replace(DOCUMENTATION_PLACEHOLDER, () => documentation)
}

/**
 * Returns the explainer's HTML. If `report` is given, the page replays and checks its run. Throws if the page has not
 * been built.
 */
export const explainerPage = (report?: Report): string => {
  const page = readExplainer()
  if (report === undefined) return page
  return page
    .replace(/<title>[^<]*<\/title>/, () => `<title>zab fuzz: ${escapeText(report.verdict)}</title>`)
    .replace(REPORT_PLACEHOLDER, () => embed('report', report))
}

/**
 * Writes the explainer to `outDir/index.html` for static hosting, and returns that path. `home` is the address of the
 * documentation site, if there is one.
 */
export const buildExplainer = (outDir: string, home?: string): string => {
  makeDirectorySync(outDir)
  const file = path.join(outDir, 'index.html')
  writeFileSync(file, readExplainer(home))
  return file
}
