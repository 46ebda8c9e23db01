/** Tests that the explainer and `zab fuzz --replay` accept each other's tokens. */
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { packInBrowser, unpackInBrowser } from '../../../tools/explainer/token.js'
import { presets } from '../../../tools/explainer/run/scenarios.js'
import { packToken, unpackToken } from '../../../tools/cli/fuzz/token.js'

describe('replay tokens', () => {
  it.each(presets.map(({ id, scenario }) => [id, scenario] as const))(
    'round-trip between the browser and the CLI for %s',
    async (_, scenario) => {
      expect(unpackToken(await packInBrowser(scenario))).toEqual(right(scenario))
      expect(await unpackInBrowser(packToken(scenario))).toEqual(right(scenario))
    },
  )

  it('are rejected if truncated or wrongly prefixed', async () => {
    const [preset] = presets
    const token = preset === undefined ? '' : packToken(preset.scenario)
    expect(await unpackInBrowser(token.slice(0, 30))).toEqual(left(expect.stringMatching(/^(?!.*zab1\.)./)))
    expect(await unpackInBrowser('zab0.abc')).toEqual(left(expect.stringContaining('zab1.')))
  })
})
