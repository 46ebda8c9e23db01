/**
 * Checks that each guard of the protocol has a counterexample or a documented reason. Set
 * `ZAB_GOLDEN=write` to regenerate the texts of the counterexamples in ../induction/golden.
 */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import type { Attack, Bug } from '../../../proofs/attacks/attack.js'
import { without } from '../../../proofs/attacks/attack.js'
import { attacks, guardsWithoutCounterexample } from '../../../proofs/attacks/attacks.js'
import { renderCounterexample, runAttack } from '../../../proofs/attacks/run.js'
import { crash, leadAndWrite } from '../../../proofs/attacks/script.js'
import { protocolProof } from '../../../proofs/protocol/proof.js'
import { protocol } from '../../../spec/protocol/system.js'

const folder = fileURLToPath(new URL('../induction/golden/', import.meta.url))
const fileOf = ({ mutant }: Attack): string => `${mutant.replaceAll(/[^A-Za-z0-9]+/g, '-')}.txt`

const guards = protocol.actions.flatMap((action) => action.guards.map(({ name }) => `${action.name} / ${name}`))

/** Checks whether an unsat core of the proof contains the `action / guard`. */
const isUsed = (guard: string): boolean => {
  const [action, name = ''] = guard.split(' / ')
  return Object.entries(protocolProof.cores).some(
    ([obligation, core]) => obligation.startsWith(`${action} / `) && core.includes(name),
  )
}

describe('the guards', () => {
  it('each have either a counterexample or a documented reason why there is none', () => {
    const attacked = attacks.filter(({ bug }) => bug.kind === 'Guard').map(({ mutant }) => mutant)
    const explained = Object.keys(guardsWithoutCounterexample)
    expect([...attacked, ...explained].sort()).toEqual(guards.toSorted())
  })

  it('each occur in an unsat core', () => {
    expect(guards.filter((guard) => !isUsed(guard))).toEqual([])
  })
})

/** Returns the guards and the axiom that must stop an attack in the intact system. */
const obstacleTo = (bug: Bug): { readonly guards?: readonly string[]; readonly axiom?: string } => {
  switch (bug.kind) {
    case 'Guard':
      return { guards: [`${bug.action} / ${bug.guard}`] }
    case 'Update':
    case 'Action':
      return { guards: [bug.refusedBy] }
    case 'Quorums':
      return { axiom: 'quorums intersect' }
  }
}

describe('the attacks', () => {
  for (const attack of attacks)
    it(attack.mutant, () => {
      const run = runAttack(attack)
      expect(run.violation?.statement.name).toBe(attack.violates)
      expect({ guards: run.refusal?.guards, axiom: run.axiom?.statement.name }).toEqual(obstacleTo(attack.bug))
      // The refused step has its own line.
      if (run.refusal !== undefined) expect(run.lines[run.refusal.at]?.steps).toHaveLength(1)
      const text = renderCounterexample(attack, run)
      if (process.env['ZAB_GOLDEN'] === 'write') writeFileSync(folder + fileOf(attack), text)
      expect(readFileSync(folder + fileOf(attack), 'utf8')).toBe(text)
    })

  it('have exactly one golden file each', () => {
    expect(readdirSync(folder).sort()).toEqual(attacks.map(fileOf).sort())
  })
})

describe('the runner', () => {
  const attack = without('commit', 'the leader has counted a quorum', {
    summary: 'A correct run.',
    script: leadAndWrite('1:1', '12'),
  })

  it('finds no violation and no refusal in a run that does not use the bug', () => {
    expect(runAttack(attack)).toMatchObject({ violation: undefined, refusal: undefined, axiom: undefined })
  })

  it('rejects a script that needs another bug', () => {
    expect(() => runAttack({ ...attack, script: [...attack.script, crash(2)] })).toThrow(RangeError)
  })
})
