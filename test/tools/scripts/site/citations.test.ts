/** Tests which parts of a source listing become links. test/browser/site.test.ts follows them in the built site. */
import { expect, it } from 'vitest'
import { readProjectFile } from '../../../../src/host/node/project.js'
import { premises } from '../../../../src/core/rules.js'
import { RULES } from '../../../../tools/scripts/pages/references.js'
import { citationsIn } from '../../../../tools/scripts/site/citations.js'

/** Returns the text of each link, and the file that it leads to. */
const linksIn = (file: string, source: string) =>
  citationsIn(file, source).map(({ start, end, target }) => [source.slice(start, end), target.split('#')[0]])

it('links clauses, steps and premises, but neither punctuation nor other ids', () => {
  expect(
    linksIn('any.ts', "SYNC-2. BCAST-1.3: premises['DISC-4.newer'] ZOOKEEPER-1277 UTF-8 NONE-400 RESYNC-2"),
  ).toEqual([
    ['SYNC-2', 'spec/clauses/synchronization.md'],
    ['BCAST-1.3', 'spec/clauses/broadcast.md'],
    ['DISC-4.newer', RULES],
  ])
})

it('links the definition of a premise to its clause', () => {
  expect(linksIn(RULES, 'DISC-4.newer')).toEqual([['DISC-4.newer', 'spec/clauses/discovery.md']])
})

it('links every premise to the line that defines it', () => {
  const names = Object.keys(premises)
  const lines = readProjectFile(RULES).split('\n')
  const defined = citationsIn('any.ts', names.join(' ')).map(({ target }) => lines[Number(target.split('#L')[1]) - 1])
  expect(defined.map((line) => line?.split("'")[1])).toEqual(names)
})
