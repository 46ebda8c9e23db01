/** Finds out which features a server has, and which scenarios need them. */
import { ZERO } from '../../src/core/zxid.js'
import { addressId, OPEN, permission } from '../../src/service/acl.js'
import type { Request } from '../../src/service/request.js'
import { addWatchMode, watcherType } from '../../src/service/watcher-type.js'
import { differencesIn } from './causes.js'
import type { Difference, Feature } from './result.js'
import type { Operation, Scenario, ScenarioStep } from './scenario.js'
import { isResumption, operationsOf, ROOT } from './scenario.js'
import type { Transcript } from './transcript.js'
import { replyTo } from './transcript.js'

export interface Probe {
  readonly unsupported: readonly Feature[]
  /** Crashes, unanswered requests, missing essential features, and differences in the handshake. */
  readonly differences: readonly Difference[]
  /** Why no scenario can run, if the server did not return from an outage. */
  readonly obstacle?: string
}

const path = `${ROOT}/a`
const data = new TextEncoder().encode('1')
const create = (flags: number) => ({ op: 'create', path, data, acl: OPEN, flags }) as const
const read = { path: ROOT, watch: false }
const watchLists = { relativeZxid: ZERO, dataWatches: [], existWatches: [path], childWatches: [] }
const watch: Request = { op: 'exists', path: ROOT, watch: true }

/** The server sees this client at 127.0.0.1, so programs can predict which entries of the scheme `ip` match. */
export const LOOPBACK_ACLS: Feature = 'ACL-for-127.0.0.1'
const loopback = [{ permissions: permission.ALL, id: addressId('127.0.0.1') }]

/** A feature is supported if the server knows the last of its requests. */
const PROBES: Readonly<Record<Feature, readonly Request[]>> = {
  delete: [{ op: 'delete', path: ROOT, version: -1 }],
  exists: [{ op: 'exists', ...read }],
  getData: [{ op: 'getData', ...read }],
  setData: [{ op: 'setData', path: ROOT, data, version: -1 }],
  getChildren: [{ op: 'getChildren', ...read }],
  ping: [{ op: 'ping' }],
  ephemeral: [create(1)],
  sequential: [create(2)],
  getChildren2: [{ op: 'getChildren2', ...read }],
  sync: [{ op: 'sync', path: ROOT }],
  multi: [{ op: 'multi', operations: [create(0)] }],
  getACL: [{ op: 'getACL', path: ROOT }],
  setACL: [{ op: 'setACL', path: ROOT, acl: OPEN, version: -1 }],
  auth: [{ op: 'auth', scheme: 'digest', auth: new TextEncoder().encode('probe:probe') }],
  setWatches: [{ op: 'setWatches', ...watchLists }],
  create2: [{ ...create(0), op: 'create2' }],
  createContainer: [{ ...create(4), op: 'createContainer' }],
  createTTL: [{ ...create(5), op: 'createTTL', ttlMs: 3_600_000n }],
  checkWatches: [watch, { op: 'checkWatches', path: ROOT, watcherType: watcherType.data }],
  removeWatches: [watch, { op: 'removeWatches', path: ROOT, watcherType: watcherType.data }],
  multiRead: [{ op: 'multiRead', operations: [{ op: 'getData', path: ROOT }] }],
  getEphemerals: [{ op: 'getEphemerals', prefix: ROOT }],
  getAllChildrenNumber: [{ op: 'getAllChildrenNumber', path: ROOT }],
  addWatch: [{ op: 'addWatch', path: ROOT, mode: addWatchMode.persistent }],
  setWatches2: [{ op: 'setWatches2', ...watchLists, persistentWatches: [], recursiveWatches: [] }],
  whoAmI: [{ op: 'whoAmI' }],
  [LOOPBACK_ACLS]: [
    { ...create(0), acl: loopback },
    { op: 'getData', path, watch: false },
  ],
}

/** A server that lacks one of these features fails, because hardly any client works without them. */
const ESSENTIAL: readonly Feature[] = ['delete', 'exists', 'getData', 'setData', 'getChildren', 'ping']

/** Servers reject unknown opcodes with many errors, but not with these. */
const SPECIFIC_ERRORS: readonly unknown[] = ['OK', 'NONODE', 'NOWATCHER', 'BADVERSION', 'NODEEXISTS']

/** Returns whether a reply shows that the server knows the feature. The scenarios then report a wrong error. */
const isKnown = (feature: Feature, err: unknown): boolean =>
  ESSENTIAL.includes(feature) ? err !== undefined && err !== 'UNIMPLEMENTED' : SPECIFIC_ERRORS.includes(err)

export const probeNameFor = (feature: Feature): string => `probe: ${feature}`

/** The feature of every handshake that claims an existing session. */
export const SESSION_RESUMPTION: Feature = 'session resumption'

