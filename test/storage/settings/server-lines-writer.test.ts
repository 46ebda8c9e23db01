/** Tests how a server writes the committed members to zoo.cfg, and what it reports if it cannot (RECFG-9). */
import * as fs from 'node:fs'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { loseUnsynced, makeDisk } from '../../../simulation/host/system/disk.js'
import { GENERATED_HEADER } from '../../../src/configuration/generated.js'
import { limits } from '../../../src/configuration/limits.js'
import type { StartConfiguration } from '../../../src/configuration/start-configuration.js'
import type { Configuration } from '../../../src/core/configuration.js'
import { ZERO } from '../../../src/core/zxid.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { ServerLinesWriter } from '../../../src/storage/settings/server-lines-writer.js'
import { committed, HEAD, line, lines, settingsOf } from '../../configuration/server-lines-fixtures.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { messageWith } from '../../support/messages.js'

describe('the writer of a zoo.cfg from zab init', () => {
  const textOf = (...ids: readonly number[]): string =>
    `${GENERATED_HEADER}${HEAD}db.autocreate=false\n${lines(...ids)}`

  /** Returns a writer that has recorded these members, and whose file lists servers 1 and 2. */
  const makeWriter = (recorded: readonly number[], files = nodeHost.files) => {
    const directory = temporaryDirectory()
    const file = path.join(directory, 'zoo.cfg')
    fs.writeFileSync(file, textOf(1, 2))
    const events: string[] = []
    const note = (_: string, event: string): void => void events.push(event)
    const settings = { ...settingsOf(lines(1, 2)), zooCfgToRewrite: file, isGenerated: true }
    const host = { files, limits: { ...nodeHost.limits, linesCheckMs: 0 } }
    const writer = new ServerLinesWriter(settings, committed(lines(...recorded), 1), host, { info: note, warn: note })
    const hasProblemAfterPoll = async (): Promise<boolean> => {
      writer.poll(committed(lines(...recorded), 1))
      await writer.idle
      return writer.statusOf(committed(lines(...recorded), 1)).problem !== undefined
    }
    return { directory, events, file, hasProblemAfterPoll, writer }
  }

  it('keeps equivalent lines that zab member writes at the same time, without a warning', async () => {
    const refreshed = `${textOf(1, 2, 3)}ensembleId=a\n`
    const files = { ...nodeHost.files, copyAccess: (from: string) => fs.promises.writeFile(from, refreshed) }
    const { directory, events, file, writer } = makeWriter([1, 2], files)
    await writer.write(committed(lines(1, 2, 3)))
    expect([fs.readFileSync(file, 'utf8'), fs.readdirSync(directory), events]).toEqual([refreshed, ['zoo.cfg'], []])
    expect(writer.statusOf(committed(lines(1, 2, 3)))).toEqual({ isWriting: false, problem: undefined })
  })

  it.each<[string, (file: string) => void]>([
    ['a read-only file', (file) => fs.chmodSync(file, 0o444)],
    ['a read-only directory', (file) => fs.chmodSync(path.dirname(file), 0o555)],
    ['a missing file', (file) => fs.rmSync(file)],
    ['an empty file', (file) => fs.truncateSync(file)],
  ])('reports %s until it is repaired, and warns once', async (_, damage) => {
    const { directory, events, file, hasProblemAfterPoll, writer } = makeWriter([1, 2])
    await writer.write(committed(lines(1, 2), 1))
    damage(file)
    const before = [await hasProblemAfterPoll(), await hasProblemAfterPoll()]
    fs.chmodSync(directory, 0o755)
    fs.rmSync(file, { force: true })
    fs.writeFileSync(file, textOf(1, 2))
    expect([...before, await hasProblemAfterPoll()]).toEqual([true, true, false])
    expect([events, fs.readdirSync(directory)]).toEqual([['configuration.unwritten'], ['zoo.cfg']])
  })

  it('reports that it could not keep the owner, before any change is due', async () => {
    const files = { ...nodeHost.files, copyAccess: () => Promise.reject(new Error('EPERM')) }
    const { hasProblemAfterPoll, writer } = makeWriter([1, 2], files)
    await writer.write(committed(lines(1, 2), 1))
    expect(await hasProblemAfterPoll()).toBe(true)
  })

  it.each([[[1]], [[1, 2]]])(
    'forbids a second first start once the server has served with the voters %j',
    async (ids) => {
      const { file, writer } = makeWriter(ids)
      fs.writeFileSync(file, GENERATED_HEADER + HEAD + lines(1, 2))
      await writer.write(committed(lines(...ids), 1))
      expect(fs.readFileSync(file, 'utf8')).toContain('db.autocreate=false')
    },
  )
})

