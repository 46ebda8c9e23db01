/** Adapts simulator commands to fast-check's model-based testing. The model is the set of running servers. */
import type * as FastCheck from 'fast-check'
import { checkArguments } from '../../src/client/validation.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Command } from '../simulator/command.js'
import { showCommand } from '../simulator/command.js'
import type { WorldOptions } from '../simulator/options.js'
import type { CheckedWorld } from '../simulator/checked-world.js'
import { makeCheckedWorld } from '../simulator/checked-world.js'
import { worldRule } from './validation.js'

export interface WorldModel {
  /** The running servers. The set is refreshed after each command, because a server can also stop on its own. */
  readonly up: Set<ServerId>
}

/**
 * Creates a world with all servers running, and its model. Use it as `fc.modelRun(() => worldSetup(options),
 * commands)`. Throws if the options are invalid.
 */
export const worldSetup = (options: WorldOptions): { readonly model: WorldModel; readonly real: CheckedWorld } => {
  checkArguments('worldSetup', { options: worldRule }, [options])
  const real = makeCheckedWorld(options)
  return { model: { up: new Set(real.servers) }, real }
}

/**
 * Wraps a simulator command for fast-check. A crash or pause requires a running server, and a restart requires a
 * stopped server.
 */
export const worldCommand = (command: Command): FastCheck.Command<WorldModel, CheckedWorld> => ({
  check: ({ up }) => {
    switch (command.kind) {
      case 'crash':
      case 'pause':
        return up.has(command.server)
      case 'restart':
        return !up.has(command.server)
      default:
        return true
    }
  },
  run: ({ up }, world) => {
    world.run(command)
    const violation = world.violation()
    if (violation !== undefined) throw new Error(`${violation.clause}: ${violation.what}`)
    // A crash command that sets the `effect` or `at` field is deferred, so the crash may never happen.
    const isImmediateCrash = command.kind === 'crash' && command.effect === undefined && command.at === undefined
    if (isImmediateCrash && world.isUp(command.server))
      throw new Error(`server ${command.server} is still running after a crash command`)
    // A server may stop again at once after a fatal error.
    if (command.kind === 'restart' && !world.isUp(command.server) && world.fatals().length === 0)
      throw new Error(`server ${command.server} is not running after a restart command`)
    up.clear()
    for (const server of world.servers) if (world.isUp(server)) up.add(server)
  },
  toString: () => showCommand(command),
})
