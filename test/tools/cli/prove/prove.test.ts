/** Checks the exit codes of `zab prove`, and runs a small part of the protocol's proof with Z3 from npm. */
import { expect, it } from 'vitest'
import type { Result } from '../../../../proofs/induction/report.js'
import { exitCodeOf } from '../../../../tools/cli/prove/prove.js'
import { subjectOf, protocolSubject } from '../../../../tools/cli/prove/subject.js'
import { changeGuards, proveAsJson, without } from './harness.js'

const { obligations } = protocolSubject

it.each(['initiation', 'locality'])('exits with 4 and names a missing %s obligation', async (kind) => {
  const missing = obligations.find((each) => each.kind === kind)
  const subject = { ...protocolSubject, obligations: obligations.filter((each) => each !== missing) }
  expect(await proveAsJson(subject)).toEqual({
    status: 4,
    json: { proved: false, gaps: [{ kind: 'MissingObligation', obligation: missing?.name }] },
  })
})

it('exits with 3 only if timeouts are the only reason for an incomplete proof', () => {
  const obligation = obligations[0] ?? expect.fail('no obligation')
  const result = (verdict: Result['verdict'], remark = ''): Result => ({
    obligation,
    verdict,
    remark,
    ms: 1,
    attempts: 1,
    isByRecord: false,
    model: '',
    lost: [],
  })
  const timedOut = result('unknown', 'timeout')
  const exitCodes = [result('discharged'), timedOut, result('unknown', 'SIGSEGV'), result('refuted')].map((other) =>
    exitCodeOf([{ engine: 'fake', seed: 0, seconds: 1, asked: 2, results: [timedOut, other] }]),
  )
  expect(exitCodes).toEqual([3, 3, 4, 1])
})

it('proves that receiveAck is safe and local', async () => {
  const { status, json } = await proveAsJson(protocolSubject, { only: 'receiveAck' })
  expect({ status, json }).toMatchObject({ status: 0, json: { proved: true } })
  for (const kind of ['consecution', 'locality'])
    expect(json).toHaveProperty('obligations', expect.arrayContaining([expect.objectContaining({ kind })]))
})

it('exits with 1 and names the obligation that a stale ACK breaks', { tags: 'gate' }, async () => {
  const subject = subjectOf(changeGuards('receiveAck', without('the connection is in the forwarding set')))
  expect(await proveAsJson(subject, { only: 'receiveAck', conjunct: 'a counted ACK is valid' })).toMatchObject({
    status: 1,
    json: { obligations: [{ name: 'receiveAck / a counted ACK is valid', verdict: 'refuted' }] },
  })
})
