/**
 * Aims crashes at the boundaries between a node's writes.
 *
 * A *boundary* lies between two consecutive records of one process. Its *kind* is the sequence of the words in the record
 * before it, the record after it, and whatever follows: another record, a `restore` or nothing. For example, a follower
 * that stores a commit index and then a snapshot has another kind than one that stores a commit index and then an entry.
 */
import type { Schedule } from '../../simulation/checks/schedule.js'
import type { BoundaryCounts } from '../../simulation/fuzzing/fuzz.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { NodeRun } from './run-nodes.js'

/** The boundary before the server's `write`-th record, counted from the beginning of the command with this index. */
interface Boundary {
  readonly server: ServerId
  readonly command: number
  readonly write: number
}

interface Kind {
  /** The number of schedules that have reached this kind. */
  seen: number
  tried: number
  /** The latest of those schedules, unless it has been tried. */
  example: (Boundary & { readonly schedule: Schedule }) | undefined
}

/** The outer levels of a record say what it is. Deeper ones have its content, such as the entries of a log. */
const MAX_DEPTH = 2
/** These limits bound the kinds of a program whose records contain arbitrary words. */
const MAX_WORDS = 8
const MAX_KINDS = 10_000

export class Boundaries {
  private readonly kinds = new Map<string, Kind>()

  /** Notes the boundaries of a run that has passed. */
  add(run: NodeRun): void {
    const schedule = { options: run.options, commands: run.commands }
    for (const [name, boundaries] of boundariesOf(run)) {
      if (!this.kinds.has(name) && this.kinds.size >= MAX_KINDS) continue
      const { seen, tried } = this.kinds.get(name) ?? { seen: 0, tried: 0 }
      // Rotating through the boundaries of a kind gives the crashes both short and long histories.
      const boundary = boundaries[seen % boundaries.length]
      this.kinds.set(name, { seen: seen + 1, tried, example: boundary && { ...boundary, schedule } })
    }
  }

  /**
   * Returns an earlier schedule with a crash at the kind that has been tried least, and of those at the rarest one.
   * Each try doubles the number of schedules that a kind needs for the next, so that common kinds cost little.
   */
  take(): Schedule | undefined {
    const [kind] = [...this.kinds.values()]
      .filter(({ seen, tried, example }) => example !== undefined && seen >= 2 ** tried)
      .sort((one, other) => one.tried - other.tried || one.seen - other.seen)
    if (kind?.example === undefined) return undefined
    const { schedule, command, server, write } = kind.example
    kind.tried += 1
    kind.example = undefined
    return { ...schedule, commands: schedule.commands.toSpliced(command, 0, { kind: 'crashAtWrite', server, write }) }
  }

  counts(): BoundaryCounts {
    const tries = [...this.kinds.values()].map(({ tried }) => tried)
    return {
      seen: tries.length,
      tried: tries.filter((count) => count > 0).length,
      runs: tries.reduce((sum, count) => sum + count, 0),
    }
  }
}

/** A record, or a `restore`, which has no boundary before it. */
interface Change {
  readonly words: string
  readonly boundary?: Boundary
}

/** Returns the boundaries of a run by kind. */
const boundariesOf = (run: NodeRun): ReadonlyMap<string, readonly Boundary[]> => {
  const byKind = new Map<string, Boundary[]>()
  for (const changes of changesByProcess(run)) {
    const firstRecord = changes.findIndex(({ boundary }) => boundary !== undefined)
    for (const [index, { boundary }] of changes.entries()) {
      if (boundary === undefined || index === firstRecord) continue
      const kind = JSON.stringify(changes.slice(index - 1, index + 2).map(({ words }) => words))
      byKind.getOrInsert(kind, []).push(boundary)
    }
  }
  return byKind
}

/** Returns one list of changes per start of a server. */
const changesByProcess = ({ entries, commandStarts }: NodeRun): readonly (readonly Change[])[] => {
  const processes: Change[][] = []
  const running = new Map<ServerId, Change[]>()
  for (const [command, start] of commandStarts.entries()) {
    const writes = new Map<ServerId, number>()
    const steps = entries.slice(start, commandStarts[command + 1]).filter((entry) => entry.kind === 'step')
    for (const { server, event, actions } of steps) {
      const changes = event.type === 'start' ? [] : (running.get(server) ?? [])
      if (event.type === 'start') processes.push(changes)
      running.set(server, changes)
      for (const action of actions) {
        if (action.type === 'restore') changes.push({ words: '(restore)' })
        if (action.type !== 'write') continue
        const write = (writes.get(server) ?? 0) + 1
        writes.set(server, write)
        changes.push({ words: wordsOf(action.record), boundary: { server, command, write } })
      }
    }
  }
  return processes
}

/** Returns the first distinct words of a record. Numbers, values and most encoded bytes have digits, and do not count. */
const wordsOf = (record: unknown): string => {
  const tokens = textsIn(record, MAX_DEPTH)
    .join(' ')
    .split(/[^a-z\d+=]/i)
  return [...new Set(tokens.filter((token) => /^[a-z]+$/i.test(token)))].slice(0, MAX_WORDS).join(' ')
}

/** Returns the keys and strings in the outer levels of a JSON value. */
const textsIn = (json: unknown, depth: number): readonly string[] => {
  if (typeof json === 'string') return [json]
  if (typeof json !== 'object' || json === null || depth === 0) return []
  return Object.entries(json).flatMap(([key, field]) => [key, ...textsIn(field, depth - 1)])
}
