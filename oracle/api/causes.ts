/**
 * Groups the findings of all scenarios by their probable cause. The id of a finding depends only on its own scenario,
 * so it does not change with the selection of scenarios.
 */
import { groupBy } from '../../model/consistency/lists.js'
import { compare } from './compare.js'
import { evidenceOf } from './evidence.js'
import type { Finding } from './finding.js'
import { showOccurrence } from './known-differences.js'
import type { Difference, NotChecked } from './result.js'
import { showScenarios } from './result.js'
import type { Transcript } from './transcript.js'

interface Located extends Finding {
  readonly transcript: Transcript
}

/** Returns one difference per cause. */
export const differencesIn = (transcripts: readonly Transcript[]): readonly Difference[] =>
  [...groupBy(transcripts.flatMap(findingsIn), idOf)].flatMap(([id, group]) => describe(id, group))

/** Returns the scenarios in which a difference leaves later requests without a comparison, grouped by that difference. */
export const cutShortIn = (transcripts: readonly Transcript[]): readonly NotChecked[] => {
  const ends = transcripts
    .flatMap(findingsIn)
    .filter(
      ({ isFinal, step, transcript }) =>
        isFinal === true && transcript.scenario.steps.slice(step + 1).some(({ kind }) => kind === 'send'),
    )
  return [...groupBy(ends, idOf)].map(([id, group]) => ({
    what: `the later steps of ${showScenarios(group.map(({ transcript }) => transcript.scenario.name))}`,
    why: `they would only show effects of ${id}`,
  }))
}

const findingsIn = (transcript: Transcript): readonly Located[] =>
  joinEphemerals(compare(transcript).map((finding) => ({ ...finding, transcript })))

const idOf = ({ topic, symptom }: Finding): string => (symptom === undefined ? topic : `${topic}/${symptom}`)

/** If a closed session's ephemeral node still exists, that explains every difference that follows a closeSession. */
const joinEphemerals = (findings: readonly Located[]): readonly Located[] => {
  const followsClose = ({ transcript, step, isHarmless }: Located): boolean =>
    isHarmless !== true &&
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
  const { what, rule, clauses = [], isHarmless, transcript } = example
  const { name } = transcript.scenario
  const others = new Set(group.flatMap(({ subject }) => (subject === example.subject ? [] : (subject ?? []))))
  return [
    {
      id,
      kind: isHarmless === true ? 'Dialect' : 'Violation',
      what: others.size === 0 ? what : `${what}, and the same for ${[...others].join(', ')}`,
      rule: rule ?? `${name}.`,
      clauses,
      evidence: evidenceOf(transcript, example),
      scenarios: [...new Set([name, ...group.map((finding) => finding.transcript.scenario.name)])],
      occurrences: [...new Set(group.map((each) => showOccurrence(each.transcript.scenario.name, each.tags ?? [])))],
    },
  ]
}
