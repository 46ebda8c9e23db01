/**
 * Copies the committed members to zoo.cfg or its dynamic file, as src/configuration/rewrite.ts decides. The history
 * decides who votes, so a failed write only causes a warning. Each file is replaced atomically and durably.
 *
 * A serving member also reads its files periodically. It repairs those from `zab init`. For others, it repeats a failed
 * write, and only reports an edit.
 */
import * as path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { LinesStatus } from '../../admin/view.js'
import { dynamicFileIn } from '../../configuration/dynamic-file.js'
import { editableOf } from '../../configuration/editable-file.js'
import { isGeneratedZooCfg } from '../../configuration/generated.js'
import type { Limits } from '../../configuration/limits.js'
import { isReconfigurable, showConfiguration } from '../../configuration/membership.js'
import { describeDifference, isOutdated, rewriteOf } from '../../configuration/rewrite.js'
import { memberOf, membersIn, removedMembersIn } from '../../configuration/server-lines.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import { decodeText } from '../../configuration/text-file.js'
import { type Configuration, isReplicated, type Member, type ServerId } from '../../core/configuration.js'
import * as Zxids from '../../core/zxid.js'
import type { Files, Host } from '../../host/host.js'
import type { Log } from '../../host/runtime/log.js'
import { problemOf } from '../../host/runtime/problem.js'
import { orThrow, readBytes } from '../../host/small-file.js'
import { removeDurably, replaceFile, temporaryOf, writeSynced } from '../files/file-operations.js'

/** A process has one writer, even if its server restarts, so that two writes never overlap. */
export class ServerLinesWriter {
  /** Resolves when all queued writes have succeeded or failed. */
  idle: Promise<void> = Promise.resolve()
  private readonly files: Files
  private readonly limits: Pick<Limits, 'diskStallMs' | 'linesCheckMs'>
  /** The present and past members that this process has seen. */
  private readonly known = new Map<ServerId, Member>()
  /** What the files said when the server could last read them. */
  private content: { readonly isGenerated: boolean; readonly listed: Configuration }
  /** The last finished attempt. */
  private last: Attempt | undefined
  /** The start of the running attempt. */
  private startedAtMs: number | undefined
  private queued = 0
  private lastWrite: (zooCfg: string) => Promise<void> = () => Promise.resolve()

  /**
   * Warns at once about edited lines, because the edit may leave the server without a quorum.
   * @param previous the members in the superblock
   */
  constructor(
    private readonly settings: StartConfiguration,
    private previous: Configuration | undefined,
    host: Pick<Host, 'files' | 'limits'>,
    private readonly log: Pick<Log, 'info' | 'warn'>,
  ) {
    this.files = host.files
    this.limits = host.limits
    this.content = { isGenerated: settings.isGenerated === true, listed: settings.ensemble }
    this.remember([...(settings.removedMembers ?? []), ...(previous?.members ?? [])])
    this.warn(describeDifference(settings, previous))
  }

  /** Updates the files after all earlier writes. Never rejects. */
  write(committed: Configuration): Promise<void> {
    const { previous } = this
    // A joiner changes no file, so it keeps its first members, to record those that leave before it joins.
    if (previous === undefined || this.isMemberOf(committed)) this.previous = committed
    this.lastWrite = (zooCfg) => this.rewrite(zooCfg, previous, committed)
    return this.enqueue(committed, this.lastWrite)
  }

  /** Reads the files again if that is due. Call it only while the server serves. */
  poll(committed: Configuration): void {
    const { last, limits, queued } = this
    if (last === undefined || queued > 0 || !isFor(last, committed)) return
    if (performance.now() - last.endedAtMs < limits.linesCheckMs) return
    void this.enqueue(committed, (zooCfg) => {
      if (this.content.isGenerated) return this.rewrite(zooCfg, committed, committed)
      return last.failure === undefined ? this.inspect(zooCfg) : this.lastWrite(zooCfg)
    })
  }

  /** Returns the state of the lines of a server that serves with `committed`. It performs no I/O. */
  statusOf(committed: Configuration): LinesStatus {
    const { last, settings } = this
    const { zooCfgToRewrite: zooCfg } = settings
    if (zooCfg === undefined || !isReconfigurable(settings) || !isReplicated(committed) || !this.isMemberOf(committed))
      return { isWriting: false, problem: undefined }
    const isWriting = last === undefined || !isFor(last, committed)
    return { isWriting, problem: this.describeProblem(zooCfg, committed, isWriting) }
  }

