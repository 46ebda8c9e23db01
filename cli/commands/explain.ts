/** `zab explain`: the protocol to look at, in a browser: real servers in a simulated network, step by step. */
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'

const PORT = 8765
const MAX_PORT = 65_535

export const addExplain: AddCommand = (program, finish) => {
  const command = program
    .command('explain')
    .description('Step through the protocol in a browser')
    .option('--port <number>', 'on this machine; 0 for any that is free', integerBetween(0, MAX_PORT), PORT)
    .option('--out <directory>', 'write the page there for another host to serve, and end')
    .action(async ({ port, out }: { readonly port: number; readonly out?: string }) => {
      const { buildExplainer, explainerPage } = await import('../explainer.js')
      if (out !== undefined) {
        buildExplainer(out)
        return finish(EXIT.held)
      }
      const { servePage } = await import('../explain/serve.js')
      const served = await servePage(explainerPage(), port)
      if (served._tag === 'Left') {
        process.stderr.write(`error: ${served.left}\n`)
        return finish(EXIT.usage)
      }
      process.stdout.write(`${served.right.url} shows how ZAB works; Ctrl+C ends it\n`)
    })
  withExample(command, 'zab explain')
}
