/** Tests that edits flow only from the source to the folders, and that no edit of a derived file is lost or spread. */
import { describe, expect, it } from 'vitest'
import { pemBlocksIn } from '../../../src/configuration/pem-blocks.js'
import { withoutLines } from '../../../src/configuration/server-lines.js'
import { readEnsemble, refreshFolders, renewCertificates } from '../../../src/operator/folders/commands.js'
import { valuesIn } from '../../../src/operator/folders/settings.js'
import { STAMP } from '../../../src/operator/folders/stamp.js'
import { value } from '../../support/decoded.js'
import { messageWith } from '../../support/messages.js'
import { created, OUT, pem, Workstation } from './workstation.js'

const FOLDERS = ['server.1', 'server.2', 'server.3']

/** Runs a command, deletes all folders, and writes them again. */
const rederive = async (mine: Workstation): Promise<void> => {
  await mine.refresh([1, 2, 3])
  await mine.remove(...FOLDERS)
  value(await renewCertificates(mine.host, OUT))
}

type Edit = (text: string) => string | Uint8Array

const adding = (lines: string) => (text: string) => text + lines
const deleting = (deleted: string) => (text: string) => withoutLines(text, ({ key }) => key === deleted)
const edit = (mine: Workstation, name: string, change: Edit): void => mine.write(name, change(mine.read(name)))

/** Expects that an edit stops a command before it changes anything. Returns the message. */
const refusalIn = async (mine: Workstation): Promise<string> => {
  const before = mine.disk.listing()
  const outcome = await refreshFolders(mine.host, OUT, mine.live([1, 2, 3]))
  expect([outcome, await readEnsemble(mine.host, OUT)]).toMatchObject([{ left: { code: 'edited' } }, outcome])
  expect(mine.disk.listing()).toEqual(before)
  return outcome._tag === 'Left' ? outcome.left.message : ''
}

/** Follows each printed remedy of one kind literally. */
const follow = async (mine: Workstation, choice: 'keep' | 'discard'): Promise<void> => {
  const message = (await refusalIn(mine)).replaceAll(`${OUT}/`, '')
  const steps = [...message.matchAll(new RegExp(`To ${choice} \\S+ ?\\S*, (\\w+).*?(\\S*):\n((?:  .*\n)+)`, 'g'))]
  expect(steps).not.toEqual([])
  for (const [, verb, name = '', indented = ''] of steps) {
    const lines = indented.replaceAll(/^ +/gm, '')
    const [program, from = '', to = ''] = lines.trim().split(' ')
    if (verb === 'append') mine.append(name, indented)
    else if (verb === 'delete') edit(mine, name, (text) => text.replace(lines, ''))
    else if (program === 'cp') mine.write(to, mine.read(from))
    else await mine.disk.remove(`${OUT}/${from}`)
  }
}

