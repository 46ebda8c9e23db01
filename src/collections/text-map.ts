/**
 * A `Map` and a `Set` for text of any length, such as paths. V8 hashes a string of more than 16,383 characters by its
 * length alone, so its own tables would compare such a key with every other key of that length.
 *
 * These tables find a long text piece by piece, and keep the order of insertion. The server uses sorted maps instead.
 */

const MAX_HASHED_LENGTH = 16_383

/** Stands for a long text, or for the first pieces of one. */
interface Prefix {
  readonly text: string
  readonly lastPiece: string
  readonly parent: Prefix | undefined
  /** The prefixes that are one piece longer, by that piece. */
  longer?: Map<string, Prefix>
}

export class TextMap<V> {
  private readonly table = new Map<string | Prefix, V>()
  /** The empty prefix. The first long key creates it. */
  private root: Prefix | undefined
  /** The last result of `find`. A caller usually passes one text several times, and V8 would hash its pieces again. */
  private latest: Prefix | undefined

  /** Like `Map.groupBy`. */
  static groupBy<A>(items: Iterable<A>, keyOf: (item: A) => string): TextMap<A[]> {
    const groups = new TextMap<A[]>()
    for (const item of items) {
      const text = keyOf(item)
      if (groups.get(text)?.push(item) === undefined) groups.set(text, [item])
    }
    return groups
  }

  get size(): number {
    return this.table.size
  }

  get(text: string): V | undefined {
    const key = this.find(text)
    return key === undefined ? undefined : this.table.get(key)
  }

  has(text: string): boolean {
    const key = this.find(text)
    return key !== undefined && this.table.has(key)
  }

  set(text: string, value: V): this {
    this.table.set(this.find(text) ?? this.insert(text), value)
    return this
  }

  /** Returns whether the map had the key. */
  delete(text: string): boolean {
    const key = this.find(text)
    if (key === undefined || !this.table.delete(key)) return false
    if (typeof key !== 'string') this.prune(key)
    return true
  }

  clear(): void {
    this.table.clear()
    this.root = this.latest = undefined
  }

  /** Returns a copy of the keys. */
  keys(): string[] {
    return Array.from(this.table.keys(), textOf)
  }

  /** Returns a copy of the values. */
  values(): V[] {
    return [...this.table.values()]
  }

  /** Returns a copy of the entries. */
  entries(): [string, V][] {
    return Array.from(this.table, ([key, value]) => [textOf(key), value])
  }

  /** Returns the key that stands for the text in `table`. A long text may have none yet. */
  private find(text: string): string | Prefix | undefined {
    if (text.length <= MAX_HASHED_LENGTH) return text
    if (this.latest?.text === text) return this.latest
    let prefix = this.root
    for (let start = 0; start < text.length; start += MAX_HASHED_LENGTH)
      prefix = prefix?.longer?.get(text.slice(start, start + MAX_HASHED_LENGTH))
    return (this.latest = prefix)
  }

  private insert(text: string): Prefix {
    let prefix = (this.root ??= { text: '', lastPiece: '', parent: undefined })
    for (let start = 0; start < text.length; start += MAX_HASHED_LENGTH) {
      const end = start + MAX_HASHED_LENGTH
      const [parent, lastPiece] = [prefix, text.slice(start, end)]
      parent.longer ??= new Map()
      prefix = parent.longer.getOrInsert(lastPiece, { text: text.slice(0, end), lastPiece, parent })
    }
    return (this.latest = prefix)
  }

  /** Forgets the prefixes that no key needs. */
  private prune(deleted: Prefix): void {
    this.latest = undefined
    for (let prefix = deleted; prefix.parent !== undefined; prefix = prefix.parent) {
      if (this.table.has(prefix) || (prefix.longer?.size ?? 0) > 0) return
      prefix.parent.longer?.delete(prefix.lastPiece)
    }
  }
}

const textOf = (key: string | Prefix): string => (typeof key === 'string' ? key : key.text)

export type ReadonlyTextMap<V> = Pick<TextMap<V>, 'size' | 'get' | 'has' | 'keys' | 'values' | 'entries'>

export class TextSet extends TextMap<true> {
  constructor(texts: Iterable<string> = []) {
    super()
    for (const text of texts) this.add(text)
  }

  add(text: string): this {
    return this.set(text, true)
  }
}
