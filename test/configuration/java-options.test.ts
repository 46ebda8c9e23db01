/** Tests that Java options configure the server, and that no security setting among them is dropped. */
import { expect, it } from 'vitest'
import { JAVA_VARIABLES, type Variables } from '../../src/configuration/java-options.js'
import { parse } from '../../src/configuration/zoo-cfg.js'

const ENSEMBLE = 'initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2'
const TLS = 'secureClientPort=2281\nssl.keyStore.location=/k\nssl.trustStore.location=/t'

const read = (variables: Variables, lines = '') => parse(`dataDir=/d\n${lines}`, 'zoo.cfg', undefined, variables)

it.each(JAVA_VARIABLES)('reads the settings in %s', (variable) => {
  const words = `-Xmx1g -Dzookeeper.sessionRequireClientSASLAuth=true
    -Djava.security.auth.login.config==file:/jaas -Djute.maxbuffer=0x200000 -Dreadonlymode.enabled=true`
  const settings = {
    requiredSchemes: ['sasl'],
    saslFiles: { jaas: '/jaas' },
    maxBufferBytes: 1 << 21,
    readOnlyMode: true,
  }
  expect(read({ [variable]: words })).toMatchObject({ right: { settings, warnings: [] } })
})

it.each(['checkIntervalMs', 'maxPerMinute', 'maxNeverUsedIntervalMs'])('reads -Dznode.container.%s', (name) => {
  const line = `znode.container.${name}=1234`
  const inZooCfg = read({}, line)
  expect(read({ JVMFLAGS: `-D${line}` })).toHaveProperty(
    'right.settings',
    inZooCfg._tag === 'Right' && inZooCfg.right.settings,
  )
})

it('prefers zoo.cfg to JVMFLAGS, and that to SERVER_JVMFLAGS', () => {
  const variables = { SERVER_JVMFLAGS: '-Dzookeeper.snapCount=10', JVMFLAGS: '-Dzookeeper.snapCount=20' }
  expect(read(variables)).toHaveProperty('right.settings.snapCount', 20)
  expect(read(variables, 'snapCount=30')).toMatchObject({
    right: { settings: { snapCount: 30 }, warnings: [{ file: 'SERVER_JVMFLAGS' }, { file: 'JVMFLAGS' }] },
  })
})

it("interprets quotation marks only in Java's own variables", () => {
  for (const quoted of ['"a b"', "'a b'", "a' 'b"]) {
    const JAVA_TOOL_OPTIONS = `-Dzookeeper.superUser=${quoted} -Xmx1g`
    expect(read({ JAVA_TOOL_OPTIONS })).toHaveProperty('right.settings.superUser', 'a b')
  }
  expect(read({ JVMFLAGS: '-Dzookeeper.superUser=a"b"=' })).toHaveProperty('right.settings.superUser', 'a"b"=')
})

it.each([
  '-server -Xms1g -XX:+UseG1GC -XX:OnOutOfMemoryError="kill -9 %p" -cp /lib -javaagent:/agent.jar=7071:/agent.yml',
  '-Dcom.sun.management.jmxremote -Dcom.sun.management.jmxremote.ssl=true -Dcom.sun.management.jmxremote.authenticate=true',
  '-Djava.security.egd=file:/dev/urandom -Djavax.net.ssl.trustStore=/t -Dsun.security.krb5.debug=true -Duser.timezone=UTC',
  '-Dzookeeper.log.dir=/logs -Dzookeeper.root.logger=INFO -Dzookeeper.serverCnxnFactory=Netty',
  '-Djdk.tls.rejectClientInitiatedRenegotiation=true -Djdk.tls.server.protocols=TLSv1.3',
  '-DskipACL=yes -Dzookeeper.dataLogDir=/elsewhere -Dserver.3=c:1:2',
])('starts with the same settings despite %s', (JVMFLAGS) => {
  const plain = read({}, ENSEMBLE)
  expect(read({ JVMFLAGS }, ENSEMBLE)).toHaveProperty('right.settings', plain._tag === 'Right' && plain.right.settings)
})

it.each([
  ['Unsupported', '-Dzookeeper.authProvider.1=com.example.Provider'],
  ['Unsupported', '-Dzookeeper.quorum.auth.enableSasl=true'],
  ['Unsupported', '-Dzookeeper.ssl.ocsp=true'],
  ['Unsupported', '-Dcom.sun.net.ssl.checkRevocation=true'],
  ['Unsupported', '-Djdk.tls.server.protocols=TLSv1.3'],
  ['Unsupported', '-Djava.security.properties=/p'],
  ['Invalid', '-Dzookeeper.ssl.clientAuth=always'],
  ['Malformed', '@/options'],
  ['Malformed', '-XX:VMOptionsFile=/options'],
  ['Malformed', '"-Xmx1g -Dzookeeper.sessionRequireClientSASLAuth=true"'],
  ['Malformed', 'zookeeper.sessionRequireClientSASLAuth=true'],
  ['Malformed', '-Dzookeeper.ssl.keyStore.password=open sesame'],
])('reports the variable as %s for %s', (kind, JVMFLAGS) => {
  const result = read({ JVMFLAGS }, `${ENSEMBLE}\n${TLS}`)
  expect(result).toMatchObject({ left: [{ kind, file: 'JVMFLAGS' }] })
  expect(JSON.stringify(result)).not.toContain('sesame')
})
