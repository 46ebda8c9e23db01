/** Tests zoo.cfg syntax and defaults, and that errors include the location, the reason and a suggested fix. */
import { describe, expect, it } from 'vitest'
import { resolveSettings, warningsOf } from '../../src/configuration/start-configuration.js'
import { showError, showWarning } from '../../src/text/configuration-error.js'
import { defaultSettings } from '../../src/configuration/settings.js'
import type { Settings } from '../../src/configuration/settings.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { messageWith } from '../support/messages.js'
import { errorsIn, problem, summarize } from './problems.js'
import { value } from '../support/decoded.js'

const THREE = ['server.1=a:2888:3888', 'server.2=b:2888:3888', 'server.3=c:2888:3888:observer;2181']

/** The expected settings when only dataDir is set. */
const DEFAULTS: Settings = {
  ensemble: { version: { epoch: 0, counter: 0 }, members: [], quorums: { kind: 'Majority', voters: [] } },
  effectiveZooCfg: expect.any(String),
  shared: expect.any(Object),
  serverId: undefined,
  ensembleId: undefined,
  standalone: true,
  dataDir: '/d',
  dataLogDir: '/d',
  clientAddress: undefined,
  secureClientAddress: undefined,
  clientsMaySpeakTls: false,
  auditFile: undefined,
  plaintextBeyondLoopback: 'clients',
  clientTls: undefined,
  serversSpeakTls: false,
  serversMaySpeakEither: false,
  quorumTls: undefined,
  membersProveTheirHost: false,
  tickTimeMs: 3000,
  initLimit: 10,
  syncLimit: 5,
  leaderSyncLimit: 0,
  minSessionTimeoutMs: 6000,
  maxSessionTimeoutMs: 60_000,
  maxClientCnxns: 60,
  maxCnxns: 0,
  globalOutstandingLimit: 1000,
  maxBufferBytes: 1_048_575,
  ephemeralLimitBytes: undefined,
  snapCount: 100_000,
  snapSizeLimitKiB: 524_288,
  commitLogCount: 500,
  snapshotSizeFactor: 0.33,
  preAllocSizeKiB: 4096,
  forceSync: true,
  autopurge: { snapRetainCount: 3, purgeIntervalMs: 0 },
  quorumListenOnAllIPs: undefined,
  reconfigEnabled: false,
  autocreateDatabase: true,
  trustsEmptySnapshot: false,
  snapshotCompression: 'none',
  leaderServes: true,
  skipAcl: false,
  localSessions: 'Disabled',
  readOnlyMode: false,
  reaping: { checkIntervalMs: 60_000, maximumPerMinute: 10_000, maximumNeverUsedMs: 0 },
  enforceQuota: false,
  extendedTypes: false,
  digestAlgorithm: 'sha1',
  superDigest: undefined,
  sessionSecrets: undefined,
  superUser: undefined,
  superSubject: undefined,
  requiredSchemes: [],
  saslFiles: { jaas: undefined, section: undefined, lines: undefined },
  fourLetterWords: ['srvr'],
  adminServer: {
    address: { host: '127.0.0.1', port: 8080 },
    hasDefaultHost: true,
    commandUrl: '/commands',
    idleTimeoutMs: 30_000,
    tls: undefined,
    maySpeakPlaintext: true,
    snapshotEnabled: true,
    intervalMs: 300_000,
  },
  metricsAddress: undefined,
}

const parsed = (...lines: readonly string[]) => value(parse(lines.join('\n'), 'zoo.cfg'))

const errors = (...lines: readonly string[]) => errorsIn(parse(lines.join('\n'), 'zoo.cfg'))

