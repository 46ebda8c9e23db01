/** Compares what a server did in one scenario with what the scenario expects. */
import type { Request } from '../../src/service/request.js'
import { showWireError } from '../../src/wire/error.js'
import { compareEvents } from './compare-events.js'
import { compareSequences, withoutNumbers } from './compare-sequences.js'
import type { StatPair } from './compare-stats.js'
import { compareStats } from './compare-stats.js'
import { showRequest } from './evidence.js'
import type { Finding, Findings } from './finding.js'
import { showField, showMismatch } from './finding.js'
import type { Fields, Operation, ScenarioStep } from './scenario.js'
import {
  accessOf,
  fieldsIn,
  isResumption,
  isSequential,
  isWrite,
  operationsOf,
  pairsOf,
  resultsIn,
  textIn,
} from './scenario.js'
import type { DecodedReply, Entry, Transcript } from './transcript.js'
import { statsIn } from './transcript.js'

/** Returns all findings, except those that only show the effects of an earlier difference. */
export const compare = (observed: Transcript): Findings => {
  const sequences = compareSequences(observed)
  const transcript = sequences.length === 0 ? observed : withoutNumbers(observed)
  const { scenario, entries } = transcript
  const { steps } = scenario
  const responseSteps = new Map([...pairsOf(steps)].map(([response, request]) => [request, response]))
  const stats: StatPair[] = []
  const findings = entries.flatMap((entry, index): Findings => {
    if (entry.kind === 'Sent' || entry.kind === 'Event') return []
    if (entry.kind === 'Stray') return [describeStray(entry, entries.slice(0, index))]
    if (entry.kind === 'StillOpen') return describeStillOpen(transcript, entry)
    if (entry.kind === 'Waited') return describeDeletion(steps[entry.step], entry)
    const step = responseSteps.get(entry.step) ?? entry.step
    const [sent, expected] = [steps[entry.step], steps[step]]
    if (entry.kind === 'NoResponse') return transcript.outage ? [] : [describeNoResponse(sent, step, entry)]
    if (entry.kind === 'Session') return compareSession(step, expected, entry)
    if (sent?.kind !== 'send' || expected?.kind !== 'reply') return []
    const context = { ...expected, step, request: sent.request, stats, earlier: steps.slice(0, entry.step) }
    return [
      ...compareOrder(steps, step, entry, entries.slice(0, index)),
      ...compareHeader(step, sent.request, entry),
      ...compareReply(context, expected.reply, entry),
    ]
  })
  const all = [...findings, ...sequences, ...compareStats(steps, stats), ...compareEvents(transcript)]
  return [...withoutEffects(all, transcript), ...describeOutage(transcript)]
}

/** Drops the findings that follow a final one, and those that are due after the scenario has ended early. */
const withoutEffects = (findings: Findings, { scenario: { steps }, entries, outage }: Transcript): Findings => {
  const [first] = findings.filter(({ isFinal }) => isFinal === true).toSorted((a, b) => a.step - b.step)
  // A request's events precede its reply, but they are effects of its outcome.
  const isEventStep = (step: number): boolean => steps[step]?.kind === 'event'
  const lastSent = entries.findLast((entry) => entry.kind === 'Sent')?.step ?? 0
  const end = first?.step ?? (outage === undefined ? Infinity : lastSent)
  const isEffect = ({ step, isFinal = false }: Finding): boolean =>
    isFinal ||
    step > end ||
    (step < end && end < Infinity && steps.slice(step, end).every((_, at) => isEventStep(step + at)))
  return findings.filter((finding) => finding === first || !isEffect(finding))
}

/** Names a request in an id. */
const nameOf = (sent: ScenarioStep | undefined): string => {
  if (sent?.kind === 'send') return sent.request.op === 'unimplemented' ? 'unknown-opcode' : sent.request.op
  return isResumption(sent) ? 'resumption' : 'connect'
}

// --- connections

