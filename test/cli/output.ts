/** Extracts values from human-readable output, so that tests do not depend on its wording. */

/** The decimal numbers in order of appearance. Thousands separators are allowed. */
export const numbersIn = (text = ''): readonly number[] =>
  Array.from(text.matchAll(/\d+(?:,\d{3})*(?:\.\d+)?/g), ([digits]) => Number(digits.replaceAll(',', '')))

/** The distinct long options, sorted. */
export const optionsIn = (text: string): readonly string[] => [...new Set(text.match(/--[a-z][a-z-]*/g))].toSorted()

export const firstLine = (text: string): string => text.split('\n')[0] ?? ''

export const lastLine = (text: string): string => text.trimEnd().split('\n').at(-1) ?? ''

/** Removes line wrapping and indentation. */
export const unwrap = (text: string): string => text.replace(/\s+/g, ' ')
