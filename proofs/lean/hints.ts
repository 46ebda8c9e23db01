/**
 * The hand-written parts of the Lean proof, for obligations that `grind` cannot close from their recorded hypotheses,
 * or only slowly. Most lines instantiate an axiom (`a`), a conjunct of the invariant (`i`) or a guard (`h`).
 */

/** Tactics that replace a generated proof, one per line, keyed by the obligation's name. */
export type Hints = Readonly<Record<string, string>>

/** The hints for the protocol. */
export const protocolHints: Hints = {
  // A proposal has a commit quorum, which shares a server with this one. Any other commit is in an initial history.
  'startEpoch / the report has all earlier commits': `
    intro e t committed atMost differs
    have ⟨established, _, _⟩ := i.committed_implies_established e t committed
    have ⟨k, _, _⟩ := a.quorums_intersect quorum (s.commitQuorum t)
    have := i.commit_quorum k e t committed
    have := i.committed_transactions_are_kept e t committed
    have := startEpoch.no_established_epoch_is_skipped a i h e established atMost differs
    have := startEpoch.the_report_has_the_kept_initial_histories a i h e t
    have := startEpoch.the_report_has_the_kept_transactions_that_a_member_acknowledged a i h k e t
    clear a i h
    automatic`,

  // The quorum of the missed commit shares a server with this one.
  'startEpoch / the candidacy is not doomed': `
    intro doomed
    have ⟨k, inQuorum, inCommitQuorum⟩ := a.quorums_intersect quorum (s.commitQuorum (s.missedCommit candidacy))
    have := i.a_doomed_candidate_counts_no_member_of_the_commit_quorum candidacy k
    exact this h.the_leader_is_collecting_ACKEPOCH doomed inCommitQuorum (h.the_leader_has_counted_a_quorum k inQuorum)`,

  // If the new epoch is the first to omit t, then the server that it shares with q has not acknowledged t.
  'startEpoch / no quorum can commit an omitted proposal': `
    intro q t omitted
    by_cases before : s.omitted (R.epochOf t) t
    · have ⟨k, _⟩ := i.no_quorum_can_commit_an_omitted_proposal q t before
      exact ⟨k, by automatic⟩
    have ⟨k, _, _⟩ := a.quorums_intersect q quorum
    have := startEpoch.the_log_is_the_report a i h t
    have := startEpoch.the_report_has_the_kept_transactions_that_a_member_acknowledged a i h k (R.epochOf t) t
    exact ⟨k, by automatic⟩`,

  // A later epoch would bind its own leader.
  'recover / the server has led no later epoch': `
    intro e
    have := i.a_started_epoch_binds_its_quorum (R.learnerOf connection) (R.epochOn connection) e
    have := recover.no_later_epoch_has_counted_the_server a i h (R.epochOn connection)
    have := a.epoch_order_is_total e (R.epochOn connection)
    clear a i h
    automatic`,
}

/** The hints for the abstract system. */
export const abstractHints: Hints = {
  // If the new epoch is the first to omit t, then c is consulted, and the two quorums share a server. Otherwise an
  // epoch after that of t has superseded c, and the source has t from that epoch.
  'startEpoch / no quorum can commit an omitted proposal': `
      intro q c t omitted kept current isQuorum
      by_cases before : s.omitted (R.epochOf t) t
      · exact i.no_quorum_can_commit_an_omitted_proposal q c t before (kept ∘ .inl) current isQuorum
      have ⟨atMost, differs, lacks⟩ := omitted.resolve_left before
      have reported : s.reported source epoch (R.version c) := by automatic
      rcases startEpoch.each_reported_configuration_is_consulted_or_superseded a i h c reported with consulted | old
      · have ⟨k, inQ, inQuorum⟩ := a.quorums_of_one_configuration_intersect q quorum c isQuorum consulted
        have := startEpoch.the_members_have_left_the_earlier_epochs a i h k _ inQuorum atMost differs
        have := startEpoch.the_report_has_the_kept_transactions_that_a_member_acknowledged a i h k (R.epochOf t) t
        exact ⟨k, by automatic⟩
      have ⟨established, _⟩ := i.committed_implies_established _ _ (i.a_successor_is_committed c old.1).1
      have := startEpoch.no_established_epoch_is_skipped a i h _ established old.2.1 old.2.2
      have := startEpoch.the_report_has_the_kept_transactions_of_older_epochs a i h (R.epochOf t) t
      have := a.epoch_order_is_total (s.supersededIn c) (R.epochOf t)
      have := a.epoch_order_is_transitive (R.epochOf t) (s.supersededIn c) adoptedEpoch
      automatic`,
}
