/** Formats counts, sizes and durations for people. The output does not depend on the locale. */

/** Rounds to an integer and separates thousands, as in `1,234,567`. */
export const showCount = (count: number): string => Math.round(count).toLocaleString('en-US')

/** Returns the count with its noun, as in `1 server` or `3 servers`. */
export const pluralize = (count: number, singular: string, plural = `${singular}s`): string =>
  `${count} ${count === 1 ? singular : plural}`

/** Keeps about three significant digits. Values of 100 or more are rounded to an integer. */
export const showRounded = (value: number): string =>
  value >= 100 ? showCount(value) : String(Number(value.toPrecision(value < 1 ? 2 : 3)))

/** Formats a size with a binary unit, as in `1.5 MiB`. */
export const showBytes = (bytes: number): string => {
  const unit = bytes < 1 ? 0 : Math.min(3, Math.floor(Math.log2(bytes) / 10))
  return `${showRounded(bytes / 1024 ** unit)} ${['bytes', 'KiB', 'MiB', 'GiB'][unit] ?? ''}`
}

/** Formats a duration in a unit that suits its length, as in `12 ms`, `1.25 s` or `2 h 5 min`. */
export const showDuration = (ms: number): string => {
  if (ms < 1000) return `${Math.round(ms)} ms`
  if (ms < 60_000) return `${showRounded(ms / 1000)} s`
  const minutes = Math.floor(ms / 60_000)
  if (minutes < 60) return `${minutes} min`
  const hours = Math.floor(minutes / 60)
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} days`
}
