/** `zab explain` serves a web page that runs the real protocol code on a simulated network. */
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { reportUsageError } from '../output.js'

const PORT = 8765
const MAX_PORT = 65_535

export const addExplain: AddCommand = (program, finish) => {
  const command = program
    .command('explain')
    .description('Watch and disrupt a simulated ensemble in a browser')
    .option('--port <port>', 'listen on this local port (0 picks a free one)', integerBetween(0, MAX_PORT), PORT)
    .option('--out-dir <directory>', 'write the page to this directory instead of serving it')
    .action(async ({ port, outDir }: { readonly port: number; readonly outDir?: string }) => {
      const { buildExplainer, explainerPage } = await import('../../explainer/load-page.js')
      if (outDir !== undefined) {
        process.stdout.write(`Wrote ${buildExplainer(outDir)}. Open it in a browser, or publish its directory.\n`)
        return finish(EXIT.held)
      }
      const { servePage } = await import('../../explainer/serve.js')
      const served = await servePage(explainerPage(), port)
      if (served._tag === 'Left') return finish(reportUsageError(served.left))
      process.stdout.write(`Open ${served.right.url} to see how ZAB works. Press Ctrl-C to stop.\n`)
    })
  withExample(command, 'zab explain')
}
