/** The translator stops at the first construct that it does not understand. It never guesses, and skips nothing. */
import type ts from 'typescript'

/** Thrown inside the translator. `translate` returns it as a value. */
export class Unsupported extends Error {
  constructor(
    readonly construct: string,
    readonly remedy: string,
    /** The innermost node around the construct. `within` sets it. */
    readonly node?: ts.Node,
  ) {
    super(construct)
  }
}

/** Stops the translation. `construct` is a noun phrase, and `remedy` is a sentence. */
export const refuse = (construct: string, remedy = 'Use syntax that src/core already uses.'): never => {
  throw new Unsupported(construct, remedy)
}

/** Runs the translation of a node, and attributes any refusal without a place to that node. */
export const within = <A>(node: ts.Node, translate: () => A): A => {
  try {
    return translate()
  } catch (error) {
    if (!(error instanceof Unsupported) || error.node !== undefined) throw error
    throw new Unsupported(error.construct, error.remedy, node)
  }
}
