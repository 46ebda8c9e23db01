/** A host for the commands of the operator's pages. It has its own network, /etc and /var/lib, but no running systemd. */
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, chmodSync, existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { temporaryDirectory } from './ensemble.js'
import type { Host } from './hosts.js'
import { ROOT } from './server-process.js'
import { UNIT_USER, underUnit } from './unit.js'
import { startInstallation, startZab, type ZabProcess, zabProgram } from './zab-process.js'

/** Returns an environment in which this checkout is the globally installed package. */
export const installedEnvironment = (): Readonly<Record<string, string>> => {
  const prefix = temporaryDirectory()
  for (const folder of ['bin', 'lib/node_modules']) mkdirSync(join(prefix, folder), { recursive: true })
  // npm would make the program executable too.
  chmodSync(zabProgram(), 0o755)
  symlinkSync(zabProgram(), join(prefix, 'bin/zab'))
  symlinkSync(ROOT, join(prefix, 'lib/node_modules/zab'))
  return { PATH: `${prefix}/bin:${process.env['PATH']}:/usr/sbin`, npm_config_prefix: prefix }
}

export class Machine {
  /** Root's working directory. */
  readonly home = temporaryDirectory()
  private readonly root = temporaryDirectory()
  /** The server, between `systemctl start` and `systemctl stop`. */
  server: ZabProcess | undefined
  /** The main.js of an older build, which the server runs until `npm install` replaces it with this checkout. */
  olderProgram: string | undefined

  constructor(
    readonly host: Host,
    private readonly environment: Readonly<Record<string, string>>,
  ) {
    execFileSync('cp', ['-a', '/etc', this.root])
    mkdirSync(this.pathOf('/var/lib'), { recursive: true })
    const ids = ['UID_MIN', 'UID_MAX', 'GID_MIN', 'GID_MAX'].map((key) => `SYS_${key} ${UNIT_USER}\n`)
    appendFileSync(this.pathOf('/etc/login.defs'), ids.join(''))
  }

  /** Returns the path at which the test sees a file of this machine. */
  pathOf(file: string): string {
    return join(this.root, file)
  }

  /** Runs each line as root with a strict umask, and returns the last output. `systemctl` applies the unit's restrictions. */
  async run(script: string): Promise<string> {
    let output = ''
    for (const line of script.trim().split(/\n\s*/))
      if (/^systemctl (?:start|enable --now) zab$/.test(line)) this.start()
      else if (/^systemctl (?:stop|disable --now) zab$/.test(line)) await this.stop()
      else if (line.startsWith('(umask 022 && npm install ')) this.olderProgram = undefined
      else if (line !== 'systemctl daemon-reload') output = this.runInShell(line)
    return output
  }

  private runInShell(line: string): string {
    const mounts = 'mount --bind "$0/etc" /etc && mount --bind "$0/var/lib" /var/lib'
    const [program, ...args] = [
      'unshare',
      '--mount',
      ...this.host.wrapper,
      'sh',
      '-ec',
      `${mounts}\numask 027\n${line}`,
      this.root,
    ]
    const { status, stderr, stdout } = spawnSync(program, args, {
      cwd: this.home,
      env: this.environment,
      encoding: 'utf8',
    })
    expect(status, `${line}\n${stderr}`).toBe(0)
    return stdout
  }

  private start(): void {
    if (this.server !== undefined) return
    expect(existsSync(this.pathOf('/etc/systemd/system/zab.service'))).toBe(true)
    // A longer timeout tolerates a busy machine.
    appendFileSync(this.pathOf('/etc/zab/zoo.cfg'), 'syncLimit=8\nminSessionTimeout=14000\n')
    const unit = underUnit({
      configuration: this.pathOf('/etc/zab'),
      data: this.pathOf('/var/lib/zab'),
      isStrict: true,
    })
    const [args, wrapper] = [
      ['server', '/etc/zab/zoo.cfg'],
      [...this.host.wrapper, ...unit],
    ]
    this.server = this.olderProgram
      ? startInstallation([...wrapper, process.execPath, this.olderProgram], args)
      : startZab(args, wrapper)
  }

  private async stop(): Promise<void> {
    await this.server?.interrupt()
    this.server = undefined
  }

  /** Ends the server without a word to its peers. */
  async fail(): Promise<void> {
    this.host.unplug()
    await this.stop()
  }
}
