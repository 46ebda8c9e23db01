/** Compares the numbers of sequential nodes. They must increase, but need not be the ones that Apache ZooKeeper uses. */
import { watchedParentOf } from '../../src/service/path.js'
import type { Findings } from './finding.js'
import { showMismatch } from './finding.js'
import type { Fields } from './scenario.js'
import { fieldsIn, isSequential, mapPaths, mapTexts, operationsOf, pairsOf, resultsIn, textIn } from './scenario.js'
import type { Transcript } from './transcript.js'
import { replyTo } from './transcript.js'

const NUMBER = /\d{10}(?=\/|$)/g
const DIGITS = 10

const mask = (name: string): string => name.replace(NUMBER, '#'.repeat(DIGITS))

export const compareSequences = (transcript: Transcript): Findings => {
  const { steps } = transcript.scenario
  const lastNumbers = new Map<string, string>()
  return [...pairsOf(steps)].flatMap(([step, sendStep]) => {
    const [sent, expected, actual] = [steps[sendStep], steps[step], replyTo(transcript, sendStep)?.fields]
    if (sent?.kind !== 'send' || expected?.kind !== 'reply' || actual === undefined) return []
    return operationsOf(sent.request).flatMap((operation, index): Findings => {
      const [wanted = '', found = ''] = [expected.reply, actual].map((each) =>
        textIn((resultsIn(each)[index] ?? each)['path']),
      )
      // A wrong name has its own finding.
      if (!('flags' in operation) || wanted === '' || mask(wanted) !== mask(found)) return []
      lastNumbers.delete(wanted)
      if (!isSequential(operation)) return []
      const [last = '', number] = [lastNumbers.get(watchedParentOf(wanted)), found.slice(-DIGITS)]
      lastNumbers.set(watchedParentOf(wanted), number)
      if (number <= last) {
        const what = `sequential create: expected a number above ${last}, got ${found}`
        const rule = 'Each sequential child of a node has a higher number than all earlier ones.'
        return [{ topic: 'sequence.not-increasing', step, what, rule, isFinal: true }]
      }
      const rule = 'ZooKeeper numbers a sequential node with the count of the children that were created before it.'
      return wanted === found
        ? []
        : [{ topic: 'sequence.numbering', step, what: showMismatch('sequential name', wanted, found), rule }]
    })
  })
}

/** Hides the sequence numbers on both sides, so that the rest of a server with its own numbering can be compared. */
export const withoutNumbers = ({ scenario, entries, ...rest }: Transcript): Transcript => {
  const masked = (fields: Fields): Fields =>
    fieldsIn(mapTexts(fields, (text, field) => (['path', 'paths', 'children'].includes(field) ? mask(text) : text)))
  const steps = scenario.steps.map((step) => {
    if (step.kind === 'send') return { ...step, request: mapPaths(step.request, mask) }
    if (step.kind === 'reply') return { ...step, reply: masked(step.reply) }
    return step.kind === 'event' ? { ...step, path: mask(step.path) } : step
  })
  const observed = entries.map((entry) => {
    if (entry.kind === 'Reply') return { ...entry, fields: masked(entry.fields) }
    return entry.kind === 'Event' ? { ...entry, path: mask(entry.path) } : entry
  })
  return { ...rest, scenario: { ...scenario, steps }, entries: observed }
}
