/** `zab init`: the files of an ensemble that speaks TLS, for servers on any hosts. */
import path from 'node:path'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { EXIT } from '../exit-code.js'

interface Flags {
  readonly servers?: string
  readonly observers?: string
  readonly out: string
  readonly home?: string
  readonly renew: boolean
  readonly add: boolean
  readonly insecureLoopback: boolean
  readonly json: boolean
}

export const addInit: AddCommand = (program, finish) => {
  const command = program
    .command('init')
    .description('Generate configuration and certificates for a new ensemble')
    .option('--servers <hosts>', 'of the servers that vote, as in a,b,c; with ports if need be, as in a:2281:2888:3888')
    .option('--observers <hosts>', 'of servers that do not vote')
    .option('--out <directory>', 'where the files are written; it must be empty', 'ensemble')
    .option('--home <directory>', 'where the folders will be on their hosts (default: as here)')
    .option('--renew', 'issue the certificates in --out anew', false)
    .option('--add', 'to those in --out: the named servers join a running ensemble', false)
    .option('--insecure-loopback', 'plaintext, on this machine only, as with zab start', false)
    .option('--json', 'one JSON object instead of text', false)
    .action(async (flags: Flags) => finish(await run(flags)))
  withExample(command, 'zab init --servers one.example.org,two.example.org,three.example.org --home /var/lib/zab')
}

const run = async (flags: Flags): Promise<number> => {
  const { init } = await import('../init/run.js')
  const out = path.resolve(flags.out)
  const done = await init({
    servers: flags.servers,
    observers: flags.observers,
    out,
    home: flags.home === undefined ? undefined : path.resolve(flags.home),
    isPlaintext: flags.insecureLoopback,
    isRenewal: flags.renew,
    isAddition: flags.add,
  })
  if (done._tag === 'Left') {
    process.stderr.write(`error: ${done.left}\n`)
    return EXIT.usage
  }
  process.stdout.write(`${flags.json ? JSON.stringify(done.right.facts) : done.right.text}\n`)
  return EXIT.held
}
