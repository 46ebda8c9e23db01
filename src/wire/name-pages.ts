/**
 * Encodes a long list of child names once for all its readers. After a change, every watcher requests the same list.
 *
 * A list is divided into pages, and the bytes of the most recently encoded pages are cached. A reader holds only its
 * position, and encodes a page again if the cache has dropped it. The cache's limit therefore holds for any number of
 * lists and of slow readers.
 */
import type { SharedNames } from '../service/response.js'
import { PAUSE, Writer } from './jute.js'

/** Consecutive names of a list. A page does not reference the list, so the cache keeps no old tree in memory. */
interface Page {
  readonly firstName: string
}

/** The division of a list into pages. The readers that measure the list extend it together. */
interface Index {
  readonly pages: Page[]
  /** The encoded size of these pages. */
  bytes: number
  /** The first name that is on no page yet. */
  nextName: string | undefined
}

/** The memory of a cached page, apart from its bytes. */
const PAGE_OVERHEAD_BYTES = 300

export class NamePages {
  private readonly indexes = new WeakMap<SharedNames, Index>()
  /** The encoded pages, oldest first. */
  private readonly cache = new Map<Page, Uint8Array>()
  private cachedBytes = 0
  private readonly writer = new Writer()

  /** @param pageBytes a page ends with the name that reaches this size */
  constructor(
    private readonly pageBytes: number,
    private readonly maxCachedBytes: number,
  ) {}

  /** Returns the encoded size of the names, without their count. Yields PAUSE after each page that it has to encode. */
  *measure(names: SharedNames): Generator<Uint8Array, number> {
    const index = this.indexOf(names)
    while (index.nextName !== undefined) {
      this.addPage(names, index, { firstName: index.nextName })
      yield PAUSE
    }
    return index.bytes
  }

  /** Yields the encoded names page by page. The caller must not modify the bytes. */
  *encode(names: SharedNames): Generator<Uint8Array, void> {
    yield* this.measure(names)
    for (const page of this.indexOf(names).pages) yield this.cache.get(page) ?? this.encodePage(names, page).bytes
  }

  private indexOf(names: SharedNames): Index {
    return this.indexes.getOrInsertComputed(names, emptyIndexOf)
  }

  private addPage(names: SharedNames, index: Index, page: Page): void {
    const { bytes, nextName } = this.encodePage(names, page)
    index.pages.push(page)
    index.bytes += bytes.length
    index.nextName = nextName
  }

  /** Encodes and caches a page. Also returns the name that follows the page. */
  private encodePage(names: SharedNames, page: Page): { bytes: Uint8Array; nextName: string | undefined } {
    const nextName = this.writeNames(names.from(page.firstName))
    const bytes = this.writer.take()
    this.cache.set(page, bytes)
    this.cachedBytes += PAGE_OVERHEAD_BYTES + bytes.length
    this.dropOldest()
    return { bytes, nextName }
  }

  /** Writes one page of names, and returns the next name. */
  private writeNames(names: Iterable<string>): string | undefined {
    this.writer.reset()
    for (const name of names) {
      if (this.writer.length >= this.pageBytes) return name
      this.writer.string(name)
    }
    return undefined
  }

  private dropOldest(): void {
    for (const [page, bytes] of this.cache) {
      if (this.cachedBytes <= this.maxCachedBytes) return
      this.cache.delete(page)
      this.cachedBytes -= PAGE_OVERHEAD_BYTES + bytes.length
    }
  }
}

const emptyIndexOf = ([nextName]: SharedNames): Index => ({ pages: [], bytes: 0, nextName })
