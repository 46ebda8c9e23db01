/**
 * The steps of a recovery scenario, and the rules for their order. The subject is the server under test. The straggler
 * is a scripted peer that is temporarily absent.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'

/** The meaning of a step. */
export type Action =
  /** The connected servers commit a few transactions, or more than fit in a leader's committed window. */
  | { readonly kind: 'Write'; readonly size: 'Few' | 'Many' }
  /** The subject disconnects, possibly with an uncommitted tail. */
  | { readonly kind: 'Disconnect'; readonly hasTail: boolean }
  /** The subject is killed and restarted. */
  | { readonly kind: 'Crash' }
  /** The peers start an epoch without the subject. */
  | { readonly kind: 'ElectPeer' }
  | { readonly kind: 'ElectSubject' }
  | Synchronize
  /** A peer becomes the straggler, possibly with an uncommitted tail. */
  | { readonly kind: 'DropPeer'; readonly hasTail: boolean }
  /** The straggler returns to follow the subject. */
  | { readonly kind: 'AdmitPeer' }

/** The subject follows a peer. */
export interface Synchronize {
  readonly kind: 'Synchronize'
  /** `Required` uses DIFF, TRUNC or SNAP as SYNC-4 requires. */
  readonly mode: 'Required' | 'Snapshot'
  /** `Aborted` closes the connection before NEWLEADER. `Killed` kills the subject before it persists the epoch. */
  readonly end: 'Completed' | 'Aborted' | 'Killed'
}

/** The steps by name. The order determines which scenarios a seed generates. */
export const ACTIONS = {
  write: { kind: 'Write', size: 'Few' },
  'write-many': { kind: 'Write', size: 'Many' },
  lag: { kind: 'Disconnect', hasTail: false },
  tail: { kind: 'Disconnect', hasTail: true },
  crash: { kind: 'Crash' },
  elect: { kind: 'ElectPeer' },
  lead: { kind: 'ElectSubject' },
  sync: { kind: 'Synchronize', mode: 'Required', end: 'Completed' },
  snap: { kind: 'Synchronize', mode: 'Snapshot', end: 'Completed' },
  'sync-abort': { kind: 'Synchronize', mode: 'Required', end: 'Aborted' },
  'snap-abort': { kind: 'Synchronize', mode: 'Snapshot', end: 'Aborted' },
  'sync-kill': { kind: 'Synchronize', mode: 'Required', end: 'Killed' },
  'snap-kill': { kind: 'Synchronize', mode: 'Snapshot', end: 'Killed' },
  'peer-lag': { kind: 'DropPeer', hasTail: false },
  'peer-tail': { kind: 'DropPeer', hasTail: true },
  'peer-return': { kind: 'AdmitPeer' },
} as const satisfies Readonly<Record<string, Action>>

export type RecoveryStep = keyof typeof ACTIONS

const isStep = (name: string): name is RecoveryStep => Object.hasOwn(ACTIONS, name)

export const STEPS: readonly RecoveryStep[] = Object.keys(ACTIONS).filter(isStep)

export interface Sequence {
  readonly voters: 3 | 5
  readonly steps: readonly RecoveryStep[]
}

/** The facts that decide which steps are possible. */
export interface Situation {
  readonly voters: Sequence['voters']
  /**
   * The subject's role. If it is disconnected, it is `absent` while the peers have a leader, and otherwise
   * `leaderless`.
   */
  readonly role: 'leader' | 'follower' | 'absent' | 'leaderless'
  /** Whether the subject has the latest epoch and every committed transaction, so that it may be elected. */
  readonly isCurrent: boolean
  readonly hasStraggler: boolean
  /** The number of synchronizations that were aborted since the subject last served or started. */
  readonly aborts: number
}

/** A server may back off from a leader that fails repeatedly (ELEC-15), which would stall the scenario. */
const MAX_ABORTS = 2