const compareSession = (
  step: number,
  expected: ScenarioStep | undefined,
  actual: Extract<Entry, { kind: 'Session' }>,
): Findings => {
  const wanted = expected?.kind === 'session' ? expected.session : 'closed'
  const short = {
    topic: 'handshake.short',
    step,
    what: 'the ConnectResponse has no readOnly byte',
    rule: 'Since ZooKeeper 3.4, the response has this byte if the request has it. Clients accept both forms.',
  }
  const dialects = actual.isShort && actual.session !== 'refused' ? [short] : []
  if (actual.session === wanted) return dialects
  const finding = { step, isFinal: true, what: showMismatch('session', wanted, actual.session) }
  if (wanted === 'closed') {
    const what = `a client with a future zxid: expected a closed connection, got a ${actual.session} session`
    return [...dialects, { ...finding, topic: 'handshake.future-zxid', what, clauses: ['SESS-3'] }]
  }
  if (actual.session !== 'other')
    return [...dialects, { ...finding, topic: `session.${actual.session}`, symptom: `not-${wanted}` }]
  const what = 'session resumption: expected the requested session or a refusal, got a new session'
  const rule = 'A client that reconnects gets its own session, or learns that the session has expired.'
  return [...dialects, { ...finding, topic: 'session.resumption', symptom: 'new-session', what, rule }]
}

const describeNoResponse = (
  sent: ScenarioStep | undefined,
  step: number,
  { reason }: Extract<Entry, { kind: 'NoResponse' }>,
): Finding => {
  const name = nameOf(sent)
  const what = `${name}: expected a response, got ${reason === 'closed' ? 'a closed connection' : 'none in time'}`
  const finding = { topic: `${name}.no-response`, symptom: reason, step, what, isFinal: true }
  // Silence is never harmless. Clients have no timeout per request by default, and pings keep the connection open.
  if (reason === 'timeout') return { ...finding, rule: 'A server replies to a request or closes the connection.' }
  if (name === 'closeSession') {
    const rule = 'ZooKeeper replies and then closes the connection. Clients do not need the reply.'
    return { topic: 'closeSession.no-reply', step, what: 'closeSession gets no reply', rule }
  }
  if (name === 'connect')
    return {
      ...finding,
      rule: 'A server accepts new clients. The run needs maxClientCnxns of at least 60, the default.',
    }
  return finding
}

/** After these requests, a client does not depend on the server to close the connection. */
const NEEDS_NO_DISCONNECT: readonly string[] = ['closeSession', 'resumption', 'auth', 'unknown-opcode']

const describeStillOpen = (
  { scenario, entries }: Transcript,
  { on, step }: Extract<Entry, { kind: 'StillOpen' }>,
): Findings => {
  const index = scenario.steps.slice(0, step).findLastIndex(({ kind }) => kind === 'send' || kind === 'connect')
  const name = nameOf(scenario.steps[index])
  const isMoved = scenario.steps[index]?.on !== on
  // The missing reply to closeSession has its own finding.
  if (entries.some((entry) => entry.kind === 'NoResponse' && entry.step === index)) return []
  const isHarmless = !isMoved && NEEDS_NO_DISCONNECT.includes(name)
  const what = `after ${name}: expected the server to close ${isMoved ? 'the old' : 'the'} connection, but it stayed open`
  const topic = isHarmless ? 'connection.stays-open' : `${isMoved ? 'old-' : ''}connection.not-closed`
  return [{ topic, step, what, clauses: isHarmless ? [] : [isMoved ? 'SESS-4' : 'SESS-3'] }]
}

const WRONG_EXPIRIES = {
  early: 'a session expired before its timeout',
  overdue: 'an ephemeral node still exists long after the timeout of its silent session',
  'session-survives': 'a session can still write after its expiry has deleted its ephemeral nodes',
} as const

const describeDeletion = (
  awaited: ScenarioStep | undefined,
  { step, deletion }: Extract<Entry, { kind: 'Waited' }>,
): Findings => {
  if (deletion === 'in-time') return []
  const finding = { step, symptom: deletion, isFinal: true }
  if (awaited?.kind === 'reaping')
    return [{ ...finding, topic: 'node.reaping', what: 'the server does not delete an unused container or TTL node' }]
  const rule = 'A session ends once the servers have received nothing from its client for the session timeout.'
  return [{ ...finding, topic: 'session.expiry', what: WRONG_EXPIRIES[deletion], rule, clauses: ['SESS-2'] }]
}

