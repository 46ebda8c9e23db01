/** Tests that the views of an attack show its messages, its forbidden step and its violation. */
import { describe, expect, it } from 'vitest'
import { playAttack } from '../../../../tools/explainer/run/attack.js'
import { attackPresets } from '../../../../tools/explainer/run/scenarios.js'
import type { View } from '../../../../tools/explainer/run/view.js'

/** Plays a preset, and returns its views and the position of the step that the missing rule forbids. */
const open = (mutant: string) => {
  const preset = attackPresets.find(({ attack }) => attack.mutant === mutant)
  if (preset === undefined) throw new Error(`unknown mutant ${mutant}`)
  const { views, lines } = playAttack(preset.attack)
  return { views, refused: lines.find(({ isRefused }) => isRefused)?.position ?? 0 }
}

const inFlight = (view: View | undefined): readonly string[] =>
  view?.messages.map(({ what, from, to }) => `${from}>${to} ${what}`) ?? []

const logOf = (view: View | undefined, server: number): readonly string[] => [
  ...(view?.logs.rows.get(server)?.keys() ?? []),
]

describe('playAttack', () => {
  it.each(attackPresets.map(({ attack }) => attack))(
    'reports the forbidden step of "$mutant", and at the end a property that the last state violates',
    ({ mutant, bug, violates }) => {
      const { views, refused } = open(mutant)
      expect(views.findIndex(({ findings }) => findings.length > 0)).toBe(refused)
      const { findings = [], broken } = views.at(-1) ?? {}
      expect(findings.map(({ kind }) => kind)).toEqual([bug.kind === 'Quorums' ? 'axiom' : 'step', 'property'])
      expect([findings.at(-1)?.clause, broken?.has(violates)]).toEqual([violates, true])
    },
  )

  it('shows the messages of a change of leader in protocol order, and the resulting roles', () => {
    const { views } = open('commit / the leader has counted a quorum')
    const established = views.findIndex((view) => inFlight(view).includes('1>2 UPTODATE'))
    expect([...new Set(views.slice(0, established + 1).flatMap(inFlight))]).toEqual([
      ...['1>2 LEADERINFO', '2>1 ACKEPOCH 0:0', '1>2 DIFF 0:0', '1>2 NEWLEADER', '2>1 ACK', '1>2 UPTODATE'],
    ])
    expect(views[established]?.servers.map(({ standing }) => standing)).toEqual(['leader', 'follower', 'looking'])
    expect(views.at(-1)?.servers.map(({ standing }) => standing)).toEqual(['stale-leader', 'leader', 'follower'])
  })

  it('keeps a stale TRUNC in flight until the follower obeys it, and drops the messages behind it', () => {
    const { views, refused } = open('applyTrunc / the connection is open')
    const toThird = (view: View | undefined) => inFlight(view).filter((message) => message.startsWith('1>3'))
    expect([toThird(views[refused - 1]), logOf(views[refused - 1], 3)]).toEqual([['1>3 TRUNC 0:0'], ['1:1']])
    expect([toThird(views[refused]), logOf(views[refused], 3)]).toEqual([[], []])
  })

  it('keeps a stale ACK in flight after its sender has truncated the write', () => {
    const { views, refused } = open('receiveAck / the connection is in the forwarding set')
    expect(logOf(views[refused - 1], 2)).toEqual([])
    expect(inFlight(views[refused - 1])).toContain('2>1 ACK 1:1')
    expect(inFlight(views[refused])).not.toContain('2>1 ACK 1:1')
  })
})
