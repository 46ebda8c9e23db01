/**
 * Runs a program under the restrictions of a service in deploy/systemd, without a running systemd. It needs root,
 * Linux 5.12 and Debian's systemd package. unit.py lists the settings that it knows, and refuses a unit with any other.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './server-process.js'

/** The uid and gid that stand for the user `zab`. Debian reserves this number, so no real user has it. */
export const UNIT_USER = 65_123

export interface UnitOptions {
  /** The unit, which is the server's by default. That of the backup needs a mount for /var/lib/zab-backups. */
  readonly name?: 'zab' | 'zab-backup'
  /** The directory that appears as /etc/zab, which is otherwise absent. See {@link giveToUnitUser}. */
  readonly configuration?: string
  /** The directory that appears as /var/lib/zab. As under systemd, every start gives it to the user. */
  readonly data: string
  /** Further files by the path at which they appear, as in `{ '/etc/hosts': file }`. This replaces `withHosts`. */
  readonly mounts?: Readonly<Record<string, string>>
  /** Lines to append to the `[Service]` section, as with `systemctl edit`. */
  readonly override?: string
  /** If true, a forbidden system call ends the process with SIGSYS instead of failing. strace names the call. */
  readonly isStrict?: boolean
}

/** Changes the owner of a directory and its contents, as docs/install.md does for /etc/zab. */
export const giveToUnitUser = (directory: string): void =>
  void execFileSync('chown', ['-R', `${UNIT_USER}:${UNIT_USER}`, directory])

/**
 * Returns a command prefix, which may follow `Host.wrapper`. The program keeps the pid of the command. It can read Node
 * and this checkout, but no other temporary or home directory. It inherits only PATH and the variables that start with
 * ZAB_, so append `env NAME=VALUE` for others.
 */
export const underUnit = (options: UnitOptions): readonly string[] => {
  const { name = 'zab', configuration = null, data, mounts, override = '', isStrict = false } = options
  const description = {
    unit: `${readFileSync(join(ROOT, `deploy/systemd/${name}.service`), 'utf8')}\n[Service]\n${override}`,
    user: UNIT_USER,
    mounts: { '/etc/zab': configuration, '/var/lib/zab': data, ...mounts },
    programs: [ROOT, join(process.execPath, '../..')],
    isStrict,
  }
  return ['/usr/bin/python3', '-I', join(ROOT, 'test/support/unit.py'), JSON.stringify(description)]
}
