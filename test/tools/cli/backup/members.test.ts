/** Tests which membership a restored server starts with. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { map, right } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { nodeFileSystem } from '../../../../src/shell/node/storage/file-system.js'
import { type Backup, readBackup } from '../../../../tools/backup/backup-file.js'
import { addRestore } from '../../../../tools/cli/commands/restore.js'
import { zxid } from '../../../../src/core/zxid.js'
import { configurationIn } from '../../../../src/service/configuration/data.js'
import { empty, withConfigurationText, withLastProcessed } from '../../../../src/service/database.js'
import { writeSnapshot } from '../../../../src/shell/storage/snapshots.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { integersIn } from '../../../support/messages.js'
import { freePorts } from '../../../support/ports.js'
import { runCommand } from '../../../support/run-command.js'

// The numbers in `addresses` stand for network addresses. The original servers had addresses 0, 1 and 2.
it.each([
  { target: 'the same servers', addresses: [0, 1, 2], isKept: true, remaining: [2, 3] },
  { target: 'a server with an outdated zoo.cfg', addresses: [0], isKept: true, remaining: [2, 3] },
  { target: 'new machines', addresses: [3, 4, 5], isKept: false, remaining: [2, 3] },
  { target: 'two new machines of three', addresses: [0, 4, 5], isKept: false, remaining: [2, 3] },
  { target: 'one new machine', addresses: [3], isKept: false, remaining: [] },
])(
  'restores onto $target (keeps the membership from the backup: $isKept)',
  async ({ addresses, isKept, remaining }) => {
    const [dataDirectory, ports] = [temporaryDirectory(), await freePorts(12)]
    const linesOf = (list: readonly number[]): string =>
      list.map((at, index) => `server.${index + 1}=127.0.0.1:${ports.slice(2 * at, 2 * at + 2).join(':')}\n`).join('')
    const [backup, file, last] = [join(dataDirectory, 'backup'), join(dataDirectory, 'zoo.cfg'), zxid(1, 1)]
    const database = withConfigurationText(
      withLastProcessed(empty, last),
      `${linesOf([0, 1, 2])}version=100000001`,
      last,
    )
    await writeSnapshot({ host: nodeHost, fileSystem: nodeFileSystem, dataDirectory }, backup, last, database)
    const settings = 'initLimit=5\nsyncLimit=2\nreconfigEnabled=true\nstandaloneEnabled=false'
    writeFileSync(file, `serverId=1\ndataDir=${dataDirectory}\n${settings}\n${linesOf(addresses)}`)

    const { status, stderr, stdout } = await runCommand(addRestore, ['restore', backup, '--config', file])
    expect(status, stderr).toBe(0)
    expect(readFileSync(join(dataDirectory, 'myid'), 'utf8')).toBe('1\n')
    expect(integersIn(stdout.split('\n')[1] ?? '')).toEqual(remaining)
    const restored = await readBackup(join(dataDirectory, 'version-2/snapshot.3e900000001'))
    const members = map((found: Backup) => configurationIn(found.database))(restored)
    expect(members).toEqual(right(isKept ? configurationIn(database) : undefined))
  },
)
