/**
 * The faults that api-reference.test.ts expects TypeDoc to report.
 *
 * @module
 */

export const undocumentedExport = (): number => 1

interface Hidden {
  readonly value: number
}

/** Links to {@link missingTarget}. */
export interface Options {
  readonly kind: 'tag'
  readonly undocumentedOption: number
  undocumentedMethod(): void
  /** Has a type that is not exported. */
  readonly inner: Hidden
  /** Documents its own field. */
  readonly anonymous: { readonly field: number }
}
