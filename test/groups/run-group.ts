/** Runs one test group. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { EXIT } from '../../tools/cli/exit-code.js'
import type { Group } from './groups.js'
import type { Prerequisite } from './prerequisites.js'

export type GroupOutcome =
  | { readonly kind: 'passed' }
  | { readonly kind: 'failed'; readonly commands: readonly string[] }
  | { readonly kind: 'not run'; readonly missing: readonly Prerequisite[] }

const COMMAND_TIMEOUT_MS = 30 * 60_000

/** Returns the prerequisites of a group that this machine lacks. */
export const missingFor = ({ prerequisites }: Group): readonly Prerequisite[] =>
  prerequisites.filter(({ isMet }) => !isMet())

/**
 * Runs every command of the group, even after a failure. Runs none if a prerequisite is missing.
 *
 * @param signal terminates the current command and rejects the promise
 */
export const runGroup = async (
  group: Group,
  signal: AbortSignal,
  onCommand: (command: string) => void,
): Promise<GroupOutcome> => {
  const missing = missingFor(group)
  if (missing.length > 0) return { kind: 'not run', missing }
  const timeout = group.timeoutMs ?? COMMAND_TIMEOUT_MS
  const failed: string[] = []
  for (const command of group.commands) {
    onCommand(command)
    // With exec, a signal reaches the command and not only its shell.
    const child = spawn(`exec ${command}`, { shell: true, stdio: 'inherit', signal, timeout })
    await once(child, 'exit')
    if (child.exitCode !== 0 || child.killed) failed.push(command)
  }
  return failed.length === 0 ? { kind: 'passed' } : { kind: 'failed', commands: failed }
}

/** Returns 1 if a group failed, otherwise 4 if a group did not run, otherwise 0. */
export const exitCodeOf = (outcomes: readonly GroupOutcome[]): number => {
  if (outcomes.some(({ kind }) => kind === 'failed')) return EXIT.violated
  return outcomes.some(({ kind }) => kind === 'not run') ? EXIT.unknown : EXIT.held
}
