/** Gives every kind of input file to its command in each ordinary form, and demands the clean result or a named cause. */
import { createPrivateKey } from 'node:crypto'
import { createReadStream, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it, onTestFinished, vi } from 'vitest'
import { connect } from '../../../../src/client/node/index.js'
import type { StartConfiguration } from '../../../../src/configuration/start-configuration.js'
import { ZERO } from '../../../../src/core/zxid.js'
import { showError } from '../../../../src/text/configuration-error.js'
import { empty } from '../../../../src/service/database.js'
import { secretOf } from '../../../../src/service/sasl/digest-md5.js'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { readStartConfiguration } from '../../../../src/shell/read-configuration.js'
import { snapshotChunks } from '../../../../src/storage/snapshots/snapshots.js'
import { withKind } from '../../../../tools/cli/check/kind.js'
import type { AddCommand } from '../../../../tools/cli/command.js'
import { addBackup } from '../../../../tools/cli/commands/backup.js'
import { addCheck } from '../../../../tools/cli/commands/check.js'
import { addCli } from '../../../../tools/cli/commands/cli.js'
import { addFuzz } from '../../../../tools/cli/commands/fuzz.js'
import { addInit } from '../../../../tools/cli/commands/init.js'
import { addRestore } from '../../../../tools/cli/commands/restore.js'
import { readKnownDifferences } from '../../../../tools/cli/conform/api.js'
import { planOf } from '../../../../tools/cli/conform/peer.js'
import { packToken, unpackToken } from '../../../../tools/cli/fuzz/token.js'
import { writeImageFiles } from '../../../../tools/cli/image-files.js'
import { readEnsemble } from '../../../../src/operator/folders/commands.js'
import { folderHost } from '../../../../tools/cli/init/host.js'
import { copyOf } from '../../../formats/recordings.js'
import { startTestServer } from '../../../shell/support.js'
import { value } from '../../../support/decoded.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { messageWith } from '../../../support/messages.js'
import { freePort, freePorts } from '../../../support/ports.js'
import { runCommand } from '../../../support/run-command.js'
import { type Causes, checkForms, type InputFile } from './forms.js'

/** Runs a command, and returns its standard output. Rejects with all its output if it fails. */
const zab = async (add: AddCommand, ...args: readonly string[]): Promise<string> => {
  const { status, stderr, stdout } = await runCommand(add, args)
  if (status !== 0) throw new Error(stderr + stdout)
  return stdout
}

const json = async (add: AddCommand, ...args: readonly string[]): Promise<unknown> =>
  JSON.parse(await zab(add, ...args, '--json'))

/** Reads what `zab server` starts with. */
const startOf = async (zooCfg: string): Promise<StartConfiguration> => {
  const read = await readStartConfiguration(nodeHost, zooCfg)
  if (isLeft(read)) throw new Error(read.left.map(showError).join('\n'))
  return read.right.configuration
}

const save = (file: string, content: string | Uint8Array): string => {
  writeFileSync(file, content)
  return file
}

const startServer = async () => {
  const server = await startTestServer()
  onTestFinished(server.dispose)
  const address = `127.0.0.1:${server.ports.client ?? 0}`
  const client = await connect(address)
  onTestFinished(() => client.close())
  /** Returns the data of a node, and deletes it for the next form. */
  const take = async (path: string): Promise<string> => {
    const { data } = await client.get(path)
    await client.delete(path)
    return Buffer.from(data ?? []).toString()
  }
  return { address, take }
}

const restoreInto = (zooCfg: string): Promise<unknown> => {
  const backup = save(join(temporaryDirectory(), 'backup'), Buffer.concat([...snapshotChunks(ZERO, empty)]))
  return json(addRestore, 'restore', backup, '--config', zooCfg)
}

const ensembleIn = async (out: string) => {
  const read = await readEnsemble(folderHost, out)
  if (isLeft(read)) throw new Error(read.left.message)
  return read.right
}

const init = async (out: string): Promise<string> =>
  zab(addInit, 'init', '--hosts', `127.0.0.1:${await freePort()}`, '--out-dir', out)

