/**
 * Tests reading configuration files. An unusable directory must be reported at its zoo.cfg line, not as a missing myid.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { beforeEach, describe, expect, it } from 'vitest'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import { readStartConfiguration } from '../../src/shell/read-configuration.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { temporaryDirectory } from '../support/ensemble.js'
import '../support/secrets.js'
import { errorsIn, problem, summarize } from '../configuration/problems.js'

const CLIENTS = ['clientPort=2181', 'clientPortAddress=127.0.0.1']
const THREE = ['initLimit=1', 'syncLimit=1', 'server.1=a:1:2', 'server.2=b:1:2', 'server.3=c:1:2']

let folder = ''
beforeEach(() => {
  folder = temporaryDirectory()
})

/** Returns the errors for a zoo.cfg, or its warnings if it is valid. The temporary directory is replaced by `F`. */
const problemsOf = async (...lines: readonly string[]) => {
  const file = join(folder, 'zoo.cfg')
  writeFileSync(file, lines.join('\n'))
  const read = await readStartConfiguration(nodeHost, file)
  const found = read._tag === 'Left' ? errorsIn(read) : read.right.warnings.map(summarize)
  return found.map(({ id, text }) => ({ id: id.replace(folder, 'F'), text: text.replaceAll(folder, 'F') }))
}

describe('the dataDir of an ensemble member', () => {
  it('causes an error if it does not exist, because its volume may be unmounted', async () => {
    expect(await problemsOf('serverId=1', `dataDir=${folder}/non`, ...THREE)).toEqual([
      problem('Unreadable F/zoo.cfg:2 dataDir', 'F/non'),
    ])
  })

  it('is not reported as missing if only the myid file in it is missing', async () => {
    mkdirSync(join(folder, 'data'))
    expect(await problemsOf(`dataDir=${folder}/data`, ...THREE)).toEqual([problem('Missing F/data/myid:0 myid')])
  })

  it('may have an unreadable myid only if zoo.cfg sets serverId', async () => {
    symlinkSync('myid', join(folder, 'myid'))
    expect(await problemsOf(`dataDir=${folder}`, ...THREE)).toEqual([problem('Unreadable F/myid:0 ')])
    await problemsOf('serverId=2', `dataDir=${folder}`, ...THREE)
    expect(await readStartConfiguration(nodeHost, join(folder, 'zoo.cfg'))).toMatchObject({
      right: { configuration: { self: 2, isMyIdMissing: true } },
    })
  })
})

describe('data directories', () => {
  it('are rejected if the path or one of its parents is a file', async () => {
    writeFileSync(join(folder, 'file'), '')
    for (const others of [[], THREE])
      expect(await problemsOf(`dataDir=${folder}/file`, `dataLogDir=${folder}/file/below`, ...others)).toEqual([
        problem('Unreadable F/zoo.cfg:1 dataDir', 'F/file'),
        problem('Unreadable F/zoo.cfg:2 dataLogDir', 'F/file/below'),
      ])
  })

  it('are reported with the error code if they are inaccessible', async () => {
    symlinkSync('round', join(folder, 'round'))
    expect(await problemsOf(`dataDir=${folder}/round/data`)).toEqual([
      problem('Unreadable F/zoo.cfg:1 dataDir', 'F/round/data', 'ELOOP'),
    ])
  })

  it('may be missing on a standalone server', async () => {
    expect(await problemsOf(`dataDir=${folder}/non`, `dataLogDir=${folder}/neither`, ...CLIENTS)).toEqual([])
  })

  it('cause a warning if the path is relative and does not start with a dot', async () => {
    expect(await problemsOf('dataDir=zab-data', ...CLIENTS)).toEqual([
      problem('Warning F/zoo.cfg:1 dataDir', resolve('zab-data')),
    ])
    expect(await problemsOf('dataDir=./zab-data', ...CLIENTS)).toEqual([])
  })

  it('are not reported as missing on a standalone server that has no client port', async () => {
    expect(await problemsOf(`dataDir=${folder}/non`)).toEqual([problem('Warning F/zoo.cfg:0 clientPort')])
  })
})

it('reports a missing zoo.cfg or dynamic file, and a zoo.cfg that does not parse', async () => {
  expect(errorsIn(await readStartConfiguration(nodeHost, join(folder, 'none')))).toHaveLength(1)
  expect(await problemsOf(`dynamicConfigFile=${folder}/none`)).toEqual([problem('Unreadable F/none:0 ')])
  expect(await problemsOf(`dataDir=${folder}`, 'tickTime=x')).toEqual([problem('Invalid F/zoo.cfg:2 tickTime')])
})

describe('files written on Windows', () => {
  it.each(['utf8', 'utf16le'] as const)('can be read if encoded as %s with a byte order mark', async (encoding) => {
    const write = (name: string, text: string): void =>
      writeFileSync(join(folder, name), Buffer.from(`\ufeff${text}`, encoding))
    write('myid', '2\r\n')
    write('zoo.cfg', ['# made by hand', `dataDir=${folder}`, ...CLIENTS, ...THREE].join('\r\n'))
    const read = await readStartConfiguration(nodeHost, join(folder, 'zoo.cfg'))
    expect(read).toMatchObject({
      right: { configuration: { self: 2 }, warnings: [{ key: 'plaintextBeyondLoopback' }] },
    })
  })
})

describe('SASL user files', () => {
  const PROVIDER = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'

  it.each(['', 'java.security.auth.login.config=/dev/null', 'saslUsersFile=/dev/null'])(
    'an unset or empty user file enables SASL without users: %j',
    async (line) => {
      expect(await problemsOf(`dataDir=${folder}`, PROVIDER, line, ...CLIENTS)).toEqual([
        problem('Warning F/zoo.cfg:2 authProvider.1', 'saslUsersFile'),
      ])
      expect(await readStartConfiguration(nodeHost, join(folder, 'zoo.cfg'))).toHaveProperty(
        'right.configuration.saslUsers.size',
        0,
      )
    },
  )

  it.each(['java.security.auth.login.config', 'saslUsersFile'])('enable SASL without a provider: %s', async (key) => {
    const problems = await problemsOf(`dataDir=${folder}`, `${key}=/dev/null`, ...CLIENTS)
    expect(problems).toEqual([problem(`Warning F/zoo.cfg:0 ${key}`)])
  })

  it('are merged, and missing files are reported', async () => {
    writeFileSync(join(folder, 'jaas'), 'Here { Login required user_bob="1" user_ann="2"; };')
    writeFileSync(join(folder, 'lines'), 'bob:3')
    const file = join(folder, 'zoo.cfg')
    const keys = [
      `java.security.auth.login.config=${folder}/jaas`,
      'sasl.serverconfig=Here',
      `saslUsersFile=${folder}/lines`,
    ]
    writeFileSync(file, [`dataDir=${folder}`, ...CLIENTS, PROVIDER, ...keys].join('\n'))
    expect(await readStartConfiguration(nodeHost, file)).toMatchObject({
      right: {
        configuration: {
          saslUsers: new Map([
            ['bob', secretOf('bob', '3')],
            ['ann', secretOf('ann', '2')],
          ]),
        },
        warnings: [],
      },
    })
    expect(await problemsOf(`dataDir=${folder}`, 'sasl.serverconfig=Here', ...CLIENTS)).toEqual([
      problem('Warning F/zoo.cfg:2 sasl.serverconfig', 'java.security.auth.login.config'),
    ])
    expect(await problemsOf(`dataDir=${folder}`, `saslUsersFile=${folder}/none`)).toEqual([
      problem('Unreadable F/none:0 '),
    ])
  })
})
