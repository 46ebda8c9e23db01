/** Short names for the most common commands of a schedule. */
import type { HostCommand } from '../../../simulation/host/schedule/schedule.js'

export const write = { kind: 'write', count: 8, bytes: 600 } as const
export const check = { kind: 'check' } as const
export const wait = (ms: number): HostCommand => ({ kind: 'advance', ms })
export const start = (...group: readonly number[]): HostCommand => ({ kind: 'start', group })
export const stop = (...group: readonly number[]): HostCommand => ({ kind: 'stop', group })
