/** Summarizes V8 CPU profiles by the self time of each function. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { readJson } from '../../src/wire/json.js'

/** The fields of a .cpuprofile file that the summary uses. */
export interface Profile {
  readonly nodes: readonly {
    readonly id: number
    readonly callFrame: { readonly functionName: string; readonly url: string; readonly lineNumber: number }
  }[]
  readonly samples: readonly number[]
  /** Microseconds since the previous sample. */
  readonly timeDeltas: readonly number[]
}

/** Additional fields are ignored. */
const v8Profile: t.Type<Profile> = t.type({
  nodes: t.readonlyArray(
    t.type({ id: t.number, callFrame: t.type({ functionName: t.string, url: t.string, lineNumber: t.number }) }),
  ),
  samples: t.readonlyArray(t.number),
  timeDeltas: t.readonlyArray(t.number),
})

const MAX_FUNCTIONS = 25
const IDLE = '(idle)'

/** Returns each function's fraction of the non-idle time, in descending order. */
export const selfTimes = ({ nodes, samples, timeDeltas }: Profile): readonly (readonly [string, number])[] => {
  const names = new Map(nodes.map(({ callFrame, id }) => [id, nameOf(callFrame)]))
  const times = new Map<string, number>()
  for (const [index, id] of samples.entries()) {
    const name = names.get(id) ?? '?'
    if (name !== IDLE) times.set(name, (times.get(name) ?? 0) + (timeDeltas[index] ?? 0))
  }
  const total = [...times.values()].reduce((sum, time) => sum + time, 0)
  return [...times].map(([name, time]) => [name, time / total] as const).sort(([, first], [, second]) => second - first)
}

/** Returns `function file:line`, with the path shortened to start at src/ or node_modules/. */
const nameOf = ({ functionName, lineNumber, url }: Profile['nodes'][number]['callFrame']): string => {
  const name = functionName === '' ? '(anonymous)' : functionName
  const file = url.replace(/^file:\/\/.*\/(src|node_modules)\//, '$1/')
  // Native functions have no file. V8 counts lines from 0.
  return file === '' ? name : `${name} ${file}:${lineNumber + 1}`
}

/** Formats the most expensive functions of each profile in the directory. */
export const showProfiles = (directory: string): string =>
  readdirSync(directory)
    .filter((name) => name.endsWith('.cpuprofile'))
    .map((name) => {
      const profile = readJson(v8Profile, readFileSync(path.join(directory, name), 'utf8'))
      const lines = isLeft(profile)
        ? [`not a profile: ${profile.left}`]
        : selfTimes(profile.right)
            .slice(0, MAX_FUNCTIONS)
            .map(([where, share]) => `${(100 * share).toFixed(1).padStart(6)} %  ${where}`)
      return [`\n${name}`, ...lines, ''].join('\n')
    })
    .join('')