const describeStray = ({ problem }: Extract<Entry, { kind: 'Stray' }>, earlier: readonly Entry[]): Finding => ({
  topic: `frame.${problem}`,
  step: earlier.findLast((entry) => entry.kind === 'Sent')?.step ?? 0,
  what: problem === 'undecodable' ? 'a frame cannot be decoded' : 'a reply has the xid of no outstanding request',
  rule: 'Each request gets one reply, which has the xid of the request.',
  isFinal: true,
})

const describeOutage = ({ scenario: { steps }, entries, outage }: Transcript): Findings => {
  if (outage === undefined) return []
  const { kind, isAttributed } = outage
  const last =
    entries.findLast((entry) => entry.kind === 'NoResponse') ?? entries.findLast((entry) => entry.kind === 'Sent')
  const step = last?.step ?? 0
  const sent = steps[step]
  const effect = kind === 'crash' ? 'crashed or closed all connections' : 'stopped responding on all connections'
  const rule = 'No request makes the server unavailable to other clients.'
  if (sent === undefined)
    return [{ topic: `${kind}.unattributed`, step, what: `the server ${effect} between scenarios`, rule }]
  const what = `the server ${effect} after ${sent.kind === 'send' ? showRequest(sent.request) : nameOf(sent)}`
  if (!isAttributed)
    return [{ topic: `${kind}.unattributed`, step, what: `${what}, or after a concurrent request`, rule }]
  // The expected error distinguishes different crashes in the same operation.
  const expected = steps[[...pairsOf(steps)].find(([, request]) => request === step)?.[0] ?? -1]
  const err = expected?.kind === 'reply' ? textIn(expected.reply['err']) : 'OK'
  const symptom = err !== 'OK' && err !== 'UNIMPLEMENTED' && { symptom: `instead-of-${err}` }
  return [{ topic: `${kind}.${nameOf(sent)}`, step, what, rule, isFinal: true, ...symptom }]
}

/** The replies to these requests may overtake others, as in ZooKeeper. Clients recognize them by their reserved xids. */
const UNORDERED: readonly string[] = ['ping', 'auth']

const compareOrder = (
  steps: readonly ScenarioStep[],
  step: number,
  reply: Extract<Entry, { kind: 'Reply' }>,
  earlier: readonly Entry[],
): Findings => {
  const isOrdered = (entry: { readonly step: number }): boolean => !UNORDERED.includes(nameOf(steps[entry.step]))
  const overtaking = earlier
    .filter((entry) => entry.kind === 'Reply')
    .find((entry) => entry.on === reply.on && entry.step > reply.step && isOrdered(entry))
  if (overtaking === undefined || !isOrdered(reply)) return []
  const what = `the reply to ${nameOf(steps[reply.step])} arrived after that to a later ${nameOf(steps[overtaking.step])}`
  const rule = 'Replies arrive in the order of the requests.'
  return [{ topic: 'reply.order', step, what, rule, clauses: ['SESS-5'], isFinal: true }]
}

// --- replies

interface Context extends Extract<ScenarioStep, { readonly kind: 'reply' }> {
  readonly step: number
  readonly request: Request
  /** The steps before the request. */
  readonly earlier: readonly ScenarioStep[]
  /** Collects the stats, which are compared together. */
  readonly stats: StatPair[]
}

/** Finds a header's zxid that is older than a stat in the reply. The client could then reconnect to an older state. */
const compareHeader = (step: number, request: Request, { fields, zxid }: DecodedReply): Findings => {
  const seen = statsIn(fields).flatMap(({ mzxid, pzxid }) => [mzxid, pzxid].map((each) => BigInt(textIn(each))))
  const later = seen.find((each) => each > zxid)
  if (later === undefined) return []
  const [shown, header] = [later, zxid].map((each) => showField('zxid', String(each)))
  const what = `the reply to ${request.op} shows the zxid ${shown}, but has ${header} in its header`
  const rule = 'A header has at least the zxids that the reply shows. Clients present it when they reconnect.'
  return [{ topic: 'reply.stale-zxid', step, what, rule, clauses: ['SESS-3'] }]
}

