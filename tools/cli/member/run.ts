/** Runs one command of `zab member`, and prints its progress and its result. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import path from 'node:path'
import { type Either, getOrElseW, isLeft, left, right } from 'fp-ts/lib/Either.js'
import { changeMembers, type Workstation } from '../../../src/operator/members/change-members.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import { showRefusal } from '../../../src/operator/members/refusal.js'
import { parseConnectString } from '../../../src/client/connect-string.js'
import { showDuration } from '../../../src/service/format.js'
import { readEnsemble } from '../../../src/operator/folders/read.js'
import { type ExistingEnsemble, serverIn } from '../../../src/operator/folders/roster.js'
import type { NewHost } from '../../../src/operator/folders/server-specs.js'
import type { Written } from '../../../src/operator/folders/write.js'
import { FILES } from '../../../src/operator/folders/layout.js'
import { ADMIN } from '../../../src/operator/folders/settings.js'
import type { AccessFlags, ClientFileFlags } from '../client/credentials.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import { folderHost } from '../init/host.js'
import { zabCommand } from '../invocation.js'
import { type JsonFlag, printResult, printText, reportError, reportUsageError } from '../output.js'
import { makeProgressLine, type ProgressLine } from '../progress-line.js'
import { showLines } from '../status/show.js'
import { reportInterruption } from '../task.js'
import { describeSameName, removedBy, reportChanged, showInstructions, showStep } from './report.js'
import { makeWorkstation } from './workstation.js'

export interface MemberFlags extends AccessFlags, ClientFileFlags, JsonFlag {}

/** Makes the change, and returns the exit code. `newHost` is defined for an addition. */
export const runChange = async (change: Change, flags: MemberFlags, newHost?: NewHost): Promise<number> => {
  const found = await findEnsemble(change, flags)
  if (isLeft(found)) return reportUsageError(found.left)
  const { out } = found.right
  const addresses = getOrElseW(() => undefined)(parseConnectString(flags.clientFile?.servers ?? ''))?.servers ?? []
  const line = makeProgressLine(flags.json ? process.stderr : process.stdout)
  let existing = found.right
  const onWritten = ({ ensemble, notes }: Written): void => {
    existing = ensemble
    for (const note of notes) line.note(`note: ${note}`)
  }
  const show = makeShow(line, () => existing)
  const workstation = makeWorkstation({ out, addresses, access: flags, newHost, show, onWritten })
  const { signal } = stopOnSignal()
  const interrupted = once(signal, 'abort').then(() => undefined)
  const result = await Promise.race([
    changeMembers(withoutRemoved(change, found.right), workstation),
    interrupted,
  ]).finally(line.end)
  if (result === undefined) return reportInterruption(flags, 'interrupted. Repeat this command to complete the change')
  if (isLeft(result)) {
    const [{ code }, reason] = [result.left, showLines([showRefusal(result.left, zabCommand())])]
    if (flags.json) await printResult(flags, { outcome: 'refused', code, reason }, reason)
    return reportError(reason, code === 'no-leader' ? EXIT.unknown : EXIT.violated)
  }
  const { facts, text, warning } = reportChanged(change, result.right, existing)
  await printResult(flags, facts, text)
  if (warning !== undefined) await printText(`warning: ${warning}\n`, process.stderr)
  return EXIT.held
}

/** Returns the folders around the admin's client file, unless the command cannot work with them. */
const findEnsemble = async (
  change: Change,
  { clientFile, tlsKey }: MemberFlags,
): Promise<Either<string, ExistingEnsemble>> => {
  const remedy = `Set ZAB_CLIENT to ${FILES.adminClient} in the directory that zab init wrote`
  if (clientFile === undefined) return left(`no client file given. ${remedy}`)
  if (tlsKey === undefined) return left(`${clientFile.path} does not use TLS, which zab member needs. ${remedy}`)
  if (new X509Certificate(tlsKey).subject !== ADMIN)
    return left(`${clientFile.path} is not the admin's file. ${remedy}`)
  const read = await readEnsemble(folderHost, path.dirname(path.dirname(clientFile.path)))
  if (isLeft(read)) return left(read.left.message)
  const id = removedBy(change) ?? 0
  return id > read.right.lastId
    ? left(
        `${read.right.out} knows no server ${id}. Take the id from zab status. If it shows that id, first run ${zabCommand('member', 'refresh')}`,
      )
    : right(read.right)
}

/** Turns the replacement of a server that an earlier command has removed into a plain addition. */
const withoutRemoved = (change: Change, existing: ExistingEnsemble): Change =>
  change.kind === 'Add' && serverIn(existing, change.replaces)?.standing === 'removed'
    ? { ...change, replaces: undefined }
    : change

/** Prints each request, and the instructions for the new host once. Any other step only updates the progress line. */
const makeShow = (line: ProgressLine, current: () => ExistingEnsemble): Workstation['show'] => {
  const printed = new Set<string>()
  const noteOnce = (text: string): void => {
    if (!printed.has(text)) line.note(text)
    printed.add(text)
  }
  return (step, isDue) => {
    const text = showLines([showStep(step, isDue)])
    if (step.kind === 'Await' && step.problem === undefined) noteOnce(showInstructions(step.newcomer, current()))
    if (step.kind === 'Enlist' && step.leaving?.role === 'participant') noteOnce(describeSameName(step.leaving))
    if (isDue && ['Enlist', 'Promote', 'Remove'].includes(step.kind)) noteOnce(text)
    else line.tick((elapsedMs) => `${showDuration(elapsedMs)}: ${text}`)
  }
}