describe('a setting', () => {
  it('of a new ensemble requires TLS from peers, reloads certificates and allows changes of the members', async () => {
    const mine = await created()
    for (const key of ['sslQuorum', 'sslQuorumReloadCertFiles', 'client.certReload', 'reconfigEnabled'])
      expect(mine.valuesOf(key), key).toEqual(['true', 'true', 'true'])
  })

  it.each([
    ['keep', ['7', '/mnt/zab', undefined, '9']],
    ['discard', [undefined, '/var/lib/zab', '1', undefined]],
  ] as const)(
    'that folders add, change or delete stops commands until the operator says to %s it',
    async (choice, values) => {
      const mine = await created()
      mine.append('source/settings.cfg', 'maxClientCnxns=9\nserver.2.omits=maxClientCnxns\n')
      await mine.refresh([1, 2, 3])
      // The remedy must not undo this edit, which the folders still lack.
      mine.append('source/settings.cfg', 'syncLimit=5\nautopurge.purgeInterval=01\n')
      mine.append('server.1/zoo.cfg', 'snapCount=7\ndataDir=/mnt/zab\n')
      edit(mine, 'server.2/zoo.cfg', (text) => `${deleting('autopurge.purgeInterval')(text)}maxClientCnxns=9\n`)
      await follow(mine, choice)
      await rederive(mine)
      value(await mine.issue('h4'))
      const [snapCount, dataDir, purge, connections] = values
      expect(
        ['snapCount', 'dataDir', 'autopurge.purgeInterval', 'maxClientCnxns', 'syncLimit'].map((key) =>
          mine.valuesOf(key),
        ),
      ).toEqual([
        [snapCount, undefined, undefined, undefined],
        [dataDir, '/var/lib/zab', '/var/lib/zab', '/var/lib/zab'],
        ['01', purge && '01', '01', '01'],
        ['9', connections, '9', '9'],
        ['5', '5', '5', '5'],
      ])
    },
  )

  it('that is discarded before the first start leaves the server a founder', async () => {
    const mine = await created()
    const original = mine.read('server.2/zoo.cfg')
    mine.append('server.2/zoo.cfg', 'snapCount=7\n')
    expect(await mine.create()).toMatchObject({ left: { code: 'edited' } })
    await follow(mine, 'discard')
    value(await mine.create())
    expect(mine.read('server.2/zoo.cfg')).toBe(original)
  })

  it('that differs between the members keeps a new server from getting a folder', async () => {
    const mine = await created()
    mine.append('source/settings.cfg', 'server.1.syncLimit=5\n')
    expect(await mine.issue('h4')).toMatchObject({ left: { code: 'unsettled' } })
    mine.append('source/settings.cfg', 'syncLimit=5\n')
    value(await mine.issue('h4'))
  })

  it('goes from the source to the folders, with a note about each host that needs it', async () => {
    const mine = await created()
    mine.append('source/settings.cfg', 'snapCount=7\nserver.2.snapCount=8\nserver.3.omits=snapCount\n')
    const { notes } = await mine.refresh([1, 2, 3])
    expect(mine.valuesOf('snapCount')).toEqual(['7', '8', undefined])
    expect(notes).toEqual([messageWith('snapCount', 'h1'), messageWith('snapCount', 'h2')])
    expect((await mine.refresh([1, 2, 3])).notes).toEqual([])
  })

  it.each(['tickTime=soon', 'server.9=h9:2888:3888', 'db.autocreate=true', 'server.1.ensembleId=other', 'serverId=2'])(
    'such as %s in the source reaches no folder',
    async (line) => {
      const mine = await created()
      const before = mine.read('server.1/zoo.cfg')
      mine.append('source/settings.cfg', `${line}\n`)
      expect(await renewCertificates(mine.host, OUT)).toMatchObject({
        left: { code: 'unusable', message: messageWith('source/settings.cfg') },
      })
      expect(mine.read('server.1/zoo.cfg')).toBe(before)
    },
  )

  it("with the session secret is never printed, and a new server gets only the leader's", async () => {
    const mine = await created()
    const [live, secret] = [mine.live([1, 2, 3]), 'ab'.repeat(32)]
    mine.append('server.2/zoo.cfg', `sessionSecrets=${secret}\n`)
    const message = await refusalIn(mine)
    mine.append('source/settings.cfg', `sessionSecrets=${secret}\n`)
    const [refused, { notes }] = [await mine.issue('h4', live), await mine.refresh([1, 2, 3])]
    expect([refused, notes[0]]).toMatchObject([{ left: { code: 'unsettled' } }, messageWith('sessionSecrets')])
    expect(JSON.stringify([message, refused, notes])).not.toContain(secret)
    value(await mine.issue('h4'))
    expect(mine.valuesOf('sessionSecrets')).toEqual([secret, secret, secret, secret])
  })

  it.each(['sessionSecret', 'sessionSecrets.old'])('with the misspelt key %s is not printed either', async (key) => {
    const mine = await created()
    mine.append('server.2/zoo.cfg', `${key}=hunter2\n`)
    expect(await refusalIn(mine)).not.toContain('hunter2')
  })
})

const LIST = pem('X509 CRL', 'stolen')
const OTHER = pem('CERTIFICATE', 'CN=other')

