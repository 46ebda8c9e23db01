/** The event journal for failure reports. It is off by default, and a failing run is replayed to record it. */
import type { ServerId } from '../../../src/core/configuration.js'

/**
 * The priority of a note. Faults and changes of service are essential, requests and epoch writes are helpful, and
 * appends are details. A phase is a server's position within the protocol.
 */
export type Weight = 'essential' | 'helpful' | 'phase' | 'detail'

export type JournalItem =
  | {
      readonly kind: 'note'
      readonly atMs: number
      readonly weight: Weight
      readonly server?: ServerId
      /** Marks the note that reports the violation. */
      readonly isViolation?: true
      readonly text: string
    }
  | {
      readonly kind: 'message'
      readonly atMs: number
      readonly from: ServerId
      readonly to: ServerId
      readonly text: string
    }
