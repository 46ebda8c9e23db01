/** Tests that the title and the caption of a fault name what has happened, and to which server. */
import { expect, it } from 'vitest'
import type { Command } from '../../../../simulation/world/command.js'
import { isolate, wait, write } from '../../../../tools/explainer/run/presets/script.js'
import { NO_SCRIPT, narrate } from '../../../../tools/explainer/stage/narration.js'
import { mentioning } from '../../../support/messages.js'
import { playHealthy } from '../run/runs.js'

const momentsAfter = (...commands: readonly Command[]) => narrate(playHealthy(...commands), NO_SCRIPT)

it.each([1, 2, 3])(
  'names the isolated server after server %i was isolated, although the third is cut off too',
  (first) => {
    for (const id of [1, 2, 3].filter((other) => other !== first))
      for (const command of [isolate(id), { kind: 'partition', group: [id] } as const])
        expect(momentsAfter(isolate(first), command).at(-1)?.caption?.event).toMatchObject({
          kind: 'Isolated',
          server: { id },
        })
  },
)

it.each<readonly [event: string, verb: string, Command]>([
  ['Crashed', 'crashes', { kind: 'crash', server: 2, at: 'synced' }],
  ['Crashed', 'crashes', { kind: 'crash', server: 2, at: 'unsynced' }],
  ['Resumed', 'resumes', { kind: 'pause', server: 2, ms: 1 }],
])('gives the event %s its own title if it comes by itself: %s, %o', (kind, verb, command) => {
  const moments = momentsAfter(command, wait(2), ...write('/a'), wait(100))
  const { view } = moments.find(({ caption }) => caption?.event?.kind === kind) ?? expect.unreachable()
  expect(view.title).toMatch(mentioning(2, verb))
})