describe.each(['server.2/zoo.cfg', 'server.2/authority.pem', 'clients/authority.pem'])('%s', (name) => {
  const isPem = name.endsWith('.pem')

  it.each<[string, Edit]>([
    ['CRLF and a byte-order mark', (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
    ['UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['indentation and a comment', (text) => `# mine\n${text.replaceAll(/^/gm, ' ')}`],
    [
      'another order',
      (text) =>
        text
          .split(isPem ? /(?=#)/ : /(?<=\n)/)
          .toReversed()
          .join(''),
    ],
    ['its content twice', (text) => text + text],
    ['no content', () => ''],
  ])('follows an edit of the source although it has %s', async (_, change) => {
    const [mine, meaningOf] = [await created(), isPem ? (text: string) => new Set(pemBlocksIn('', text)) : valuesIn]
    await mine.refresh([1, 2, 3])
    mine.append('source/settings.cfg', 'syncLimit=5\n')
    for (const store of ['source/trusted.pem', 'source/trusted-by-clients.pem']) mine.append(store, OTHER)
    const clean = new Workstation(mine.disk.copy())
    mine.write(`${name}~`, 'snapCount=7\n')
    edit(mine, name, change)
    for (const each of [mine, clean]) await each.refresh([1, 2, 3])
    expect(meaningOf(mine.read(name))).toEqual(meaningOf(clean.read(name)))
  })

  it('may lose its stamp, or be an older copy from a host', async () => {
    const mine = await created()
    const older = mine.read(name)
    mine.append('source/settings.cfg', 'syncLimit=5\n')
    for (const store of ['source/trusted.pem', 'source/trusted-by-clients.pem']) mine.append(store, OTHER)
    await mine.refresh([1, 2, 3])
    const current = mine.read(name)
    mine.write(name, older)
    expect((await mine.refresh([1, 2, 3])).notes).toEqual([messageWith(name)])
    edit(mine, name, (text) => text.replace(new RegExp(`${STAMP}.*\n`), ''))
    expect([(await mine.refresh([1, 2, 3])).notes, mine.read(name)]).toEqual([[], current])
  })
})

it.each<[name: string, fault: string, Edit]>([
  ['server.2/zoo.cfg', 'an invalid value', adding('tickTime=soon\n')],
  ['server.2/zoo.cfg', 'an invalid escape', adding('a=\\uZ\n')],
  ['server.2/zoo.cfg', "another server's id", adding('serverId=1\n')],
  ['server.2/zoo.cfg', 'only its first half', (text) => text.slice(0, text.indexOf('tickTime'))],
  ['server.2/authority.pem', 'a key', adding(pem('PRIVATE KEY', 'misplaced'))],
])('offers only to discard %s with %s', async (name, _, change) => {
  const mine = await created()
  await mine.refresh([1, 2, 3])
  const before = mine.read(name)
  edit(mine, name, change)
  expect(await refusalIn(mine)).not.toMatch(/misplaced|source\//)
  await follow(mine, 'discard')
  await mine.refresh([1, 2, 3])
  expect(valuesIn(mine.read(name))).toEqual(valuesIn(before))
})

it("neither takes over nor deletes a colleague's folder", async () => {
  const mine = await created()
  await mine.disk.makeDirectory(`${OUT}/server.4`)
  mine.write('server.4/zoo.cfg', mine.read('server.1/zoo.cfg'))
  expect(await refusalIn(mine)).toEqual(messageWith('server.4'))
})

it('leaves the lines that a server has written in its folder until a command knows the members', async () => {
  const mine = await created()
  edit(mine, 'server.1/zoo.cfg', (text) => text.replace(/^ensembleId=.*/m, 'ensembleId=restored'))
  value(await renewCertificates(mine.host, OUT))
  expect(mine.valuesOf('ensembleId')[0]).toBe('restored')
  await mine.refresh([1, 2, 3])
  expect(mine.valuesOf('ensembleId')[0]).toBe('live-id')
})

it("keeps a folder's comments and line ends", async () => {
  const mine = await created()
  mine.write('server.1/zoo.cfg', `${mine.read('server.1/zoo.cfg')}# snapCount=7\n`.replaceAll('\n', '\r\n'))
  await mine.refresh([1, 2, 4])
  expect(mine.read('server.1/zoo.cfg')).toContain('\r\n# snapCount=7\r\n')
  expect(mine.read('server.1/zoo.cfg')).not.toMatch(/[^\r]\n/)
})

it('prints an edited address that it replaces', async () => {
  const mine = await created()
  await mine.refresh([1, 2, 3])
  mine.write('server.1/zoo.cfg', mine.read('server.1/zoo.cfg').replace('server.2=h2', 'server.2=proxy'))
  expect((await mine.refresh([1, 2, 3])).notes).toEqual([messageWith('server.1/zoo.cfg', 'server.2=proxy')])
  expect(mine.linesOf(1).members).toBe('1@h1,2@h2,3@h3')
})

it('brings no removed server back from an old copy of a folder', async () => {
  const mine = await created()
  const old = mine.read('server.1/zoo.cfg')
  await mine.refresh([1, 2, 4])
  mine.write('server.1/zoo.cfg', old)
  value(await renewCertificates(mine.host, OUT))
  expect([mine.folderIds(), mine.linesOf(1)]).toEqual([[1, 2, 4], { members: '1@h1,2@h2,4@h4', removed: '3@h3' }])
  mine.write('server.1/zoo.cfg', old.replace(STAMP, '#'))
  value(await renewCertificates(mine.host, OUT))
  expect([mine.folderIds(), mine.linesOf(1)]).toEqual([[1, 2, 4], { members: '1@h1,2@h2,4@h4', removed: '3@h3' }])
  expect(mine.valuesOf('ensembleId')).toEqual(['live-id', 'live-id', 'live-id'])
})

describe('a trust store', () => {
  const STORES = [...FOLDERS, 'clients'].map((folder) => `${folder}/authority.pem`)
  const holdersOf = (mine: Workstation, block: string) => STORES.filter((name) => mine.read(name).includes(block))

  it.each([
    ['server.2/authority.pem', 'keep', STORES.slice(0, 3)],
    ['server.2/authority.pem', 'discard', []],
    ['clients/authority.pem', 'keep', STORES.slice(3)],
    ['clients/authority.pem', 'discard', []],
  ] as const)(
    '%s with an appended CA stops commands until the operator says to %s it',
    async (name, choice, holders) => {
      const mine = await created()
      mine.append(name, OTHER)
      await follow(mine, choice)
      await rederive(mine)
      expect(holdersOf(mine, OTHER)).toEqual(holders)
    },
  )

  it.each([
    ['keep', []],
    ['discard', STORES.slice(0, 3)],
  ] as const)('without one of its lists stops commands until the operator says to %s that', async (choice, holders) => {
    const mine = await created()
    mine.append('source/trusted.pem', LIST + pem('PRIVATE KEY', 'misplaced'))
    await rederive(mine)
    edit(mine, 'server.2/authority.pem', (text) => text.replace(LIST, ''))
    await follow(mine, choice)
    await mine.refresh([1, 2, 3])
    expect([holdersOf(mine, LIST), holdersOf(mine, 'misplaced')]).toEqual([holders, []])
  })

  it("takes the list in a colleague's source instead of its older one", async () => {
    const mine = await created()
    const older = pem('X509 CRL', 'older')
    mine.append('source/trusted.pem', older)
    await mine.refresh([1, 2, 3])
    const theirs = new Workstation(mine.disk.copy())
    edit(theirs, 'source/trusted.pem', (text) => text.replace(older, LIST))
    await theirs.refresh([1, 2, 3])
    for (const name of ['source/trusted.pem', 'source/roster.json']) mine.write(name, theirs.read(name))
    await mine.refresh([1, 2, 3])
    expect([holdersOf(mine, LIST), holdersOf(mine, older)]).toEqual([STORES.slice(0, 3), []])
  })

  it("keeps the operator's comments until a block must go", async () => {
    const mine = await created()
    mine.append('server.1/authority.pem', '# comment\n')
    mine.append('source/trusted.pem', LIST)
    await mine.refresh([1, 2, 3])
    expect(mine.read('server.1/authority.pem')).toContain(`# comment\n${LIST}`)
  })
})

it('does not make clients trust an authority that was added for the servers', async () => {
  const mine = await created()
  mine.append('source/trusted.pem', pem('CERTIFICATE', 'CN=other'))
  await mine.remove('clients')
  await rederive(mine)
  expect(mine.read('server.1/authority.pem')).toContain('CN=other')
  expect(pemBlocksIn('', mine.read('clients/authority.pem'))).toEqual([mine.read('authority/certificate.pem')])
})

it.each(['keep', 'discard'] as const)(
  "stops at the admin's changed password until the operator says to %s it",
  async (choice) => {
    const mine = await created()
    const passwords = { keep: 'changed\n', discard: mine.read('clients/admin.password') }
    mine.write('clients/admin.password', passwords.keep)
    expect(await refusalIn(mine)).not.toContain(passwords.discard.trim())
    await follow(mine, choice)
    await mine.remove('clients')
    await mine.refresh([1, 2, 3])
    expect(mine.read('clients/admin.password')).toBe(passwords[choice])
  },
)

it.each<[name: string, fault: string, Edit, code: string]>([
  ['source/settings.cfg', 'no content', () => '', 'unusable'],
  ['source/trusted.pem', 'no content', () => '', 'unusable'],
  ['source/trusted-by-clients.pem', 'no content', () => '', 'unusable'],
  ['source/settings.cfg', 'an invalid escape', (text) => `${text}a=\\uZ\n`, 'unusable'],
  ['source/roster.json', 'an invalid line', (text) => text.replace('h2:2888', 'h2:x'), 'unusable'],
  ['authority/key.pem', 'no key', () => 'x', 'no-authority'],
  ['authority/certificate.pem', 'no certificate', () => 'x', 'no-authority'],
])('changes nothing, and names %s if it has %s', async (name, _, damage, code) => {
  const mine = await created()
  mine.write(name, damage(mine.read(name)))
  const before = mine.disk.listing()
  expect(await renewCertificates(mine.host, OUT)).toMatchObject({ left: { code, message: messageWith(name) } })
  expect(mine.disk.listing()).toEqual(before)
})
