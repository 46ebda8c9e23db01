/**
 * Makes the directory match a source. Each file is replaced atomically, and the source before the rest, so the next
 * command completes an interrupted one. When a command returns, every file is durable.
 */
import path from 'node:path'
import { chain, isLeft, isRight, right } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../core/configuration.js'
import type { Files } from '../../host/host.js'
import type { Lock } from '../../host/lock.js'
import { sleep } from '../../host/runtime/wait.js'
import { StorageFailure } from '../../storage/error.js'
import { removeDurably, replaceFile, temporaryOf, withFile } from '../../storage/files/file-operations.js'
import { blocksIn, type Contents, folderIdsIn, readContents } from './contents.js'
import { derive, describeChanges, type Write } from './derive.js'
import type { FolderHost } from './host.js'
import { authorityIn, checkAuthorityExpiry, requestsFor } from './issuing.js'
import { CLIENTS, FILES, folderOf, hostPathsOf, SERVER_FILES, serverFileOf } from './layout.js'
import { type OrRefusal, refuse, refuseFailure } from './refusal.js'
import { type ExistingEnsemble, serversWithFolder } from './roster.js'
import type { Source } from './source.js'

/** The result of a command. */
export interface Written {
  readonly ensemble: ExistingEnsemble
  /** What the operator must know besides the result, one sentence each. */
  readonly notes: readonly string[]
  /** The paths of the new certificates. */
  readonly issued: readonly string[]
  /** When the first certificate of a server expires. */
  readonly expiresAtMs: number
}

/** What a command wants the directory to hold. */
export interface Plan {
  readonly source: Source
  /**
   * - `renew`: every certificate is replaced.
   * - `issue`: the command is pointless without a new certificate.
   * - `refresh`: the command also works while the operator keeps the authority elsewhere.
   */
  readonly purpose: 'renew' | 'issue' | 'refresh'
  /** Whether the command has just learned or chosen the members. */
  readonly knowsMembers?: boolean
  /** The ids that this command gives to new servers. */
  readonly newIds?: readonly ServerId[]
  /** The first of the result's notes. */
  readonly note?: string
}

const LOCK_POLL_MS = 100
/** A command holds the lock only while it writes, or while it looks for running servers. */
const LOCK_TIMEOUT_MS = 30_000

/** What a command does while it holds the lock. */
export type Work<A> = () => Promise<OrRefusal<A>>

/** Reads the directory `out`, and runs what `choose` returns, while no other command writes there. */
export const withDirectory = <A>(
  host: Pick<FolderHost, 'files' | 'lock'>,
  out: string,
  choose: (contents: Contents) => OrRefusal<Work<A>>,
): Promise<OrRefusal<A>> => {
  const run = async (): Promise<OrRefusal<A>> => {
    // Locking creates a file. A directory without a roster may not be ours, so `choose` must accept it first.
    const first = await readContents(host.files, out)
    if (isLeft(first)) return first
    const checked = first.right.files.has(FILES.roster) ? first : choose(first.right)
    if (isLeft<unknown>(checked)) return checked
    if (first.right.names.length === 0) await host.files.makeDirectory(out)
    return whileLocked(host, out, async () => {
      const work = chain(choose)(await readContents(host.files, out))
      return isLeft(work) ? work : work.right()
    })
  }
  return run().catch(refuseFailure)
}

const whileLocked = async <A>(host: Pick<FolderHost, 'lock'>, out: string, work: Work<A>): Promise<OrRefusal<A>> => {
  for (let waitedMs = 0; waitedMs < LOCK_TIMEOUT_MS; waitedMs += LOCK_POLL_MS) {
    const lock = await tryLock(host, out)
    if (lock !== undefined) return work().finally(lock.release)
    await sleep(LOCK_POLL_MS)
  }
  return refuse('busy', `another command is using ${out}. Wait until it has finished, and then repeat this command`)
}

const tryLock = (host: Pick<FolderHost, 'lock'>, out: string): Promise<Lock | undefined> =>
  host.lock([out]).catch((error: unknown) => {
    if (error instanceof StorageFailure && error.error.kind === 'Locked') return undefined
    throw error
  })

