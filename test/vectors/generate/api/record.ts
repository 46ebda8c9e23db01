/** Records a server's responses to all scenarios, with the runner of `zab conform`. */
import { differencesIn } from '../../../../oracle/api/causes.js'
import type { Scenario, ScenarioStep } from '../../../../oracle/api/scenario.js'
import { encodeScenarios, mapStats, pairsOf, resultsIn, withSymbols } from '../../../../oracle/api/scenario.js'
import type { Transcript } from '../../../../oracle/api/transcript.js'
import { replyTo, statsIn } from '../../../../oracle/api/transcript.js'
import { playAll } from '../../../../oracle/runners/api/play-all.js'
import { plaintext } from '../../../../src/transport/node/network.js'
import { WAIT_TIMEOUT_MS } from '../../../support/wait.js'
import { scenarios } from './scenarios.js'

/** Returns the content of api.json. Throws if the server contradicts the errors or events that a scenario states. */
export const record = async (port: number): Promise<string> => {
  const target = { servers: [{ host: '127.0.0.1', port }], dial: plaintext.dial }
  const { results } = await playAll(target, scenarios, { limits: { eventMs: WAIT_TIMEOUT_MS } })
  const transcripts = [...results].map(([{ name }, result]) => {
    if (result.kind !== 'Played') throw new Error(`${name}: ${JSON.stringify(result)}`)
    return result.transcript
  })
  const differences = differencesIn(transcripts)
  if (differences.length > 0) throw new Error(JSON.stringify(differences, undefined, 2))
  return encodeScenarios(transcripts.map(complete))
}

/** Replaces each reply with the recorded one. */
const complete = (transcript: Transcript): Scenario => {
  const { name, steps } = transcript.scenario
  const pairs = pairsOf(steps)
  const zxids = transcript.entries
    .flatMap((entry) => (entry.kind === 'Reply' ? statsIn(entry.fields) : []))
    .flatMap(({ czxid, mzxid, pzxid }) => [czxid, mzxid, pzxid].map(String))
  const sorted = [...new Set(zxids)].toSorted((a, b) => Number(BigInt(a) - BigInt(b)))
  const completeStep = (step: ScenarioStep, index: number): ScenarioStep => {
    if (step.kind !== 'reply') return step
    const request = pairs.get(index) ?? -1
    const [sent, reply] = [steps[request], replyTo(transcript, request)?.fields ?? {}]
    const isMulti = sent?.kind === 'send' && sent.request.op === 'multi'
    if (isMulti && step.reply['results'] === undefined && resultsIn(reply).some(({ op }) => op === 'error'))
      throw new Error(`${name}: the multi at step ${index} failed`)
    return { ...step, reply: mapStats(reply, (stat) => withSymbols(stat, (zxid) => sorted.indexOf(zxid) + 1)) }
  }
  return { name, steps: steps.map(completeStep) }
}
