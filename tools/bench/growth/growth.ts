/** Computes how a row's cost grows with ten times the size, and decides whether that is too much. */
import * as t from 'io-ts'
import { median } from '../statistics.js'

export const SCALE = 10

/** Linear work grows 10 times and quadratic work 100 times. The margin is for sorting, caches and noise. */
export const MAX_GROWTH = 15

/** Smaller figures count as these, because they show a collection or a resize of the heap more than the work. */
const NOISE = { cpuMs: 20, peakMiB: 32 } as const

export const CostCodec = t.readonly(t.type({ cpuMs: t.number, peakMiB: t.number }), 'Cost')

/** One measurement of a row. Both other costs include `startUp`. */
export const Sample = t.readonly(t.type({ startUp: CostCodec, usual: CostCodec, tenfold: CostCodec }), 'Sample')
export type Sample = t.TypeOf<typeof Sample>

export interface Growth {
  /** The cost at the usual size, without start-up. */
  readonly usual: number
  readonly tenfold: number
  readonly factor: number
}

export type Figures = Readonly<Record<keyof typeof NOISE, Growth>>

const growthOf = (samples: readonly Sample[], resource: keyof Figures): Growth => {
  const netAt = (size: 'usual' | 'tenfold'): number =>
    Math.max(0, median(samples.map((sample) => sample[size][resource] - sample.startUp[resource])) ?? NaN)
  const [usual, tenfold] = [netAt('usual'), netAt('tenfold')]
  return { usual, tenfold, factor: Math.max(tenfold, NOISE[resource]) / Math.max(usual, NOISE[resource]) }
}

/** Returns the median costs of a row without start-up, and their growth. */
export const figuresOf = (samples: readonly Sample[]): Figures => ({
  cpuMs: growthOf(samples, 'cpuMs'),
  peakMiB: growthOf(samples, 'peakMiB'),
})

/** Returns whether both time and memory grow at most `MAX_GROWTH` times. Figures without a sample do not. */
export const isWithinLimit = ({ cpuMs, peakMiB }: Figures): boolean =>
  cpuMs.factor <= MAX_GROWTH && peakMiB.factor <= MAX_GROWTH
