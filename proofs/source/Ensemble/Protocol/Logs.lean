import Ensemble.Protocol.Contract
/-!
# Sorted logs and transcripts

Both halves of the proof use these lemmas. The last zxid of a prefix determines that prefix within a sorted log.
Whatever `offered`, `reported` and `isMarked` find in a transcript stays true as the transcript grows.

`z` is a zxid, capital letters are logs, `x` is an entry, `m` a message and `s` a stream. `up` and `down`
are the messages from the learner and from the leader, and a prime marks the same list at a later time.
-/

namespace Ensemble
variable {z : Zxid} {A B H : Log} {x : V} {up up' down down' : List Message} {m : Message} {s : Stream}

/-! ## Logs -/

@[simp] theorem last_nil : last [] = .zero := rfl
@[simp] theorem last_concat : last (A ++ [x]) = zxidOf x := by simp [last]
theorem upTo_prefix : upTo z A <+: A := List.takeWhile_prefix _

/-- A log is empty, or it has a last entry. -/
theorem log_cases (A : Log) : A = [] ∨ ∃ B x, A = B ++ [x] := by simpa using List.eq_nil_or_concat A

/-- Induction on a log that grows at its end. -/
theorem log_induction {P : Log → Prop} (nil : P []) (concat : ∀ A x, P A → P (A ++ [x])) (A) : P A := by
  rw [← A.reverse_reverse]
  induction A.reverse <;> simp [*]

theorem Sorted.prefix (sorted : Sorted B) (le : A <+: B) : Sorted A :=
  List.Pairwise.sublist ((le.sublist.map _).cons_cons _) sorted

theorem last_mem (A : Log) : last A ∈ Zxid.zero :: A.map zxidOf := by
  rcases log_cases A with rfl | ⟨B, x, rfl⟩ <;> simp

/-- Each entry after a prefix has a greater zxid than the end of that prefix. -/
theorem Sorted.after (sorted : Sorted (A ++ B)) (member : x ∈ B) : last A < zxidOf x := by
  rw [Sorted, List.map_append, ← List.cons_append, List.pairwise_append] at sorted
  have ⟨_, _, across⟩ := sorted
  exact across _ (last_mem A) _ (List.mem_map_of_mem member)

/-- A prefix ends no later than the whole log. -/
theorem Sorted.last_le (sorted : Sorted B) (le : A <+: B) : last A ≤ last B := by
  obtain ⟨C, rfl⟩ := le
  rcases log_cases C with rfl | ⟨C, x, rfl⟩
  · simp
  · have := sorted.after (x := x) (by simp)
    rw [← List.append_assoc, last_concat]
    grind

theorem Sorted.le_last (sorted : Sorted A) (member : x ∈ A) : zxidOf x ≤ last A := by
  obtain ⟨B, C, rfl⟩ := List.append_of_mem member
  simpa using sorted.last_le (A := B ++ [x]) ⟨C, by simp⟩

theorem Sorted.epoch_le (sorted : Sorted A) (member : x ∈ A) : (zxidOf x).epoch ≤ (last A).epoch := by
  have := Zxid.le_iff.1 (sorted.le_last member)
  omega

theorem Sorted.concat (sorted : Sorted A) (later : last A < zxidOf x) : Sorted (A ++ [x]) := by
  rw [Sorted, List.map_append, ← List.cons_append, List.pairwise_append]
  refine ⟨sorted, by simp, ?_⟩
  have zero := sorted.last_le List.nil_prefix
  have := @Sorted.le_last A
  simp at zero ⊢
  grind

/-- Two prefixes of a sorted log are ordered by their last zxids. -/
theorem Sorted.prefix_of_le (sorted : Sorted H) (left : A <+: H) (right : B <+: H) (le : last A ≤ last B) :
    A <+: B := by
  rcases List.prefix_or_prefix_of_prefix left right with done | ⟨C, rfl⟩
  · exact done
  rcases log_cases C with rfl | ⟨C, x, rfl⟩
  · simp
  · have := (sorted.prefix left).after (x := x) (by simp)
    rw [← List.append_assoc, last_concat] at le
    grind

theorem prefix_antisymm (le : A <+: B) (ge : B <+: A) : A = B := le.eq_of_length_le ge.length_le

/-- Truncating a sorted log at the last zxid of a prefix leaves that prefix. -/
theorem Sorted.upTo_last (sorted : Sorted H) (part : A <+: H) : upTo (last A) H = A := by
  obtain ⟨C, rfl⟩ := part
  rw [upTo, List.takeWhile_append_of_pos fun x member => by
    simpa using (sorted.prefix (List.prefix_append ..)).le_last member]
  cases C with
  | nil => simp
  | cons x C =>
    have later := sorted.after (x := x) (by simp)
    simp [show ¬zxidOf x ≤ last A by grind]

