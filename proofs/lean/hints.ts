/**
 * The hand-written parts of the Lean proof, for obligations that `grind` cannot close from their recorded hypotheses,
 * or only slowly. Most lines instantiate an axiom (`a`), a conjunct of the invariant (`i`) or a guard (`h`).
 */

export interface Hints {
  /** Lean source that precedes the theorems of an action, keyed by the action's name. */
  readonly lemmas: Readonly<Record<string, string>>
  /** Tactics that replace a generated proof, one per line, keyed by the obligation's name. */
  readonly proofs: Readonly<Record<string, string>>
}

const lemmas = {
  establish: `
/-- K1 for the initial history that this step commits: every later epoch contains it. -/
theorem establish.is_kept (adopted : ∀ n, R.member n quorum → s.adopted n epoch) :
    s.started epoch ∧ ∀ f t, s.started f → R.epochAtMost epoch f → epoch ≠ f → s.epochHistory epoch t →
      R.epochOf t ≠ epoch ∨ epoch = R.genesis → s.epochHistory f t := by
  have started : s.started epoch := by
    have ⟨n, member, _⟩ := a.quorums_intersect quorum quorum
    have := i.adopted_implies_promised n epoch (adopted n member)
    have := i.genesis.1
    automatic
  refine ⟨started, fun f t later atMost differs inHistory initial => ?_⟩
  refine i.later_epochs_contain_choosable_transactions quorum epoch f t started later atMost differs inHistory ?_
  exact fun k member => .inl (.inl ⟨adopted k member, inHistory, initial⟩)

/-- The initial history and the earlier commits form one sequence, because the later of two epochs contains both. -/
theorem establish.is_ordered (adopted : ∀ n, R.member n quorum → s.adopted n epoch) (t u : Transaction)
    (first : s.committed t ∨ s.initialHistory epoch t) (second : s.committed u ∨ s.initialHistory epoch u)
    (atMost : R.atMost t u) : s.epochHistory (R.epochOf u) t := by
  have lasts v (isCommitted : s.committed v ∨ s.initialHistory epoch v) :
      ∃ e, s.started e ∧ ∀ f, s.started f → R.epochAtMost e f → s.epochHistory f v := by
    rcases isCommitted with earlier | initial
    · have committedIn := i.committer v earlier
      have ⟨established, _, _⟩ := i.committed_implies_established _ v committedIn
      refine ⟨_, i.established_implies_started _ established, fun f => ?_⟩
      have := i.later_epochs_contain_committed_transactions _ f v committedIn
      automatic
    · have ⟨started, kept⟩ := establish.is_kept a i h adopted
      refine ⟨epoch, started, fun f => ?_⟩
      have := kept f v
      automatic
  have ⟨e, eStarted, hasT⟩ := lasts t first
  have ⟨f, fStarted, hasU⟩ := lasts u second
  rcases a.epoch_order_is_total e f with order | order
  · have reflexive := a.epoch_order_is_reflexive f
    exact (i.epoch_histories_agree_on_prefixes f u t (hasU f fStarted reflexive) atMost).mp (hasT f fStarted order)
  · have reflexive := a.epoch_order_is_reflexive e
    exact (i.epoch_histories_agree_on_prefixes e u t (hasU e eStarted order) atMost).mp (hasT e eStarted reflexive)`,
}

/** Returns the proofs that both systems need. `adopted` proves that the quorum of `establish` has adopted the epoch. */
const sharedProofs = (adopted: string): Hints['proofs'] => ({
  // The source adopted either the transaction's epoch or a later one. An earlier cut covers each case.
  'startEpoch / choosable implies reported': `
    intro q e t atMost differs inHistory choosable
    have adoptable := startEpoch.choosable_implies_adoptable a i h q e t inHistory choosable
    have := startEpoch.no_quorum_can_adopt_an_epoch_between_the_last_adopted_one_and_the_new_one a i h q e
    have := startEpoch.the_chosen_log_has_the_choosable_transactions_of_its_own_epoch a i h q t
    have := startEpoch.the_chosen_log_has_the_choosable_transactions_of_older_epochs a i h q e t
    automatic`,

  'establish / committed transactions form one sequence': `
    exact establish.is_ordered a i h (${adopted})`,

  // A transaction that precedes a delivered one was already committed, because the committed sequence has no gaps.
  'establish / delivered is a prefix': `
    intro n t u delivered isCommitted atMost
    have committed := i.past_deliveries_are_committed n u (i.deliveries_are_recorded n u delivered)
    have inHistory := establish.is_ordered a i h (${adopted}) t u isCommitted (.inl committed) atMost
    have earlier := i.the_committed_sequence_has_no_gaps t u committed inHistory atMost
    exact i.delivered_is_a_prefix n t u delivered earlier atMost`,

  'establish / past deliveries form a prefix': `
    intro n t u delivered isCommitted atMost
    have committed := i.past_deliveries_are_committed n u delivered
    have inHistory := establish.is_ordered a i h (${adopted}) t u isCommitted (.inl committed) atMost
    have earlier := i.the_committed_sequence_has_no_gaps t u committed inHistory atMost
    exact i.past_deliveries_form_a_prefix n t u delivered earlier atMost`,

  // Of the two epochs involved, K1 or C1 applies if the committing epoch is the earlier one, and K2 applies otherwise.
  'establish / initial histories contain earlier commits': `
    intro e t
    have adopted := ${adopted}
    have ⟨_, _⟩ := establish.is_kept a i h adopted
    have := i.initial_histories_contain_earlier_commits e t
    have := i.committer t
    have := i.committed_implies_established (s.committer t) t
    have := i.later_epochs_contain_committed_transactions (s.committer t) epoch t
    have := i.discarded_transactions_never_reappear quorum epoch (s.committer t) t
    have := i.discarded_transactions_never_reappear (s.adoptionQuorum e) e epoch t
    have := i.established_implies_started
    have := i.adoption_quorum
    have := i.genesis
    have := a.epoch_order_is_total (s.committer t) epoch
    have := a.epoch_order_is_total e epoch
    have := a.epoch_order_is_antisymmetric
    have := a.genesis_is_the_least_epoch
    automatic`,

  // Once a later epoch has started, a new proposal is not choosable: server k has left the proposal's epoch.
  'propose / servers in later epochs report choosable transactions': `
    intro q n e f g t
    have ⟨k, _, _⟩ := a.quorums_intersect q (s.discoveryQuorum f)
    have := i.servers_in_later_epochs_report_choosable_transactions q n e f g t
    have := i.discovery_quorum k f
    have := i.promisedTo_implies_promised k f (s.leaderOf f)
    have := i.a_promise_excludes_lower_epochs k f e
    have := i.adopted_implies_promised n f
    have := i.acknowledged_implies_adopted k t
    have := i.epoch_histories_start_at_zxid_0_0 e
    have := h.the_zxid_extends_the_epoch_history t
    have := h.the_zxid_belongs_to_the_epoch
    have := a.genesis_is_the_least_epoch e
    have := a.epoch_order_is_antisymmetric e f
    have := a.only_origin_is_in_the_genesis_epoch t
    automatic`,
})

