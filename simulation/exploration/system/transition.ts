/** The transition labels that appear in counterexamples. */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { TimerName } from '../../../src/core/timer.js'
import { timerNames } from '../../../src/core/timer.js'
import type { Item } from './channels.js'
import type { Voters } from './configurations.js'
import { permuteConfiguration, votersFor } from './configurations.js'
import { permuteItem } from './permutation.js'
import type { Transaction } from './node-state.js'

export type Transition =
  | { readonly kind: 'Lead'; readonly server: ServerId }
  | { readonly kind: 'Follow'; readonly server: ServerId; readonly leader: ServerId }
  | { readonly kind: 'Dial'; readonly server: ServerId; readonly leader: ServerId }
  | { readonly kind: 'Redial'; readonly server: ServerId; readonly leader: ServerId }
  | { readonly kind: 'Finalize'; readonly server: ServerId }
  | { readonly kind: 'Resend'; readonly server: ServerId }
  | { readonly kind: 'TimeOut'; readonly server: ServerId }
  | { readonly kind: 'Submit'; readonly server: ServerId; readonly transaction: Transaction }
  | { readonly kind: 'Reconfigure'; readonly server: ServerId; readonly voters: Voters }
  /** A LOOKING server learns of a committed configuration. */
  | {
      readonly kind: 'LearnConfiguration'
      readonly server: ServerId
      readonly from: ServerId
      readonly configuration: Configuration
    }
  | { readonly kind: 'Sync'; readonly server: ServerId; readonly count: number }
  /**
   * `kept` is the number of unsynced writes that survive the crash, oldest first. If the next write is an append,
   * `entries` is the number of its entries that also survive.
   */
  | { readonly kind: 'Crash'; readonly server: ServerId; readonly kept: number; readonly entries?: number }
  /** Like `Crash`, but only the first `entries` entries of the whole log survive. */
  | { readonly kind: 'Damage'; readonly server: ServerId; readonly kept: number; readonly entries: number }
  | { readonly kind: 'Wipe'; readonly server: ServerId }
  | { readonly kind: 'Drop'; readonly server: ServerId; readonly learner: ServerId }
  | { readonly kind: 'Arrive'; readonly server: ServerId; readonly from: ServerId; readonly item: Item }
  | { readonly kind: 'Lost'; readonly server: ServerId; readonly from: ServerId }
  /** `afterMs` milliseconds pass, and then the timer reaches its deadline. */
  | { readonly kind: 'Expire'; readonly server: ServerId; readonly timer: TimerName; readonly afterMs: number }
  | { readonly kind: 'ExpireEarly'; readonly server: ServerId; readonly timer: TimerName }
  | { readonly kind: 'MissNotification'; readonly server: ServerId; readonly from: ServerId }
  /** The server stops forever, and its connections close. */
  | { readonly kind: 'Stop'; readonly server: ServerId }
  /** The server stops forever, but its connections stay open. */
  | { readonly kind: 'Hang'; readonly server: ServerId }

/**
 * A compact transition label. Depending on `kind`, `other` is a server id, a write count, a transaction or a timer's
 * index. `item` is an item id, a configuration id, an entry count or a duration.
 */
export interface PackedTransition {
  readonly kind: Transition['kind']
  readonly server: ServerId
  readonly other: number
  readonly item: number
}

/** Expands a compact label by looking up its interned item or configuration. */
export const unpackTransition = (
  { kind, server, other, item }: PackedTransition,
  itemOf: (number: number) => Item,
  configurationOf: (number: number) => Configuration,
): Transition => {
  switch (kind) {
    case 'Lead':
    case 'Finalize':
    case 'Resend':
    case 'TimeOut':
    case 'Wipe':
    case 'Stop':
    case 'Hang':
      return { kind, server }
    case 'Follow':
    case 'Dial':
    case 'Redial':
      return { kind, server, leader: other }
    case 'Submit':
      return { kind, server, transaction: other }
    case 'Reconfigure':
      return { kind, server, voters: votersFor(other) ?? [] }
    case 'LearnConfiguration':
      return { kind, server, from: other, configuration: configurationOf(item) }
    case 'Sync':
      return { kind, server, count: other }
    case 'Crash':
      return { kind, server, kept: other, ...(item === 0 ? {} : { entries: item }) }
    case 'Damage':
      return { kind, server, kept: other, entries: item }
    case 'Drop':
      return { kind, server, learner: other }
    case 'Arrive':
      return { kind, server, from: other, item: itemOf(item) }
    case 'Lost':
    case 'MissNotification':
      return { kind, server, from: other }
    case 'Expire':
      return { kind, server, timer: timerNames[other] ?? timerNames[0], afterMs: item }
    case 'ExpireEarly':
      return { kind, server, timer: timerNames[other] ?? timerNames[0] }
  }
}

/** Replaces each server id n in the transition with `images[n - 1]`. */
export const permuteTransition = (transition: Transition, images: readonly ServerId[]): Transition => {
  const image = (server: ServerId): ServerId => images[server - 1] ?? server
  const server = image(transition.server)
  switch (transition.kind) {
    case 'Lead':
    case 'Finalize':
    case 'Resend':
    case 'TimeOut':
    case 'Submit':
    case 'Sync':
    case 'Crash':
    case 'Damage':
    case 'Wipe':
    case 'Expire':
    case 'ExpireEarly':
    case 'Stop':
    case 'Hang':
      return { ...transition, server }
    case 'Follow':
    case 'Dial':
    case 'Redial':
      return { ...transition, server, leader: image(transition.leader) }
    case 'Drop':
      return { ...transition, server, learner: image(transition.learner) }
    case 'Reconfigure':
      return { ...transition, server, voters: transition.voters.map(image).toSorted((one, other) => one - other) }
    case 'LearnConfiguration':
      return {
        ...transition,
        server,
        from: image(transition.from),
        configuration: permuteConfiguration(transition.configuration, image),
      }
    case 'Arrive':
      return { ...transition, server, from: image(transition.from), item: permuteItem(transition.item, images) }
    case 'Lost':
    case 'MissNotification':
      return { ...transition, server, from: image(transition.from) }
  }
}
