// Tests that a failure runs a second time, always fails, and carries a warning unless it repeats.
import { expect, it } from 'vitest'
import { withRerun } from '../../../simulation/testing/index.js'

it.each<readonly [string, readonly (boolean | string)[], readonly RegExp[]]>([
  ['runs a passing test once', [true], [/^undefined$/]],
  ['keeps a failure that repeats', ['a', 'a'], [/^Error: a$/]],
  ['fails although the rerun passes', [false, true], [/^Error: NOT REPEATABLE/]],
  ['shows the line that differs', ['a\nb', 'a\nc'], [/NOT REPEATABLE.*\n.* b\n.* c\n[^]*\na\nb$/]],
  ['keeps the warning while a failure shrinks', ['a', 'b', 'b'], [/NOT REPEATABLE[^]*a$/, /NOT REPEATABLE[^]*b$/]],
])('%s', async (_title, outcomes, messages) => {
  let count = 0
  const test = withRerun(async () => {
    const outcome = outcomes[count++]
    return typeof outcome === 'string' ? Promise.reject(new Error(outcome)) : outcome
  })
  for (const message of messages) expect(await test().then(String, String)).toMatch(message)
  expect(count).toBe(outcomes.length)
})
