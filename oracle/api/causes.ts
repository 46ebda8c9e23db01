/**
 * Groups the findings of all scenarios by their probable cause. The id of a finding depends only on its own scenario,
 * so it does not change with the selection of scenarios.
 */
import { compare } from './compare.js'
import { evidenceOf } from './evidence.js'
import type { Finding } from './finding.js'
import { idOf } from './finding.js'
import { isHabit } from './habits.js'
import { showOccurrence } from './known-differences.js'
import type { Difference, NotChecked } from './result.js'
import { GENERATED } from './result.js'
import type { Transcript } from './transcript.js'

interface Located extends Finding {
  readonly transcript: Transcript
}

/** Returns one difference per cause. */
export const differencesIn = (transcripts: readonly Transcript[]): readonly Difference[] =>
  [...Map.groupBy(transcripts.flatMap(findingsIn), idOf)].flatMap(([id, group]) => describe(id, group))

/** Counts the scenarios in which a difference leaves later requests without a comparison. */
export const cutShortIn = (transcripts: readonly Transcript[]): readonly NotChecked[] => {
  const ends = transcripts
    .flatMap(findingsIn)
    .filter(
      ({ isFinal, step, transcript }) =>
        isFinal === true && transcript.scenario.steps.slice(step + 1).some(({ kind }) => kind === 'send'),
    )
  const names = [...new Set(ends.map(({ transcript }) => transcript.scenario.name))]
  const what = `the later steps of ${names.length} failed scenario${names.length === 1 ? '' : 's'}`
  return names.length === 0 ? [] : [{ what, why: 'they would only show effects of the first difference' }]
}

/** Merges the differences that have the same id. The first one provides the example. */
export const mergeDifferences = (differences: readonly Difference[]): readonly Difference[] =>
  [...Map.groupBy(differences, ({ id }) => id).values()].flatMap((group) =>
    group.slice(0, 1).map((first) => ({
      ...first,
      scenarios: [...new Set(group.flatMap(({ scenarios }) => scenarios))],
      occurrences: [...new Set(group.flatMap(({ scenarios, occurrences = scenarios }) => occurrences))],
    })),
  )

export const findingsIn = (transcript: Transcript): readonly Located[] =>
  joinEphemerals(compare(transcript).map((finding) => ({ ...finding, transcript })))

/** If a closed session's ephemeral node still exists, gives that one cause to all findings that follow a closeSession. */
const joinEphemerals = (findings: readonly Located[]): readonly Located[] => {
  const followsClose = ({ transcript, step, topic }: Located): boolean =>
    !isHabit(topic) &&
    transcript.scenario.name !== GENERATED &&
    transcript.outage === undefined &&
    transcript.scenario.steps.slice(0, step).some((each) => each.kind === 'send' && each.request.op === 'closeSession')
  const isLeftOver = (finding: Located): boolean =>
    followsClose(finding) && finding.topic === 'err.NONODE' && finding.symptom === 'OK'
  if (!findings.some(isLeftOver)) return findings
  const cause = {
    topic: 'ephemeral.not-deleted',
    what: 'an ephemeral node still exists after its session has closed',
    rule: 'The transaction that closes a session also deletes its ephemeral nodes.',
    clauses: ['SESS-1'],
  }
  const isEffect = (finding: Located): boolean => followsClose(finding) && !finding.topic.startsWith('session.')
  // An effect gets the last possible step, so that it is never the example.
  return findings.map((finding) =>
    isEffect(finding)
      ? {
          ...cause,
          transcript: finding.transcript,
          isFinal: isLeftOver(finding),
          step: isLeftOver(finding) ? finding.step : Number.MAX_VALUE,
        }
      : finding,
  )
}

const describe = (id: string, group: readonly Located[]): readonly Difference[] => {
  // The earliest step has the shortest evidence.
  const [example] = group.toSorted((a, b) => a.step - b.step)
  if (example === undefined) return []
  const { what, rule, clauses = [], transcript } = example
  const { name } = transcript.scenario
  const others = new Set(group.flatMap(({ subject }) => (subject === example.subject ? [] : (subject ?? []))))
  return [
    {
      id,
      kind: isHabit(id) ? 'Dialect' : 'Violation',
      what: others.size === 0 ? what : `${what}, and the same for ${[...others].join(', ')}`,
      rule: rule ?? (name === GENERATED ? "Responses and events follow ZooKeeper's data model." : `${name}.`),
      clauses,
      evidence: evidenceOf(transcript, example),
      scenarios: [...new Set([name, ...group.map((finding) => finding.transcript.scenario.name)])],
      occurrences: [...new Set(group.map((each) => showOccurrence(each.transcript.scenario.name, each.tags ?? [])))],
    },
  ]
}