describe('the writer', () => {
  const textOf = (...ids: readonly number[]): string => `# Zürich\n${HEAD}${lines(...ids)}`.replaceAll('\n', '\r\n')

  /** Adds server 3 through a symbolic link, and expects that the link and the mode remain. */
  const write = async (mode: number, files = nodeHost.files) => {
    const directory = temporaryDirectory()
    const [real, link] = [path.join(directory, 'real'), path.join(directory, 'zoo.cfg')]
    fs.writeFileSync(real, textOf(1, 2), 'latin1')
    fs.chmodSync(real, mode)
    fs.symlinkSync(real, link)
    const events: string[] = []
    const note = (_: string, event: string): void => void events.push(event)
    const settings = { ...settingsOf(lines(1, 2)), zooCfgToRewrite: link }
    const writer = new ServerLinesWriter(
      settings,
      committed(lines(1, 2), 1),
      { ...nodeHost, files },
      { info: note, warn: note },
    )
    await writer.write(committed(lines(1, 2, 3)))
    expect([fs.readlinkSync(link), fs.statSync(real).mode & 0o777]).toEqual([real, mode])
    expect(fs.readdirSync(directory)).toEqual(['real', 'zoo.cfg'])
    return [fs.readFileSync(real, 'latin1'), ...events]
  }

  it('keeps the link, the mode, the encoding and the line ends', async () => {
    expect(await write(0o640)).toEqual([textOf(1, 2, 3), 'configuration.written'])
  })

  it('warns about a read-only file', async () => {
    expect(await write(0o444)).toEqual([textOf(1, 2), 'configuration.unwritten'])
  })

  it('keeps an edit that the operator saves during the write', async () => {
    const files = { ...nodeHost.files, copyAccess: (from: string) => fs.promises.writeFile(from, 'edited') }
    expect(await write(0o640, files)).toEqual(['edited', 'configuration.unwritten'])
  })
})

