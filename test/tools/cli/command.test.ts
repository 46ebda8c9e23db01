/** Tests that suggested commands match the way `zab` is installed. */
import { expect, it } from 'vitest'
import { invocationOf } from '../../../tools/cli/command.js'

it.each([
  ['/usr/local/bin/zab', 'zab'],
  ['/project/node_modules/.bin/zab', 'npx zab'],
  ['/checkout/dist/bundle/main.js', 'npm run -s zab --'],
  [undefined, 'npm run -s zab --'],
])('suggests the matching command when started as %s', (program, call) => {
  expect(invocationOf(program)).toBe(call)
})
