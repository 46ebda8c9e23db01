/** Tests the order in which the servers of `zab/testing` and the sandbox list children. */
import { expect, it } from 'vitest'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { withDescendingChildren } from '../../../simulation/testing/servers.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import { operation } from '../../../src/client/api/index.js'
import * as server from '../../../src/server/server.js'

// The server reads a list of 100 names lazily.
it.each([3, 100])('lists %i children in descending order', async (length) => {
  const names = Array.from({ length }, (_, index) => `${100 + index}`)
  const ensemble = createEnsemble()
  const listed = await ensemble.run(async () => {
    const client = ensemble.client()
    await client.create('/p')
    await client.multi(names.map((name) => operation.create(`/p/${name}`, '')))
    return client.children('/p')
  })
  expect(listed).toEqual(names.toReversed())
  expect(ensemble.verdict()).toEqual({ kind: 'Consistent' })
})

it("reverses the children in every kind of response, and the fuzzer's checkers accept that order", () => {
  const descending = withDescendingChildren(server)
  const listings: string[] = []
  const observed: Program = {
    initial: descending.initial,
    step: (...input) => {
      const step = descending.step(...input)
      for (const effect of step.effects) {
        const body = effect.kind === 'ClientSend' && effect.message.kind === 'Reply' ? effect.message.body : undefined
        for (const result of body?.op === 'multiRead' ? body.results : [body])
          if (result !== undefined && 'children' in result) listings.push(`${body?.op} ${[...result.children].join()}`)
      }
      return step
    },
  }
  const commands: readonly Command[] = [
    { kind: 'advance', ms: 3000 },
    ...['/a', '/a/b', '/a/c'].map(
      (path): Command => ({ kind: 'request', client: 0, action: { op: 'create', path, value: 0 } }),
    ),
    ...(['getChildren', 'getChildren2', 'survey'] as const).map(
      (op): Command => ({ kind: 'request', client: 0, action: { op, path: '/a' } }),
    ),
    { kind: 'advance', ms: 1000 },
  ]
  const { violation } = runSchedule({ seed: 1, voters: 3, observers: 0, clients: 1 }, commands, observed)
  expect(listings.slice(0, 3)).toEqual(['getChildren c,b', 'getChildren2 c,b', 'multiRead c,b'])
  expect(violation).toBeUndefined()
})
