/**
 * Symmetry reduction. With the abstract election (oracle.ts), no step depends on the order of server ids. States that
 * differ by a permutation of ids therefore have the same behaviours, up to that permutation. To choose one
 * representative of these states, servers are sorted by a key that does not depend on ids. The smallest fingerprint
 * breaks ties.
 *
 * Two symmetric runs may choose different quorums to justify the same abstract step. This is harmless, because
 * permuting a valid quorum gives another valid quorum.
 *
 * With reconfiguration, a permutation also applies to the configurations in servers, messages and transactions. Initial
 * voters are swapped only with each other, and so are joining servers. Such swaps change neither the initial
 * configuration nor the set of configurations that may be proposed (configurations.ts). An outgoing leader names the
 * first eligible server as its successor (RECFG-5). That choice would break the symmetry, so node-step.ts erases it.
 *
 * A state is a vector of interned ids: servers, then channels, then the abstract state and the budget (layout.ts). A
 * *fingerprint* is its 64-bit hash. `images` is a permutation: server n becomes `images[n - 1]`.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Abstraction } from '../system/abstraction.js'
import type { State } from '../engine/transition-system.js'
import type { IntArray } from '../engine/hash.js'
import { makeIntArray, memoize, mix32 } from '../engine/hash.js'
import type { Channels } from '../system/channels.js'
import { EMPTY } from '../system/channels.js'
import type { Interner } from '../engine/intern.js'
import type { Layout } from '../system/layout.js'
import type { NodeState } from '../system/node-state.js'

export interface Canonicalizer {
  /** Writes the state's canonical representative and its fingerprint. Returns the index of the permutation used. */
  readonly canonicalize: (state: State, into: State, fingerprint: Int32Array) => number
  /** Returns the new ids that the given permutation assigns to servers 1, 2, and so on. */
  readonly imagesOf: (permutation: number) => readonly ServerId[]
}

/** Returns all permutations of the servers, starting with the identity. */
export const permutationsOf = (servers: readonly number[]): readonly (readonly number[])[] =>
  servers.length <= 1
    ? [servers]
    : servers.flatMap((first) =>
        permutationsOf(servers.filter((server) => server !== first)).map((others) => [first, ...others]),
      )

type Hash = (state: Int32Array, into: Int32Array) => void

/** Returns a function that fingerprints a state. It hashes contents rather than interned ids, and omits the budget. */
export const makeHash =
  (
    { channels: firstChannel, abstract }: Layout,
    nodes: Pick<Interner<NodeState>, 'highOf' | 'lowOf'>,
    { contents }: Channels,
    abstraction: Pick<Abstraction, 'highOf' | 'lowOf'>,
  ): Hash =>
  (state, into) => {
    const abstractId = state[abstract] ?? 0
    let high = abstraction.highOf(abstractId)
    let low = abstraction.lowOf(abstractId)
    // Sum the hashes of the components, each mixed with its position. `| 0` wraps the sum to 32 bits.
    for (let index = 0; index < firstChannel; index += 1) {
      const node = state[index] ?? 0
      high = (high + mix32(nodes.highOf(node) + index)) | 0
      low = (low + mix32(nodes.lowOf(node) - index)) | 0
    }
    for (let index = firstChannel; index < abstract; index += 1) {
      const channel = state[index] ?? EMPTY
      if (channel === EMPTY) continue
      high = (high + mix32(contents.highOf(channel) + index)) | 0
      low = (low + mix32(contents.lowOf(channel) - index)) | 0
    }
    into[0] = high
    into[1] = low
  }

/** Returns the identity canonicalizer, for searches without symmetry reduction. */
export const identityCanonicalizer = (servers: readonly ServerId[], hash: Hash): Canonicalizer => ({
  canonicalize: (state, into, fingerprint) => {
    into.set(state)
    hash(state, fingerprint)
    return 0
  },
  imagesOf: () => servers,
})

/** Functions that permute the server ids in a state. Channels contain server ids only with reconfiguration. */
export interface Permuters {
  readonly node: (node: NodeState, images: readonly ServerId[]) => NodeState
  readonly channel: ((channel: number, images: readonly ServerId[]) => number) | undefined
}

interface StatePermutation {
  /** Component i of the permuted state comes from component `sources[i]` of the original state. */
  readonly sources: Int32Array
  readonly nodeImage: (node: number) => number
  /** Undefined if messages contain no server ids. */
  readonly channelImage: ((channel: number) => number) | undefined
  readonly abstractImage: (state: number) => number
  readonly isIdentity: boolean
}

/** The permutations, caches and buffers used for canonicalization. */
interface Symmetry {
  readonly layout: Layout
  readonly hash: Hash
  readonly nodes: Interner<NodeState>
  readonly count: number
  readonly statePermutations: readonly StatePermutation[]
  /** The index at which each group of interchangeable servers starts. */
  readonly groupStarts: ReadonlySet<number>
  /** The cached sort key of each server state, or 0 if it is not yet computed. */
  readonly sortKeys: IntArray
  /** A buffer for the permuted state. */
  readonly candidate: State
  readonly candidateFingerprint: Int32Array
}

/**
 * Returns a canonicalizer that permutes interchangeable servers. `groups` lists the groups of such servers in id order.
 */