describe('zoo.cfg', () => {
  it('requires only dataDir and has defaults for all other keys', () => {
    expect(parsed('dataDir=/d')).toEqual({
      settings: DEFAULTS,
      warnings: [],
      notes: [],
      lineNumbers: new Map([['dataDir', 1]]),
    })
    expect(defaultSettings('/d')).toEqual(DEFAULTS)
  })

  it('reads the syntax of Java properties', () => {
    const { settings } = parsed(
      '# a comment',
      '   ! another',
      'dataDir : /var/lib/\\',
      '   zookeeper',
      'tickTime 2000',
      'clientPort=\t2181 ',
      'dataLogDir=/l\\u006fg\\:x',
    )
    expect(settings.dataDir).toBe('/var/lib/zookeeper')
    expect(settings.tickTimeMs).toBe(2000)
    expect(settings.clientAddress).toEqual({ host: '0.0.0.0', port: 2181 })
    expect(settings.dataLogDir).toBe('/log:x')
  })

  it('derives the session timeouts from tickTime', () => {
    const { settings } = parsed('dataDir=/d', 'tickTime=100')
    expect([settings.minSessionTimeoutMs, settings.maxSessionTimeoutMs]).toEqual([200, 2000])
  })

  it('reads server lines with roles and client addresses', () => {
    const { settings } = parsed('dataDir=/d', 'initLimit=10', 'syncLimit=5', ...THREE, 'server.4=[::1]:1:2;[::]:2181')
    expect(settings.ensemble).toEqual({
      version: { epoch: 0, counter: 0 },
      members: [
        { id: 1, role: 'participant', host: 'a', quorumPort: 2888, electionPort: 3888 },
        { id: 2, role: 'participant', host: 'b', quorumPort: 2888, electionPort: 3888 },
        {
          id: 3,
          role: 'observer',
          host: 'c',
          quorumPort: 2888,
          electionPort: 3888,
          clientAddress: { host: '0.0.0.0', port: 2181 },
        },
        {
          id: 4,
          role: 'participant',
          host: '::1',
          quorumPort: 1,
          electionPort: 2,
          clientAddress: { host: '::', port: 2181 },
        },
      ],
      quorums: { kind: 'Majority', voters: [1, 2, 4] },
    })
    expect(settings.standalone).toBe(false)
  })

  it('reads groups and weights, with a default weight of 1', () => {
    const lines = ['server.1=a:1:2', 'server.2=b:1:2', 'server.3=c:1:2', 'group.1=1:2', 'group.2=3', 'weight.2=0']
    const { settings } = parsed('dataDir=/d', 'initLimit=1', 'syncLimit=1', ...lines)
    expect(settings.ensemble.quorums).toEqual({
      kind: 'Hierarchical',
      groups: [
        {
          id: 1,
          members: [
            { id: 1, weight: 1 },
            { id: 2, weight: 0 },
          ],
        },
        { id: 2, members: [{ id: 3, weight: 1 }] },
      ],
    })
  })

  it('enables reconfiguration and skips ACL checks only when configured', () => {
    const lines = ['dataDir=/d', 'initLimit=10', 'syncLimit=5', ...THREE]
    expect(parsed(...lines).settings).toMatchObject({ reconfigEnabled: false, skipAcl: false })
    const { settings, warnings } = parsed(...lines, 'reconfigEnabled=true', 'skipACL=yes')
    expect(settings).toMatchObject({ reconfigEnabled: true, skipAcl: true })
    expect(warnings.map(summarize)).toEqual([problem('Warning zoo.cfg:8 skipACL')])
  })

  it('warns that reconfigEnabled has no effect on a standalone server', () => {
    const lines = ['dataDir=/d', 'reconfigEnabled=true', 'server.1=a:1:2']
    expect(parsed(...lines).warnings.map(summarize)).toEqual([
      problem('Warning zoo.cfg:2 reconfigEnabled', 'standaloneEnabled=false'),
    ])
    const alone = parsed(...lines, 'standaloneEnabled=false', 'initLimit=1', 'syncLimit=1')
    expect([alone.settings.standalone, alone.warnings]).toEqual([false, []])
  })

  it('uses the last of two lines for the same server, as Java does', () => {
    const { settings, warnings } = parsed('dataDir=/d', 'clientPort=1', 'server.1=a:1:2', 'server.1=b:1:2')
    expect(settings.ensemble.members).toMatchObject([{ id: 1, host: 'b' }])
    expect(warnings.map(summarize)).toContainEqual(problem('Warning zoo.cfg:3 server.1', 4))
  })

  it('warns about unknown keys, duplicate keys and forceSync=no', () => {
    const { settings, warnings } = parsed('dataDir=/d', 'fooBar=1', 'tickTime=1', 'tickTime=2', 'forceSync=no')
    expect(warnings.map(summarize)).toEqual([
      problem('Warning zoo.cfg:2 fooBar'),
      problem('Warning zoo.cfg:3 tickTime', 4),
      problem('Warning zoo.cfg:5 forceSync'),
    ])
    expect(settings.tickTimeMs).toBe(2)
  })

  it('suggests a known key for a misspelled key', () => {
    const { warnings } = parsed('dataDir=/d', 'sever.1=a:1:2', 'db.autocreat=false')
    expect(warnings.map(summarize)).toEqual([
      problem('Warning zoo.cfg:2 sever.1', 'server.1'),
      problem('Warning zoo.cfg:3 db.autocreat', 'db.autocreate'),
    ])
  })

  it('treats an invalid db.autocreate as false, with a warning', () => {
    const { settings, warnings } = parsed('dataDir=/d', 'db.autocreate=maybe')
    expect(settings.autocreateDatabase).toBe(false)
    expect(warnings.map(summarize)).toEqual([problem('Warning zoo.cfg:2 db.autocreate', 'maybe', 'true', 'false')])
    expect(parsed('dataDir=/d', 'db.autocreate=TRUE')).toMatchObject({
      settings: { autocreateDatabase: true },
      warnings: [],
    })
  })

  it('ignores forceSync=false and skipACL=true, and suggests the correct values', () => {
    const { settings, warnings } = parsed('dataDir=/d', 'forceSync=false', 'skipACL=true')
    expect(settings).toMatchObject({ forceSync: true, skipAcl: false })
    expect(warnings.map(summarize)).toEqual([
      problem('Warning zoo.cfg:2 forceSync', 'false', 'forceSync=no'),
      problem('Warning zoo.cfg:3 skipACL', 'true', 'skipACL=yes'),
    ])
    expect(parsed('dataDir=/d', 'forceSync=true', 'skipACL=false').warnings).toEqual([])
    expect(parsed('dataDir=/d', 'forceSync=sometimes').warnings).toHaveLength(1)
  })

  it.each([
    [['tickTime=2000'], problem('Missing zoo.cfg:0 dataDir', 'dataDir=/var/lib/zab')],
    [['dataDir=/d', 'tickTime=2s'], problem('Invalid zoo.cfg:2 tickTime', '2s', 1, 107374182, 'tickTime=3000')],
    [['dataDir=/d', 'electionAlg=1'], problem('Invalid zoo.cfg:2 electionAlg', 1, 'electionAlg=3')],
    [
      ['dataDir=/d', 'quorumListenOnAllIPs=yes'],
      problem('Invalid zoo.cfg:2 quorumListenOnAllIPs', 'yes', 'true', 'false'),
    ],
    [
      ['dataDir=/d', 'multiAddress.enabled=maybe'],
      problem('Invalid zoo.cfg:2 multiAddress.enabled', 'maybe', 'true', 'multiAddress.enabled=false'),
    ],
    [
      ['dataDir=/d', 'standaloneEnabled=maybe'],
      problem('Invalid zoo.cfg:2 standaloneEnabled', 'maybe', 'true', 'false'),
    ],
    [['dataDir=/d', 'reconfigEnabled=yes'], problem('Invalid zoo.cfg:2 reconfigEnabled', 'yes', 'true', 'false')],
    [['dataDir=/d', 'dynamicConfigFile=/z.dynamic.1'], problem('Invalid zoo.cfg:2 dynamicConfigFile')],
    [['dataDir=/d', 'clientPort=70000'], problem('Invalid zoo.cfg:2 clientPort', 70000, 0, 65535)],
    [['dataDir=/d', 'clientPortAddress=::1'], problem('Invalid zoo.cfg:2 clientPortAddress', 'clientPort')],
    [['dataDir=/d', 'peerType=leader'], problem('Invalid zoo.cfg:2 peerType', 'leader', 'participant', 'observer')],
    [
      ['dataDir=/d', 'minSessionTimeout=9', 'maxSessionTimeout=8'],
      problem('Conflict zoo.cfg:2 minSessionTimeout', 9, 'maxSessionTimeout', 8),
    ],
    [['dataDir=/d', 'x=\\u12'], problem('Malformed zoo.cfg:2 x', '\\u')],
    [['dataDir=/d', ...THREE.slice(0, 2), 'syncLimit=5'], problem('Missing zoo.cfg:0 initLimit')],
    [['dataDir=/d', 'server.1=a:1'], problem('Invalid zoo.cfg:2 server.1', 'a:1')],
    [['dataDir=/d', 'server.1=a:7:7'], problem('Invalid zoo.cfg:2 server.1', 7)],
    [['dataDir=/d', 'server.1=a:1:2:leader'], problem('Invalid zoo.cfg:2 server.1', '"leader"')],
    [['dataDir=/d', 'server.1=a:1:2;x'], problem('Invalid zoo.cfg:2 server.1', '"x"')],
    [['dataDir=/d', 'server.x=a:1:2'], problem('Invalid zoo.cfg:2 server.x', 'x')],
    [['dataDir=/d', 'server.1=a:1:2', 'server.01=b:1:2'], problem('Invalid zoo.cfg:3 server.01', 2)],
    [['dataDir=/d', 'standaloneEnabled=false'], problem('Conflict zoo.cfg:2 standaloneEnabled')],
    [['dataDir=/d', 'server.1=a:1:2|b:1:2'], problem('Conflict zoo.cfg:2 server.1', 'multiAddress.enabled=true')],
    [['dataDir=/d', 'initLimit=1', 'syncLimit=1', 'server.1=a:1:2:observer'], problem('Conflict zoo.cfg:4 server.1')],
    [
      ['dataDir=/d', 'server.1=a:1:2', 'server.2=a:3:4:observer'],
      problem('Conflict zoo.cfg:3 server.2', 'standaloneEnabled=false'),
    ],
    [['dataDir=/d', 'server.1=a:1:2', 'server.2=b:1:2', 'group.1=1'], problem('Invalid zoo.cfg:4 group.1', 2)],
    [['dataDir=/d', 'server.7=a:1:2', 'group.1=7', 'group.2=7'], problem('Invalid zoo.cfg:4 group.2', 7, 1)],
    [['dataDir=/d', 'server.1=a:1:2', 'group.1=1:9'], problem('Invalid zoo.cfg:3 group.1', 9)],
    [['dataDir=/d', 'server.1=a:1:2', 'group.1=1', 'weight.1=0'], problem('Invalid zoo.cfg:3 group.1', 0)],
    [['dataDir=/d', 'server.1=a:1:2', 'group.1=1', 'weight.1=-1'], problem('Invalid zoo.cfg:4 weight.1', -1)],
    [['dataDir=/d', 'server.1=a:1:2', 'group.1=1', 'weight.1=2147483648'], problem('Invalid zoo.cfg:4 weight.1')],
  ])('rejects %j', (lines, expected) => {
    expect(errors(...lines)).toEqual([expected])
  })

  it('prints each problem with its location, key, reason and suggested fix', () => {
    const warning = { file: 'zoo.cfg', line: 2, key: 'tickTime', reason: 'REASON' }
    const values = ['zoo.cfg:2', 'tickTime', 'REASON']
    expect(showWarning(warning)).toEqual(messageWith(...values))
    expect(showError({ ...warning, kind: 'Invalid', remedy: 'REMEDY' })).toEqual(messageWith(...values, 'REMEDY'))
    expect(showWarning({ ...warning, line: 0 })).toMatch(/zoo\.cfg(?!:0)/)
  })

  it('reports all errors at once, in file order', () => {
    expect(errors('tickTime=x', 'server.1=a', 'dataDir=/d', 'clientPort=x')).toEqual([
      problem('Invalid zoo.cfg:1 tickTime'),
      problem('Invalid zoo.cfg:2 server.1'),
      problem('Invalid zoo.cfg:4 clientPort'),
    ])
  })
})