/**
 * Returns the proofs of K4a and K4b for an action that synchronizes a log with `epoch` and may remove entries. `facts`
 * prove that the epoch has started, that the server has not left it, and which entries the server keeps.
 */
const truncationProofs = (action: string, epoch: string, facts: readonly string[]): Hints['proofs'] => {
  // The action only withdraws ACKs, so the transaction was choosable before it. If the transaction's epoch is earlier
  // than `epoch`, K1 puts it into the leader's history, and truncation keeps it.
  const isKept = `
    replace choosable := fun k member => (choosable k member).imp_left (Or.imp_right (And.imp_right And.left))
    have k1 := i.later_epochs_contain_choosable_transactions q e ${epoch} t started
    replace k1 := fun later atMost differs => k1 later atMost differs inHistory choosable
    ${facts.map((fact) => `have := ${fact}`).join('\n')}
    have := i.durable_implies_logged n t
    have := i.epoch_histories_are_well_formed e t
    have := a.epoch_order_is_antisymmetric e ${epoch}`
  return {
    [`${action} / acknowledging servers store choosable transactions`]: `
      intro q n e t started acknowledged inHistory choosable${isKept}
      have before := i.acknowledging_servers_store_choosable_transactions q n e t started
      replace before := before (acknowledged.imp_right (And.imp_right And.left)) inHistory choosable
      have := i.acknowledged_implies_adopted n t
      have := i.adopted_implies_promised n e
      have := i.a_promise_excludes_lower_epochs n e ${epoch}
      have := a.epoch_order_is_total e ${epoch}
      have := a.genesis_is_the_least_epoch ${epoch}
      have := a.only_origin_is_in_the_genesis_epoch t
      clear a i h choosable
      automatic`,
    [`${action} / servers in later epochs store choosable transactions`]: `
      intro q n e f t started atMost differs adopted inHistory choosable${isKept}
      have before := i.servers_in_later_epochs_store_choosable_transactions q n e f t started
      replace before := before atMost differs adopted inHistory choosable
      have := i.adopted_implies_promised n f
      have := i.a_promise_excludes_lower_epochs n f ${epoch}
      have := a.epoch_order_is_total f ${epoch}
      have := a.epoch_order_is_transitive e f ${epoch}
      have := a.epoch_order_is_antisymmetric e f
      have := a.genesis_is_the_least_epoch e
      clear a i h choosable
      automatic`,
  }
}

/** Returns `truncationProofs` for an action of a learner. Its cuts supply the facts. */
const learnerProofs = (action: string): Hints['proofs'] =>
  truncationProofs(action, '(R.epochOn connection)', [
    `${action}.the_epoch_has_started a i h`,
    `${action}.no_later_promise a i h`,
    `${action}.truncation_is_safe a i h t`,
    `(${action}.the_new_log_is_a_prefix a i h).1`,
    'a.origin_is_the_least_zxid',
  ])

/** The hints for the protocol. */
export const protocolHints: Hints = {
  lemmas,
  proofs: {
    ...sharedProofs('establish.a_quorum_has_adopted a i h'),
    ...learnerProofs('applyTrunc'),
    ...learnerProofs('applySnap'),

    // The server's ACKEPOCH reports every epoch that it adopted before the new one.
    'startEpoch / no quorum member adopted a later epoch': `
      intro n f
      have := h.a_quorum_has_promised n
      have := h.no_ACKEPOCH_has_a_later_epoch n f
      have := i.promisedTo_implies_promised n epoch leader
      have := i.ACKEPOCH_reports_the_adopted_epochs n epoch f
      clear a i h
      automatic`,
  },
}

/** The hints for the abstract system. */
export const abstractHints: Hints = {
  lemmas,
  proofs: {
    ...sharedProofs('h.a_quorum_has_adopted'),
    ...truncationProofs('synchronize', 'epoch', [
      'i.epoch_histories_are_well_formed epoch point h.the_point_is_in_the_epoch_history',
      'h.no_later_promise',
      'h.truncation_is_safe t',
      'a.zxid_order_is_total t point',
      'a.origin_is_the_least_zxid point',
    ]),
  },
}
