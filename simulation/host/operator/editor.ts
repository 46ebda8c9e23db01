/** The operator at a text editor. A real edit of a derived file must stop the next command, whose remedy must work. */
import { dirname } from 'node:path'
import { valueIn } from '../../../src/configuration/server-lines.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { EDITS, type Edit } from '../schedule/schedule.js'
import type { FolderChecks } from './folder-checks.js'
import { type Directory, EDITED_KEYS, foldersIn, OUT, SETTINGS, TRUSTED, wantedBy } from './folders.js'
import type { Workstation } from './workstation.js'

const [ADDED, OMITTED] = EDITED_KEYS

/** Runs the operator's next command, and returns the text of its refusal, if any. */
type Attempt = () => Promise<string | undefined>

export class Editor {
  /** Makes each value and each authority a new one. */
  private count = 0

  constructor(
    private readonly ensemble: Ensemble,
    private readonly folders: FolderChecks,
    private readonly workstation: Workstation,
  ) {}

  /** Makes the edits in the order of `EDITS`, so that none undoes another. */
  async perform(edits: readonly Edit[], attempt: Attempt): Promise<void> {
    for (const edit of edits.toSorted((one, other) => EDITS.indexOf(one.kind) - EDITS.indexOf(other.kind))) {
      const before = this.workstation.directory
      if (!before.has(`server.${edit.server}/zoo.cfg`)) continue
      const wanted = await this.make(edit, before)
      if (wanted !== undefined) await this.resolve(edit, wanted, attempt)
      this.folders.noteSource(this.workstation)
    }
  }

  /** For a real edit of a derived file, returns a source that has it too. */
  private async make({ kind, server }: Edit, before: Directory): Promise<Directory | undefined> {
    const [zooCfg, store] = [`server.${server}/zoo.cfg`, `server.${server}/authority.pem`]
    const line = `${ADDED}=${5000 + (this.count += 1)}\n`
    const authority = `-----BEGIN CERTIFICATE-----\n${btoa(`authority ${this.count}`)}\n-----END CERTIFICATE-----\n`
    const sourceWith = (name: string, text: string): Directory =>
      new Map(before).set(name, `${before.get(name)}${text}`)
    switch (kind) {
      case 'commonSetting':
        this.change(SETTINGS, (text) => text + line)
        return undefined
      case 'ownSetting':
        this.change(SETTINGS, (text) => `${text}server.${server}.${line}`)
        return undefined
      case 'authority':
        this.change(TRUSTED, (text) => text + authority)
        return undefined
      case 'oldCopy':
        for (const name of [zooCfg, store]) this.change(name, (text) => this.folders.original.get(name) ?? text)
        return undefined
      case 'form':
        for (const name of [zooCfg, store]) this.change(name, (text) => `${text}# José\n`.replaceAll(/\r?\n/g, '\r\n'))
        return undefined
      case 'serverLine':
        this.change(zooCfg, (text) => text.replace(':participant', ''))
        return undefined
      case 'folderSetting':
        this.change(zooCfg, (text) => text + line)
        return sourceWith(SETTINGS, `server.${server}.${line}`)
      case 'folderOmission':
        if ([valueIn(before.get(zooCfg) ?? '', OMITTED), wantedBy(before, server).values[1]].includes(undefined))
          return undefined
        this.change(zooCfg, (text) => text.replace(`${OMITTED}=`, '#'))
        return sourceWith(SETTINGS, `server.${server}.omits=${OMITTED}\n`)
      case 'folderAuthority':
        if (!before.has(store)) return undefined
        this.change(store, (text) => text + authority)
        return sourceWith(TRUSTED, authority)
      case 'deletion':
        for (const name of [zooCfg, store].filter((each) => before.has(each))) await this.remove(name)
        return undefined
    }
  }

  /** Follows one of the two printed remedies. */
  private async resolve({ isDiscarded, kind }: Edit, wanted: Directory, attempt: Attempt): Promise<void> {
    const { ensemble, workstation } = this
    const edited = workstation.directory
    const refusal = await attempt()
    if (refusal === undefined) this.report(kind, 'the next command does not refuse')
    if (JSON.stringify([...workstation.directory]) !== JSON.stringify([...edited]))
      this.report(kind, 'a refusal changes files')
    if (refusal === undefined) return
    ensemble.log.reach('an edit of a folder stops a command')
    if (isDiscarded) {
      for (const [, name = ''] of refusal.matchAll(new RegExp(`^  rm ${OUT}/(.*)`, 'gm'))) await this.remove(name)
      return
    }
    for (const [, name = '', lines = ''] of refusal.matchAll(
      new RegExp(`append these lines to ${OUT}/(.*):\n((?:  .*\n)+)`, 'g'),
    ))
      this.change(name, (text) => text + lines)
    for (const { id } of foldersIn(edited))
      if (JSON.stringify(wantedBy(workstation.directory, id)) !== JSON.stringify(wantedBy(wanted, id)))
        this.report(kind, `the remedy gives server ${id} other values than the operator wants`)
  }

  private report(kind: Edit['kind'], fault: string): void {
    this.ensemble.log.report('ZAB-FOLDERS', `after the edit ${kind}, ${fault}`)
  }

  /** Edits a file, if it exists. */
  private change(name: string, edit: (text: string) => string): void {
    const text = this.workstation.directory.get(name)
    if (text !== undefined) this.workstation.machine.disk.put(`${OUT}/${name}`, new TextEncoder().encode(edit(text)))
  }

  /** Deletes a file durably, as `change` edits one. The operator takes longer than the kernel's next write-back. */
  private async remove(name: string): Promise<void> {
    const { disk } = this.workstation.machine
    await disk.remove(`${OUT}/${name}`)
    await disk.syncDirectory(dirname(`${OUT}/${name}`))
  }
}
