/** Tests the order of steps and effects. Each event names a token, and its step has one effect per listed number. */
import { expect, it } from 'vitest'
import type { ServerEffect } from '../../src/server/effect.js'
import { Engine } from '../../src/shell/engine.js'
import { configOf } from '../server/ensemble.js'

/** The effects 2 and 3 raise the event with their number, and the effect 9 stops the engine. */
it.each<[string, Readonly<Record<number, readonly number[]>>, string]>([
  ['runs the events of its effects after the step, in order', { 1: [2, 3, 4], 2: [5] }, '[1] 2 3 4 [2] 5 [3] [7]'],
  ['performs no further effect or step once an effect has stopped it', { 1: [2, 9, 4] }, '[1] 2 9'],
])('%s', (_, script, expected) => {
  const seen: string[] = []
  const engine: Engine = new Engine(configOf({ participants: 1 }, 1), () => ({ wallMs: 0, monotonicMs: 0 }), {
    step: (_config, server, event) => {
      if (event.kind !== 'Persisted') expect.unreachable()
      seen.push(`[${event.token}]`)
      const effects = (script[event.token] ?? []).map(
        (connection): ServerEffect => ({ kind: 'ClientPause', connection }),
      )
      return { server, effects, clauses: [] }
    },
    perform: (effect) => {
      if (effect.kind !== 'ClientPause') expect.unreachable()
      seen.push(String(effect.connection))
      if (effect.connection <= 3) engine.dispatch({ kind: 'Persisted', token: effect.connection })
      if (effect.connection === 9) engine.stop()
    },
  })
  for (const token of [1, 7]) engine.dispatch({ kind: 'Persisted', token })
  expect(seen.join(' ')).toBe(expected)
})