const RESUMPTION: Scenario = {
  name: probeNameFor(SESSION_RESUMPTION),
  steps: [
    { on: 2, kind: 'connect', claim: 'new' },
    { on: 2, kind: 'session', session: 'new' },
    { on: 3, kind: 'connect', claim: 2 },
    { on: 3, kind: 'session', session: 'resumed' },
  ],
}

/** The features that have a probe. */
export const FEATURES: readonly Feature[] = [SESSION_RESUMPTION, ...Object.keys(PROBES)]

/** The scenarios that probe a server. Each has its own connection, because an unknown opcode may close it. */
export const PROBE_SCENARIOS: readonly Scenario[] = [
  RESUMPTION,
  ...Object.entries(PROBES).map(([feature, requests]) => ({
    name: probeNameFor(feature),
    steps: requests.flatMap((request): readonly ScenarioStep[] => [
      { on: 1, kind: 'send', request },
      { on: 1, kind: 'reply', reply: { err: 'OK' } },
    ]),
  })),
]

/** Interprets the transcripts of PROBE_SCENARIOS. A feature without a transcript is not listed as unsupported. */
export const interpretProbes = (transcripts: readonly Transcript[]): Probe => {
  const failed = Object.keys(PROBES).flatMap((feature) => {
    const transcript = transcripts.find(
      ({ scenario, outage }) => scenario.name === probeNameFor(feature) && outage?.isAttributed !== false,
    )
    if (transcript === undefined) return []
    const reply = replyTo(transcript, transcript.scenario.steps.length - 2)
    const isSupported = transcript.outage === undefined && isKnown(feature, reply?.fields['err'])
    return isSupported ? [] : [{ feature, transcript }]
  })
  const missing = failed
    .filter(({ feature }) => ESSENTIAL.includes(feature))
    .map(
      ({ feature, transcript }): Difference => ({
        id: `unsupported.${feature}`,
        kind: 'Violation',
        what: `${feature} is not supported`,
        rule: `Every server supports create, ${ESSENTIAL.join(', ')}.`,
        clauses: [],
        evidence: differencesIn([transcript]).at(-1)?.evidence ?? [],
        scenarios: [],
      }),
    )
  const resumption = differencesIn(transcripts.filter(({ scenario }) => scenario === RESUMPTION))
  const others = differencesIn(transcripts.filter(({ scenario }) => scenario !== RESUMPTION))
  // A server may reject an operation with an error or by closing the connection, but silence blocks the caller.
  const unanswered = others.filter(({ id }) => id.endsWith('.no-response/timeout'))
  const differences = [...missing, ...resumption, ...unanswered, ...mergeOutages(others.filter(isOutage))]
  return {
    unsupported: failed.map(({ feature }) => feature),
    differences: differences.map((difference) => ({ ...difference, scenarios: [], occurrences: [] })),
  }
}

export const isOutage = ({ id }: Pick<Difference, 'id'>): boolean => /^(?:crash|hang)\./.test(id)

/** Merges the crashes at several unsupported opcodes, because they have one cause. */
const mergeOutages = (outages: readonly Difference[]): readonly Difference[] => {
  const crashes = outages.filter(({ id }) => Object.keys(PROBES).some((feature) => id === `crash.${feature}`))
  const [first] = crashes
  if (first === undefined || crashes.length === 1) return outages
  const names = crashes.map(({ id }) => id.slice('crash.'.length))
  const what = `${first.what}, and also after ${names.slice(1).join(', ')}`
  return [{ ...first, id: 'crash.unknown-opcode', what }, ...outages.filter((outage) => !crashes.includes(outage))]
}

// --- selecting scenarios

/** The features that each create mode needs. */
const MODES: readonly (readonly Feature[])[] = [
  [],
  ['ephemeral'],
  ['sequential'],
  ['ephemeral', 'sequential'],
  [],
  [],
  ['sequential'],
]

/** True for a scenario whose requests no client library sends. Servers are most likely to crash on these. */
export const isInvalid = (name: string): boolean => name.startsWith('invalid: ')

/** Returns the features that the requests of a scenario use. */
export const featuresOf = ({ steps }: Scenario): readonly Feature[] =>
  steps
    .flatMap((step) => (step.kind === 'send' ? [step.request, ...operationsOf(step.request)] : []))
    .flatMap(featuresOfOperation)

export const featuresOfOperation = (operation: Request | Operation): readonly Feature[] => [
  operation.op,
  ...('flags' in operation ? (MODES[operation.flags] ?? []) : []),
]

/** Returns the unsupported features that a scenario needs. */
export const missingFor = (scenario: Scenario, unsupported: readonly Feature[]): readonly Feature[] => {
  const needed = [...featuresOf(scenario), ...(scenario.steps.some(isResumption) ? [SESSION_RESUMPTION] : [])]
  return unsupported.filter((feature) => needed.includes(feature))
}
