/**
 * Tests that the environment variables of the official ZooKeeper Docker image produce the same zoo.cfg here. Errors
 * must name the variable.
 */
import { getOrElseW } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { showError } from '../../src/text/configuration-error.js'
import type { Variables } from '../../src/configuration/java-options.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { myIdOf, imageDirectoriesOf, lostProtectionsOf, zooCfgOf } from '../../src/configuration/image-variables.js'
import { errorsIn, problem } from './problems.js'

const THREE = 'server.1=a:2888:3888;2181 server.2=b:2888:3888;2181\n server.3=c:2888:3888;2181'

const linesOf = (variables: Variables): readonly string[] => {
  const text = zooCfgOf(variables, undefined, 'now')
  return text._tag === 'Left' ? text.left.map(showError) : text.right.trimEnd().split('\n')
}

describe('zoo.cfg', () => {
  it('defaults to one server with the settings of the official image', () => {
    expect(linesOf({})).toEqual([
      'dataDir=/data',
      'dataLogDir=/datalog',
      'tickTime=2000',
      'initLimit=5',
      'syncLimit=2',
      'autopurge.snapRetainCount=3',
      'autopurge.purgeInterval=0',
      'maxClientCnxns=60',
      'standaloneEnabled=true',
      'admin.enableServer=true',
      'server.1=localhost:2888:3888;2181',
    ])
  })

  it('takes the session secrets from ZOO_SESSION_SECRETS, and names that variable if a secret is short', () => {
    const secrets = `${'a'.repeat(32)},public`
    expect(linesOf({ ZOO_SESSION_SECRETS: `${secrets}\n` })).toContain(`sessionSecrets=${secrets}`)
    expect(zooCfgOf({ ZOO_SESSION_SECRETS: 'a'.repeat(31) })).toMatchObject({ left: [{ file: 'ZOO_SESSION_SECRETS' }] })
  })

  it('applies the variables and appends ZOO_CFG_EXTRA after the server lines', () => {
    const lines = linesOf({
      ZOO_SERVERS: THREE,
      ZOO_TICK_TIME: '500',
      ZOO_DATA_LOG_DIR: '/data',
      ZOO_4LW_COMMANDS_WHITELIST: 'srvr, mntr',
      ZOO_CFG_EXTRA: 'quorumListenOnAllIPs=true  snapCount=5000',
      ZOO_INIT_LIMIT: '',
    })
    for (const line of ['tickTime=500', 'initLimit=5', '4lw.commands.whitelist=srvr, mntr', 'dataLogDir=/data'])
      expect(lines).toContain(line)
    expect(lines.slice(-5)).toEqual([...THREE.split(/\s+/), 'quorumListenOnAllIPs=true', 'snapCount=5000'])
  })

  it.each<[Variables, object]>([
    [{ ZOO_TICK_TIME: '3000' }, { minSessionTimeoutMs: 27_000, maxSessionTimeoutMs: 60_000 }],
    [{ ZOO_INIT_LIMIT: '10' }, { minSessionTimeoutMs: 18_000, maxSessionTimeoutMs: 40_000 }],
    [{ ZOO_CFG_EXTRA: 'syncLimit=10' }, { minSessionTimeoutMs: 66_000, maxSessionTimeoutMs: 66_000 }],
    [{ ZOO_CFG_EXTRA: 'minSessionTimeout=1000' }, { minSessionTimeoutMs: 1000, maxSessionTimeoutMs: 40_000 }],
    [{ ZOO_CFG_EXTRA: 'maxSessionTimeout=90000' }, { minSessionTimeoutMs: 18_000, maxSessionTimeoutMs: 90_000 }],
    [{ ZOO_CFG_EXTRA: 'maxSessionTimeout=9000' }, { minSessionTimeoutMs: 4000, maxSessionTimeoutMs: 9000 }],
    [{ JVMFLAGS: '-Dzookeeper.minSessionTimeout=1000' }, { minSessionTimeoutMs: 1000, maxSessionTimeoutMs: 40_000 }],
    [{ JVMFLAGS: '-Dzookeeper.maxSessionTimeout=9000' }, { minSessionTimeoutMs: 4000, maxSessionTimeoutMs: 9000 }],
  ])('keeps sessions safe unless the user asks for shorter ones: %j', (variables, settings) => {
    const text = linesOf({ ZOO_SERVERS: THREE, ...variables }).join('\n')
    expect(parse(text, 'zoo.cfg', undefined, variables)).toMatchObject({ right: { settings } })
  })

  it.each<[Variables, boolean]>([
    [{ ZOO_SERVERS: 'server.1=a:2888:3888;2181' }, false],
    [{ ZOO_CFG_EXTRA: 'reconfigEnabled=true' }, false],
    [{ ZOO_STANDALONE_ENABLED: 'false' }, true],
    [{ ZOO_CFG_EXTRA: 'standaloneEnabled=false' }, true],
    [{ ZOO_CFG_EXTRA: 'server.2=b:2888:3888;2181' }, true],
  ])('raises the shortest session only if the server can have peers: %j', (variables, isRaised) => {
    expect(linesOf(variables).includes('minSessionTimeout=18000')).toBe(isRaised)
  })

  it('does not let a value inject another line', () => {
    const value = '500\nskipACL=yes'
    expect(errorsIn(zooCfgOf({ ZOO_TICK_TIME: value }))[0]).toEqual(problem('Invalid ZOO_TICK_TIME:0 tickTime', value))
  })

  it.each<[Variables, unknown]>([
    [{ ZOO_TICK_TIME: 'fast' }, problem('Invalid ZOO_TICK_TIME:0 tickTime', 'fast')],
    [{ ZOO_SERVERS: 'server.1=a:1:2 server.2=b' }, problem('Invalid ZOO_SERVERS:0 server.2', 'b')],
    [{ ZOO_CFG_EXTRA: 'syncLimit=many' }, problem('Invalid ZOO_CFG_EXTRA:0 syncLimit', 'many')],
    [{ JVMFLAGS: '-Dzookeeper.authProvider.1=x' }, problem('Unsupported JVMFLAGS:0 zookeeper.authProvider.1')],
    [{ ZOO_CFG_EXTRA: 'snapCount' }, problem('Malformed ZOO_CFG_EXTRA:0 ZOO_CFG_EXTRA')],
    [{ ZOO_SERVERS: THREE, ZOO_MY_ID: '4' }, problem('Conflict ZOO_MY_ID:0 myid', 'ZOO_SERVERS', 'server.4', 1, 2, 3)],
    [{ ZOO_SERVERS: 'server.1=a:1:2', ZOO_MY_ID: '2' }, problem('Conflict ZOO_MY_ID:0 myid', 'server.2')],
    [{ ZOO_SERVERS: THREE, ZOO_MY_ID: '-1' }, problem('Invalid ZOO_MY_ID:0 serverId')],
    [{ ZOO_SERVERS: THREE, ZOO_MY_ID: 'one' }, problem('Invalid ZOO_MY_ID:0 serverId', 'one')],
  ])('rejects %j', (variables, expected) => {
    expect(errorsIn(zooCfgOf(variables))).toEqual([expected])
  })
})

