/**
 * Checks the promises about the directory of `zab init`. The checks use none of the commands' own decisions. A promise
 * of a command must also hold for the files that would survive a power cut.
 */
import { CLIENT_KEYS } from '../../../src/configuration/client-tls.js'
import { serverSubjectOf } from '../../../src/configuration/generated.js'
import { valueIn } from '../../../src/configuration/server-lines.js'
import type { Member, ServerId } from '../../../src/core/configuration.js'
import { Ensemble } from '../ensemble/ensemble.js'
import { installGenerated } from '../ensemble/installation.js'
import { SILENT } from '../ensemble/run-log.js'
import { SimulatedNetwork } from '../system/network.js'
import { verify } from './certificates.js'
import type { Commits } from './commits.js'
import { type Directory, editableIn, folderIn, foldersIn, ownerOf, SETTINGS, TRUSTED, wantedBy } from './folders.js'
import type { Workstation } from './workstation.js'

const AUTHORITY = 'authority/certificate.pem'
/** No command can write these files again. */
const IRREPLACEABLE = [AUTHORITY, 'authority/key.pem', 'clients/admin.password', 'source/admin.password'] as const
/** Every folder must keep the values that `zab init` has drawn. */
const SECRETS = ['sessionSecrets', 'DigestAuthenticationProvider.superDigest'] as const
const CLIENTS = ['admin', 'program'] as const

/** This time suffices for a first election. */
const FOUNDING_MS = 3000

/** Describes each fault of a directory. */
type Check = (directory: Directory) => readonly string[]

const unless = (holds: boolean, fault: string): readonly string[] => (holds ? [] : [fault])

const showMembers = (members: readonly Member[]): string =>
  members
    .toSorted((one, other) => one.id - other.id)
    .map(({ host, id, role }) => `${id} (${role} on ${host})`)
    .join(', ')

const clientHostsIn = (directory: Directory, client: string): readonly string[] =>
  valueIn(directory.get(`clients/${client}.properties`) ?? '', CLIENT_KEYS.servers)
    ?.split(',')
    .map((address) => address.slice(0, address.lastIndexOf(':'))) ?? []

const followsSource: Check = (directory) =>
  foldersIn(directory).flatMap((folder) =>
    unless(
      JSON.stringify(editableIn(folder)) === JSON.stringify(wantedBy(directory, folder.id)),
      `folder ${folder.id} has other settings or authorities than the source`,
    ),
  )

export class FolderChecks {
  /** The directory after `zab init`. */
  original: Directory = new Map()
  /** Each directory as its operator has last edited or received it. */
  private readonly edited = new Map<Workstation, Directory>()
  private readonly laterFounders = new Set<string>()

  constructor(
    private readonly ensemble: Ensemble,
    private readonly commits: Commits,
  ) {}

  /** Checks the result of `zab init`, and remembers it. */
  adopt(workstation: Workstation): void {
    this.original = workstation.directory
    this.noteSource(workstation)
    this.checkNothingLost(workstation)
    this.checkCurrent(workstation)
  }

  /** Remembers the operator's own version of the source, which no command may change. */
  noteSource(workstation: Workstation): void {
    this.edited.set(workstation, workstation.directory)
  }

  /** Checks each change of a folder or a client file. Call it whenever the workstation gets a new directory. */
  watch(workstation: Workstation): void {
    this.noteSource(workstation)
    const hosts = new Map(foldersIn(workstation.directory).map(({ host, id }) => [id, host]))
    workstation.machine.onChange = (_, path) => {
      for (const id of ownerOf(path)) {
        const { host } = folderIn(workstation.directory, id)
        if (host === undefined) continue
        // Another copy may have used the id too. The folder must then yield to the member.
        if (![hosts.get(id) ?? host, this.commits.hostOf(id)].includes(host))
          this.report(workstation, [`the id ${id} has had a folder for ${hosts.get(id)}, and now has one for ${host}`])
        hosts.set(id, host)
      }
      if (path.endsWith('.properties')) this.report(workstation, this.listsOnlyProven(workstation.directory))
    }
  }

  /** Checks that a command, even an interrupted one, has kept the irreplaceable files and the operator's source. */
  checkNothingLost(workstation: Workstation): void {
    this.check(workstation, (directory) => [
      ...IRREPLACEABLE.flatMap((name) =>
        unless(directory.has(name) && directory.get(name) === this.original.get(name), `${name} is lost`),
      ),
      ...[SETTINGS, TRUSTED].flatMap((name) =>
        unless(directory.get(name) === this.edited.get(workstation)?.get(name), `a command has changed ${name}`),
      ),
    ])
  }

  /** Checks a folder that the operator is to install. */
  checkFolder(workstation: Workstation, member: Member): void {
    this.check(workstation, (directory) => this.isComplete(directory, member))
  }

  /** Checks the whole directory after `zab init`, or after a success of `zab member`. */
  checkCurrent(workstation: Workstation): void {
    const { members } = this.commits.latest
    this.check(workstation, (directory) => [
      ...members.flatMap((member) => this.isComplete(directory, member)),
      ...followsSource(directory),
      ...foldersIn(directory).flatMap(({ host, id, members: listed }) =>
        members.some((member) => member.id === id)
          ? unless(showMembers(listed) === showMembers(members), `folder ${id} lists ${showMembers(listed)}`)
          : unless(host !== this.commits.hostOf(id), `the removed server ${id} keeps its folder`),
      ),
      ...CLIENTS.flatMap((client) => this.servesClient(directory, client)),
    ])
  }

  /** Records the hosts of a restore. They start a new ensemble, so client files may list them before they serve. */
  addFounders(hosts: readonly string[]): void {
    for (const host of hosts) this.laterFounders.add(host)
  }

