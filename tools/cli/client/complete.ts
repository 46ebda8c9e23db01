/** Tab completion for command names and znode paths. */
import type { Client } from '../../../src/client/node/index.js'
import { commandNames } from './shell.js'
import { plainValue } from '../../../src/text/plain-text.js'

/** The result that Node's readline expects: the candidates, and the text that they would replace. */
export type TabCompletion = [readonly string[], string]

const TIMEOUT_MS = 1000
const MAX_COMPLETIONS = 200

/** Returns completions for the last word of `line`. A failed request yields no completions. */
export const complete = async (client: Pick<Client, 'children'> | undefined, line: string): Promise<TabCompletion> => {
  const word = line.slice(line.lastIndexOf(' ') + 1)
  // The first word is the command name. Later words are completed only if they are paths.
  if (word === line) return [commandNames.filter((name) => name.startsWith(word)).map((name) => `${name} `), word]
  if (!word.startsWith('/') || client === undefined) return [[], word]
  const parent = word.slice(0, word.lastIndexOf('/'))
  const names = await client.children(parent === '' ? '/' : parent, { timeoutMs: TIMEOUT_MS }).catch(() => [])
  const paths = names
    // Skip names that would need quoting or escaping.
    .filter((name) => plainValue(name) === name && !/[\s"']/.test(name))
    .map((name) => `${parent}/${name}`)
    .filter((path) => path.startsWith(word))
  return [paths.sort().slice(0, MAX_COMPLETIONS), word]
}
