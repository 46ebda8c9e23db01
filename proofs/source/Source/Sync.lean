import Source.Lists
/-! Proves `SyncIsRight`, with one lemma per kind of sync batch, and `CommitIsRecorded`. -/

namespace Source.Sync
open Core
variable {source last zxid : V} {log learnerLog : List V}

theorem upTo_same {a b} (same : Same a b) : logUpTo a log = logUpTo b log :=
  List.filter_congr (by grind [Before, Same])

theorem same_number (v : V) (n) :
    (Js.same v (.number n) ↔ v = .number n) ∧ (Js.same (.number n) v ↔ v = .number n) := by
  cases v <;> simp [Js.same]
  omega

/-- Memory has the entries from a zxid to the commit point, except those up to `base`. -/
theorem between_eq (given : SyncHypotheses source last log learnerLog) (le : zxid ≼ source.end) :
    History.between source.history zxid source.end =
      logAfter zxid (logAfter source.history.base (logUpTo source.end log)) := by
  rw [given.memory.2.window.between le]
  simp only [logAfter, logUpTo, List.filter_filter]
  exact List.filter_congr (by grind)

/-- DIFF and SNAP: the entries in memory complete a prefix that reaches `base`. -/
theorem from_memory (given : SyncHypotheses source last log learnerLog) (reaches : source.history.base ≼ zxid)
    (le : zxid ≼ source.end) :
    logUpTo zxid log ++ History.between source.history zxid source.end = logUpTo source.end log := by
  refine .trans (congrArg _ ?_) (given.memory.1.join le)
  rw [between_eq given le, logAfter, logAfter, List.filter_filter]
  exact List.filter_congr (by grind [Before])

/-- DIFF from disk: the range on disk extends a shorter prefix to `base`, and the entries in memory complete it. -/
theorem from_disk (given : SyncHypotheses source last log learnerLog) (behind : last ≺ source.history.base) :
    logUpTo last log ++
      (logAfter last (logUpTo source.history.base log) ++ History.between source.history last source.end) =
      logUpTo source.end log := by
  have order := given.snapshot
  have ⟨far, near, le⟩ : last ≼ source.history.base ∧ source.history.base ≼ source.end ∧ last ≼ source.end := by
    zxid_order
  rw [← List.append_assoc, given.memory.1.join far, between_eq given le]
  refine .trans (congrArg _ (List.filter_eq_self.2 ?_)) (given.memory.1.join near)
  grind [mem_after, Before]

/-- The premise SYNC-4.member implies that the learner has a prefix of the leader's log. -/
theorem prefix_of_member (given : SyncHypotheses source last log learnerLog)
    (member : Rules.«SYNC-4.member» source.history last) : learnerLog = logUpTo last log := by
  apply given.matching (.inl _)
  obtain same | ⟨entry, mem, same⟩ := given.memory.2.window.contains member
  · exact ⟨_, by simp, same⟩
  · exact ⟨entry.zxid, by grind [mem_after], same⟩

/-- So does the premise SYNC-6.lineage. -/
theorem prefix_of_lineage (given : SyncHypotheses source last log learnerLog) (new : Zxid.isNewLeaderZxid last)
    (lineage : Rules.«SYNC-6.lineage» source.history source.lineage last.epoch) : learnerLog = logUpTo last log := by
  have holds := given.memory.2.window.holds
  apply given.lineage new
  simp only [Rules.«SYNC-6.lineage», Js.includes, Bool.or_eq_true, List.any_eq_true, same_number, holds.at] at lineage
  simp only [List.mem_append, List.mem_map]
  obtain ⟨_, adopted, rfl⟩ | logged := lineage
  · exact .inl ⟨_, adopted, rfl⟩
  · generalize History.indexAfter _ _ = index at logged
    obtain missing | mem := index_mem (logAfter source.history.base log) index
    · simp [missing] at logged
    · exact .inr ⟨_, (mem_after.1 mem).1, (congrArg V.int logged :)⟩

end Sync
open Core Sync

theorem syncIsRight : SyncIsRight := by
  intro rules source last log learnerLog given
  have snapshot := from_memory given given.snapshot.1 given.snapshot.2
  have diff := from_memory (zxid := last) given
  have disk := from_disk given
  have member := prefix_of_member given
  have lineage := prefix_of_lineage given
  have ahead := given.ahead
  have whole (found) := given.matching (.inr found)
  have equal (same : Same last source.end) := (given.matching (.inl ⟨_, by simp, same⟩)).trans (upTo_same same)
  clear given
  generalize chosen : LeaderSyncMode.chooseSync rules source last = choice
  simp only [LeaderSyncMode.chooseSync] at chosen
  -- In each branch of `chooseSync`, one of the facts above applies.
  repeat' split at chosen
  all_goals
    subst chosen
    simp [Rules.«SYNC-4.equal», Rules.«SYNC-4.ahead», Rules.«SYNC-4.reaches», Rules.«SYNC-4.joined»,
      Rules.«SYNC-6.newLeaderZxid», equals_iff, isAfter_eq, isBefore_eq] at *
    grind

/-- The hypotheses can hold together: the leader has committed 1:1 and 1:2, and the learner has 1:1. -/
example : ∃ source last first second, SyncHypotheses source last [first, second] [first] := by
  let entry (counter) := V.empty.set "zxid" (Zxid.zxid 1 counter)
  let entries := Sequence.appendAll [entry 1, entry 2] Sequence.empty
  let history := (V.empty.set "base" (Zxid.zxid 0 0)).set "entries" entries
  have built : SequenceOf entries [entry 1, entry 2] := .appendAll _ .empty
  refine ⟨((V.empty.set "history" history).set "applied" (Zxid.zxid 1 2)).set "end" (Zxid.zxid 1 2), Zxid.zxid 1 1,
    entry 1, entry 2, ?_⟩
  constructor <;>
    simp +zetaDelta [IsHistory, Ascending, logAfter, logUpTo, Before, Zxid.zxid, set_defined.symm] at built ⊢
  exact built

theorem commitIsRecorded : CommitIsRecorded := by
  intro config learner message outcome phase type
  simp only [V.kind, V.phase, V.role, V.type] at phase type
  simp [outcome, LearnerLearning.onMessage, LearnerLearning.dispatchCommit, Synchronization.onEarlyCommit,
    LearnerBatch.commitPoint, LearnerBatch.commit, LearnerLearner.abandon, LearnerLearner.withPhase, Step.become,
    Step.stay, isAfter_eq, phase, type]
  grind [Before, set_defined]

end Source
