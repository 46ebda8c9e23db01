/** A link made by the page is a token for `zab replay`, and the other way round. */
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { packInBrowser, unpackInBrowser } from '../../../cli/explain/token.js'
import { stories } from '../../../cli/explain/run/scenarios.js'
import { packToken, unpackToken } from '../../../cli/fuzz/token.js'

describe('tokens', () => {
  it.each(stories.map(({ id, scenario }) => [id, scenario] as const))(
    '%s: read here and there',
    async (_, scenario) => {
      expect(unpackToken(await packInBrowser(scenario))).toEqual(right(scenario))
      expect(await unpackInBrowser(packToken(scenario))).toEqual(right(scenario))
    },
  )

  it('that are damaged are refused', async () => {
    const [story] = stories
    const token = story === undefined ? '' : packToken(story.scenario)
    expect(await unpackInBrowser(token.slice(0, 30))).toEqual(left(expect.stringMatching(/^(?!.*zab1\.)./)))
    expect(await unpackInBrowser('zab0.abc')).toEqual(left(expect.stringContaining('zab1.')))
  })
})
