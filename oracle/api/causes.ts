/** Groups the findings of all scenarios by their probable cause. */
import { groupBy } from '../../model/consistency/lists.js'
import type { Evidence } from '../verdict.js'
import { compare } from './compare.js'
import type { Check, Finding } from './finding.js'
import { isFinding, showValue } from './finding.js'
import type { Difference } from './result.js'
import type { Fields, Step } from './scenario.js'
import { fieldsIn, isList, plain } from './scenario.js'
import type { Entry, Transcript } from './transcript.js'

interface Located extends Finding {
  readonly transcript: Transcript
}

/** Returns one difference per cause, in the order of the transcripts. */
export const differencesIn = (transcripts: readonly Transcript[]): readonly Difference[] => {
  const checks = transcripts.flatMap((transcript) => compare(transcript).map((check) => ({ ...check, transcript })))
  const findings = checks.filter((check): check is Located => isFinding(check))
  const passed = groupBy(
    checks.filter((check) => !isFinding(check)),
    ({ topic }) => topic,
  )
  const groups = [...groupBy(findings, ({ topic }) => topic)].flatMap(([topic, group]) =>
    split(group, passed.get(topic) ?? []),
  )
  return [...groupBy(groups, idOf)].flatMap(([id, same]) => describe(id, same.flat()))
}

/**
 * Splits the findings on one topic. If the topic never passes, they have one cause. So do the findings with a tag that
 * never passes. The subject separates the remaining ones.
 */
const split = (findings: readonly Located[], passed: readonly Check[]): readonly (readonly Located[])[] => {
  if (findings.length === 0) return []
  if (passed.length === 0 || findings.every(({ subject }) => subject === undefined)) return [findings]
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

/**
 * The id has the topic, all symptoms, and the tags that all findings share. A second cause usually adds a symptom or
 * removes a shared tag, so a known id does not hide it.
 */
const idOf = (group: readonly Finding[]): string => {
  const symptoms = group.flatMap(({ symptom }) => symptom ?? [])
  const shared = (group[0]?.tags ?? []).filter((tag) => group.every(({ tags }) => tags?.includes(tag) === true))
  const parts = [symptoms, shared]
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
      evidence: evidenceOf(example),
      scenarios: [...new Set([name, ...group.map((finding) => finding.transcript.scenario.name)])],
    },
  ]
}

// --- evidence

const MAX_EVIDENCE = 16

/** Returns the requests up to the finding with their responses, and the events that arrived before the next request. */
const evidenceOf = ({ transcript: { scenario, entries }, step, topic }: Located): readonly Evidence[] => {
  const end = entries.findIndex((entry) => entry.kind === 'Sent' && entry.step > step)
  // Only the stat field in question is shown, together with the zxids if it is one of them.
  const field = topic.startsWith('stat.') ? topic.slice('stat.'.length) : undefined
  const isShown = (name: string): boolean =>
    name === field || (name.endsWith('zxid') && field?.endsWith('zxid') === true)
  return entries
    .slice(0, end < 0 ? entries.length : end)
    .map(
      (entry, index): Evidence => ({
        place: { source: scenario.name, unit: 'event', position: index + 1 },
        text: `client ${entry.on} ${showEntry(entry, scenario.steps, isShown)}`,
      }),
    )
    .slice(-MAX_EVIDENCE)
}

const showEntry = (entry: Entry, steps: readonly Step[], isShown: (statField: string) => boolean): string => {
  switch (entry.kind) {
    case 'Sent':
      return showSent(steps[entry.step])
    case 'Session':
      return entry.session === 'other' ? 'receives a different session' : `receives a ${entry.session} session`
    case 'Reply':
      return `receives ${showFields(entry.fields, isShown)}${entry.flaw === undefined ? '' : ' with an unreadable body'}`
    case 'Event':
      return `receives the event ${entry.type} ${showValue(entry.path)}`
    case 'Stray':
      return 'receives an unexpected frame'
    case 'NoResponse':
      return entry.reason === 'closed' ? 'is disconnected' : 'receives no response in time'
    case 'StillOpen':
      return 'stays connected'
  }
}

const showSent = (step: Step | undefined): string => {
  if (step?.kind === 'send') return `sends ${showFields(fieldsIn(plain(step.request)), () => false)}`
  if (step?.kind !== 'connect' || step.claim === 'new') return 'connects'
  if (step.claim === 'ahead') return 'connects with a last zxid that the server has not reached'
  if (step.claim === 'forged') return 'connects with the session of client 1 and a wrong password'
  return `connects with ${step.claim === 'unknown' ? 'an unknown session' : `the session of client ${step.claim}`}`
}

/** The request fields that are not worth showing, as JSON. */
const DEFAULTS: Readonly<Record<string, string>> = {
  acl: '["world:anyone:cdrwa"]',
  flags: '0',
  version: '-1',
  watch: 'false',
  relativeZxid: '"0"',
}

/** Formats a request, reply or result, such as `setData /$root/a data=1`. */
const showFields = ({ op, err, path, stat, ...rest }: Fields, isShown: (statField: string) => boolean): string => {
  const named = [
    ...Object.entries(rest).filter(([name, value]) => DEFAULTS[name] !== JSON.stringify(value)),
    ...Object.entries(fieldsIn(stat)).filter(([name]) => isShown(name)),
  ].flatMap(([name, value]) => {
    if (isList(value) && (name === 'operations' || name === 'results'))
      return [`[${value.map((each) => showFields(fieldsIn(each), isShown)).join('; ')}]`]
    return name === 'data' && value === null && err === undefined ? [] : [`${name}=${showValue(value)}`]
  })
  return [...[op, err, path].flatMap((value) => (value === undefined ? [] : [showValue(value)])), ...named].join(' ')
}
