/** Collects what the explainer shows of the museum's shortest counterexamples. */
import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { checkout, readProjectFile } from '../../src/host/node/project.js'
import type { Embedded, ShortestTrace } from '../explainer/embedded.js'

const FOLDER = 'simulation/museum/shortest'

/** Returns the traces of this checkout. */
export const readShortestTraces = (): Embedded['shortest'] =>
  Object.fromEntries(
    readdirSync(join(checkout(), FOLDER))
      .toSorted()
      .map((file) => [basename(file, '.txt'), parseTrace(readProjectFile(`${FOLDER}/${file}`))]),
  )

/** Parses a report of simulation/museum/exploration-report.ts. */
const parseTrace = (text: string): ShortestTrace => ({
  // The bounds are the paragraph that starts with "Trace with".
  within: /^Trace (with .*(?:\n\S.*)*)/m.exec(text)?.[1]?.replaceAll('\n', ' ') ?? '',
  // A step is a numbered line, plus any lines that are indented by six spaces.
  steps: [...text.matchAll(/^ *\d+\. (.*(?:\n {6}.*)*)/gm)].map(([, step = '']) => step.replace(/\n +/g, ' ')),
})