/** Starts a server with the TLS files of `zab init`. Returns its secure address. */
const startWithTls = async (out: string): Promise<string> => {
  await init(out)
  const { clientTls } = await startOf(join(out, 'server.1/zoo.cfg'))
  const server = await startTestServer({ clientTls, secureClientAddress: { host: '127.0.0.1', port: 0 } })
  onTestFinished(server.dispose)
  return `127.0.0.1:${server.ports.secureClient ?? 0}`
}

/** A PEM file of `zab init`, which the server or the shell needs for their connection. */
const pemFile = (name: string) => async (_: string, out: string) => {
  const [file, address] = [join(out, name), await startWithTls(out)]
  const flags = ['--tls-ca', join(out, 'clients/authority.pem'), '--tls-key', join(out, 'clients/program.pem')]
  const read = async () =>
    name.startsWith('server')
      ? (await startOf(join(out, 'server.1/zoo.cfg'))).clientTls !== undefined
      : zab(addCli, 'cli', ...flags, address, 'ls', '/')
  const causes = { utf16WithoutMark: [name], empty: [name] }
  return { file, text: readFileSync(file, 'utf8'), comment: '#', read, result: await read(), causes }
}

/** A file of the source, from which a command writes `derived` again. */
const sourceFile = (name: string, derived: string) => async (_: string, out: string) => {
  await init(out)
  const [file, result] = [join(out, name), readFileSync(join(out, derived), 'utf8')]
  const read = async () => {
    rmSync(join(out, derived), { force: true })
    await zab(addInit, 'init', '--application', 'billing', '--out-dir', out)
    return readFileSync(join(out, derived), 'utf8')
  }
  const causes = { utf16WithoutMark: [name], empty: [name] }
  return { file, text: readFileSync(file, 'utf8'), comment: '#', read, result, causes }
}

/** A file from which a server learns about a revocation. */
const revocationsFile = (name: string) => async (_: string, out: string) => {
  await init(out)
  await zab(addInit, 'init', '--revoke', 'program', '--out-dir', out)
  const read = async () => {
    const { clientTls } = await startOf(join(out, 'server.1/zoo.cfg'))
    return [
      ...(clientTls?.keys.credentials.revocations?.[name.endsWith('.pem') ? 'listed' : 'remembered'].keys() ?? []),
    ]
  }
  const [text, causes] = [
    readFileSync(join(out, 'server.1/authority.pem'), 'utf8'),
    { utf16WithoutMark: [name], empty: [name] },
  ]
  return { file: join(out, name), text, comment: '#', read, result: ['program'], causes }
}

/** A file with the password of the SASL user bob. */
const usersFile = (key: string, text: string, comment: string) => async (file: string, directory: string) => {
  const zooCfg = save(`${file}.cfg`, `dataDir=${directory}\nclientPort=2181\n${key}=${file}\n`)
  const read = async () =>
    [...((await startOf(zooCfg)).saslUsers ?? [])].map(([user, secret]) => [user, secret.reveal()])
  const result = [['bob', secretOf('bob', 'Köln').reveal()]]
  return { text, comment, read, result, resultIfEmpty: [], causes: { ...UNMARKED, latin1: ['UTF-8'] } }
}

const SERVERS = 'server.1=127.0.0.1:1:2;3\nserver.2=127.0.0.1:4:5;6\n'
const LIMITS = 'initLimit=5\nsyncLimit=2\n'
const SCHEDULE = '{"seed":7,"voters":1,"observers":0,"clients":1,\n"commands":[{"kind":"advance","ms":5}]}\n'
const TRACE = `{"event":"trace","version":1,"voters":[1,2]}
{"server":1,"seq":1,"event":"start"}
{"server":1,"seq":2,"event":"install","zxid":"0:0"}
{"server":1,"seq":3,"event":"apply","zxid":"1:1","content":"Köln"}
{"server":1,"seq":4,"event":"stop"}
`
const HISTORY = `{"event":"history","version":1}
{"event":"invoke","session":"a","xid":1,"operation":{"op":"create","path":"/a","data":"Köln"}}
{"event":"return","session":"a","xid":1,"zxid":"1:1","result":{"path":"/a"}}
`

const EDITED: Causes = { utf16: ['UTF-16'], utf16BigEndian: ['UTF-16'] }
const UNMARKED: Causes = { utf16WithoutMark: ['UTF-8'] }
const STREAM: Causes = { ...EDITED, ...UNMARKED, latin1: ['UTF-8'] }
const ZOO_CFG: Causes = { ...UNMARKED, empty: ['dataDir'] }