const compareReply = (context: Context, expected: Fields, actual: DecodedReply): Findings => {
  const { step, request } = context
  const { fields, flaw } = actual
  const dialects = dialectsOf(context, actual)
  if (flaw !== undefined && expected['err'] === 'OK') {
    const isTruncated = flaw.kind === 'Truncated'
    const what = `the body of the ${request.op} reply is ${isTruncated ? 'truncated' : 'invalid'} (${showWireError(flaw)})`
    const rule = 'A successful reply has the complete record for its opcode. Clients drop the connection otherwise.'
    return [{ topic: `${request.op}.body`, symptom: isTruncated ? 'truncated' : 'invalid', step, what, rule }]
  }
  const failure = resultsIn(expected).find(({ err }) => err !== undefined && err !== 'OK')?.['err']
  if (request.op === 'multi' && failure !== undefined && failure === fields['err']) {
    const rule = 'A failed multi has OK in its header, and the errors in its results.'
    return [{ topic: 'multi.header', step, what: showMismatch('multi: err in the header', 'OK', failure), rule }]
  }
  return [...dialects, ...compareResult(context, request, expected, fields)]
}

const dialectsOf = ({ step, request }: Context, { fields, zxid, hasTrailingBytes }: DecodedReply): Findings => {
  const dialect = (topic: string, what: string, rule: string): Findings => [{ topic, step, what, rule }]
  if (hasTrailingBytes === true)
    return dialect('reply.trailing-bytes', `the ${request.op} reply has trailing bytes`, 'Clients ignore them.')
  if (fields['err'] === 'OK' || zxid > 0n || !isWrite(request)) return []
  const rule = 'ZooKeeper assigns a zxid to a failed write. Clients do not need it.'
  return dialect('reply.no-zxid', 'the reply to a failed write has no zxid', rule)
}

/** Compares a reply, or one result of a multi or multiRead. */
const compareResult = (
  context: Context,
  operation: Request | Operation,
  expected: Fields,
  actual: Fields,
): Findings => {
  const error = compareError(context, operation, expected, actual)
  if (error !== undefined) return [error]
  const others = Object.keys(expected).filter((name) => !['err', 'stat', 'results'].includes(name))
  const findings = others.flatMap((name) => compareField(context, operation, name, expected, actual))
  if (expected['stat'] !== undefined) {
    const path = textIn(expected['path'] ?? ('path' in operation ? operation.path : ''))
    const isCounted = (name: string): boolean => findings.some(({ topic }) => topic.endsWith(name))
    const { dataLength, numChildren, ...stat } = fieldsIn(expected['stat'])
    const counts = {
      ...(dataLength !== undefined && !isCounted('.data') && { dataLength }),
      ...(numChildren !== undefined && !isCounted('.children') && { numChildren }),
    }
    context.stats.push({ step: context.step, path, expected: { ...stat, ...counts }, actual: fieldsIn(actual['stat']) })
  }
  return [...findings, ...(expected['results'] === undefined ? [] : compareResults(context, expected, actual))]
}

const compareResults = (context: Context, expected: Fields, actual: Fields): Findings => {
  const { step, request } = context
  const [wanted, found] = [resultsIn(expected), resultsIn(actual)]
  if (wanted.length !== found.length) {
    const what = showMismatch(`${request.op}: number of results`, wanted.length, found.length)
    return [{ topic: `${request.op}.results`, symptom: 'count', step, what, isFinal: true }]
  }
  const results = operationsOf(request).map((operation, index) =>
    compareResult(context, operation, wanted[index] ?? {}, found[index] ?? {}),
  )
  // The first failure of a multi determines all its other results.
  const hasFailed = ({ err }: Fields = {}): boolean => err !== undefined && err !== 'OK'
  const decisive = results[wanted.findIndex((each, index) => hasFailed(each) || hasFailed(found[index]))]
  return request.op === 'multi' && decisive !== undefined && decisive.length > 0 ? decisive : results.flat()
}

/** Findings name a variant by its basic operation, because both usually share their code, and so their faults. */
const BASE_OPERATIONS: Readonly<Record<string, string>> = {
  create2: 'create',
  getChildren2: 'getChildren',
  unimplemented: 'unknown-opcode',
}

const baseOf = ({ op }: Request | Operation): string => BASE_OPERATIONS[op] ?? op