  /** Checks that the hosts have folders that list just them. Returns those members. */
  checkForRestore(
    workstation: Workstation,
    hosts: Readonly<Record<Member['role'], readonly string[]>>,
  ): readonly Member[] {
    // A removed server may have had the same host, under a lower id.
    const owners = foldersIn(workstation.directory).filter(({ host }) => host === hosts.participant[0])
    const members = owners.toSorted((one, other) => other.id - one.id)[0]?.members ?? []
    const hasHosts = (role: Member['role']): boolean =>
      members
        .flatMap((each) => (each.role === role ? each.host : []))
        .toSorted()
        .join() === hosts[role].toSorted().join()
    this.check(workstation, (directory) => [
      ...unless(hasHosts('participant') && hasHosts('observer'), `the folders list ${showMembers(members)}`),
      ...followsSource(directory),
      ...members.flatMap((member) => [
        ...this.isComplete(directory, member),
        ...unless(
          showMembers(folderIn(directory, member.id).members) === showMembers(members),
          `folder ${member.id} lists other members`,
        ),
      ]),
    ])
    return members
  }

  /** Checks that each key store is new and valid, unless a colleague's command has removed it. */
  checkRenewed(workstation: Workstation, before: Directory): void {
    const isMember = (server: ServerId): boolean => this.commits.latest.members.some(({ id }) => id === server)
    const folders = foldersIn(before).filter(({ host, id }) => isMember(id) && host === this.commits.hostOf(id))
    const stores = [
      ...folders.map(({ id }) => `server.${id}/server.pem`),
      ...CLIENTS.map((each) => `clients/${each}.pem`),
    ]
    this.check(workstation, followsSource)
    this.check(workstation, (directory) =>
      stores.flatMap((name) => {
        const [old, renewed] = [before, directory].map((each) => this.verify(each.get(name)))
        const isSame = renewed?.subject === old?.subject && renewed?.host === old?.host
        return unless(renewed !== undefined && renewed.key !== old?.key && isSame, `${name} is not renewed`)
      }),
    )
  }

  /** Starts all members from their folders on empty machines, which cannot reach the real ones. None may serve. */
  async checkSecondEnsemble(workstation: Workstation): Promise<void> {
    const { domain, loop, network, schedule } = this.ensemble
    const second = new Ensemble(new SimulatedNetwork(loop, network.latencyMs), schedule, SILENT, `second.${domain}`)
    const { directory } = workstation
    const servers = second.select(this.commits.latest.members.map(({ id }) => id))
    for (const { id, machine } of servers) {
      const { host = '', zooCfg } = folderIn(directory, id)
      machine.node.name = host
      await installGenerated(machine, zooCfg, schedule)
    }
    for (const server of servers) server.start()
    if (await loop.waitFor(() => servers.some(({ isServing }) => isServing), FOUNDING_MS))
      this.report(workstation, ['the folders of a running ensemble found a second one'])
    for (const server of servers) server.stop('kill')
  }

  private isComplete(directory: Directory, { host, id }: Member): readonly string[] {
    const { host: own, keyStore, trustStore, zooCfg } = folderIn(directory, id)
    const certificate = verify(keyStore, trustStore) && this.verify(keyStore)
    const first = folderIn(this.original, 1).zooCfg
    const values = { ...Object.fromEntries(SECRETS.map((key) => [key, valueIn(first, key)])), serverId: String(id) }
    return [
      ...unless(own === host, `server ${id} has no folder for its host, ${host}`),
      ...unless(
        certificate?.subject === serverSubjectOf(id) && certificate.host === host,
        `folder ${id} lacks its certificate`,
      ),
      ...Object.entries({ ...values, ensembleId: this.ensemble.id }).flatMap(([key, value]) =>
        unless(value !== undefined && valueIn(zooCfg, key) === value, `folder ${id} has the wrong ${key}`),
      ),
    ]
  }

  /** Checks that a client has its certificate and the address of every voter, but none of a removed server. */
  private servesClient(directory: Directory, client: string): readonly string[] {
    const { members } = this.commits.latest
    const hosts = clientHostsIn(directory, client)
    const hasVoters = members.every(({ host, role }) => role === 'observer' || hosts.includes(host))
    const hasOnlyMembers = hosts.every((host) => members.some((member) => member.host === host))
    return [
      ...unless(
        this.verify(directory.get(`clients/${client}.pem`)) !== undefined,
        `the ${client} lacks its certificate`,
      ),
      ...unless(hasVoters && hasOnlyMembers, `the file of the ${client} lists ${hosts.join(', ') || 'no host'}`),
    ]
  }

  /** Checks that the client files list no new host before it has served, because it may be mistyped. */
  private listsOnlyProven(directory: Directory): readonly string[] {
    const { commits, ensemble } = this
    const isProven = (id: ServerId): boolean =>
      folderIn(this.original, id).host !== undefined || ensemble.select([id]).some(({ hasServed }) => hasServed)
    return CLIENTS.flatMap((client) => clientHostsIn(directory, client)).flatMap((host) =>
      unless(
        this.laterFounders.has(host) ||
          commits.everMembers.some((member) => member.host === host && isProven(member.id)),
        `a client file lists ${host}, which has never served`,
      ),
    )
  }

  private verify(keyStore = '') {
    return verify(keyStore, this.original.get(AUTHORITY) ?? '')
  }

  private check(workstation: Workstation, check: Check): void {
    this.report(workstation, check(workstation.directory))
    this.report(workstation, check(workstation.durableDirectory), 'if it loses its power now, ')
  }

  private report({ machine }: Workstation, faults: readonly string[], condition = ''): void {
    for (const fault of faults) this.ensemble.log.report('ZAB-FOLDERS', `on ${machine.node.name}, ${condition}${fault}`)
  }
}
