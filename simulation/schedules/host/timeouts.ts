/** Gives the servers of a schedule their own timeouts, and changes them whenever a server restarts. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import { firstTimeoutsOf } from '../../host/ensemble/installation.js'
import type { HostCommand } from '../../host/schedule/schedule.js'
import { countTo } from '../../world/options.js'
import type { Timeouts } from '../../world/timeouts.js'
import { objects } from '../combinators.js'
import { timeoutsBeside } from '../timeouts.js'
import { type Cast } from './cast.js'
import { isolation, longMsOf } from './live-faults.js'
import type { Setup } from './setups.js'
import { all, either, type HostSteps, sometimes, stop, wait } from './steps.js'

/** Generates timeouts with which the final phase can pass. Its large writes need the long initLimit. */
const candidatesFor = ({ final }: Setup): fc.Arbitrary<Timeouts> =>
  objects(
    {},
    {
      tickTimeMs: fc.constantFrom(200, 500, 1000, 2000),
      initLimit: final?.hasNarrowLinks ? fc.constant(40) : fc.constantFrom(10, 40),
      syncLimit: fc.constantFrom(2, 3, 5),
    },
  )

/** Restarts the members one at a time. One then often loses contact, and the others may restart meanwhile. */
const rollingChange = (cast: Cast, edit: (server: ServerId) => HostSteps): HostSteps => {
  const members = countTo(cast.voters + cast.observers)
  const restart = (group: readonly ServerId[]): HostSteps => [
    stop(cast, group),
    group.map(edit),
    { kind: 'start', group },
  ]
  const loseOne = fc.constantFrom(...members).chain((server) => {
    const others = members.filter((id) => id !== server)
    const longMs = longMsOf(cast)
    return either(isolation(cast, server, longMs), [{ kind: 'isolate', server }, restart(others), wait(longMs)])
  })
  return [
    members.map((id) => [restart([id]), wait(300, 1000)]),
    sometimes(70, wait(1500), loseOne, { kind: 'heal' }),
    { kind: 'check' },
  ]
}

/** Begins the commands with a rolling change of the timeouts, and edits those of some servers before each later start. */
export const withOwnTimeouts = (
  setup: Setup,
  cast: Cast,
  commands: readonly HostCommand[],
): fc.Arbitrary<readonly HostCommand[]> =>
  timeoutsBeside(firstTimeoutsOf(setup), candidatesFor(setup)).chain((timeouts) => {
    const edit = (server: ServerId): HostSteps => objects({ kind: 'setTimeouts', server }, { timeouts })
    const editsBefore = (command: HostCommand): HostSteps =>
      command.kind === 'start' ? command.group.map((server) => sometimes(25, edit(server))) : []
    return all([rollingChange(cast, edit), commands.map((command) => [editsBefore(command), command])])
  })
