/** The project version is available when running from source. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { projectVersion } from '../../../src/host/node/project.js'

it('returns the version in package.json', () => {
  const description = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')
  expect(description).toContain(`"version": "${projectVersion()}"`)
})