it('does not leak any part of a password that contains a space', () => {
  for (const password of ['sesame1 sesame2', 'sesame1 sesame2=sesame3 sesame4', 'sesame1 sesame2= tickTime=many']) {
    const result = zooCfgOf({ ZOO_CFG_EXTRA: `snapCount=5000 ssl.keyStore.password=${password}` })
    expect(errorsIn(result)).toEqual([problem('Malformed ZOO_CFG_EXTRA:0 ssl.keyStore.password')])
    expect(JSON.stringify(result)).not.toContain('sesame')
  }
})

it.each<[Variables, string, string[]]>([
  [{ ZOO_CFG_EXTRA: 'snapCount=5 sslQuorum=false' }, '', []],
  [{ ZOO_CFG_EXTRA: 'sslQuorum=true' }, 'sslQuorum=true', []],
  [{ ZOO_CFG_EXTRA: 'sslQuorum=true' }, 'sslQuorum=false', ['sslQuorum']],
  [{ ZOO_CFG_EXTRA: 'sessionRequireClientSASLAuth=true' }, '', ['sessionRequireClientSASLAuth']],
  [{ ZOO_SESSION_SECRETS: 'a' }, '', ['sessionSecrets']],
])('finds the protections of %j that the existing zoo.cfg %j lacks', (variables, zooCfg, keys) => {
  expect(lostProtectionsOf(variables, zooCfg).map(({ key }) => key)).toEqual(keys)
})