  private describeProblem(zooCfg: string, committed: Configuration, isWriting: boolean): string | undefined {
    const { content, last, limits, startedAtMs } = this
    const isStalled = startedAtMs !== undefined && performance.now() - startedAtMs >= limits.diskStallMs
    if (content.isGenerated) {
      const failure = isStalled ? 'its disk does not respond' : last?.failure
      return failure && this.describeFailure(zooCfg, committed, failure)
    }
    if ((isWriting && !isStalled) || !isOutdated(content.listed, committed, [...this.known.values()])) return undefined
    return `the server lines of ${zooCfg} differ from configuration ${showConfiguration(committed)}. ${LIST_BY_HAND}`
  }

  private describeFailure(zooCfg: string, committed: Configuration, failure: string): string {
    return this.content.isGenerated
      ? `cannot keep the server lines of ${zooCfg} current: ${failure}. ${ALLOW_WRITES}`
      : `cannot update ${zooCfg} to configuration ${showConfiguration(committed)}: ${failure}. ${LIST_BY_HAND}`
  }

  /** Runs an attempt after all earlier ones, and records its result. A failure is logged once per configuration. */
  private enqueue(committed: Configuration, attempt: (zooCfg: string) => Promise<void>): Promise<void> {
    const { zooCfgToRewrite: zooCfg } = this.settings
    if (zooCfg === undefined) return this.idle
    const run = async (): Promise<void> => {
      this.startedAtMs = performance.now()
      this.remember(committed.members)
      // A joining or removed server keeps its files, and the folder of a removed one may be gone.
      const failure = this.isMemberOf(committed) ? await failureOf(() => attempt(zooCfg)) : undefined
      if (failure !== undefined && !this.hasFailed(committed))
        this.log.warn(this.describeFailure(zooCfg, committed, failure), 'configuration.unwritten')
      this.last = { version: committed.version, endedAtMs: performance.now(), failure }
      this.startedAtMs = undefined
      this.queued -= 1
    }
    this.queued += 1
    return (this.idle = this.idle.then(run))
  }

  private hasFailed(committed: Configuration): boolean {
    return this.last?.failure !== undefined && isFor(this.last, committed)
  }

  /** Reads a hand-written file. An unreadable one may be in the middle of an edit, so its last content still counts. */
  private async inspect(zooCfg: string): Promise<void> {
    await this.readFiles(zooCfg).catch(() => undefined)
  }

  /** @param attempts bounds the repetitions if `zab member` writes a generated file at the same time */
  private async rewrite(
    zooCfg: string,
    previous: Configuration | undefined,
    committed: Configuration,
    attempts = 3,
  ): Promise<void> {
    // Read the files again, because the operator may have edited them for the next start.
    const { dynamic, main } = await this.readFiles(zooCfg)
    // The operator learns of a file that cannot be edited before the members change.
    if (isReconfigurable(this.settings))
      for (const file of [main, dynamic ?? main]) orThrow(editableOf(file.bytes, file.path))
    const { isGenerated } = this.content
    if (isGenerated && membersIn((dynamic ?? main).text) === undefined) throw new Error('its server lines are invalid')
    const rewrite = rewriteOf(this.settings, { ...main, dynamic }, previous, committed, [...this.known.values()])
    if (isLeft(rewrite)) throw new Error(rewrite.left)
    const { files: edited, warning } = rewrite.right
    // The server repeats a failed write, and must not repeat the warning.
    if (!isGenerated && !this.hasFailed(committed)) this.warn(warning)
    if (edited === undefined) return isGenerated ? this.checkWritable(zooCfg, main) : undefined
    const target = await this.files.resolveWritable(zooCfg)
    try {
      // The dynamic file must be durable before zoo.cfg names it.
      if (dynamic && edited.dynamic) await this.replace(edited.dynamic.path, edited.dynamic.text, dynamic, target)
      await this.replace(target, edited.text, main, target)
    } catch (error) {
      if (!(error instanceof ConcurrentChange && isGenerated && attempts > 1)) throw error
      return this.rewrite(zooCfg, previous, committed, attempts - 1)
    }
    const written = edited.dynamic ?? edited
    this.content = { isGenerated, listed: membersIn(written.text) ?? committed }
    // The operator may have edited a hand-written file since the failure.
    if (isGenerated ? this.last?.failure === undefined : this.hasFailed(committed)) this.warn(warning)
    this.log.info(`wrote configuration ${showConfiguration(committed)} to ${written.path}`, 'configuration.written')
  }

