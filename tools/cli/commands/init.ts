/** `zab init` generates the configuration and TLS certificates of an ensemble. */
import path from 'node:path'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { printText, reportUsageError } from '../output.js'
import type { InitOptions } from '../init/init.js'

interface Flags extends Omit<InitOptions, 'out' | 'isForSystemd'> {
  readonly outDir: string
  readonly systemd: boolean
  readonly json: boolean
}

export const addInit: AddCommand = (program, finish) => {
  const command = program
    .command('init')
    .description('Generate configuration and certificates for a new ensemble')
    .option('--hosts <hosts>', 'voter hosts, such as a,b,c or, with ports, a:2281:2888:3888')
    .option('--observer-hosts <hosts>', 'observer hosts')
    .option('--out-dir <directory>', 'write the files to this empty directory', 'ensemble')
    .option('--systemd', 'use /etc/zab and /var/lib/zab on the hosts, not --out-dir', false)
    .option('--renew', 'renew the certificates in --out-dir', false)
    .option('--application <name>', 'give an application its own certificate and client file')
    .option('--revoke <name>', "revoke an application's certificates, and issue a new one")
    .option('--for-restore', 'rewrite --out-dir for these hosts, to restore a backup there', false)
    .option('--insecure-loopback', 'disable TLS and listen only on loopback addresses', false)
    .option('--json', 'print the result as JSON', false)
    .action(async (flags: Flags) => finish(await runInit(flags)))
  withExample(command, 'zab init --hosts one.example.org,two.example.org,three.example.org --systemd')
}

/** Converts the flags to options, generates the files and prints the result. Returns the exit code. */
const runInit = async (flags: Flags): Promise<number> => {
  const { init } = await import('../init/init.js')
  const done = await init({ ...flags, out: path.resolve(flags.outDir), isForSystemd: flags.systemd })
  if (done._tag === 'Left') return reportUsageError(done.left.message)
  const { facts, notes = [], text, warning } = done.right
  await printText(`${flags.json ? JSON.stringify(facts) : text}\n`)
  for (const note of notes) await printText(`note: ${note}\n`, process.stderr)
  if (warning !== undefined) await printText(`warning: ${warning}\n`, process.stderr)
  return EXIT.held
}
