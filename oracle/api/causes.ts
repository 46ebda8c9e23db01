/** Groups the findings of all scenarios by their probable cause. */
import { groupBy } from '../../model/consistency/lists.js'
import { compare } from './compare.js'
import { evidenceOf } from './evidence.js'
import type { Check, Finding } from './finding.js'
import { isFinding, STAT } from './finding.js'
import type { Difference } from './result.js'
import type { Transcript } from './transcript.js'

interface Located extends Finding {
  readonly transcript: Transcript
}

/** Returns one difference per cause. */
export const differencesIn = (transcripts: readonly Transcript[]): readonly Difference[] => {
  const checks = transcripts.flatMap((transcript) => compare(transcript).map((check) => ({ ...check, transcript })))
  const observed = checks.filter((check): check is Located => isFinding(check))
  const findings = joinStatFields(joinEphemerals(observed))
  const passed = groupBy(
    checks.filter((check) => !isFinding(check)),
    ({ topic }) => topic,
  )
  const groups = [...groupBy(findings, ({ topic }) => topic)].flatMap(([topic, group]) =>
    split(group, passed.get(topic) ?? []),
  )
  return [...groupBy(groups, idOf)].flatMap(([id, same]) => describe(id, same.flat()))
}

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
      ? { ...cause, transcript: finding.transcript, step: isLeftOver(finding) ? finding.step : Number.MAX_VALUE }
      : finding,
  )
}

/** Stat fields that differ in exactly the same replies have one cause, and get a topic such as `stat.cversion+pzxid`. */
const joinStatFields = (findings: readonly Located[]): readonly Located[] => {
  const placeOf = ({ transcript, step }: Located): string => `${transcript.scenario.name} ${step}`
  const stats = findings.filter(({ topic }) => topic.startsWith(STAT))
  const fields = [...groupBy(stats, ({ topic }) => topic).values()]
  const joined = [...groupBy(fields, (field) => field.map(placeOf).join()).values()].flatMap((together) => {
    const group = together.flat()
    const topic = STAT + [...new Set(group.map((each) => each.topic.slice(STAT.length)))].join('+')
    const join = (place: string, textOf: (finding: Located) => string | undefined, separator: string): string =>
      together.map((field) => field.filter((each) => placeOf(each) === place).map(textOf)[0]).join(separator)
    return group.map((finding) => ({
      ...finding,
      topic,
      what: join(placeOf(finding), ({ what }) => what, '; '),
      rule: join(placeOf(finding), ({ rule }) => rule, ' '),
    }))
  })
  return [...joined, ...findings.filter((finding) => !stats.includes(finding))]
}

/**
 * Splits the findings on one topic. If the topic never passes, they have one cause. So do the findings with a tag that
 * never passes. The subject separates the remaining ones.
 */
const split = (findings: readonly Located[], passed: readonly Check[]): readonly (readonly Located[])[] => {
  if (findings.length === 0) return []
  if (passed.length === 0 || findings.every(({ subject }) => subject === undefined)) return [findings]
  // A rare tag must not split findings that are alike.
  if (new Set(findings.map(({ subject }) => subject)).size === 1 && sharedTags(findings).length > 0) return [findings]
  const [largest] = findings
    .flatMap(({ tags = [] }) => tags)
    .filter((tag) => !passed.some(({ tags }) => tags?.includes(tag) === true))
    .map((tag) => findings.filter(({ tags }) => tags?.includes(tag) === true))
    .toSorted((a, b) => b.length - a.length)
  if (largest === undefined) return [...groupBy(findings, ({ subject }) => subject).values()]
  return [
    largest,
    ...split(
      findings.filter((finding) => !largest.includes(finding)),
      passed,
    ),
  ]
}

const sharedTags = (group: readonly Finding[]): readonly string[] =>
  (group[0]?.tags ?? []).filter((tag) => group.every(({ tags }) => tags?.includes(tag) === true))

/**
 * The id has the topic, all symptoms, and the tags that all findings share. A second cause usually adds a symptom or
 * removes a shared tag, so a known id does not hide it.
 */
const idOf = (group: readonly Finding[]): string => {
  const symptoms = group.flatMap(({ symptom }) => symptom ?? [])
  const parts = [symptoms, sharedTags(group)]
    .filter((part) => part.length > 0)
    .map((part) => [...new Set(part)].toSorted().join('+'))
  return [group[0]?.topic, ...parts].join('/')
}

const describe = (id: string, group: readonly Located[]): readonly Difference[] => {
  // The earliest step has the shortest evidence.
  const [example] = group.toSorted((a, b) => a.step - b.step)
  if (example === undefined) return []
  const { what, rule, clauses = [], isHarmless, transcript } = example
  const { name } = transcript.scenario
  return [
    {
      id,
      kind: isHarmless === true ? 'Dialect' : 'Violation',
      what,
      rule: rule ?? `${name}.`,
      clauses,
      evidence: evidenceOf(transcript, example),
      scenarios: [...new Set([name, ...group.map((finding) => finding.transcript.scenario.name)])],
    },
  ]
}
