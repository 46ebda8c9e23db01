/** Formats the list of bugs that `zab museum` prints, as text or JSON. */
import { wrapIndented } from '../../../simulation/reports/columns.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { explorationTargets } from '../../../simulation/museum/exploration-targets.js'
import { zabCommand } from '../invocation.js'

/** Returns the id, kind and title of each bug. */
export const renderList = (ids: readonly CatalogueId[]): string =>
  [
    ...ids.flatMap((id) => [`${id} (${catalogue[id].kind})`, ...wrapIndented(catalogue[id].title, '  ')]),
    '',
    `For details of one bug, run: ${zabCommand('museum', 'ZK-4643')}`,
    `To let the fuzzer find it, run: ${zabCommand('fuzz', '--bug', 'ZK-4643')}`,
  ].join('\n')

/** Returns the description of a bug for `--json`. */
export const bugToJson = (id: CatalogueId): object => {
  const { title, kind, breaks } = catalogue[id]
  const target = explorationTargets[id]
  return {
    id,
    title,
    kind,
    breaks,
    ...(target.kind === 'Detectable' ? { bounds: target.bounds } : { undetectable: target.reason }),
  }
}