  /**
   * Rejects if the next rewrite would fail. Only a trial shows a lack of space or of the right to set the owner, but it
   * costs several fsyncs. So it runs only at first and after a failure.
   */
  private async checkWritable(zooCfg: string, { bytes }: TextFile): Promise<void> {
    const { files, last } = this
    const target = await files.resolveWritable(zooCfg)
    await files.resolveWritable(path.dirname(target))
    if (last !== undefined && last.failure === undefined) return
    const draft = this.draftOf(target)
    try {
      await writeSynced(files, draft, bytes)
      await files.copyAccess(target, draft)
    } finally {
      await removeDurably(files, path.dirname(draft), path.basename(draft))
    }
  }

  private async readFiles(
    zooCfg: string,
  ): Promise<{ readonly main: TextFile; readonly dynamic: TextFile | undefined }> {
    const main = await this.read(zooCfg)
    const named = dynamicFileIn(main.text)
    const dynamic = named === undefined ? undefined : await this.read(named)
    const { text } = dynamic ?? main
    const listed = membersIn(text)
    // A truncated file has lost its header too.
    if (listed === undefined) return { main, dynamic }
    this.content = { isGenerated: isGeneratedZooCfg(main.text), listed }
    if (this.content.isGenerated) this.remember([...removedMembersIn(text), ...listed.members])
    return { main, dynamic }
  }

  private async read(file: string): Promise<TextFile> {
    const bytes = orThrow(await readBytes(this.files, file))
    return { path: file, text: decodeText(bytes), bytes }
  }

  /** Writes the edited text of `source` to `target`, with the owner and mode of `zooCfg`. */
  private async replace(target: string, text: string, source: TextFile, zooCfg: string): Promise<void> {
    const { files } = this
    const bytes = orThrow(editableOf(source.bytes, source.path)).encode(text)
    const draft = this.draftOf(target)
    const beforeRename = async (): Promise<void> => {
      await files.copyAccess(zooCfg, draft)
      if (Buffer.compare((await this.read(source.path)).bytes, source.bytes) !== 0)
        throw new ConcurrentChange(`another program has changed ${source.path}`)
    }
    const options = { temporary: path.basename(draft), beforeRename }
    try {
      await replaceFile(files, path.dirname(target), path.basename(target), bytes, options)
    } catch (error) {
      await files.remove(draft)
      throw error
    }
  }

  /** Returns a temporary name with this server's id, because containers may share the directory. */
  private draftOf(target: string): string {
    return temporaryOf(`${target}.${this.settings.self}`)
  }

  private isMemberOf(committed: Configuration): boolean {
    return memberOf(committed, this.settings.self) !== undefined
  }

  private remember(members: readonly Member[]): void {
    for (const member of members) this.known.set(member.id, member)
  }

  private warn(difference: string | undefined): void {
    if (difference !== undefined) this.log.warn(difference, 'configuration.outdated')
  }
}

const RISK = 'After a disk loss, outdated lines could start a second ensemble'

const LIST_BY_HAND =
  `${RISK}. Remedy: list the members of /zookeeper/config by hand, and put "# removed: " before the line of a removed ` +
  'server; no restart is needed'

const ALLOW_WRITES =
  `${RISK}. Remedy: let the server's user own and write the file and its directory, and free disk space. If the file is ` +
  "missing or invalid, install it from the server's current folder. The server retries by itself"

/** One attempt to read, and possibly to write, the files for a committed configuration. */
interface Attempt {
  readonly version: Zxids.Zxid
  readonly endedAtMs: number
  readonly failure: string | undefined
}

const isFor = ({ version }: Attempt, committed: Configuration): boolean => Zxids.equals(version, committed.version)

const failureOf = (attempt: () => Promise<void>): Promise<string | undefined> =>
  attempt().then(() => undefined, problemOf)

class ConcurrentChange extends Error {}

interface TextFile {
  readonly path: string
  readonly text: string
  readonly bytes: Uint8Array
}
