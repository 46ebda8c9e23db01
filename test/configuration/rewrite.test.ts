/** Tests how a server updates the server lines in zoo.cfg, and which request it names if they differ (RECFG-9). */
import * as fs from 'node:fs'
import path from 'node:path'
import { right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { GENERATED_HEADER } from '../../src/configuration/generated.js'
import { describeDifference, isOutdated, rewriteOf } from '../../src/configuration/rewrite.js'
import { membersIn, removedMembersIn } from '../../src/configuration/server-lines.js'
import { zxid } from '../../src/core/zxid.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { ServerLinesWriter } from '../../src/storage/server-lines-writer.js'
import { defaultSettings } from '../../src/configuration/settings.js'
import { temporaryDirectory } from '../support/ensemble.js'

const HEAD = 'dataDir=/d\ninitLimit=3\nsyncLimit=3\n'
const line = (id: number, role = 'participant'): string => `server.${id}=h${id}:1:2:${role};0.0.0.0:3\n`
const lines = (...ids: readonly number[]): string => ids.map((id) => line(id)).join('')
const committed = (text: string, counter = 2) => ({
  ...(membersIn(text) ?? expect.fail(text)),
  version: zxid(1, counter),
})

const settingsOf = (text: string) => ({
  ...defaultSettings('/d'),
  self: 1,
  standalone: false,
  adminServer: undefined,
  clientTls: undefined,
  quorumTls: undefined,
  ensemble: committed(text),
  reconfigEnabled: true,
  removedMembers: removedMembersIn(text),
})

describe('a committed configuration', () => {
  const rewrite = (text: string, members: string, previous = text) =>
    rewriteOf(
      settingsOf(text),
      { path: 'zoo.cfg', text: HEAD + text, dynamic: undefined },
      committed(previous, 1),
      committed(members),
    )
  const alias = `${line(1)}# why\\\n\n server.2 : alias:\\\n  7:8\n`

  it.each([
    ['keeps comments and addresses', `${alias}snapCount=9`, lines(1, 2, 3), `${alias}${line(3)}snapCount=9\n`],
    [
      'deletes a continued line',
      `${lines(1, 2)}server.3=h3:\\\n 1:2;3\n`,
      lines(1, 2),
      `${lines(1, 2)}# removed: ${line(3)}`,
    ],
    ['deletes a repeated line', lines(1, 2, 3, 3), lines(1, 2), lines(1, 2) + `# removed: ${line(3)}`.repeat(2)],
    ['deletes the comment of a member', `# removed: ${lines(3, 1, 2)}`, lines(1, 2, 3), lines(1, 2, 3)],
    [
      'changes a role',
      `peerType=observer\nserver.1=own:1:2:observer\n${lines(2, 3)}`,
      lines(1, 2, 3),
      `peerType=participant\nserver.1=own:1:2:participant\n${lines(2, 3)}`,
    ],
    [
      'keeps groups',
      `${lines(1, 2)}group.1=1:2\n`,
      `${lines(1, 2)}${line(3, 'observer')}group.1=1:2`,
      `${lines(1, 2)}group.1=1:2\n${line(3, 'observer')}`,
    ],
  ])('%s', (_, before, members, after) => {
    expect(rewrite(before, members)).toEqual(right({ files: { path: 'zoo.cfg', text: HEAD + after } }))
  })

  it.each([
    ['records a removed server whose line is gone', lines(1, 2), `${lines(1, 2)}# removed: ${line(3)}`],
    ['records no server that has never joined', lines(1, 2, 3, 4), `${lines(1, 2)}# removed: ${line(3)}# ${line(4)}`],
  ])('%s', (_, before, after) => {
    expect(rewrite(before, lines(1, 2), lines(1, 2, 3))).toMatchObject(right({ files: { text: HEAD + after } }))
  })

  it('protects the last voter from an empty disk, even if the other line is gone', () => {
    const text = expect.stringContaining('db.autocreate=false')
    expect(rewrite(line(1), line(1), lines(1, 2))).toMatchObject(right({ files: { text } }))
  })

  it.each([
    [`server.1=0.0.0.0:1:2\n${line(2)}`, line(1) + line(2, 'observer')],
    [lines(1, 2), `${lines(1, 2)}server.3=0.0.0.0:1:2`],
    [lines(1, 2), `${lines(1, 2)}server.3=a:1:2|b:1:2`],
  ])('is not written if the server could not start with it: %j, %j', (before, members) => {
    expect(rewrite(before, members)._tag).toBe('Left')
  })
})

describe('the warning about other lines', () => {
  const warningOf = (text: string, members = lines(1, 2, 3)) => describeDifference(settingsOf(text), committed(members))

  it.each([
    [lines(1), '-remove 2'],
    [lines(1, 2, 4), '-remove 3'],
    [lines(1, 2, 3, 4), `-add '${line(4).trim()}'`],
    [`${lines(1, 2)}server.3=alias:1:2:observer`, `-add '${line(3, 'observer').trim()}'`],
  ])('names one conditional request for %j', (text, change) => {
    expect(warningOf(text)).toContain(`"reconfig -v 100000002 ${change}"`)
  })

  it.each(['group.1=1:2:3', `# removed: server.4=old:1:2\n${line(4)}`])('names no request for %j', (more) => {
    expect(warningOf(lines(1, 2, 3) + more)).not.toMatch('"reconfig')
  })

  it("ignores addresses, and a non-member's lines", () => {
    expect(warningOf(lines(1, 2, 3).replace('h2', 'alias'))).toBeUndefined()
    expect(warningOf(lines(1, 2, 3), lines(2, 4))).toBeUndefined()
  })
})

it.each([
  ['the members', lines(1, 2, 4), [], false],
  ['the next server', lines(1, 2, 4, 5), [], false],
  ['the next server in place of a member', lines(1, 2, 5), [], true],
  ['two more servers', lines(1, 2, 4, 5, 6), [], true],
  ['a server with a lower id', lines(1, 2, 3, 4), [], true],
  ['a removed server', lines(1, 2, 4, 5), [5], true],
  ['another role', lines(1, 2) + line(4, 'observer'), [], true],
])('decides whether hand-written lines are outdated if they list %s', (_, text, removed, expected) => {
  const known = committed(lines(1, 2, 4, ...removed)).members
  expect(isOutdated(committed(text), committed(lines(1, 2, 4)), known)).toBe(expected)
})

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