/-! ## The voters of a log -/

@[simp] theorem lastReconfiguration_nil : lastReconfiguration [] = none := rfl

theorem lastReconfiguration_concat :
    lastReconfiguration (A ++ [x]) = if isReconfiguration x then some x else lastReconfiguration A := by
  split <;> simp [lastReconfiguration, *]

theorem lastReconfiguration_plain (plain : ∀ x ∈ B, ¬isReconfiguration x) :
    lastReconfiguration (A ++ B) = lastReconfiguration A := by
  rw [lastReconfiguration, List.filter_append, List.filter_eq_nil_iff.2 plain, List.append_nil, lastReconfiguration]

theorem lastReconfiguration_mem (found : lastReconfiguration A = some x) : x ∈ A ∧ isReconfiguration x :=
  List.mem_filter.1 (List.mem_of_getLast? found)

theorem lastReconfiguration_none : lastReconfiguration A = none ↔ ¬A.any isReconfiguration := by
  simp [lastReconfiguration]

theorem AreValid.after {first} (valid : AreValid first) (all : ∀ x ∈ A, isReconfiguration x → AreValid (quorumsOf x)) :
    AreValid (quorumsAfter first A) := by
  cases found : lastReconfiguration A <;> rw [quorumsAfter, found]
  · exact valid
  · exact (lastReconfiguration_mem found).elim (all _)

/-! ## Transcripts -/

@[simp] theorem on_push {all : Transcripts} {k j p} :
    (all.push k p).on j = if j = k then all.on k ++ [.of p] else all.on j := by
  simp only [Transcripts.on, Transcripts.push]
  split <;> simp

theorem offered_mono {e} (le : down <+: down') (known : offered down = some e) : offered down' = some e := by
  obtain ⟨_, rfl⟩ := le
  simp_all [offered, List.findSome?_append]

theorem reported_mono {r} (le : up <+: up') (known : reported up = some r) : reported up' = some r := by
  obtain ⟨_, rfl⟩ := le
  simp_all [reported, List.findSome?_append]

theorem reported_mem {r} (known : reported up = some r) : .ackEpoch r.1 r.2 ∈ up := by
  obtain ⟨m, member, same⟩ := List.exists_of_findSome?_eq_some known
  split at same <;> grind

theorem mem_acks : z ∈ acks up ↔ .ack z ∈ up := by
  simp only [acks, List.mem_filterMap]
  exact ⟨fun ⟨m, _, same⟩ => by split at same <;> grind, fun member => ⟨_, member, rfl⟩⟩

/-- Later messages from the learner do not change the stream. -/
theorem stream_mono (le : up <+: up') (known : stream up down = some s) : stream up' down = some s := by
  obtain ⟨r, report, read⟩ := Option.bind_eq_some_iff.1 known
  simpa [stream, reported_mono le report] using read

theorem stream_push (known : stream up down = some s) : stream up (down ++ [m]) = some (s.next m) := by
  obtain ⟨r, report, read⟩ := Option.bind_eq_some_iff.1 known
  simp [stream, report, read, Stream.read]

/-- No stream begins before the leader selects a mode. -/
theorem read_none (quiet : down.any (·.isMode) = false) : down.foldl (Stream.read z) none = none := by
  induction down with
  | nil => rfl
  | cons m _ ih => cases m <;> simp_all [Message.isMode, Stream.read]

theorem stream_mode (known : stream up down = some s) : down.any (·.isMode) := by
  obtain ⟨r, _, read⟩ := Option.bind_eq_some_iff.1 known
  cases mode : down.any (·.isMode)
  · simp [read_none mode] at read
  · rfl

/-- A mark never moves. -/
theorem Stream.next_mark (marked : s.mark = some z) : (s.next m).mark = some z := by
  cases m <;> simp [Stream.next, marked]

theorem isMarked_iff : isMarked up down ↔ ∃ s z, stream up down = some s ∧ s.mark = some z := by
  simp [isMarked, Option.isSome_iff_exists, Option.bind_eq_some_iff]
  grind

theorem isMarked_mono (moreUp : up <+: up') (moreDown : down <+: down') (marked : isMarked up down) :
    isMarked up' down' := by
  obtain ⟨more, rfl⟩ := moreDown
  obtain ⟨s, z, known, mark⟩ := isMarked_iff.1 marked
  replace known := stream_mono moreUp known
  clear marked
  induction more generalizing down s with
  | nil => exact isMarked_iff.2 ⟨s, z, by simpa, mark⟩
  | cons m more ih => simpa using ih _ (s.next_mark (m := m) mark) (stream_push known)

end Ensemble
