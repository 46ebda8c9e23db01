/** Ends a process together with its descendants, on Linux. A signal to its group would miss the servers. */
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { getOrElse, tryCatch } from 'fp-ts/lib/Option.js'

const POLL_INTERVAL_MS = 10

/** Each access can fail, because the process may have ended. */
const attempt = <A>(access: () => A, otherwise: A): A => getOrElse(() => otherwise)(tryCatch(access))

const threadsOf = (pid: number): readonly string[] => attempt(() => readdirSync(`/proc/${pid}/task`), [])

const readAll = (pid: number, file: string): readonly string[] =>
  threadsOf(pid).map((thread) => attempt(() => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8'), ''))

/** Suspends the process and its descendants, so that none can start another, and returns their ids. */
const suspendTree = (pid: number): readonly number[] => {
  attempt(() => process.kill(pid, 'SIGSTOP'), false)
  const children = readAll(pid, 'children').join(' ').match(/\d+/g) ?? []
  return [pid, ...children.map(Number).flatMap(suspendTree)]
}

/** An orphan stays a zombie if the first process of its container collects none. */
export const isAlive = (pid: number): boolean => readAll(pid, 'status').some((text) => /^State:\s[^ZX]/m.test(text))

/** Kills the process and its descendants. Resolves when all have ended. */
export const killTree = async (pid: number): Promise<void> => {
  const all = suspendTree(pid)
  for (const each of all) attempt(() => process.kill(each, 'SIGKILL'), false)
  while (all.some(isAlive)) await sleep(POLL_INTERVAL_MS)
}
