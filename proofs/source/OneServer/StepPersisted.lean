import OneServer.Durability
import OneServer.StepLeader
/-! The handlers that run after a write are safe. -/

namespace Source.OneServer
open Core
variable {m : Monitor} {config peer : V}
set_option maxHeartbeats 2000000 -- One call of `walk` follows dozens of paths.

/-- A continuation runs only when no write is pending. -/
theorem stored_safe {continuation} : Invariant m (view peer) → 0 ≤ config.limits.committedWindow → m.pending = [] →
    (continuation = "EpochStored" ↔ m.durable.isSyncing = false) →
    Safe m Any (Peer.onStored config peer continuation) := by
  walk [commitUpTo_safe, sendSyncBatch_safe, Safe.andThen_beforeLogging]

theorem proposalsStored_safe {zxids} : Invariant m (view peer) → 0 ≤ config.limits.committedWindow →
    IsAdopted peer.role.phase.kind → (∀ zxid ∈ zxids, zxid.epoch = peer.acceptedEpoch ∧
      (peer.role.kind ≠ "Leading" ∨ m.isPlausible → zxid ≼ m.durable.lastZxid)) →
    Safe m Any (Peer.onProposalsStored config peer zxids) := by
  walk [tryCommit_safe, afterAck_safe]

/-- A server that neither leads nor learns ignores its completions. -/
theorem ignored_safe {continuation zxids} : Invariant m (view peer) → ¬IsActive peer.role.kind →
    Safe m (Like peer) (Peer.onStored config peer continuation) ∧
      Safe m Any (Peer.onProposalsStored config peer zxids) := by
  walk []

/-- The second half of `onPersisted`: it runs the continuations, and then acknowledges the proposals. -/
theorem completions_safe {v : View} {n} {continuations zxids : List V} (invariant : Invariant m v)
    (window : 0 ≤ config.limits.committedWindow) (synced : Invariant (sync m n) (view peer))
    (same : v.role = peer.role.kind ∧ v.phase = peer.role.phase.kind ∧ v.acceptedEpoch = peer.acceptedEpoch)
    (others : continuations = (completed v n).filter (!·.kind == "Entry"))
    (entries : zxids = ((completed v n).filter (·.kind == "Entry")).map V.zxid) :
    Safe (sync m n) Any <| Step.andThen
      (fun state => if (zxids.length : Int) == 0 then Step.stay state .undefined
        else Peer.onProposalsStored config state zxids)
      (Step.forEach continuations (fun state completion => Peer.onStored config state completion.kind) peer) := by
  by_cases active : IsActive v.role
  case neg =>
    have ignores {state} (like : Like peer state) : ¬IsActive state.role.kind := by rwa [like.1, ← same.1]
    refine .andThen (Like peer) (.forEach synced (fun _ _ _ _ later like => ?_) fun _ => id)
      (fun _ _ later like => branch _ _ _ _ (fun _ => .stay later trivial) fun _ => ?_) (by simp)
    · exact (ignored_safe (zxids := []) later (ignores like)).1.weaken (by simp_all)
    · exact (ignored_safe (continuation := "") later (ignores like)).2
  by_cases storing : IsStoring v.phase
  · have ⟨short, last⟩ := invariant.completes_last (n := n) storing
    have none : zxids = [] := by simpa [entries] using fun completion member => (last completion member).2.1
    refine .andThen Any (.forEach_short (others ▸ Nat.le_trans (List.length_filter_le ..) short) synced trivial ?_)
      (fun _ _ later _ => by simpa [none] using .stay later trivial) (by simp)
    intro completion member
    have ⟨all, _, epoch⟩ := last completion (List.mem_filter.1 (others ▸ member)).1
    exact stored_safe synced window (List.drop_eq_nil_of_le all) (by rwa [sync, List.take_of_length_le all])
  have proposal {completion} (member : completion ∈ completed v n) :=
    invariant.completes_proposals member active storing
  have none : continuations = [] := by simpa [others] using fun _ member => (proposal member).2.1
  refine .andThen (Like peer) (.forEach_short (by simp [none]) synced (by simp) (by simp [none]))
    (fun _ state later like => branch _ _ _ _ (fun _ => .stay later trivial) fun some => ?_) (by simp)
  have each (zxid) (member : zxid ∈ zxids) : ∃ completion ∈ completed v n, completion.zxid = zxid := by
    obtain ⟨completion, entry, rfl⟩ := List.mem_map.1 (entries ▸ member)
    exact ⟨completion, (List.mem_filter.1 entry).1, rfl⟩
  obtain ⟨first, member⟩ := List.exists_mem_of_ne_nil zxids (by simpa using some)
  refine proposalsStored_safe later window ?_ fun zxid member => ?_
  · obtain ⟨_, member, _⟩ := each first member
    exact like.2.1 ▸ same.2.1 ▸ (proposal member).1
  · obtain ⟨_, done, rfl⟩ := each zxid member
    exact like.1 ▸ like.2.2 ▸ same.1 ▸ same.2.2 ▸ (proposal done).2.2

/-- The core and the monitor agree on the number of writes that a token makes durable. -/
theorem persisted_safe {token : Int} (invariant : Invariant m (view peer))
    (window : 0 ≤ config.limits.committedWindow) :
    Safe (sync m (min (token - m.synced).toNat m.pending.length)) Any (Peer.onPersisted config peer token) := by
  have ⟨tokens, size, _⟩ := invariant.queueMatchesWrites
  have holds : Holds (peer.get "pending") _ := invariant.queueIsSequence
  have length := holds.length
  simp only [view, V.nextToken, V.pending] at tokens size length
  unfold Peer.onPersisted
  extract_lets oldest count state completions
  rw [show min (token - m.synced).toNat m.pending.length = count.toNat by omega]
  refine branch _ _ _ _ (fun none => ?_) fun some => ?_
  · rw [Int.toNat_of_nonpos (of_decide_eq_true none)]
    exact .stay invariant trivial
  have positive : (count.toNat : Int) = count := by simp at some; omega
  have done : completions = completed (view peer) count.toNat := by simp [completions, completed, holds.slice]
  have synced := invariant.sync (n := count.toNat) (by omega)
  rw [positive] at synced
  refine completions_safe invariant window ?_ ?_ (done ▸ rfl) (done ▸ rfl)
  · simpa [state, ↓unfoldCore] using synced
  · simp [state, ↓unfoldCore]

end Source.OneServer
