/**
 * Fault injection. There are two ways to inject a fault, and neither changes the production code:
 *
 * - Replace entries in the core's record of rules (src/core/rules.ts).
 * - Patch a step function. A patch has the signature of the function that it replaces, and calls that function. The
 *   compiler therefore rejects a patch that no longer fits the code.
 */
import type { Program } from '../world/machines/node.js'
import type { CoreConfig } from '../../src/core/config.js'
import type { Event } from '../../src/core/event.js'
import type { Peer, Step } from '../../src/core/peer.js'
import type { Premises, Rules } from '../../src/core/rules.js'
import { rules } from '../../src/core/rules.js'
import { checkedStep } from '../../src/server/peers/claims.js'
import type { ServerConfig, StepCore } from '../../src/server/config.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { ServerEvent } from '../../src/server/event.js'
import * as server from '../../src/server/server.js'
import type { Server, ServerStep } from '../../src/server/server.js'

/** The core's `step`, or a patch of it. */
export type CoreProgram = <T>(config: CoreConfig, peer: Peer<T>, event: Event<T>) => Step<T>

/** An implementation with an injected bug. */
export interface Fault {
  readonly rules: Rules
  /** The patched core. Checkers that run only the core use it. */
  readonly core?: CoreProgram
  /** The patched server, which includes the patched core. Checkers that run whole servers use it. */
  readonly program?: Program
}

/** The correct implementation. */
export const noFault: Fault = { rules }

/** Returns the rules, by default the standard ones, with the given premises replaced. */
export const withPremises = (changed: Partial<Premises>, base = rules): Rules => ({
  ...base,
  premises: { ...base.premises, ...changed },
})

/** Returns the fault that replaces the core's `step`, both on its own and behind a server's packet check. */
export const patchCore = (core: CoreProgram, changed = rules): Fault => {
  const stepCore: StepCore = (config, peer, event) => checkedStep(config, peer, event, core)
  return { rules: changed, core, program: rewriteConfig((config) => ({ ...config, stepCore })) }
}

/** Returns the fault that replaces the server's `step`. */
export const patchServer = (program: Program, changed = rules): Fault => ({ rules: changed, program })

/** Returns whether a checker that runs only the core can inject the fault. */
export const isInCore = ({ core, program }: Fault): boolean => core !== undefined || program === undefined

/** Returns a server that rewrites the result of every step. */
export const rewriteSteps = (
  rewrite: (before: Server, event: ServerEvent, step: ServerStep) => ServerStep,
): Program => ({
  initial: server.initial,
  step: (config, before, event, now) => rewrite(before, event, server.step(config, before, event, now)),
})

/** Returns a server that replaces each effect with any number of effects. */
export const rewriteEffects = (rewrite: (effect: ServerEffect) => readonly ServerEffect[]): Program =>
  rewriteSteps((_before, _event, step) => ({ ...step, effects: step.effects.flatMap(rewrite) }))

/** Returns a server that rewrites each event before it handles the event. */
export const rewriteEvents = (rewrite: (event: ServerEvent, config: ServerConfig) => ServerEvent): Program => ({
  initial: server.initial,
  step: (config, before, event, now) => server.step(config, before, rewrite(event, config), now),
})

/** Returns a server that handles each event with a rewritten configuration. */
export const rewriteConfig = (rewrite: (config: ServerConfig, event: ServerEvent) => ServerConfig): Program => ({
  initial: server.initial,
  step: (config, before, event, now) => server.step(rewrite(config, event), before, event, now),
})

/** Returns a server that drops the matching events. */
export const ignoreEvents = (isIgnored: (server: Server, event: ServerEvent) => boolean): Program => ({
  initial: server.initial,
  step: (config, before, event, now) =>
    isIgnored(before, event) ? { server: before, effects: [], clauses: [] } : server.step(config, before, event, now),
})

/** Like `rewriteSteps`, but carries extra state from step to step. A restart resets that state. */
export const rewriteStepsWithState = <Extra>(
  initial: Extra,
  rewrite: (before: Server, event: ServerEvent, step: ServerStep, extra: Extra) => readonly [ServerStep, Extra],
): Program =>
  rewriteSteps((before: Server & { readonly extra?: Extra }, event, step) => {
    const [rewritten, extra] = rewrite(before, event, step, before.extra ?? initial)
    return { ...rewritten, server: { ...rewritten.server, extra } }
  })
