/** The syntax of durations, which every option that takes a time shares. */
import { InvalidArgumentError, Option } from 'commander'

const UNIT_MS: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['h', 3_600_000],
])

/** Node fires a timer immediately if its delay exceeds about 596 hours. */
const MAX_HOURS = 500

/** Converts a duration such as `500ms` or `5m` to milliseconds. Throws an InvalidArgumentError for other text. */
export const millisecondsOf = (text: string): number => {
  if (/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError(`Add a unit: ${text}ms, ${text}s, ${text}m or ${text}h.`)
  const [, digits, unit = ''] = /^(\d+)([a-z]+)$/.exec(text) ?? []
  const milliseconds = Number(digits) * (UNIT_MS.get(unit) ?? 0)
  if (milliseconds > 0 && milliseconds <= MAX_HOURS * 3_600_000) return milliseconds
  throw new InvalidArgumentError(`Expected a duration from 1ms to ${MAX_HOURS}h, such as 500ms, 30s or 5m.`)
}

/** Returns an option whose parsed value is in milliseconds. `preset` is its default, such as `60s`. */
export const durationOption = (name: string, description: string, preset?: string): Option => {
  const option = new Option(`${name} <duration>`, description).argParser(millisecondsOf)
  return preset === undefined ? option : option.default(millisecondsOf(preset), preset)
}

/** Returns `--budget`, the time that a search or a run may take. */
export const budgetOption = (): Option => durationOption('--budget', 'time limit, such as 90s, 10m or 2h')