/** Writes the source and everything that follows from it. The caller holds the lock, and has read `contents` under it. */
export const writePlan = async (host: FolderHost, contents: Contents, plan: Plan): Promise<OrRefusal<Written>> => {
  const [{ certificates, files }, { purpose, source }, { out }] = [host, plan, contents]
  const inspector = { inspect: certificates.inspect, nowMs: Date.now() }
  const authority = authorityIn(contents, inspector)
  if (isLeft(authority) && purpose !== 'refresh') return authority
  const requests = requestsFor(source, contents, inspector, purpose === 'renew')
  const issued = new Map<string, string>()
  if (isRight(authority))
    for (const [name, request] of requests) {
      const { certificate, key } = await certificates.issue(authority.right, request)
      issued.set(name, certificate + key)
    }
  const writes = derive(source, contents, issued, plan.knowsMembers === true)
  if (isLeft(writes)) return writes
  for (const id of plan.newIds ?? [])
    if (!(await claimId(files, out, id)))
      return refuse(
        'busy',
        `another command has just taken the id ${id}. Wait until it has finished, and then repeat this command`,
      )
  await apply(files, source, contents, writes.right)
  const stores = serversWithFolder(source.ensemble).map(({ member }) => serverFileOf(member.id, 'own'))
  const facts = stores.flatMap(
    (name) => certificates.inspect(issued.get(name) ?? blocksIn(contents, name).join('')) ?? [],
  )
  const warnings = isLeft(authority)
    ? [...requests.keys()].map((name) => `cannot issue ${path.join(out, name)}: ${authority.left.message}`)
    : [checkAuthorityExpiry(authority.right, inspector.nowMs) ?? []].flat()
  const migration = source.isMigrating
    ? `migrated ${out}, which earlier releases can no longer use. From now on, edit only ${path.dirname(path.join(out, FILES.settings))}`
    : []
  return right({
    ensemble: source.ensemble,
    notes: [plan.note ?? [], migration, describeChanges(source, contents, writes.right), warnings].flat(),
    issued: [...issued.keys()].map((name) => path.join(out, name)),
    expiresAtMs: facts.reduce((earliest, { expiresAtMs }) => Math.min(earliest, expiresAtMs), Infinity),
  })
}

/**
 * Reserves a new id by creating its certificate file exclusively, because some file systems do not support the lock.
 * Returns false if another command has taken the id.
 */
const claimId = async (files: Files, out: string, id: ServerId): Promise<boolean> => {
  await files.makeDirectory(folderOf(out, id))
  return withFile(files, path.join(out, serverFileOf(id, 'own')), () => Promise.resolve(true), 'create').catch(
    (error: unknown) => {
      if (error instanceof StorageFailure && error.error.kind === 'Io' && error.error.code === 'EEXIST') return false
      throw error
    },
  )
}

/** Performs the writes in order, and then deletes the folders of removed servers. */
const apply = async (files: Files, source: Source, contents: Contents, writes: readonly Write[]): Promise<void> => {
  const { ensemble } = source
  const { out } = ensemble
  const ids = serversWithFolder(ensemble).map(({ member }) => member.id)
  const directories = [path.dirname(FILES.roster), CLIENTS, ...ids.map((id) => folderOf('', id))]
  for (const name of directories) await files.makeDirectory(path.join(out, name))
  // systemd creates a server's dataDir on its host.
  for (const id of ensemble.isForSystemd ? [] : ids)
    if (!contents.files.has(serverFileOf(id, 'zooCfg'))) await files.makeDirectory(hostPathsOf(ensemble, id).dataDir)
  // An interrupted command may have left a name that is visible, so that `derive` omits it, but not durable.
  for (const name of ['.', ...directories]) await files.syncDirectory(path.join(out, name))
  for (const write of writes) await writeFile(files, out, write)
  for (const id of folderIdsIn(contents).filter((each) => !ids.includes(each))) await removeFolder(files, out, id)
  if (contents.files.has(FILES.lastId)) await removeDurably(files, out, FILES.lastId)
}

/** Replaces a file in an existing directory, atomically and durably. Only the owner can read the new file. */
export const writeFile = async (files: Files, out: string, [name, bytes]: Write): Promise<void> => {
  const file = path.join(out, name)
  // A leftover file could have looser permissions or be a symbolic link.
  await files.remove(temporaryOf(file))
  await replaceFile(files, path.dirname(file), path.basename(file), bytes)
}

/** Deletes zoo.cfg first, so that an incomplete folder cannot start a server. */
const removeFolder = async (files: Files, out: string, id: ServerId): Promise<void> => {
  await removeDurably(files, folderOf(out, id), SERVER_FILES.zooCfg)
  await files.removeDirectory(folderOf(out, id))
  await files.syncDirectory(out)
}
