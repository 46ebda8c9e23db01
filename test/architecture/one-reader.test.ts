/** Checks that the lint rule detects each way to read a file outside the readers. */
import { fileURLToPath } from 'node:url'
import { ESLint } from 'eslint'
import tseslint from 'typescript-eslint'
import { expect, it } from 'vitest'

const eslint = new ESLint({
  cwd: fileURLToPath(new URL('../..', import.meta.url)),
  overrideConfig: tseslint.configs.disableTypeChecked,
  ruleFilter: ({ ruleId }) => ruleId === 'zab/one-reader',
})

it.each([
  ['tools/cli/a.ts', "import { readFileSync } from 'node:fs'", 1],
  ['tools/cli/a.ts', "import { readFile as read } from 'node:fs/promises'", 1],
  ['tools/cli/a.ts', "const { readFileSync } = await import('node:fs')", 1],
  ['oracle/runners/a.ts', "fs.createReadStream('a')", 1],
  ['src/shell/a.ts', "host.files.readFile('a')", 1],
  ['src/shell/a.ts', "readText(host.files, 'a')", 0],
  ['src/host/node/small-file.ts', "import { readSync } from 'node:fs'", 0],
])('in %s, finds in %s %i violations', async (filePath, code, count) => {
  const [result] = await eslint.lintText(code, { filePath })
  expect(result?.messages.map(({ ruleId }) => ruleId)).toEqual(Array(count).fill('zab/one-reader'))
})
