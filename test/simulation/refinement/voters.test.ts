/**
 * Tests that the refinement checker detects injected reconfiguration bugs. Servers 1, 2 and 3 are the initial voters,
 * and server 3 leads. Servers 4 and 5 join later.
 */
import { describe, expect, it } from 'vitest'
import { withPremises } from '../../../simulation/bugs/fault.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Premises } from '../../../src/core/rules.js'
import { ensembleOf } from '../../core/support/network.js'
import { mentioning } from '../../support/messages.js'
import { INITIAL_VOTERS, LEADER, settleWith, withProposedVoters } from './ensembles.js'

const GROWN: readonly ServerId[] = [1, 2, 3, 4]

/** A faulty quorum premise, which ignores every change of the voters. */
const oldQuorum: Premises['BCAST-5.quorum'] = (_, isIn) => INITIAL_VOTERS.filter(isIn).length > 1

/**
 * Checks the id, values and configurations in the first line of a violation. Configurations are written as `{voters}
 * version`.
 */
const expectViolation = (
  violation: string | undefined,
  id: string,
  values: RegExp,
  ...configurations: readonly string[]
): void => {
  const [line = ''] = violation?.split('\n') ?? []
  const configuration = /(\{.*?\})\D*(\d+:\d+)/g
  expect(line.split(': ')[0]).toBe(id)
  expect(line.replace(configuration, '')).toMatch(values)
  expect(Array.from(line.matchAll(configuration), (match) => match.slice(1).join(' '))).toEqual(configurations)
}

describe('the refinement checker with a faulty leader', () => {
  const REQUIRED = '{1, 2, 3, 4} 1:3'

  it('detects a reconfiguration committed by the old voters alone', () => {
    const { violation } = withProposedVoters(withPremises({ 'BCAST-5.quorum': oldQuorum }), GROWN, [1, 3])
    expectViolation(violation(), 'commit', mentioning('server 3', '1:3', /\[3, 1\]/), REQUIRED)
    expect(violation()).toContain('RECFG-3')
  })

  it('detects a commit by the old voters after the change has committed', () => {
    const { network, violation } = withProposedVoters(withPremises({ 'BCAST-5.quorum': oldQuorum }), GROWN, [4])
    network.settle()
    expect(violation()).toBeUndefined()
    settleWith(network.submit(LEADER, 'b'), 1, 2)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:4', /\[[12], [12]\]/), REQUIRED)
  })

  it('detects a second reconfiguration while the first is pending', () => {
    const { network, violation } = withProposedVoters(withPremises({ 'RECFG-1.single': () => true }), GROWN, [3])
    network.reconfigure(LEADER, ensembleOf([...GROWN, 5]))
    expectViolation(violation(), 'propose', mentioning('server 3', '1:4', '1:3'))
    expect(violation()).toContain('RECFG-1')
  })

  it('detects an epoch started by the old voters alone', () => {
    const using = withPremises({ 'ELEC-5.quorum': oldQuorum, 'DISC-2.quorum': oldQuorum, 'DISC-5.quorum': oldQuorum })
    const { network, violation } = withProposedVoters(using, GROWN, [1, 2])
    network.crash(LEADER).crash(4).crash(5).elect()
    expectViolation(violation(), 'startEpoch', mentioning('server 2', 'epoch 2', /\[2, 1\]/), REQUIRED)
  })

  it('detects an epoch established by the old voters alone', () => {
    const { network, violation } = withProposedVoters(withPremises({ 'SYNC-3.quorum': oldQuorum }), GROWN, [1, 2])
    network.crash(LEADER).crash(4).crash(5).start(4)
    // Server 4 promises the epoch but crashes before adopting it.
    network.observe = (id, node, effect) => {
      if (id === 4 && effect.kind === 'Persist' && effect.durable.kind === 'CurrentEpoch') node.isUp = false
    }
    network.elect()
    expectViolation(violation(), 'establish', mentioning('server 2', 'epoch 2', /\[2, 1\]/), REQUIRED)
  })

  it('detects a change of several voters that the new voters commit alone', () => {
    const { violation } = withProposedVoters(withPremises({ 'RECFG-1.overlap': () => true }), [3, 4, 5], [3, 4, 5])
    expectViolation(
      violation(),
      'commit',
      mentioning('server 3', '1:3', /\[[345, ]+\]/),
      '{1, 2, 3} 1:1',
      '{3, 4, 5} 1:3',
    )
  })
})
