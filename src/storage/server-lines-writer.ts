/**
 * Copies the committed members to zoo.cfg or its dynamic file, as src/configuration/rewrite.ts decides. The history
 * decides who votes, so a failed write only causes a warning. Each file is replaced atomically and durably.
 */
import * as path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { dynamicFileIn } from '../configuration/dynamic-file.js'
import { showConfiguration } from '../configuration/membership.js'
import { describeDifference, rewriteOf } from '../configuration/rewrite.js'
import { memberOf } from '../configuration/server-lines.js'
import type { StartConfiguration } from '../configuration/start-configuration.js'
import type { Configuration } from '../core/configuration.js'
import type { Files } from '../host/host.js'
import type { Log } from '../host/runtime/log.js'
import { problemOf } from '../host/runtime/problem.js'
import { replaceFile, temporaryOf } from './file-operations.js'

/** A process has one writer, even if its server restarts, so that two writes never overlap. */
export class ServerLinesWriter {
  /** Resolves when all queued writes have succeeded or failed. */
  idle: Promise<void> = Promise.resolve()

  /**
   * Warns at once about edited lines, because the edit may leave the server without a quorum.
   * @param previous the members in the superblock
   */
  constructor(
    private readonly settings: StartConfiguration,
    private previous: Configuration | undefined,
    private readonly files: Files,
    private readonly log: Pick<Log, 'info' | 'warn'>,
  ) {
    this.warn(describeDifference(settings, previous))
  }

  /** Updates the files after all earlier writes. Never rejects. */
  write(committed: Configuration): Promise<void> {
    const {
      log,
      previous,
      settings: { zooCfgToRewrite: zooCfg },
    } = this
    if (zooCfg === undefined) return this.idle
    // A joiner changes no file, so it keeps its first members, to record those that leave before it joins.
    if (previous === undefined || memberOf(committed, this.settings.self) !== undefined) this.previous = committed
    const report = (error: unknown): void =>
      log.warn(
        `cannot update ${zooCfg} to configuration ${showConfiguration(committed)}: ${problemOf(error)}. After a disk ` +
          'loss, outdated lines could start a second ensemble. Remedy: list the members of /zookeeper/config by hand, ' +
          'and put "# removed: " before the line of a removed server; no restart is needed',
        'configuration.unwritten',
      )
    return (this.idle = this.idle.then(() => this.rewrite(zooCfg, previous, committed)).catch(report))
  }

  private async rewrite(zooCfg: string, previous: Configuration | undefined, committed: Configuration): Promise<void> {
    // Read the files again, because the operator may have edited them for the next start.
    const main = await this.read(zooCfg)
    const named = dynamicFileIn(main.text)
    const dynamic = named === undefined ? undefined : await this.read(named)
    const rewrite = rewriteOf(this.settings, { ...main, dynamic }, previous, committed)
    if (isLeft(rewrite)) throw new Error(rewrite.left)
    const { files: edited, warning } = rewrite.right
    this.warn(warning)
    if (edited === undefined) return
    const target = await this.files.resolveWritable(zooCfg)
    // The dynamic file must be durable before zoo.cfg names it.
    if (dynamic && edited.dynamic) await this.replace(edited.dynamic.path, edited.dynamic.text, dynamic, target)
    await this.replace(target, edited.text, main, target)
    const written = (edited.dynamic ?? edited).path
    this.log.info(`wrote configuration ${showConfiguration(committed)} to ${written}`, 'configuration.written')
  }

  private async read(file: string): Promise<TextFile> {
    const bytes = Buffer.from(await this.files.readFile(file))
    // Latin-1 preserves the bytes of a comment that is not valid UTF-8.
    const encoding = Buffer.from(bytes.toString()).equals(bytes) ? 'utf8' : 'latin1'
    return { path: file, text: bytes.toString(encoding), encoding }
  }

  /** Writes the edited text of `source` to `target`, with the owner and mode of `zooCfg`. */
  private async replace(target: string, text: string, source: TextFile, zooCfg: string): Promise<void> {
    const { files, settings } = this
    // Containers may share the directory.
    const draft = temporaryOf(`${target}.${settings.self}`)
    const beforeRename = async (): Promise<void> => {
      await files.copyAccess(zooCfg, draft)
      if ((await this.read(source.path)).text !== source.text)
        throw new Error(`another program has changed ${source.path}`)
    }
    const options = { temporary: path.basename(draft), beforeRename }
    try {
      await replaceFile(files, path.dirname(target), path.basename(target), Buffer.from(text, source.encoding), options)
    } catch (error) {
      await files.remove(draft)
      throw error
    }
  }

  private warn(difference: string | undefined): void {
    if (difference !== undefined) this.log.warn(difference, 'configuration.outdated')
  }
}

interface TextFile {
  readonly path: string
  readonly text: string
  readonly encoding: 'utf8' | 'latin1'
}
