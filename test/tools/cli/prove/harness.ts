/** Runs `zab prove` in the test process, on the real protocol or on variants with other guards. */
import type { Guard } from '../../../../spec/logic/system.js'
import type { Protocol } from '../../../../spec/protocol/system.js'
import { protocol } from '../../../../spec/protocol/system.js'
import type { Flags } from '../../../../tools/cli/prove/flags.js'
import { prove } from '../../../../tools/cli/prove/prove.js'
import type { Subject } from '../../../../tools/cli/prove/subject.js'
import { captureOutput } from '../../../support/run-command.js'

/** The time limit only detects hangs. */
const FLAGS: Flags = {
  jobs: 1,
  seed: 0,
  seeds: 1,
  timeout: 900_000,
  root: '.',
  json: true,
}

const captureJson = async (run: () => Promise<number>) => {
  const { status, stdout } = await captureOutput(run)
  const json: unknown = JSON.parse(stdout)
  return { status, json }
}

/** Returns the exit code and the report. */
export const proveAsJson = (subject: Subject, flags: Partial<Flags> = {}) =>
  captureJson(() => prove({ ...FLAGS, ...flags }, subject))

/** Runs the whole proof, which is the command's default. Returns the exit code and the report. */
export const proveAllAsJson = () => captureJson(() => prove({ ...FLAGS, jobs: 2 }))

type Change = (guards: readonly Guard[]) => readonly Guard[]

/** Returns the protocol with other guards for one action. */
export const changeGuards = (name: string, change: Change): Protocol => ({
  ...protocol,
  actions: protocol.actions.map((each) => (each.name === name ? { ...each, guards: change(each.guards) } : each)),
})

/** Returns a change that deletes one guard. */
export const without =
  (name: string): Change =>
  (guards) => {
    if (!guards.some((guard) => guard.name === name)) throw new RangeError(`there is no guard "${name}"`)
    return guards.filter((guard) => guard.name !== name)
  }
