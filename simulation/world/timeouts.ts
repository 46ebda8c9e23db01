/** The timeouts of one server. Both levels give each server its own. */
import type { Timing } from '../../src/core/config.js'

/** The timeouts of a zoo.cfg. */
export type Timeouts = Pick<Timing, 'tickTimeMs' | 'initLimit' | 'syncLimit'>

/** Returns the time after which a server with these timeouts gives up on a silent peer. */
export const syncLimitMsOf = ({ syncLimit, tickTimeMs }: Timeouts): number => syncLimit * tickTimeMs

/** Returns whether two servers may have these timeouts. docs/operate.md requires each limit to exceed the other's tick. */
export const areCompatible = (one: Timeouts, other: Timeouts): boolean =>
  syncLimitMsOf(one) > other.tickTimeMs && syncLimitMsOf(other) > one.tickTimeMs

/** Formats the timeouts as in zoo.cfg. */
export const showTimeouts = ({ tickTimeMs, initLimit, syncLimit }: Timeouts): string =>
  `tickTime=${tickTimeMs} initLimit=${initLimit} syncLimit=${syncLimit}`
