/** Creates the directory of a new ensemble. The next attempt replaces whatever an interrupted one has left. */
import path from 'node:path'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { lineOf } from '../../configuration/server-lines.js'
import type { Files } from '../../host/host.js'
import { removeDurably } from '../../storage/files/file-operations.js'
import { LOCK } from '../../storage/files/names.js'
import { connectStringOf, renderClientFile } from './client-files.js'
import { blocksIn, type Contents, folderIdsIn, textIn } from './contents.js'
import type { FolderHost } from './host.js'
import { CLIENTS, FILES, folderOf, hostPathsOf, type Layout, serverFileOf } from './layout.js'
import { sourceIn } from './read.js'
import { type OrRefusal, refuse } from './refusal.js'
import { emptyEnsemble, withListedMembers } from './roster.js'
import { makeEnsembleId, makeSessionSecret, makeSuperuser } from './secrets.js'
import { advertisedEnsembleOf, advertisedMemberOf, checkSharedHosts, type ServerSpec } from './server-specs.js'
import { initialSettings } from './settings.js'
import type { Source } from './source.js'
import { withDirectory, type Work, writeFile, writePlan, type Written } from './write.js'

/** Writes the authority, the source and the folders. A repetition succeeds until the ensemble is known to have started. */
export const createEnsemble = (
  host: FolderHost,
  layout: Layout,
  specs: readonly ServerSpec[],
): Promise<OrRefusal<Written>> =>
  create(host, layout, specs, {
    write: () => writeNewEnsemble(host, layout, specs),
    repeat: (contents) => {
      const source = contents.files.has(FILES.roster) ? sourceIn(contents) : undefined
      if (source !== undefined && isLeft(source) && source.left.code === 'edited') return () => Promise.resolve(source)
      if (source === undefined || isLeft(source) || !isUnchangedSince(source.right, layout, specs)) return undefined
      const note = `${layout.out} already had these servers, which keep their keys and their ensemble id`
      return () => writePlan(host, contents, { source: source.right, purpose: 'issue', note })
    },
  })

/** Returns whether the directory has exactly these servers, and no command has seen the ensemble run yet. */
const isUnchangedSince = ({ ensemble }: Source, { isForSystemd }: Layout, specs: readonly ServerSpec[]): boolean =>
  ensemble.founders.length > 0 &&
  ensemble.isForSystemd === isForSystemd &&
  ensemble.servers.map(({ member }) => lineOf(member)).join() === specs.map(advertisedMemberOf).map(lineOf).join()

/** Generates the CA, the secrets and the ensemble id, and writes them with all folders. */
const writeNewEnsemble = async (
  host: FolderHost,
  layout: Layout,
  specs: readonly ServerSpec[],
): Promise<OrRefusal<Written>> => {
  const { certificate, key } = await host.certificates.makeAuthority()
  const files = await writeTexts(host.files, layout, [
    [FILES.authorityKey, key],
    [FILES.authority, certificate],
  ])
  const contents = { out: layout.out, names: [], files }
  const { password, superDigest } = makeSuperuser(host.randomBytes)
  const [ensembleId, founders] = [makeEnsembleId(host.randomBytes), specs.map(({ id }) => id)]
  const source = {
    ensemble: withListedMembers({ ...emptyEnsemble(layout), ensembleId, founders }, specs),
    settings: initialSettings(superDigest, makeSessionSecret(host.randomBytes)),
    trusted: blocksIn(contents, FILES.authority),
    trustedByClients: blocksIn(contents, FILES.authority),
    applications: [],
    adminPassword: `${password}\n`,
    migrated: [],
  }
  return writePlan(host, contents, { source, purpose: 'issue' })
}

/** Writes the folders of an ensemble without TLS. It has no source, because no other command changes it. */
export const createPlaintextEnsemble = (
  host: FolderHost,
  layout: Layout,
  specs: readonly ServerSpec[],
  zooCfgOf: (spec: ServerSpec) => string,
): Promise<OrRefusal<void>> => {
  const clientFile = renderClientFile(connectStringOf(advertisedEnsembleOf(specs)))
  return create(host, layout, specs, {
    write: async () => {
      for (const { id } of layout.isForSystemd ? [] : specs)
        await host.files.makeDirectory(hostPathsOf(layout, id).dataDir)
      const zooCfgs = specs.map((spec) => [serverFileOf(spec.id, 'zooCfg'), zooCfgOf(spec)] as const)
      await writeTexts(host.files, layout, [...zooCfgs, [FILES.programClient, clientFile]])
      return right(undefined)
    },
    repeat: (contents) => {
      const linesOf = (text = ''): string => text.replaceAll(/^(ensembleId|sessionSecrets)=.*/gm, '')
      const isWritten = (spec: ServerSpec): boolean =>
        linesOf(textIn(contents, serverFileOf(spec.id, 'zooCfg'))) === linesOf(zooCfgOf(spec))
      return specs.every(isWritten) ? () => host.files.syncDirectory(layout.out).then(right) : undefined
    },
  })
}

interface Creation<A> {
  /** Writes all files to an empty directory. */
  readonly write: Work<A>
  /** Returns how to report the result again, if the same command has written these contents. */
  readonly repeat: (contents: Contents) => Work<A> | undefined
}

/** Writes a vacant directory. Refuses any other, unless the same command has written it. */
const create = async <A>(host: FolderHost, layout: Layout, specs: readonly ServerSpec[], creation: Creation<A>) => {
  const shared = checkSharedHosts(specs, layout)
  if (shared !== undefined) return refuse('bad-request', shared)
  return withDirectory(host, layout.out, (contents): OrRefusal<Work<A>> => {
    const work = isVacant(contents) ? () => startOver(host.files, contents, creation.write) : creation.repeat(contents)
    const remedy =
      'Use --out-dir to choose another directory, --renew to renew certificates, or zab member to change the servers'
    return work === undefined ? refuse('not-empty', `${layout.out} is not empty. ${remedy}`) : right(work)
  })
}

/** Returns whether the directory has only the lock, or the remains of an interrupted attempt. */
const isVacant = ({ names }: Contents): boolean =>
  names.some((name) => name.startsWith(FILES.unfinished)) || names.every((name) => name.startsWith(LOCK))

/**
 * Deletes the remains of an interrupted attempt, and runs `write` while the marker `FILES.unfinished` exists. No
 * command has reported success for the files beside that marker, so no server can be using them.
 */
const startOver = async <A>(files: Files, contents: Contents, write: Work<A>): Promise<OrRefusal<A>> => {
  const { out } = contents
  // An interrupted attempt may have created `out` without making its name durable.
  await files.syncDirectory(path.dirname(out))
  await writeFile(files, out, [FILES.unfinished, new TextEncoder().encode('Repeat the interrupted zab init.\n')])
  const folders = folderIdsIn(contents).map((id) => folderOf('', id))
  for (const name of [CLIENTS, path.dirname(FILES.authority), path.dirname(FILES.roster), ...folders])
    await files.removeDirectory(path.join(out, name))
  const written = await write()
  if (isLeft(written)) return written
  await files.syncDirectory(out)
  await removeDurably(files, out, FILES.unfinished)
  return written
}

/** Writes the files, and returns their contents. */
const writeTexts = async (
  files: Files,
  { out }: Layout,
  texts: readonly (readonly [name: string, text: string])[],
): Promise<Contents['files']> => {
  const writes = texts.map(([name, text]) => [name, new TextEncoder().encode(text)] as const)
  for (const write of writes) {
    await files.makeDirectory(path.dirname(path.join(out, write[0])))
    await writeFile(files, out, write)
  }
  return new Map(writes)
}