const compareError = (
  { step, request, otherErrors = [], hasAccessChanged = [], earlier }: Context,
  operation: Request | Operation,
  expected: Fields,
  actual: Fields,
): Finding | undefined => {
  const [wanted, found] = [textIn(expected['err'], 'OK'), textIn(actual['err'], 'OK')]
  if (wanted === found) return undefined
  const name = baseOf(operation)
  const place = operation === request ? [] : [`in-${request.op}`]
  const naming =
    wanted === 'OK' ? { topic: `${name}.fails`, tags: place } : { topic: `err.${wanted}`, tags: [name, ...place] }
  const what = showMismatch(`${operation.op}${operation === request ? '' : ` in ${request.op}`}: err`, wanted, found)
  const isAboutAccess = found === 'NOAUTH' || (wanted === 'NOAUTH' && found === 'OK')
  const timing = isAboutAccess ? aclChangeBefore(earlier, operation) : undefined
  const fitsOldAcl = hasAccessChanged[operationsOf(request).indexOf(operation)] === true
  const isFailed = wanted !== 'OK' && wanted !== 'RUNTIMEINCONSISTENCY'
  if (isFailed && otherErrors.includes(found)) {
    const rule = 'If several errors apply, ZooKeeper reports the one that it checks first.'
    return { topic: 'err.precedence', symptom: found, step, what: `${what}, which also applies`, rule }
  }
  // Users accept the pipelined race in all scenarios, so its id must cover nothing else.
  if (timing === 'acknowledged' || (timing === 'pipelined' && fitsOldAcl)) {
    const rule = 'A write is checked against the ACL of the last setACL before it.'
    return {
      topic: 'write-after-setACL',
      symptom: timing,
      step,
      what: `${what}, after a setACL that was ${timing}`,
      rule,
      isFinal: true,
    }
  }
  // Two different errors leave the same state. So does a read, unless it shows that a node is missing or left over.
  const isRead = !isWrite(operation) && !('operations' in operation) && !('watch' in operation && operation.watch)
  const hasDiverged = [wanted, found].includes('OK') && (!isRead || [wanted, found].includes('NONODE'))
  // The server may close the connection after these errors.
  const isFinal = hasDiverged || found === 'UNIMPLEMENTED' || operation.op === 'malformed'
  return { ...naming, step, what, symptom: found, subject: name, isFinal }
}

/** If a setACL for the node that governs a write precedes it, returns whether that request had its reply. */
const aclChangeBefore = (
  earlier: readonly ScenarioStep[],
  operation: Request | Operation,
): 'pipelined' | 'acknowledged' | undefined => {
  const path = accessOf(operation)?.path
  const index = earlier.findLastIndex(
    (each) => each.kind === 'send' && each.request.op === 'setACL' && each.request.path === path,
  )
  if (index < 0) return undefined
  return earlier.slice(index).every(({ kind }) => kind === 'send') ? 'pipelined' : 'acknowledged'
}

const compareField = (
  { step, request }: Context,
  operation: Request | Operation,
  name: string,
  expected: Fields,
  actual: Fields,
): Findings => {
  const [wanted, found] = [expected[name], actual[name]]
  // A result of another type lacks some fields, and the type has its own finding.
  const isSame = JSON.stringify(wanted) === JSON.stringify(found) || (name !== 'op' && expected['op'] !== actual['op'])
  if (isSame) return []
  if (name === 'op') {
    const what = showMismatch(`${operation.op} in ${request.op}: type of the result`, wanted, found)
    return [{ topic: `${request.op}.result-type`, tags: [operation.op], step, what, symptom: textIn(found) }]
  }
  const what = showMismatch(`${operation.op}: ${name}`, wanted, found)
  if (name === 'data' && (wanted ?? '') === (found ?? '')) {
    const rule =
      'Null data and empty data are distinct, and the Java client returns them as null and as an empty array.'
    return [{ topic: 'data.null-or-empty', symptom: found === null ? 'null' : 'empty', step, what, rule }]
  }
  // Later requests name the node that the scenario expected.
  const tags = isSequential(operation) ? ['sequential'] : []
  return [{ topic: `${baseOf(operation)}.${name}`, tags, step, what, isFinal: 'flags' in operation }]
}
