/**
 * Divides a run into phases, so that a fault can wait for a later part of a program whose length is unknown.
 *
 * A phase begins where the program changes what it does: at an unfamiliar request that follows many familiar ones. So
 * loading a cache is one phase, whether it takes a hundred requests or a million.
 */
import type { Request } from '../../src/service/request.js'

/**
 * The numbers of path segments by which requests are compared. Each depth is followed separately, because a program that
 * reads /users/alice and /users/bob never repeats a whole path, but does repeat its first segment.
 */
const DEPTHS = [0, 1, 2, Infinity]

/** A program with fewer requests has one phase. */
const FIRST_WINDOW = 32

/** The requests so far, compared at one depth. Positions count the requests of all clients. */
interface View {
  readonly depth: number
  /** The position of the latest request of each kind. */
  readonly seenAt: Map<string, number>
  /** A request is familiar if its kind has occurred within this many requests. */
  window: number
  unfamiliarAt: number
}

export class Phases {
  private position = 0
  private readonly views = DEPTHS.map(
    (depth): View => ({ depth, seenAt: new Map(), window: FIRST_WINDOW, unfamiliarAt: 0 }),
  )

  /** Records the next request, and returns whether it begins a phase. */
  add(request: Request): boolean {
    this.position += 1
    const [changed] = this.views.filter((view) => this.addTo(view, kindOf(request, view.depth)))
    // A long loop would otherwise begin a phase in each iteration. This way, n requests have O(log n) phases.
    if (changed !== undefined) changed.window *= 2
    return changed !== undefined
  }

  /** Returns whether the request is the first unfamiliar one within the view's window. */
  private addTo(view: View, kind: string): boolean {
    const { position } = this
    const { seenAt, window, unfamiliarAt } = view
    const isFamiliar = position - (seenAt.get(kind) ?? -Infinity) <= window
    seenAt.set(kind, position)
    if (!isFamiliar) view.unfamiliarAt = position
    return !isFamiliar && position - unfamiliarAt > window
  }
}

type Part = Request | Extract<Request, { readonly op: 'multi' | 'multiRead' }>['operations'][number]

/** Returns a request's operation, its mode of creation and the start of its path. Numbers in the path are ignored. */
const kindOf = (request: Part, depth: number): string => {
  if ('operations' in request) return `[${[...new Set(request.operations.map((each) => kindOf(each, depth)))].join()}]`
  const segments = 'path' in request ? (request.path ?? '').split('/').slice(1, 1 + depth) : []
  return [request.op, 'flags' in request ? request.flags : '', ...segments.map(withoutNumbers)].join(' ')
}

/** Makes texts equal that differ only in their numbers, such as `job-9` and `job-10`. */
export const withoutNumbers = (text: string): string => text.replaceAll(/\d+/g, '0')