describe('myid', () => {
  const quorum = ['dataDir=/d', 'initLimit=10', 'syncLimit=5', ...THREE]
  const self = (text: string | undefined, ...lines: readonly string[]) =>
    resolveSettings(parsed(...lines).settings, 'zoo.cfg', { path: '/d/myid', text })

  it('identifies which member this server is', () => {
    expect(self('3\n', ...quorum)).toMatchObject({
      _tag: 'Right',
      right: { self: 3, clientAddress: { host: '0.0.0.0', port: 2181 } },
    })
  })

  it('is required in an ensemble and must be the numeric id of a member', () => {
    expect(errorsIn(self(undefined, ...quorum))).toEqual([problem('Missing /d/myid:0 myid')])
    expect(errorsIn(self('one', ...quorum))).toEqual([problem('Invalid /d/myid:1 myid', 'one')])
    expect(errorsIn(self('7', ...quorum))).toEqual([problem('Conflict /d/myid:1 myid', 'zoo.cfg', 'server.7', 1, 2, 3)])
  })

  it('may be missing or damaged if zoo.cfg sets serverId', () => {
    for (const text of [undefined, '', '\0\0', '2\n'])
      expect(self(text, 'serverId=2', ...quorum)).toMatchObject({ right: { self: 2, isMyIdMissing: text !== '2\n' } })
  })

  it('must not contradict serverId, which must be the id of a member', () => {
    expect(errorsIn(self('3', 'serverId=2', ...quorum))).toEqual([problem('Conflict /d/myid:1 myid', 3, 'serverId=2')])
    expect(errorsIn(self(undefined, 'serverId=7', ...quorum))).toEqual([
      problem('Conflict zoo.cfg:0 serverId', 1, 2, 3),
    ])
  })

  it('is optional on a standalone server', () => {
    const alone = { members: [{ id: 1 }], quorums: { kind: 'Majority', voters: [1] } }
    expect(self(undefined, 'dataDir=/d')).toMatchObject({ right: { self: 1, standalone: true, ensemble: alone } })
    expect(self('5', 'dataDir=/d')).toMatchObject({ right: { self: 5, ensemble: { members: [{ id: 5 }] } } })
    expect(self(undefined, 'dataDir=/d', 'server.4=a:1:2')).toMatchObject({ right: { self: 4, standalone: true } })
  })

  it('need not match the id in the server line of a standalone server', () => {
    const { settings } = parsed('dataDir=/d', 'server.1=a:1:2;2181')
    const myId = { path: '/d/myid', text: '7' }
    expect(resolveSettings(settings, 'zoo.cfg', myId)).toMatchObject({
      right: { self: 7, ensemble: { members: [{ id: 7 }] } },
    })
    const resolved = { ...settings, clientAddress: { host: '::1', port: 2181 } }
    expect(warningsOf(settings, 'zoo.cfg', myId, { ...resolved, self: 7 }).map(summarize)).toEqual([
      problem('Warning zoo.cfg:0 server.1', '/d/myid', 7),
    ])
    expect(warningsOf(settings, 'zoo.cfg', myId, { ...resolved, self: 1 })).toEqual([])
  })

  it('warns when there is no client port at all', () => {
    const { settings } = parsed('dataDir=/d')
    const noId = { path: '/d/myid', text: undefined }
    expect(warningsOf(settings, 'zoo.cfg', noId, { ...settings, self: 1 }).map(summarize)).toEqual([
      problem('Warning zoo.cfg:0 clientPort', 'server.1', 'clientPort=2181'),
    ])
  })

  it('rejects a wildcard host that reconfiguration would commit to peers', () => {
    const common = ['dataDir=/d', 'initLimit=10', 'syncLimit=5', 'standaloneEnabled=false', 'server.1=0.0.0.0:1:2']
    const problems = (id: string, ...lines: readonly string[]) => errorsIn(self(id, ...common, ...lines))
    const refusal = [problem('Conflict zoo.cfg:0 server.1', 'quorumListenOnAllIPs=true')]
    expect(problems('2', 'server.2=b:1:2', 'reconfigEnabled=true')).toEqual(refusal)
    expect(problems('1', 'server.2=b:1:2:observer', 'reconfigEnabled=true')).toEqual(refusal)
    expect(problems('1', 'server.2=b:1:2', 'reconfigEnabled=true')).toEqual([])
    expect(problems('1', 'reconfigEnabled=true')).toEqual([])
    expect(problems('2', 'server.2=b:1:2')).toEqual([])
  })

  it('rejects a clientPort that contradicts the server line', () => {
    expect(self('3', ...quorum, 'clientPort=2181')._tag).toBe('Right')
    expect(errorsIn(self('3', ...quorum, 'clientPort=2182'))).toEqual([
      problem('Conflict zoo.cfg:0 clientPort', '0.0.0.0:2182', '0.0.0.0:2181'),
    ])
  })

  it('rejects an unknown scheme in enforce.auth.schemes, and can require SASL even if no SASL users exist', () => {
    expect(parsed('dataDir=/d', 'sessionRequireClientSASLAuth=true')).toMatchObject({
      settings: { requiredSchemes: ['sasl'] },
      warnings: [{ key: 'enforce.auth.schemes' }],
    })
    expect(errors('dataDir=/d', 'enforce.auth.enabled=true')).toHaveLength(1)
    expect(errors('dataDir=/d', 'enforce.auth.enabled=true', 'enforce.auth.schemes=digest,kerberos')).toHaveLength(1)
    const { settings } = parsed('dataDir=/d', 'enforce.auth.enabled=true', 'enforce.auth.schemes=digest')
    expect(settings.requiredSchemes).toEqual(['digest'])
  })
})
