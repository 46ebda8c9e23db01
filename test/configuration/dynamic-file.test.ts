/** Tests that `dynamicConfigFile` is read and written as in Apache ZooKeeper, and is picked up after a restart. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { beforeEach, describe, expect, it } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import type { Configuration } from '../../src/core/configuration.js'
import { configurationFrom } from '../../src/membership/configuration-text.js'
import { versionOfName } from '../../src/configuration/dynamic-file.js'
import { ServerLinesWriter } from '../../src/storage/settings/server-lines-writer.js'
import { defaultSettings } from '../../src/configuration/settings.js'
import { readStartConfiguration } from '../../src/shell/read-configuration.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { errorsIn, problem } from './problems.js'

const DYNAMIC = '/c/zoo.cfg.dynamic.100000003'
const STATIC = ['dataDir=/d', 'initLimit=3', 'syncLimit=3', `dynamicConfigFile=${DYNAMIC}`].join('\n')
const SERVERS = 'server.1=a:1:2;2181\nserver.2=b:1:2:observer\nserver.3=c:1:2\n'

const read = (zooCfg: string, text: string) => parse(zooCfg, 'zoo.cfg', { path: DYNAMIC, text })

const errors = (zooCfg: string, text: string) => errorsIn(read(zooCfg, text))

describe('the dynamic file', () => {
  it('provides the members, and its name provides the configuration version', () => {
    expect(read(STATIC, SERVERS)).toMatchObject({
      right: { settings: { ensemble: { version: zxid(1, 3), members: [{ id: 1 }, { id: 2 }, { id: 3 }] } } },
    })
  })

  it.each([
    ['zoo.cfg.dynamic.100000003', zxid(1, 3)],
    ['zoo.cfg.dynamic', zxid(0, 0)],
    ['zoo.cfg.dynamic.next', zxid(0, 0)],
    ['dyn', zxid(0, 0)],
    ['a.b/dyn', zxid(0, 0)],
    ['x.', zxid(0, 0)],
    ['x.11111111111111111', zxid(0, 0)],
  ])('%s has the version %j', (name, version) => {
    expect(versionOfName(name)).toEqual(version)
  })

  it.each(['', '# nothing yet\n'])('is rejected if it lists no servers: %j', (text) => {
    expect(errors(STATIC, text)).toEqual([problem(`Missing ${DYNAMIC}:0 server.1`)])
  })

  it('must contain all server lines and nothing else, as in Apache ZooKeeper', () => {
    expect(errors(`${STATIC}\nserver.1=a:1:2`, SERVERS)).toEqual([problem('Conflict zoo.cfg:5 server.1', DYNAMIC)])
    expect(errors(STATIC, `${SERVERS}version=5`)).toEqual([problem(`Conflict ${DYNAMIC}:4 version`, 'version')])
    expect(errors(STATIC, `${SERVERS}clientPort=5`)).toEqual([problem(`Conflict ${DYNAMIC}:4 clientPort`, 'zoo.cfg')])
    expect(errors(STATIC, 'server.1=a')).toEqual([problem(`Invalid ${DYNAMIC}:1 server.1`, '"a"')])
    expect(errors(`${STATIC}\ntls=true`, SERVERS)).toEqual([problem('Unsupported zoo.cfg:5 tls')])
  })
})

describe('dynamic configuration on disk', () => {
  let directory = ''
  beforeEach(() => {
    directory = temporaryDirectory()
    writeFileSync(path.join(directory, 'myid'), '1')
  })

  const zooCfg = (...lines: readonly string[]): string => {
    const file = path.join(directory, 'zoo.cfg')
    const text = ['# a comment', `dataDir=${directory}`, 'initLimit=3', 'syncLimit=3', 'a\\=b=c:d', ...lines].join('\n')
    writeFileSync(file, text)
    return file
  }

  const parseConfiguration = (text: string): Configuration => {
    const configuration = configurationFrom(text)
    if (configuration === undefined) throw new Error(text)
    return configuration
  }

  const writerOf = (file: string, self = 1, events?: string[]) =>
    new ServerLinesWriter(
      {
        ...defaultSettings(directory),
        adminServer: undefined,
        clientTls: undefined,
        quorumTls: undefined,
        self,
        zooCfgToRewrite: file,
      },
      undefined,
      nodeHost,
      {
        info: () => undefined,
        warn: (text, event) => void (events ?? expect.unreachable(text)).push(event),
      },
    )

  it('rejects a dynamicConfigFile that is missing or has an empty path', async () => {
    const missing = path.join(directory, 'none')
    expect(await readStartConfiguration(nodeHost, zooCfg(`dynamicConfigFile=${missing}`))).toMatchObject({
      left: [{ kind: 'Unreadable', file: missing }],
    })
    expect(await readStartConfiguration(nodeHost, zooCfg('dynamicConfigFile='))).toMatchObject({
      left: [{ key: 'a=b' }, { key: 'dynamicConfigFile' }],
    })
  })

  it('the dynamic file is rewritten after a commit and loaded on the next start', async () => {
    const first = path.join(directory, 'servers')
    writeFileSync(first, SERVERS.replace(';2181', ''))
    const file = zooCfg(`dynamicConfigFile=${first}`, 'clientPort=2181')
    const before = await readStartConfiguration(nodeHost, file)
    expect(before).toMatchObject({ right: { configuration: { self: 1, zooCfgToRewrite: file } } })

    const agreed = parseConfiguration(`${SERVERS}server.4=d:1:2;2181\nversion=200000007`)
    const writer = writerOf(file)
    void writer.write(parseConfiguration(`${SERVERS}version=200000005`))
    void writer.write(agreed)
    await writer.idle

    const name = 'zoo.cfg.dynamic.200000007'
    expect(readFileSync(path.join(directory, name), 'utf8')).toBe(
      [
        'server.1=a:1:2',
        'server.2=b:1:2:observer',
        'server.3=c:1:2',
        'server.4=d:1:2:participant;0.0.0.0:2181',
        '',
      ].join('\n'),
    )
    expect(readFileSync(file, 'utf8')).toBe(
      [
        '# a comment',
        `dataDir=${directory}`,
        'initLimit=3',
        'syncLimit=3',
        'a\\=b=c:d',
        `dynamicConfigFile=${path.join(directory, name)}`,
        'clientPort=2181',
      ].join('\n'),
    )
    expect(await readStartConfiguration(nodeHost, file)).toMatchObject({
      right: {
        configuration: {
          ensemble: { version: agreed.version, quorums: agreed.quorums },
          clientAddress: { port: 2181 },
        },
      },
    })
    expect(readdirSync(directory).filter((entry) => entry.endsWith('.tmp'))).toEqual([])
  })

  it('the dynamic file is left unchanged when this server is removed from the ensemble', async () => {
    writeFileSync(path.join(directory, 'servers'), `${SERVERS}server.9=i:1:2`)
    const writer = writerOf(zooCfg(`dynamicConfigFile=${directory}/servers`), 9)
    void writer.write(parseConfiguration(`${SERVERS}version=1`))
    await writer.idle
    expect(readdirSync(directory)).toEqual(['myid', 'servers', 'zoo.cfg'])
  })

  /** Commits each text in turn on server 1, whose dynamic file has `lines`. Returns what the next start reads. */
  const rewrite = async (lines: string, ...committed: readonly string[]) => {
    const first = path.join(directory, 'servers')
    const file = zooCfg(`dynamicConfigFile=${first}`, 'reconfigEnabled=true')
    const writer = writerOf(file)
    writeFileSync(first, lines)
    for (const [index, text] of committed.entries())
      void writer.write(parseConfiguration(`${text}version=${index + 1}`))
    await writer.idle
    const read = await readStartConfiguration(nodeHost, file)
    return read._tag === 'Right' ? read.right.configuration.ensemble : read.left
  }

  it.each([
    ['=c:1:2', '=moved:3:4'],
    ['=a:', '=0.0.0.0:'],
    [';2181', ';moved:2182'],
  ])('keeps the correction of %s to %s, and takes the committed roles', async (before, after) => {
    const promoted = SERVERS.replace(':observer', '')
    expect(await rewrite(SERVERS.replace(before, after), SERVERS, promoted)).toEqual(
      parseConfiguration(`${promoted.replace(before, after)}version=2`),
    )
  })

  it('forgets the address of a removed member', async () => {
    const added = `${SERVERS}server.4=new:1:2\n`
    expect(await rewrite(`${SERVERS}server.4=old:1:2\n`, SERVERS, added)).toEqual(
      parseConfiguration(`${added}version=2`),
    )
  })

  it("never writes a peer's wildcard host", async () => {
    const committed = [SERVERS.replace('=c:', '=0.0.0.0:'), `${SERVERS}server.4=0.0.0.0:1:2:observer\n`]
    expect(await rewrite(SERVERS, ...committed)).toEqual(parseConfiguration(`${SERVERS}version=2`))
  })

  it('warns about each configuration that it cannot write', async () => {
    const events: string[] = []
    const writer = writerOf(path.join(directory, 'none', 'zoo.cfg'), 1, events)
    for (const version of [1, 2]) void writer.write(parseConfiguration(`${SERVERS}version=${version}`))
    await writer.idle
    expect(events).toEqual(['configuration.unwritten', 'configuration.unwritten'])
  })
})
