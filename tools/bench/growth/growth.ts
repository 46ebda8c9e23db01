/** Computes how a row's cost grows with ten times the size, and decides whether that is too much. */
import * as t from 'io-ts'
import { median } from '../statistics.js'

export const SCALE = 10

/** Linear work grows 10 times and quadratic work 100 times. This margin is for sorting, caches and noise. */
const MARGIN = 1.5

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
  /** The largest acceptable factor. */
  readonly limit: number
}

export type Figures = Readonly<Record<keyof typeof NOISE, Growth>>

const byResource = (growthOf: (resource: keyof Figures) => Growth): Figures => ({
  cpuMs: growthOf('cpuMs'),
  peakMiB: growthOf('peakMiB'),
})

const netOf = ({ startUp, ...sizes }: Sample, resource: keyof Figures): Omit<Growth, 'limit'> => {
  const netAt = (size: keyof typeof sizes): number => Math.max(0, sizes[size][resource] - startUp[resource])
  const [usual, tenfold] = [netAt('usual'), netAt('tenfold')]
  const noise = NOISE[resource]
  return { usual, tenfold, factor: Math.max(tenfold, noise) / Math.max(usual, noise) }
}

/** Returns the costs of a sample and their growth. The limit follows a straight line, or a steeper `reference`. */
export const figuresOf = (sample: Sample, reference?: Sample): Figures =>
  byResource((resource) => ({
    ...netOf(sample, resource),
    limit: MARGIN * Math.max(SCALE, reference === undefined ? 0 : netOf(reference, resource).factor),
  }))

/** Returns the median of each figure. A factor thus compares only runs of one sample, which met the same machine. */
export const medianOf = (all: readonly Figures[]): Figures =>
  byResource((resource) => {
    const middle = (field: keyof Growth): number => median(all.map((figures) => figures[resource][field])) ?? NaN
    return { usual: middle('usual'), tenfold: middle('tenfold'), factor: middle('factor'), limit: middle('limit') }
  })

export const isWithinLimit = ({ cpuMs, peakMiB }: Figures): boolean =>
  cpuMs.factor <= cpuMs.limit && peakMiB.factor <= peakMiB.limit
