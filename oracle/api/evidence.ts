/** Formats the requests and responses that show a finding. */
import type { Request } from '../../src/service/request.js'
import type { Evidence } from '../verdict.js'
import type { Finding } from './finding.js'
import { showField, showValue, STAT } from './finding.js'
import type { Fields, ScenarioStep } from './scenario.js'
import { fieldsIn, isList, plain } from './scenario.js'
import type { Entry, Transcript } from './transcript.js'
import { pluralize } from '../../src/text/quantities.js'

const MAX_EVIDENCE = 16

/** Returns the requests up to the finding with their responses, and the events that arrived before the next request. */
export const evidenceOf = ({ scenario, entries }: Transcript, { step, topic }: Finding): readonly Evidence[] => {
  const end = entries.findIndex((entry) => entry.kind === 'Sent' && entry.step > step)
  // Only the stat field in question is shown. Zxids are compared with each other, so they are shown together.
  const isShown = (name: string): boolean => topic === STAT + name || (name.endsWith('zxid') && topic.includes('zxid'))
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

const showEntry = (entry: Entry, steps: readonly ScenarioStep[], isShown: (statField: string) => boolean): string => {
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
    case 'Waited':
      return `waits for the server to delete a node (${entry.deletion})`
  }
}

/** Formats a request, without the fields that have their usual values. */
export const showRequest = (request: Request): string => showFields(fieldsIn(plain(request)), () => false)

const showSent = (step: ScenarioStep | undefined): string => {
  if (step?.kind === 'send')
    return `sends ${showRequest(step.request)}${step.times ? ` ${pluralize(step.times, 'time')}` : ''}`
  if (step?.kind === 'cut') return 'closes the connection, but not the session'
  if (step?.kind === 'wait') return `waits for ${pluralize(step.timeouts, 'session timeout')}`
  if (step?.kind === 'heartbeat')
    return step.request === null ? 'stops sending' : `sends ${showRequest(step.request)} instead of pings`
  if (step?.kind !== 'connect' || step.claim === 'new') return 'connects'
  if (step.claim === 'ahead') return 'connects with a last zxid that the server has not reached'
  if (step.claim === 'forged') return 'connects with the session of client 1 and a wrong password'
  return `connects with ${step.claim === 'unknown' ? 'an unknown session' : `the session of client ${step.claim}`}`
}

/** The request fields that are not worth showing, as JSON. */
const DEFAULTS: Readonly<Record<string, string>> = {
  acl: '["world:anyone:cdrwa"]',
  flags: '0',
  ttlMs: 'null',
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
    return name === 'data' && value === null && err === undefined ? [] : [`${name}=${showField(name, value)}`]
  })
  return [...[op, err, path].flatMap((value) => (value === undefined ? [] : [showValue(value)])), ...named].join(' ')
}
