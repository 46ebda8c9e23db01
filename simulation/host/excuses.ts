/**
 * Every exception that the checks of whole servers make, with the sentence of the documentation that allows it. A check
 * may excuse no more than that sentence does.
 */

/** A sentence, and the page that contains it. A test looks each sentence up. */
interface Quotation {
  readonly page: string
  readonly sentence: string
}

export const excuses = {
  unrecordedEnd: {
    page: 'docs/data-directory.md',
    sentence: 'It is also a log that lost its end before the superblock recorded that end.',
  },
  tornWrite: {
    page: 'proofs/README.md',
    sentence: 'It can mistake a power failure for damage,',
  },
  waitingPackets: {
    page: 'docs/guarantees.md',
    sentence:
      'A server loses contact while packets wait for it for more than half a tick, because of a pause, an overload or a slow network.',
  },
} as const satisfies Readonly<Record<string, Quotation>>

export type Excuse = keyof typeof excuses