/** Each row gets an empty directory, and a path in it. */
const KINDS: Readonly<
  Record<string, (file: string, directory: string) => Promise<Partial<InputFile> & Omit<InputFile, 'file'>>>
> = {
  'zoo.cfg of a server': async (file, directory) => ({
    text: `tickTime=123\ndataDir=${directory}\ndataLogDir=${directory}/Köln\nclientPort=2181\n`,
    comment: '#',
    read: async () => (await startOf(file)).tickTimeMs,
    result: 123,
    causes: { ...ZOO_CFG, latin1: ['input:3', 'UTF-8'] },
  }),
  'dynamic file': async (file, directory) => {
    const zooCfg = save(`${file}.cfg`, `dataDir=${directory}\nserverId=1\n${LIMITS}dynamicConfigFile=${file}\n`)
    const read = async () => (await startOf(zooCfg)).ensemble.members.map(({ id }) => id)
    return { text: SERVERS, comment: '#', read, result: [1, 2], causes: { ...ZOO_CFG, empty: ['server.1'] } }
  },
  myid: async (zooCfg, directory) => ({
    file: join(directory, 'myid'),
    text: '2\n',
    read: async () => (await startOf(save(zooCfg, `dataDir=${directory}\n${LIMITS}${SERVERS}`))).self,
    result: 2,
    causes: { empty: ['""'], utf16WithoutMark: ['myid:1'] },
  }),
  'zoo.cfg of check data and backup': async (file, directory) => {
    await restoreInto(save(file, `dataDir=${directory}\nclientPort=${await freePort()}\n`))
    const text = readFileSync(file, 'utf8')
    const read = async () => {
      await zab(addCheck, 'check', 'data', file, '--explain')
      return json(addBackup, 'backup', file, '--out', join(temporaryDirectory(), 'backup'))
    }
    return { text, comment: '#', read, result: expect.objectContaining({ zxid: '1000:0' }), causes: ZOO_CFG }
  },
  'zoo.cfg of restore': async (file, directory) => ({
    text: `ensembleId=old\ndataDir=${directory}\nclientPort=${await freePort()}\n`,
    comment: '#',
    read: async () => {
      rmSync(join(directory, 'version-2'), { recursive: true, force: true })
      await restoreInto(file)
      return (await startOf(file)).ensembleId
    },
    result: expect.stringMatching(/^restored-/),
    causes: { ...ZOO_CFG, ...EDITED },
  }),
  'zoo.cfg of the image': async (file, directory) => ({
    text: `serverId=2\ndataDir=${directory}\n${LIMITS}${SERVERS}`,
    comment: '#',
    read: async () => {
      rmSync(join(directory, 'myid'), { force: true })
      value(await writeImageFiles({ ZOO_DATA_DIR: directory }, file, 'later'))
      return [(await startOf(file)).self, readFileSync(join(directory, 'myid'), 'utf8')]
    },
    result: [2, '2\n'],
    causes: ZOO_CFG,
  }),
  'zoo.cfg in a folder of init': async (_, out) => {
    await init(out)
    const file = join(out, 'server.1/zoo.cfg')
    const read = async () => (await ensembleIn(out)).servers[0]?.member.host
    const causes = { utf16WithoutMark: [file] }
    return { file, text: readFileSync(file, 'utf8'), comment: '#', read, result: '127.0.0.1', causes }
  },
  'settings of init': sourceFile('source/settings.cfg', 'server.1/zoo.cfg'),
  "source of the servers' trust store": sourceFile('source/trusted.pem', 'server.1/authority.pem'),
  "source of the clients' trust store": sourceFile('source/trusted-by-clients.pem', 'clients/authority.pem'),
  "source of the admin's password": async (_, out) => {
    await init(out)
    const [file, read] = [join(out, 'source/admin.password'), async () => (await ensembleIn(out)).lastId]
    const causes = { utf16WithoutMark: [file], empty: [file], indented: [file] }
    return { file, text: readFileSync(file, 'utf8'), read, result: 1, causes }
  },
  'last server id of release 0.2.0': async () => {
    const out = copyOf('31dd8e13', 'init')
    const read = async () => (await ensembleIn(out)).lastId
    return {
      file: join(out, 'last-server-id'),
      text: '7\n',
      read,
      result: 7,
      causes: { ...UNMARKED, empty: ['last-server-id'] },
    }
  },
  'certificate of the CA': async (_, out) => {
    await init(out)
    const file = join(out, 'authority/certificate.pem')
    const read = () => json(addInit, 'init', '--renew', '--out-dir', out)
    const causes = { utf16WithoutMark: [file], empty: [file] }
    return { file, text: readFileSync(file, 'utf8'), comment: '#', read, result: await read(), causes }
  },
  'key of the CA': async (_, out) => {
    await init(out)
    const file = join(out, 'authority/key.pem')
    const read = () => json(addInit, 'init', '--renew', '--out-dir', out)
    const causes = { utf16WithoutMark: [file], empty: [file] }
    return { file, text: readFileSync(file, 'utf8'), comment: '#', read, result: await read(), causes }
  },
  'key store of a server': pemFile('server.1/server.pem'),
  'trust store of a server': pemFile('server.1/authority.pem'),
  'trust store with a revocation': revocationsFile('server.1/authority.pem'),
  "record of a server's revocations": revocationsFile('server.1/authority.pem.revoked'),
  'key store of a client': pemFile('clients/program.pem'),
  'trust store of a client': pemFile('clients/authority.pem'),
  'password of a key store': async (file, out) => {
    await init(out)
    const [zooCfg, store] = [join(out, 'server.1/zoo.cfg'), join(out, 'server.1/server.pem')]
    const pem = readFileSync(store, 'utf8')
    const key = createPrivateKey(pem).export({
      type: 'pkcs8',
      format: 'pem',
      cipher: 'aes-128-cbc',
      passphrase: 'Köln',
    })
    save(store, pem.replace(/-----BEGIN PRIVATE[^]*/, key))
    const keys = ['ssl', 'ssl.quorum'].map((prefix) => `${prefix}.keyStore.passwordPath=${file}\n`)
    save(zooCfg, readFileSync(zooCfg, 'utf8') + keys.join(''))
    // As in Apache ZooKeeper, spaces belong to the password.
    const wrong = { indented: ['password'], empty: ['password'] }
    const causes = { ...wrong, latin1: [file, 'UTF-8'], utf16WithoutMark: [file, 'UTF-16'] }
    return { text: 'Köln\n', read: async () => (await startOf(zooCfg)).self, result: 1, causes }
  },
  'JAAS file': usersFile(
    'java.security.auth.login.config',
    'Server {\norg.apache.zookeeper.server.auth.DigestLoginModule required\nuser_bob="Köln";\n};\n',
    '//',
  ),
  'file of SASL users': usersFile('saslUsersFile', 'bob:Köln\n', '#'),
  'client file': async (file, out) => {
    const stores = `zookeeper.ssl.trustStore.location=${out}/clients/authority.pem\nzookeeper.ssl.keyStore.location=${out}/clients/program.pem\n`
    return {
      text: `zookeeper.client.secure=true\n${stores}zab.servers=${await startWithTls(out)}\nzab.auth=digest:Köln:a\n`,
      comment: '#',
      read: () => zab(addCli, 'cli', '--client', file, 'whoami'),
      result: messageWith('x509', 'Köln'),
      causes: { ...UNMARKED, latin1: ['input:5', 'UTF-8'], empty: ['empty'] },
    }
  },
  'password file of a client': async (file) => {
    const { address } = await startServer()
    await zab(addCli, 'cli', '--auth', 'digest:bob:Köln', address, 'create', '/a', 'x', 'auth::r')
    return {
      text: 'Köln\n',
      read: () => zab(addCli, 'cli', '--auth', 'digest:bob', '--password-file', file, address, 'get', '/a'),
      result: 'x\n',
      // A password may begin with a space, so an indented one is ambiguous.
      causes: { ...UNMARKED, latin1: ['UTF-8'], empty: ['empty'], indented: ['spaces'] },
    }
  },
  'file of reconfig': async (file, directory) => {
    const lineOf = async (id: number, role: string) => {
      const [quorum, election, client] = await freePorts(3)
      return `server.${id}=127.0.0.1:${quorum}:${election}:${role};127.0.0.1:${client}\n`
    }
    const [own, observer] = [await lineOf(1, 'participant'), await lineOf(2, 'observer')]
    const settings =
      'serverId=1\nstandaloneEnabled=false\nreconfigEnabled=true\nskipACL=yes\nadmin.enableServer=false\n'
    const configuration = await startOf(save(`${file}.cfg`, `dataDir=${directory}\n${LIMITS}${settings}${own}`))
    const server = await startTestServer(configuration)
    onTestFinished(server.dispose)
    return {
      text: observer + own,
      comment: '#',
      read: () => zab(addCli, 'cli', `127.0.0.1:${server.ports.client ?? 0}`, 'reconfig', '-file', file),
      result: messageWith(own.trim(), observer.trim()),
      causes: { ...UNMARKED, empty: ['server.1'] },
    }
  },
  'client history': async (file) => ({
    text: HISTORY,
    read: () => zab(addCheck, 'check', ...withKind([file])),
    result: await zab(addCheck, 'check', 'history', save(file, HISTORY)),
    causes: { ...STREAM, empty: ['inconclusive'] },
  }),
  trace: async (file) => {
    const other = save(`${file}.2`, TRACE.replaceAll('"server":1', '"server":2'))
    const read = () => zab(addCheck, 'check', 'trace', file, other)
    const result = await zab(addCheck, 'check', 'trace', save(file, TRACE), other)
    return { text: TRACE, read, result, causes: { ...STREAM, empty: ['inconclusive'] } }
  },
  dump: async (file) => {
    const { address, take } = await startServer()
    return {
      text: '{"path":"/a","data":"x","begin":true}\n{"path":"/b","data":"Köln","count":2}\n',
      read: () => zab(addCli, 'cli', address, 'load', file).then(() => Promise.all(['/a', '/b'].map(take))),
      result: ['x', 'Köln'],
      causes: { ...STREAM, empty: ['empty'] },
    }
  },
  'script on standard input': async (file) => {
    const { address, take } = await startServer()
    const stdin = vi.spyOn(process, 'stdin', 'get')
    onTestFinished(() => stdin.mockRestore())
    const read = async () => {
      // The type of stdin is that of a terminal, but the reader only needs a stream.
      stdin.mockReturnValue(createReadStream(file) as unknown as typeof process.stdin)
      await zab(addCli, 'cli', address)
      return Promise.all(['/a', '/b'].map((path) => take(path).catch(() => undefined)))
    }
    const text = 'create /a Köln\ncreate /b x\n'
    return { text, read, result: ['Köln', 'x'], resultIfEmpty: [undefined, undefined], causes: STREAM }
  },
  'schedule of the fuzzer': async (file) => ({
    text: SCHEDULE,
    read: () => json(addFuzz, 'fuzz', '--replay', file),
    result: await json(addFuzz, 'fuzz', '--replay', SCHEDULE),
    causes: { ...UNMARKED, empty: ['empty'] },
  }),
  'replay token': async (file) => ({
    text: `${packToken(value(unpackToken(SCHEDULE)))}\n`,
    read: () => json(addFuzz, 'fuzz', '--replay', file),
    result: await json(addFuzz, 'fuzz', '--replay', SCHEDULE),
    causes: { ...UNMARKED, empty: ['empty'] },
  }),
  // A run of `zab conform` takes seconds, so these two rows call only the functions that read its options.
  'schedule of conform': async (file) => ({
    text: '{"seed":7,\n"moves":[]}\n',
    read: async () => value(planOf({ server: '', budget: 1, seed: 1, replay: file })),
    result: { plan: { kind: 'Replay', script: [] }, seed: 7 },
    causes: { ...UNMARKED, empty: ['empty'] },
  }),
  'known differences of conform': async (file) => ({
    text: 'Köln\n  sync\nother\n',
    comment: '#',
    read: async () => Object.fromEntries(value(readKnownDifferences(file))),
    result: { Köln: ['sync'], other: [] },
    resultIfEmpty: {},
    causes: { ...UNMARKED, latin1: ['input:1', 'UTF-8'], indented: ['indented'] },
  }),
}

it.each(Object.entries(KINDS))(
  'reads the %s in every form, or names the cause',
  { tags: 'gate' },
  async (_, prepare) => {
    const directory = temporaryDirectory()
    const file = join(directory, 'input')
    await checkForms({ file, ...(await prepare(file, directory)) })
  },
)