describe('the writer of a running server', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }))
  afterEach(() => void vi.useRealTimers())

  const ZOO_CFG = '/conf/zoo.cfg'
  const GENERATED = `${GENERATED_HEADER}${HEAD}db.autocreate=false\n`
  const KINDS = [
    ['hand-written', HEAD],
    ['from zab init', GENERATED],
  ] as const
  const [TWO, THREE] = [committed(lines(1, 2), 1), committed(lines(1, 2, 3), 2)]
  const CURRENT = { isWriting: false, problem: undefined }

  /** Starts server 1 with the lines of servers 1 and 2 after `head`, on an in-memory disk. */
  const start = async (head: string, changes: Partial<StartConfiguration> = {}, previous = TWO) => {
    const disk = makeDisk()
    await disk.makeDirectory('/conf')
    const edit = (text: string, file = ZOO_CFG): void => disk.put(file, Buffer.from(text))
    const read = (): string => Buffer.from(disk.read(ZOO_CFG)).toString()
    edit(head + lines(1, 2))
    const files = {
      ...nodeHost.files,
      ...disk,
      readFile: vi.fn((file: string) => Promise.resolve(disk.read(file))),
      resolveWritable: (file: string) => Promise.resolve(file),
      copyAccess: vi.fn(() => Promise.resolve()),
    }
    const events: string[] = []
    const note = (_: string, event: string): void => void events.push(event)
    const isGenerated = head === GENERATED
    const settings = { ...settingsOf(lines(1, 2)), zooCfgToRewrite: ZOO_CFG, isGenerated, ...changes }
    const writer = new ServerLinesWriter(settings, previous, { ...nodeHost, files }, { info: note, warn: note })
    const pollAfter = (elapsedMs: number, members = TWO): Promise<void> => {
      vi.advanceTimersByTime(elapsedMs)
      writer.poll(members)
      return writer.idle
    }
    return { disk, edit, events, files, pollAfter, read, writer }
  }

  it('warns at once if the lines differ from the recorded members', async () => {
    expect((await start(HEAD, {}, THREE)).events).toEqual(['configuration.outdated'])
  })

  it.each(KINDS)('is writing until the file has the committed members (%s)', async (_, head) => {
    const { events, read, writer } = await start(head)
    await writer.write(TWO)
    const written = writer.write(THREE)
    expect(writer.statusOf(THREE)).toEqual({ isWriting: true, problem: undefined })
    await written
    vi.advanceTimersByTime(limits.diskStallMs)
    expect([read(), writer.statusOf(THREE), events]).toEqual([
      head + lines(1, 2, 3),
      CURRENT,
      ['configuration.written'],
    ])
  })

  it.each(KINDS)('reports a write that hangs (%s)', async (_, head) => {
    const { files, writer } = await start(head)
    vi.advanceTimersByTime(limits.diskStallMs)
    await new Promise((reading) => {
      files.readFile.mockImplementation(() => new Promise(reading))
      void writer.write(THREE)
    })
    vi.advanceTimersByTime(limits.diskStallMs - 1)
    expect(writer.statusOf(THREE).problem).toBeUndefined()
    vi.advanceTimersByTime(1)
    expect(writer.statusOf(THREE)).toEqual({ isWriting: true, problem: messageWith('zoo.cfg') })
  })

  it.each<[string, Partial<StartConfiguration>, Configuration]>([
    ['without reconfiguration', { reconfigEnabled: false }, THREE],
    ['about members that come from zoo.cfg', {}, { ...THREE, version: ZERO }],
    ['on a server that is no member', {}, committed(lines(2, 3))],
  ])('has nothing to report %s', async (_, changes, members) => {
    expect((await start(HEAD, changes)).writer.statusOf(members)).toEqual(CURRENT)
  })

  it('does not read the file of a server that is no member', async () => {
    const { events, files, writer } = await start(GENERATED)
    await writer.write(committed(lines(2, 3)))
    expect([files.readFile.mock.calls, events]).toEqual([[], []])
  })

  it('does nothing for a server that has no zoo.cfg', async () => {
    const log = vi.fn()
    const writer = new ServerLinesWriter(settingsOf(lines(1, 2)), TWO, nodeHost, { info: log, warn: log })
    await writer.write(THREE)
    expect([writer.statusOf(THREE), log.mock.calls]).toEqual([CURRENT, []])
  })

  it('reads the file once per period, and only after it has written the members', async () => {
    const { files, pollAfter, writer } = await start(GENERATED)
    await pollAfter(limits.linesCheckMs)
    await writer.write(TWO)
    await pollAfter(limits.linesCheckMs - 1)
    await pollAfter(1, THREE)
    expect(files.readFile).toHaveBeenCalledTimes(1)
    await Promise.all([pollAfter(0), pollAfter(0)])
    expect(files.readFile).toHaveBeenCalledTimes(2)
    // Only the first attempt includes a trial write.
    expect(files.copyAccess).toHaveBeenCalledTimes(1)
  })

  it('repairs an edit of a file from zab init, and warns about it', async () => {
    const { edit, events, pollAfter, read, writer } = await start(GENERATED)
    await writer.write(TWO)
    edit(GENERATED + lines(1))
    await pollAfter(limits.linesCheckMs)
    expect([read(), events]).toEqual([GENERATED + lines(1, 2), ['configuration.outdated', 'configuration.written']])
  })

  it('only reports an edit of a hand-written file, until the operator reverts it', async () => {
    const { edit, events, pollAfter, read, writer } = await start(HEAD)
    await writer.write(TWO)
    const hasProblemWith = async (text: string): Promise<boolean> => {
      edit(text)
      await pollAfter(limits.linesCheckMs)
      expect(read()).toBe(text)
      return writer.statusOf(TWO).problem !== undefined
    }
    expect(await hasProblemWith(HEAD + lines(1))).toBe(true)
    // An editor may empty the file while it saves.
    expect(await hasProblemWith('')).toBe(true)
    expect([await hasProblemWith(HEAD + lines(1, 2)), events]).toEqual([false, []])
  })

  it('ignores a hand-written file that is briefly missing', async () => {
    const { disk, events, pollAfter, writer } = await start(HEAD)
    await writer.write(TWO)
    await disk.remove(ZOO_CFG)
    await pollAfter(limits.linesCheckMs)
    expect([writer.statusOf(TWO), events]).toEqual([CURRENT, []])
  })

  it('leaves a hand-written file without server lines alone, and warns', async () => {
    const { edit, events, read, writer } = await start(HEAD)
    edit(HEAD)
    await writer.write(THREE)
    expect([read(), events]).toEqual([HEAD, ['configuration.unwritten']])
  })

  it('warns if a change overwrites an edit of a hand-written file', async () => {
    const { edit, events, writer } = await start(HEAD)
    edit(HEAD + lines(1, 2, 4))
    await writer.write(THREE)
    expect(events).toEqual(['configuration.outdated', 'configuration.written'])
  })

  it.each(KINDS)('keeps a byte-order mark, mixed line ends and a Latin-1 comment (%s)', async (_, head) => {
    const { disk, events, writer } = await start(head)
    const contentWith = (added: string) =>
      Buffer.concat([Buffer.from(`\ufeff${head}${lines(1, 2)}${added}`), Buffer.from('# Zürich\r\n#', 'latin1')])
    disk.put(ZOO_CFG, contentWith(''))
    await writer.write(THREE)
    expect([Buffer.from(disk.read(ZOO_CFG)), events]).toEqual([
      contentWith(line(3).replace('\n', '\r\n')),
      ['configuration.written'],
    ])
  })

  it.each(KINDS)('warns about a file in UTF-16 before any change is due, and never edits it (%s)', async (_, head) => {
    const { disk, events, writer } = await start(head)
    const bytes = Buffer.from(`\ufeff${head}${lines(1, 2)}`, 'utf16le')
    disk.put(ZOO_CFG, bytes)
    await writer.write(TWO)
    expect(events).toEqual(['configuration.unwritten'])
    await writer.write(THREE)
    expect([Buffer.from(disk.read(ZOO_CFG)), writer.statusOf(THREE).problem]).toEqual([bytes, messageWith('zoo.cfg')])
  })

  it('repeats a failed write of a hand-written file, and leaves later edits alone', async () => {
    const { disk, edit, events, pollAfter, read, writer } = await start(HEAD)
    const endRefusal = disk.refuse('write', '/conf', 'ENOSPC')
    await writer.write(THREE)
    await pollAfter(limits.linesCheckMs, THREE)
    endRefusal()
    await pollAfter(limits.linesCheckMs, THREE)
    expect([read(), writer.statusOf(THREE)]).toEqual([HEAD + lines(1, 2, 3), CURRENT])
    edit(HEAD + lines(1, 2))
    await pollAfter(limits.linesCheckMs, THREE)
    expect([read(), events]).toEqual([HEAD + lines(1, 2), ['configuration.unwritten', 'configuration.written']])
  })

  it('warns once for each configuration that it cannot write, and then catches up', async () => {
    const { disk, events, pollAfter, read, writer } = await start(GENERATED)
    const endRefusal = disk.refuse('write', '/conf', 'ENOSPC')
    await writer.write(TWO)
    await writer.write(THREE)
    await pollAfter(limits.linesCheckMs, THREE)
    expect([writer.statusOf(THREE).problem, disk.paths()]).toEqual([messageWith('zoo.cfg', 'ENOSPC'), [ZOO_CFG]])
    endRefusal()
    await pollAfter(limits.linesCheckMs, THREE)
    expect([read(), writer.statusOf(THREE)]).toEqual([GENERATED + lines(1, 2, 3), CURRENT])
    expect(events).toEqual(['configuration.unwritten', 'configuration.unwritten', 'configuration.written'])
  })

  it('gives up if another program keeps changing a file from zab init', async () => {
    const { edit, events, files, read, writer } = await start(GENERATED)
    files.copyAccess.mockImplementation(async () => edit(`${read()}#\n`))
    await writer.write(THREE)
    expect([read(), events]).toEqual([`${GENERATED}${lines(1, 2)}#\n#\n#\n`, ['configuration.unwritten']])
  })

  it.each(KINDS)('records a member that has come and gone since the start (%s)', async (_, head) => {
    const { edit, read, writer } = await start(head)
    await writer.write(THREE)
    edit(head + lines(1, 2))
    await writer.write(committed(lines(1, 2), 3))
    expect(read()).toBe(`${head}${lines(1, 2)}# removed: ${line(3)}`)
  })

  it('records a member that has left before this server joined', async () => {
    const { read, writer } = await start(HEAD, {}, committed(lines(2, 3), 1))
    await writer.write(committed(lines(2), 2))
    await writer.write(committed(lines(1, 2), 3))
    expect(read()).toContain(`# removed: ${line(3)}`)
  })

  it('makes a new dynamic file durable before zoo.cfg names it', async () => {
    const [before, after] = ['/conf/servers', `${ZOO_CFG}.dynamic.100000002`]
    const durable = new Set<string>()
    for (let operations = 0; !durable.has(lines(1, 2, 3)) && operations < 100; operations += 1) {
      const { disk, edit, writer } = await start(HEAD)
      edit(`${HEAD}dynamicConfigFile=${before}\n`)
      edit(lines(1, 2), before)
      disk.crashAfter(operations)
      await writer.write(THREE)
      const textOf = (file: string): string => Buffer.from(disk.restart(loseUnsynced).read(file)).toString()
      durable.add(textOf(textOf(ZOO_CFG).includes(after) ? after : before))
    }
    expect([...durable]).toEqual([lines(1, 2), lines(1, 2, 3)])
  })
})