export const symmetryCanonicalizer = (
  groups: readonly (readonly ServerId[])[],
  layout: Layout,
  nodes: Interner<NodeState>,
  abstraction: Abstraction,
  hash: Hash,
  permuters: Permuters,
): Canonicalizer => {
  const servers = groups.flat()
  // The Cartesian product: every way to pick one permutation per group.
  const permutations = groups.reduce<readonly (readonly ServerId[])[]>(
    (all, group) => all.flatMap((images) => permutationsOf(group).map((others) => [...images, ...others])),
    [[]],
  )
  const symmetry: Symmetry = {
    layout,
    hash,
    nodes,
    count: servers.length,
    statePermutations: permutations.map((images) =>
      statePermutationOf(images, servers, layout, nodes, abstraction, permuters),
    ),
    groupStarts: new Set(groups.map((_, index) => groups.slice(0, index).flat().length)),
    sortKeys: makeIntArray(0),
    candidate: new Int32Array(layout.width),
    candidateFingerprint: new Int32Array(2),
  }
  return {
    canonicalize: (state, into, fingerprint) => canonicalize(symmetry, state, into, fingerprint),
    imagesOf: (permutation) => permutations[permutation] ?? servers,
  }
}

/**
 * Writes the state's representative to `into` and its hash to `fingerprint`. Among the permutations that sort the
 * servers by key, it chooses the one with the smallest fingerprint, and returns the index of that permutation.
 */
const canonicalize = (symmetry: Symmetry, state: State, into: State, fingerprint: Int32Array): number => {
  const { statePermutations, hash, candidate, candidateFingerprint } = symmetry
  let chosen = -1
  for (let index = 0; index < statePermutations.length; index += 1) {
    const permutation = statePermutations[index]
    if (permutation === undefined || !isOrdered(symmetry, state, permutation)) continue
    permuteState(symmetry, state, permutation)
    hash(candidate, candidateFingerprint)
    const [high = 0, low = 0] = candidateFingerprint
    const [leastHigh = 0, leastLow = 0] = fingerprint
    const isSmallestSoFar = chosen < 0 || high < leastHigh || (high === leastHigh && low < leastLow)
    if (!isSmallestSoFar) continue
    chosen = index
    into.set(candidate)
    fingerprint[0] = high
    fingerprint[1] = low
  }
  return chosen
}

/**
 * Returns a non-zero sort key for a server state. The key is the largest hash over all permutations of that state, so
 * renumbering the servers does not change it.
 */
const sortKeyOf = ({ sortKeys, statePermutations, nodes }: Symmetry, node: number): number => {
  const cached = sortKeys.get(node)
  if (cached !== 0) return cached
  // A key of 0 would mean "not cached", so it becomes 1.
  const fresh = Math.max(...statePermutations.map(({ nodeImage }) => nodes.highOf(nodeImage(node)))) || 1
  sortKeys.set(node, fresh)
  return fresh
}

/** Returns true if the permutation sorts each group of interchangeable servers by key. */
const isOrdered = (symmetry: Symmetry, state: State, { sources }: StatePermutation): boolean => {
  let last = sortKeyOf(symmetry, state[sources[0] ?? 0] ?? 0)
  for (let index = 1; index < symmetry.count; index += 1) {
    const next = sortKeyOf(symmetry, state[sources[index] ?? 0] ?? 0)
    // Keys may decrease where a new group starts, because servers of different groups are never swapped.
    if (next < last && !symmetry.groupStarts.has(index)) return false
    last = next
  }
  return true
}

/**
 * Writes the permuted state to `candidate`. Each server and channel moves to its new position, and the server ids
 * inside it are replaced. The first `count` components are the servers.
 */
const permuteState = (
  { candidate, count, layout }: Symmetry,
  state: State,
  { sources, nodeImage, channelImage, abstractImage, isIdentity }: StatePermutation,
): void => {
  if (isIdentity) return candidate.set(state)
  for (let index = 0; index < count; index += 1) candidate[index] = nodeImage(state[sources[index] ?? 0] ?? 0)
  for (let index = count; index < layout.abstract; index += 1) {
    const channel = state[sources[index] ?? 0] ?? EMPTY
    candidate[index] = channelImage === undefined || channel === EMPTY ? channel : channelImage(channel)
  }
  candidate[layout.abstract] = abstractImage(state[layout.abstract] ?? 0)
  candidate[layout.budget] = state[layout.budget] ?? 0
}

/**
 * Precomputes how one permutation of server ids acts on a state vector: where each server and channel moves, and
 * memoized functions that replace the ids inside each component.
 */
const statePermutationOf = (
  images: readonly ServerId[],
  servers: readonly ServerId[],
  { width, toLeader, toLearner }: Layout,
  nodes: Interner<NodeState>,
  abstraction: Abstraction,
  permuters: Permuters,
): StatePermutation => {
  const { channel } = permuters
  const sources = Int32Array.from({ length: width }, (_, index) => index)
  servers.forEach((server) => {
    const image = images[server - 1] ?? server
    sources[image - 1] = server - 1
    servers.forEach((other) => {
      if (other === server) return
      const otherImage = images[other - 1] ?? other
      sources[toLeader(image, otherImage)] = toLeader(server, other)
      sources[toLearner(image, otherImage)] = toLearner(server, other)
    })
  })
  return {
    sources,
    isIdentity: images.every((image, index) => image === index + 1),
    nodeImage: memoize((node) => nodes.intern(permuters.node(nodes.valueOf(node), images))),
    channelImage: channel === undefined ? undefined : memoize((id) => channel(id, images)),
    abstractImage: memoize((state) => abstraction.permute(state, images)),
  }
}
