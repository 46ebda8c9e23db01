/** Runs one command of `zab member`, and prints its progress and its result. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import path from 'node:path'
import { type Either, getOrElseW, isLeft, left, right } from 'fp-ts/lib/Either.js'
import { parseConnectString } from '../../../src/client/connect-string.js'
import { FILES } from '../../../src/operator/folders/layout.js'
import { ADMIN } from '../../../src/operator/folders/settings.js'
import { changeMembers, type MemberCommand } from '../../../src/operator/members/change-members.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import { type Refusal, showRefusal } from '../../../src/operator/members/refusal.js'
import { type AccessFlags, type ClientFileFlags, credentialsOf, networkOf } from '../client/credentials.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import { folderHost } from '../init/host.js'
import { zabCommand } from '../invocation.js'
import { type JsonFlag, printResult, printText, reportError, reportUsageError } from '../output.js'
import { showLines } from '../status/show.js'
import { reportInterruption } from '../task.js'
import { showProgress } from './progress.js'
import { reportChanged } from './report.js'

export interface MemberFlags extends AccessFlags, ClientFileFlags, JsonFlag {}

/** Makes the change, and returns the exit code. */
export const runChange = async (change: Change, flags: MemberFlags): Promise<number> => {
  const command = commandOf(change, flags)
  if (isLeft(command)) return reportUsageError(command.left)
  const display = showProgress(flags.json ? process.stderr : process.stdout)
  const interrupted = once(stopOnSignal().signal, 'abort').then(() => undefined)
  const changing = changeMembers({ ...folderHost, ...networkOf(flags) }, command.right, display.observe)
  const result = await Promise.race([changing, interrupted]).finally(display.end)
  if (result === undefined) return reportInterruption(flags, display.showInterruption())
  if (isLeft(result)) return reportRefusal(result.left, flags)
  const { facts, text, warning } = reportChanged(change, result.right)
  await printResult(flags, facts, text)
  if (warning !== undefined) await printText(`warning: ${warning}\n`, process.stderr)
  return EXIT.held
}

/** Finds the init directory and the credentials through the admin's client file, which lies in its folder `clients`. */
const commandOf = (change: Change, flags: MemberFlags): Either<string, MemberCommand> => {
  const { clientFile, tlsKey } = flags
  const remedy = `Set ZAB_CLIENT to ${FILES.adminClient} in the directory that zab init wrote`
  if (clientFile === undefined) return left(`no client file given. ${remedy}`)
  if (tlsKey === undefined) return left(`${clientFile.path} does not use TLS, which zab member needs. ${remedy}`)
  if (new X509Certificate(tlsKey).subject !== ADMIN)
    return left(`${clientFile.path} is not the admin's file. ${remedy}`)
  const addresses = getOrElseW(() => undefined)(parseConnectString(clientFile.servers ?? ''))?.servers ?? []
  const out = path.dirname(path.dirname(clientFile.path))
  return right({ change, out, addresses, credentials: credentialsOf(flags) })
}

const reportRefusal = async (refusal: Refusal, flags: JsonFlag): Promise<number> => {
  const { code } = refusal
  const reason = showLines(showRefusal(refusal, zabCommand()).split('\n'))
  if (code === 'no-directory' || code === 'unknown-server') return reportUsageError(reason)
  if (flags.json) await printResult(flags, { outcome: 'refused', code, reason }, reason)
  return reportError(reason, code === 'no-leader' ? EXIT.unknown : EXIT.violated)
}
