/** Records a server's responses to all scenarios, with the runner of `zab conform`. */
import { differencesIn } from '../../../../oracle/api/causes.js'
import type * as Data from '../../../../oracle/api/scenario.js'
import { encodeScenarios, fieldsIn, pairsOf, resultsIn, textIn } from '../../../../oracle/api/scenario.js'
import type { Transcript } from '../../../../oracle/api/transcript.js'
import { replyTo, statsIn } from '../../../../oracle/api/transcript.js'
import { playAll } from '../../../../oracle/runners/api/play-all.js'
import { ZERO } from '../../../../src/core/zxid.js'
import { plaintext } from '../../../../src/shell/node/network.js'
import { WAIT_TIMEOUT_MS } from '../../../support/wait.js'
import type { Step } from './scenario.js'
import { ROOT } from './scenario.js'
import { scenarios } from './scenarios.js'

/** Returns the content of api.json. Throws if the server contradicts the errors or events that a scenario states. */
export const record = async (port: number): Promise<string> => {
  const outlines = scenarios.map(({ name, steps }) => ({ name, steps: steps.map((step) => outline(step, steps)) }))
  const target = { servers: [{ host: '127.0.0.1', port }], dial: plaintext.dial }
  const { results: played } = await playAll(target, outlines, {
    limits: { responseMs: WAIT_TIMEOUT_MS, overdueMs: WAIT_TIMEOUT_MS, reapingMs: WAIT_TIMEOUT_MS },
  })
  const transcripts = [...played].map(([{ name }, result]) => {
    if (typeof result === 'string') throw new Error(`${name}: ${result}`)
    return result
  })
  const differences = differencesIn(transcripts)
  if (differences.length > 0) throw new Error(JSON.stringify(differences, undefined, 2))
  return encodeScenarios(transcripts.map(complete))
}

/** Converts a step to data. A reply has only its error codes so far. */
const outline = (step: Step, steps: readonly Step[]): Data.Step => {
  const { on } = step
  switch (step.kind) {
    case 'connect':
      return {
        on,
        kind: 'connect',
        claim: step.isAhead ? 'ahead' : typeof step.claim === 'object' ? step.claim.of : step.claim,
        ...step.options,
      }
    case 'session': {
      const isNew = steps.some((each) => each.kind === 'connect' && each.on === on && each.claim === 'new')
      return { on, kind: 'session', session: step.isRefused ? 'refused' : isNew ? 'new' : 'resumed' }
    }
    case 'request': {
      const times = step.times !== undefined && { times: step.times }
      if (step.request.op !== 'restoreWatches') return { on, kind: 'send', request: step.request, ...times }
      const { since, data, exist, child } = step.request
      const below = (paths: readonly string[] = []): readonly string[] => paths.map((path) => ROOT + path)
      const lists = { dataWatches: below(data), existWatches: below(exist), childWatches: below(child) }
      return { on, kind: 'send', request: { op: 'setWatches', relativeZxid: ZERO, ...lists }, since }
    }
    case 'reply': {
      const results = step.results && { results: step.results.map((err) => ({ op: 'error', err })) }
      return { on, kind: 'reply', reply: { err: step.error, ...results } }
    }
    case 'event':
      return { on, kind: 'event', type: step.type, path: step.path }
    case 'end':
      return { on, kind: 'end' }
    case 'cut':
    case 'heartbeat':
    case 'wait':
    case 'expiry':
    case 'reaping':
      return step
  }
}

/** Replaces each reply with the recorded one. */
const complete = (transcript: Transcript): Data.Scenario => {
  const { name, steps } = transcript.scenario
  const pairs = pairsOf(steps)
  const zxids = transcript.entries
    .flatMap((entry) => (entry.kind === 'Reply' ? statsIn(entry.fields) : []))
    .flatMap(({ czxid, mzxid, pzxid }) => [czxid, mzxid, pzxid].map(String))
  const sorted = [...new Set(zxids)].toSorted((a, b) => Number(BigInt(a) - BigInt(b)))
  const completeStep = (step: Data.Step, index: number): Data.Step => {
    if (step.kind !== 'reply') return step
    const request = pairs.get(index) ?? -1
    const [sent, reply] = [steps[request], replyTo(transcript, request)?.fields ?? {}]
    const isMulti = sent?.kind === 'send' && sent.request.op === 'multi'
    if (isMulti && step.reply['results'] === undefined && resultsIn(reply).some(({ op }) => op === 'error'))
      throw new Error(`${name}: the multi at step ${index} failed`)
    return { ...step, reply: withSymbols(reply, sorted) }
  }
  return { name, steps: steps.map(completeStep) }
}

/** Numbers the zxids in ascending order. A time gets the number of its transaction's zxid. */
const withSymbols = (reply: Data.Fields, zxids: readonly string[]): Data.Fields => {
  if (reply['results'] !== undefined)
    return { ...reply, results: resultsIn(reply).map((each) => withSymbols(each, zxids)) }
  if (reply['stat'] === undefined) return reply
  const stat = fieldsIn(reply['stat'])
  const [c, m, p] = [stat['czxid'], stat['mzxid'], stat['pzxid']].map((each) => zxids.indexOf(textIn(each)) + 1)
  return { ...reply, stat: { ...stat, czxid: `z${c}`, mzxid: `z${m}`, pzxid: `z${p}`, ctime: `t${c}`, mtime: `t${m}` } }
}
