/** A directory of `zab init` on a simulated disk, with certificates that need no cryptography. */
import { readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { expect } from 'vitest'
import { makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { systemError } from '../../../simulation/host/system/tcp-socket.js'
import { authoritySubjectOf } from '../../../src/configuration/generated.js'
import { pemBlocksIn } from '../../../src/configuration/pem-blocks.js'
import { serialOf } from '../../../src/configuration/revocations.js'
import { membersIn, removedMembersIn, valueIn } from '../../../src/configuration/server-lines.js'
import type { Files } from '../../../src/host/host.js'
import { AUTHORITY_DAYS, type Certificates, DAY_MS } from '../../../src/operator/folders/certificates.js'
import { issueServer, prepareRestore, refreshFolders } from '../../../src/operator/folders/commands.js'
import { createEnsemble } from '../../../src/operator/folders/create.js'
import type { FolderHost } from '../../../src/operator/folders/host.js'
import type { LiveMembers } from '../../../src/operator/folders/roster.js'
import { parseServerSpecs } from '../../../src/operator/folders/server-specs.js'
import { STAMP } from '../../../src/operator/folders/stamp.js'
import { secret } from '../../../src/service/secret.js'
import { reportedIdOf, sessionKeysOf } from '../../../src/service/session-key.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { filesBelow, recorded } from '../../formats/recordings.js'
import { value } from '../../support/decoded.js'

export const OUT = '/home/ensemble'

/** Returns a PEM block with this text as its content. */
export const pem = (label: string, text: string): string =>
  `-----BEGIN ${label}-----\n${text}\n-----END ${label}-----\n`

const AUTHORITY = authoritySubjectOf(new Date(0))

let serial = 0

const identityOf = (subject: string, days: number, host = '', generation?: number) => ({
  certificate: pem(
    'CERTIFICATE',
    [subject, host, Date.now() + days * DAY_MS, ++serial, ...(generation ? [generation] : [])].join(),
  ),
  key: pem('PRIVATE KEY', String(serial)),
})

const certificates: Certificates = {
  makeAuthority: async () => identityOf(AUTHORITY, AUTHORITY_DAYS),
  issue: async (_, { days, generation, host, subject }) => identityOf(subject, days, host, generation),
  inspect: (text) => {
    const [subject, host, expiry, key = '', generation = 0] =
      pemBlocksIn('CERTIFICATE', text)[0]?.split('\n')[1]?.split(',') ?? []
    return subject === undefined
      ? undefined
      : {
          subject,
          issuer: subject.startsWith('CN=own') ? subject : AUTHORITY,
          serialNumber: serialOf(Number(generation), (count) => new Uint8Array(count)),
          expiresAtMs: Number(expiry),
          hasHost: (each) => each === host,
          hasKey: (each) => each === pem('PRIVATE KEY', key),
        }
  },
}

const filesOn = (disk: SimulatedDisk): Files => {
  const isFile = (path: string): boolean => disk.paths().includes(path)
  const unused = () => expect.fail('the commands need no other operation')
  return {
    ...disk,
    readFile: async (path) => (isFile(path) ? disk.read(path) : Promise.reject(systemError('ENOENT', path))),
    // A crash must not look like a missing directory.
    typeOf: async (path) =>
      isFile(path)
        ? 'file'
        : disk
            .copy()
            .list(path)
            .then(
              () => 'directory',
              () => undefined,
            ),
    ...{ isDirectory: unused, realPath: unused, resolveWritable: unused, copyAccess: unused },
    ...{ link: unused, renameToNew: unused, openForReading: unused, spaceOf: unused },
  }
}

export class Workstation {
  constructor(public disk: SimulatedDisk = makeDisk()) {}

  /** Its lock excludes nothing, as on a file system that cannot hold one. */
  get host(): FolderHost {
    const lock = async () => ({ check: () => Promise.resolve(), release: () => Promise.resolve() })
    return { files: filesOn(this.disk), lock, randomBytes: nodeHost.randomBytes, certificates }
  }

  create(voters = 'h1,h2,h3', observers = '') {
    return createEnsemble(this.host, { out: OUT, isForSystemd: true }, value(parseServerSpecs(voters, observers)))
  }

  /** Returns what a leader with these voters reports. Server N runs on the host hN, unless `hosts` names another. */
  live(ids: readonly number[], hosts: Readonly<Record<number, string>> = {}, counter = 0): LiveMembers {
    const lines = ids.map((id) =>
      `server.${id}=HOST:2888:3888:participant;HOST:2281\n`.replaceAll('HOST', hosts[id] ?? `h${id}`),
    )
    const configuration = { ...(membersIn(lines.join('')) ?? expect.fail()), version: { epoch: 1, counter } }
    const keys = sessionKeysOf(secret(valueIn(this.read('server.1/zoo.cfg'), 'sessionSecrets') ?? 'public'))
    return {
      configuration,
      ensembleId: 'live-id',
      lastId: 0,
      sessionKeyIds: keys.map(reportedIdOf),
      revocations: new Map(),
      unreadyObservers: [],
    }
  }

  async refresh(...members: Parameters<Workstation['live']>) {
    return value(await refreshFolders(this.host, OUT, this.live(...members)))
  }

  issue(host: string, live = this.live([1, 2, 3]), leaving?: number) {
    return issueServer(this.host, OUT, { host, client: 2281, quorum: undefined, election: undefined }, live, leaving)
  }

  prepareRestore(hosts: string) {
    return prepareRestore(this.host, OUT, { hosts }, () => Promise.resolve(undefined))
  }

  /** A missing file is empty. */
  read(name: string): string {
    return new TextDecoder().decode(this.disk.read(join(OUT, name)))
  }

  write(name: string, text: string | Uint8Array): void {
    this.disk.put(join(OUT, name), typeof text === 'string' ? new TextEncoder().encode(text) : text)
  }

  append(name: string, text: string): void {
    this.write(name, this.read(name) + text)
  }

  async remove(...directories: readonly string[]): Promise<void> {
    for (const name of directories) await this.disk.removeDirectory(join(OUT, name))
  }

  /** Makes the whole directory look like one of release 0.1.0. */
  async dropSource(): Promise<void> {
    await this.remove('source')
    for (const name of this.disk.paths().map((path) => relative(OUT, path)))
      this.write(name, this.read(name).replace(new RegExp(`${STAMP}.*\n`), ''))
    this.write('last-server-id', `${this.folderIds().at(-1)}\n`)
  }

  /** Returns the ids of the folders that have a file. */
  folderIds(): readonly number[] {
    const ids = this.disk.paths().flatMap((path) => /server\.(\d+)$/.exec(dirname(path))?.[1] ?? [])
    return [...new Set(ids)].map(Number).toSorted()
  }

  /** Returns the value of a key in each folder. */
  valuesOf(key: string): readonly (string | undefined)[] {
    return this.folderIds().map((id) => valueIn(this.read(`server.${id}/zoo.cfg`), key))
  }

  /** Returns the members and the removed servers in a folder, each as `id@host`. */
  linesOf(folder: number) {
    const text = this.read(`server.${folder}/zoo.cfg`)
    const [members, removed] = [membersIn(text)?.members ?? [], removedMembersIn(text)].map((servers) =>
      servers.map(({ host, id }) => `${id}@${host}`).join(),
    )
    return { members, removed }
  }
}

/** Returns a workstation with an ensemble on the hosts h1, h2 and h3. */
export const created = async (): Promise<Workstation> => {
  const workstation = new Workstation()
  value(await workstation.create())
  return workstation
}

/** Returns a workstation with the directory that an earlier build wrote. It cannot use that directory's authority. */
export const recordedBy = async (commit: string): Promise<Workstation> => {
  const workstation = new Workstation()
  for (const name of filesBelow(recorded(commit, 'init'))) {
    await workstation.disk.makeDirectory(dirname(join(OUT, name)))
    workstation.write(name, readFileSync(recorded(commit, 'init', name)))
  }
  workstation.disk.writeBack()
  return workstation
}