describe('myid', () => {
  const POD = { KUBERNETES_SERVICE_HOST: '10.0.0.1' }

  it.each<[Variables, string]>([
    [{}, '1'],
    [{ ZOO_MY_ID: '3', HOSTNAME: 'zab-0', ...POD }, '3'],
    [{ ZOO_MY_ID: 'zab-2', HOSTNAME: 'node-7', ...POD }, '3'],
    [{ HOSTNAME: 'zab-0', ...POD }, '1'],
    [{ HOSTNAME: 'my-zab-12', ...POD }, '13'],
    // Numeric host name suffixes are ignored in a Deployment and outside Kubernetes.
    [{ HOSTNAME: 'zab-6d4cf56db6-24789', ...POD }, '1'],
    [{ HOSTNAME: 'zab-2' }, '1'],
  ])('for %j is %s', (variables, id) => {
    expect(myIdOf(variables)).toBe(id)
  })

  it('agrees with serverId, which ZOO_MY_ID sets', () => {
    expect(linesOf({ ZOO_SERVERS: THREE, ZOO_MY_ID: '2' })).toContain('serverId=2')
    expect(linesOf({ ZOO_SERVERS: THREE, ZOO_MY_ID: 'zab-2' })).toContain('serverId=3')
    expect(myIdOf({}, 'dataDir=/d\nserverId=3')).toBe('3')
  })

  it.each<Variables>([{}, { HOSTNAME: 'zab-0', ...POD }])('overrides the id that is guessed from %j', (variables) => {
    const servers = { ...variables, ZOO_SERVERS: 'server.11=a:2888:3888 server.12=b:2888:3888' }
    const withMyId = (text: string) => zooCfgOf(servers, { path: '/data/myid', text })
    expect(getOrElseW(() => undefined)(withMyId('11\n'))).not.toMatch('serverId')
    expect(errorsIn(withMyId('13\n'))).toEqual([problem('Conflict /data/myid:0 myid', 'server.13')])
    expect(errorsIn(zooCfgOf(servers))).toEqual([problem('Conflict ZOO_MY_ID:0 myid', 'server.1')])
  })
})

it('uses the directories of the official image unless they are overridden', () => {
  expect(imageDirectoriesOf({})).toEqual({ configuration: '/conf', data: '/data', logs: '/datalog' })
  expect(imageDirectoriesOf({ ZOO_CONF_DIR: '/c', ZOO_DATA_DIR: '/d' })).toMatchObject({
    configuration: '/c',
    data: '/d',
  })
})

describe('a comment in a list of lines', () => {
  it.each([
    '# Allow TTL nodes\nextendedTypesEnabled=true\n',
    'extendedTypesEnabled=true # see https://example.org/?a=b, and raise tickTime',
    '#skipACL=yes\r\n! note\r\nextendedTypesEnabled=true',
  ])('is skipped in %j', (text) => {
    expect(linesOf({ ZOO_CFG_EXTRA: text })).toEqual([...linesOf({}), 'extendedTypesEnabled=true'])
  })

  it('does not begin within a value', () => {
    expect(linesOf({ ZOO_CFG_EXTRA: 'ssl.keyStore.password=a#b' })).toContain('ssl.keyStore.password=a#b')
  })

  it.each([
    ['ZOO_CFG_EXTRA', '# skipACL=yes', 'skipACL'],
    ['ZOO_CFG_EXTRA', '# Allow TTL nodes extendedTypesEnabled=true', 'extendedTypesEnabled'],
    ['ZOO_CFG_EXTRA', '#a=1 quorum.auth.enableSasl:true', 'quorum.auth.enableSasl'],
    ['ZOO_SERVERS', `${THREE}\n# server.4=d:2888:3888;2181`, 'server.4'],
  ])('is refused in %s=%j, where the official image would apply a setting', (file, text, key) => {
    expect(zooCfgOf({ [file]: text })).toMatchObject({ left: [{ file, key }] })
  })
})
