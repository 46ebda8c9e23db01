/** `zab server <zoo.cfg>`: one server of an ensemble, in the foreground. */
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'

export const addServer: AddCommand = (program, finish) => {
  const command = program
    .command('server')
    .description('Run one server from a zoo.cfg file')
    .argument('<zoo.cfg>', 'configuration file, in the format of ZooKeeper')
    .option('--trace <file>', 'write down what this server does, for zab check trace')
    .action(async (file: string, { trace }: { readonly trace?: string }) => {
      const { serve } = await import('../serve.js')
      finish(await serve(file, trace))
    })
  withExample(command, 'zab server data/server.1/zoo.cfg')
}
