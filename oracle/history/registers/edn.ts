/**
 * Parses the EDN that Jepsen writes, one line at a time. Tags such as `#jepsen.history.Op` are skipped.
 * The edn-data 1.2 package is unsuitable. It reads `1.0` as `1`, accepts `[1 2}` and takes quadratic time on long
 * tokens.
 */

/** An EDN value. Keywords, numbers, symbols and strings are atoms, which keep their source text. */
export type Edn =
  | { readonly kind: 'Atom'; readonly text: string }
  /** The items of a map alternate between keys and values. */
  | { readonly kind: 'List' | 'Set' | 'Map'; readonly items: readonly Edn[] }

/** A collection whose closing bracket has not been read yet. */
interface OpenCollection {
  readonly bracket: string
  readonly line: number
  readonly items: Edn[]
  /** The number of following values that `#_` has commented out. */
  discards: number
}

/** Limits on the nesting and the size of one value. Real histories stay far below them. */
const MAX_DEPTH = 100
const MAX_CHARACTERS = 1 << 24

/** A comment, a bracket, a quote, a character literal, or any other atom or tag. Commas are white space. */
const TOKEN = /;.*|#[{_]|[()[\]{}"]|\\.[^\s"()[\]{},;\\]*|[^\s"()[\]{},;]+/g
const QUOTE_OR_ESCAPE = /"|\\./g

const CLOSING: ReadonlyMap<string, string> = new Map(Object.entries({ '(': ')', '[': ']', '{': '}', '#{': '}' }))

/**
 * Reads a sequence of values. A vector or list at the top level only groups values, so the reader passes on its items
 * one by one and does not keep them. Each method returns an error message, or undefined on success.
 */
export class EdnReader {
  private readonly top: OpenCollection = { bracket: '', line: 0, items: [], discards: 0 }
  private readonly open: OpenCollection[] = []
  /** The start of a string that continues in the next line. */
  private string: string | undefined
  /** The number of characters since the last value was passed on. */
  private size = 0

  /** @param onValue receives each value with the line in which it starts, and may return an error message */
  constructor(private readonly onValue: (value: Edn, line: number) => string | undefined) {}

  read(line: number, text: string): string | undefined {
    if (this.size > MAX_CHARACTERS) return `a value has more than ${MAX_CHARACTERS} characters`
    this.size += text.length
    for (let at = 0; at < text.length; ) {
      const pattern = this.string === undefined ? TOKEN : QUOTE_OR_ESCAPE
      pattern.lastIndex = at
      const found = pattern.exec(text)
      const end = found === null ? text.length : pattern.lastIndex
      const problem =
        this.string === undefined
          ? this.readToken(line, found?.[0] ?? ';')
          : this.readString(line, text.slice(at, end), found?.[0] === '"')
      if (problem !== undefined) return `${problem} (column ${end})`
      at = end
    }
    if (this.string !== undefined) this.string += '\\n'
    return undefined
  }

  /** Checks that the input does not end inside a value. */
  end(): string | undefined {
    const last = this.open.at(-1)
    if (last !== undefined) return `the ${last.bracket} in line ${last.line} is never closed`
    return this.string === undefined ? undefined : 'a string is never closed'
  }

  private readString(line: number, part: string, isLast: boolean): string | undefined {
    const text = `${this.string}${part}`
    this.string = isLast ? undefined : text
    return isLast ? this.add({ kind: 'Atom', text }, line) : undefined
  }

  private readToken(line: number, token: string): string | undefined {
    if (/^[)\]}]$/.test(token)) return this.close(token)
    // `##Inf` and `##NaN` are numbers. Any other `#` starts a tag.
    if (!/^[;"#([{]/.test(token) || token.startsWith('##')) return this.add({ kind: 'Atom', text: token }, line)
    if (token === '"') this.string = token
    if (token === '#_') (this.open.at(-1) ?? this.top).discards += 1
    if (CLOSING.has(token)) this.open.push({ bracket: token, line, items: [], discards: 0 })
    return this.open.length > MAX_DEPTH ? 'a value is nested too deeply' : undefined
  }

  private close(token: string): string | undefined {
    const isGroup = this.isInGroup()
    const last = this.open.pop()
    if (last === undefined || CLOSING.get(last.bracket) !== token) return `unmatched ${token}`
    if (isGroup) return undefined
    const { bracket, items, line } = last
    if (bracket === '{' && items.length % 2 === 1) return 'a key of a map has no value'
    return this.add({ kind: bracket === '{' ? 'Map' : bracket === '#{' ? 'Set' : 'List', items }, line)
  }

  /** Returns whether the innermost collection is a vector or list at the top level. */
  private isInGroup(): boolean {
    return this.open.length === 1 && this.top.discards === 0 && !this.open.some(({ bracket }) => bracket.endsWith('{'))
  }

  private add(value: Edn, line: number): string | undefined {
    const parent = this.open.at(-1) ?? this.top
    if (parent.discards > 0) parent.discards -= 1
    else if (parent !== this.top && !this.isInGroup()) parent.items.push(value)
    else {
      this.size = 0
      return this.onValue(value, line)
    }
    return undefined
  }
}

/** Returns the value of a keyword in a map, or undefined if there is none. */
export const field = (map: Edn, keyword: string): Edn | undefined => {
  if (map.kind !== 'Map') return undefined
  const at = map.items.findIndex((item, index) => index % 2 === 0 && item.kind === 'Atom' && item.text === keyword)
  return at < 0 ? undefined : map.items[at + 1]
}

/** Formats a value with normalized spacing and order, so that values can be compared as strings. */
export const showEdn = (value: Edn): string => {
  // The suffix N marks a big integer, which equals the plain integer.
  if (value.kind === 'Atom') return value.text.replace(/^(-?\d+)N$/, '$1')
  const items = value.items.map(showEdn)
  if (value.kind === 'List') return `[${items.join(' ')}]`
  if (value.kind === 'Set') return `#{${items.sort().join(' ')}}`
  const entries = items.flatMap((key, index) => (index % 2 === 0 ? `${key} ${items[index + 1]}` : []))
  return `{${entries.sort().join(', ')}}`
}
