/**
 * Shrinking for values that are generated in stages, such as a world and then its commands. The built-in shrinkers of
 * fast-check would draw new commands whenever an earlier stage shrinks, and so lose the failure. This arbitrary
 * simplifies the finished value instead, and fast-check runs the search.
 */
import * as fc from 'fast-check'

export interface Simplification<A> {
  /** Returns candidates that each simplify the value by one change, the largest changes first. */
  readonly simpler: (value: A) => readonly A[]
  /** Returns more candidates, for when no simpler one fails. */
  readonly lastResort?: (value: A) => readonly A[]
  /** Returns a key that identifies a candidate, so that none runs twice. */
  readonly keyOf: (value: A) => string
}

/** The shrinking context of a candidate. `index` is its position in the list that it came from. */
class Progress {
  constructor(
    readonly tried = new Set<string>(),
    readonly index = 0,
  ) {}
}

/** Generates the values of `source`, and shrinks them with a `Simplification`. */
export class Shrinkable<A> extends fc.Arbitrary<A> {
  constructor(
    private readonly source: fc.Arbitrary<A>,
    private readonly simplification: Simplification<A>,
  ) {
    super()
  }

  generate(random: fc.Random): fc.Value<A> {
    // A bias toward extreme values would distort the weights of the commands.
    return new fc.Value(this.source.generate(random, undefined).value, undefined)
  }

  canShrinkWithoutContext(_value: unknown): _value is A {
    return false
  }

  /**
   * Yields the simpler candidates that have not run yet. It starts at the position of the last candidate that kept the
   * failure, because the ones before that position are likely to pass again.
   */
  shrink(value: A, context: unknown): IteratorObject<fc.Value<A>> {
    const { simpler, lastResort, keyOf } = this.simplification
    const { tried, index: resumeAt } = context instanceof Progress ? context : new Progress()
    function* candidates(): Generator<readonly [index: number, candidate: A]> {
      const all = [...simpler(value).entries()]
      yield* [...all.slice(resumeAt), ...all.slice(0, resumeAt)]
      for (const candidate of lastResort?.(value) ?? []) yield [0, candidate]
    }
    /** Marks the candidate as tried, and returns whether it was new. */
    const isFirstAttempt = (candidate: A): boolean => {
      const key = keyOf(candidate)
      const isNew = !tried.has(key)
      tried.add(key)
      return isNew
    }
    return candidates()
      .filter(([, candidate]) => isFirstAttempt(candidate))
      .map(([index, candidate]) => new fc.Value(candidate, new Progress(tried, index)))
  }
}

/**
 * Returns the simplest failure that fast-check finds before `isOver` returns true.
 *
 * @param run resolves to the candidate, or to its failing part, if the failure recurs, and otherwise to undefined
 */
export const shrink = async <A>(
  failed: A,
  { simpler, lastResort, keyOf }: Simplification<A>,
  run: (candidate: A) => Promise<A | undefined>,
  isOver: () => boolean = () => false,
): Promise<A> => {
  let best = failed
  // fast-check would mistake an exception for the failure.
  const errors: unknown[] = []
  const candidates = new Shrinkable(fc.constant(failed), {
    simpler: () => simpler(best),
    lastResort: () => lastResort?.(best) ?? [],
    keyOf,
  })
  /** Runs a candidate, and keeps it as `best` if it still fails. Stops fast-check after an error or `isOver`. */
  const passes = async (candidate: A): Promise<boolean> => {
    // The argument `true` makes fast-check stop instead of skipping the candidate.
    if (errors.length > 0 || isOver()) throw new fc.PreconditionFailure(true)
    const failure = await run(candidate).catch((error: unknown) => void errors.push(error))
    best = failure ?? best
    return failure === undefined
  }
  await fc.assert(
    // The original value is known to fail. Report that without running it, so that fast-check starts to shrink.
    fc.property(candidates, async (candidate) => candidate !== failed && passes(candidate)),
    // Without the default plugins, a failure does not reject.
    { numRuns: 1, noDefaultPlugins: true },
  )
  if (errors.length > 0) throw errors[0]
  return best
}

/** Returns copies of a list that each omit one chunk: each half, then each quarter, and so on, from the end. */
export const withoutChunks = <A>(list: readonly A[], length = Math.ceil(list.length / 2)): readonly (readonly A[])[] =>
  list.length === 0
    ? []
    : [
        ...Array.from({ length: Math.ceil(list.length / length) }, (_, index) => {
          const end = list.length - index * length
          return [...list.slice(0, Math.max(0, end - length)), ...list.slice(end)]
        }),
        ...(length === 1 ? [] : withoutChunks(list, Math.ceil(length / 2))),
      ]
