/** Tests the exit codes and output of `zab local`. */
import { describe, expect, it } from 'vitest'
import { addLocal } from '../../../tools/cli/commands/local.js'
import type { FaultName } from '../../../proofs/faults/catalogue.js'
import { runCommand } from './run-command.js'
import { firstLine, numbersIn } from '../../support/messages.js'

const FAULT = 'leader establishes an epoch without a quorum' satisfies FaultName

const run = (...flags: readonly string[]) =>
  runCommand(addLocal, ['local', '--epochs', '1', '--transactions', '0', ...flags])

describe('zab local', () => {
  it('exits with 0 after a complete search without violations', async () => {
    const { status, stdout, stderr } = await run()
    expect([status, stderr]).toEqual([0, ''])
    const [verdict, bounds, figures] = stdout.split('\n')
    expect(verdict).toBe('held')
    expect(bounds).toContain('others')
    expect(numbersIn(bounds).slice(0, 2)).toEqual([1, 0])
    expect(numbersIn(figures)[0]).toBeGreaterThan(0)
  })

  it('exits with 1 and prints the counterexample on a violation', async () => {
    const { status, stdout } = await run('--fault', FAULT)
    expect(status).toBe(1)
    expect(stdout).toMatch(/^ *1\. [^]+\bestablish \(/)
  })

  it('reports the violation as JSON with --json', async () => {
    const { status, stdout } = await run('--fault', FAULT, '--json')
    expect([status, JSON.parse(stdout)]).toMatchObject([1, { verdict: 'Violated', violation: { id: 'establish' } }])
  })

  it('the default --writes is enough to detect a fault that needs two writes in flight', async () => {
    const fault = 'server acts on a stale write completion' satisfies FaultName
    expect((await run('--epochs', '2', '--fault', fault)).status).toBe(1)
  })

  it('exits with 2 and lists the valid names for an unknown fault', async () => {
    const { status, stdout, stderr } = await run('--fault', 'none')
    expect([status, stdout]).toEqual([2, ''])
    expect(stderr).toContain(FAULT)
  })

  it('exits with 3 at the time limit', async () => {
    const { status, stdout } = await run('--epochs', '3', '--transactions', '2', '--max-seconds', '1')
    expect(status).toBe(3)
    expect(firstLine(stdout)).not.toMatch(/^(?:held|violated|)$/)
  })
})