/** Returns the situation of a new ensemble. */
export const initialSituation = (voters: Sequence['voters']): Situation => ({
  voters,
  role: 'leaderless',
  isCurrent: true,
  hasStraggler: false,
  aborts: 0,
})

/**
 * Returns the situation after `step`, or undefined if the step is not possible. Each case gives a precondition and a
 * change. `peersAlone` is the change when the peers advance without the subject, and `interrupted` is the change after
 * an unfinished synchronization.
 */
export const situationAfter = (before: Situation, step: RecoveryStep): Situation | undefined => {
  const { voters, role, isCurrent, hasStraggler, aborts } = before
  const isConnected = role === 'leader' || role === 'follower'
  const when = (isPossible: boolean, change: Partial<Situation>): Situation | undefined =>
    isPossible ? { ...before, ...change } : undefined
  // Among three voters, the peers need the straggler to form a quorum without the subject.
  const peersAlone = { role: 'absent', isCurrent: false, hasStraggler: hasStraggler && voters > 3 } as const
  const interrupted = { ...peersAlone, isCurrent: isCurrent && role === 'absent' }
  // The subject's role after it disconnects. A scripted leader keeps leading, but the subject's own epoch ends.
  const disconnected = role === 'follower' || role === 'absent' ? 'absent' : 'leaderless'
  const action = ACTIONS[step]
  switch (action.kind) {
    case 'Write':
      return when(true, isConnected ? {} : peersAlone)
    case 'Disconnect':
      return when(isConnected, { role: action.hasTail ? 'leaderless' : disconnected })
    case 'Crash':
      return when(true, { role: disconnected, aborts: 0 })
    case 'ElectPeer':
      return when(!isConnected, peersAlone)
    case 'ElectSubject':
      return when(isCurrent, { role: 'leader', aborts: 0 })
    case 'Synchronize':
      if (action.end === 'Killed') return when(!isConnected, { ...interrupted, aborts: 0 })
      if (action.end === 'Aborted')
        return when(!isConnected && aborts < MAX_ABORTS, { ...interrupted, aborts: aborts + 1 })
      return when(!isConnected, { ...peersAlone, role: 'follower', isCurrent: true, aborts: 0 })
    case 'DropPeer':
      return action.hasTail
        ? when(!hasStraggler && role === 'follower', { role: 'leaderless', hasStraggler: true })
        : when(!hasStraggler && (isConnected || (role === 'absent' && voters > 3)), { hasStraggler: true })
    case 'AdmitPeer':
      return when(hasStraggler && role === 'leader', { hasStraggler: false })
  }
}

/** Removes each step that is not possible after the remaining steps before it. */
export const withoutImpossibleSteps = ({ voters, steps }: Sequence): Sequence => {
  let situation = initialSituation(voters)
  const possible = steps.filter((step) => {
    const next = situationAfter(situation, step)
    situation = next ?? situation
    return next !== undefined
  })
  return { voters, steps: possible }
}

/** Formats a sequence for `--scenario`, such as `3:sync,write,lead`. */
export const showSequence = ({ voters, steps }: Sequence): string => `${voters}:${steps.join(',')}`

/** Parses the output of `showSequence`. Returns an error if a step is unknown or impossible. */
export const parseSequence = (text: string): Either<string, Sequence> => {
  if (!/^[35]:/.test(text)) return left('a sequence must start with the number of voters, 3: or 5:')
  const voters = text.startsWith('3') ? 3 : 5
  const names = text.slice(2).split(',')
  let situation: Situation | undefined = initialSituation(voters)
  for (const [index, name] of names.entries()) {
    if (!isStep(name)) return left(`unknown step "${name}". Choose from ${STEPS.join(', ')}`)
    situation = situationAfter(situation, name)
    if (situation === undefined) return left(`step ${index + 1}, ${name}, is not possible after the steps before it`)
  }
  return right({ voters, steps: names.filter(isStep) })
}
