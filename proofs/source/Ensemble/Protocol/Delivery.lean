import Ensemble.Protocol.Safety
/-!
# The delivery properties follow from the invariant

Total order, agreement and global primary order concern only the states of the state machines. They follow from `Safe`
by reasoning about sorted lists. The other three properties, and the two facts that the paper assumes, concern the
broadcasts. They follow from `HostOk`, which says that each epoch history consists of the initial history and the
broadcasts of that epoch's leader.

`w` is a world or its hosts, `g` is the ghost state, and `cs` gives the memories. `m` and `n` are servers, `t` and `u`
are entries, and `e` is an epoch. `o` is the origin, and capital letters are logs.
-/

namespace Ensemble
variable {m n : Int} {o : Origin} {t u : V} {A H : Log}

/-! ## Order in a sorted log -/

theorem Sorted.lt_of_precedes (sorted : Sorted H) (before : Precedes t u H) : zxidOf t < zxidOf u := by
  simpa using (List.Pairwise.of_cons sorted).sublist (before.map zxidOf)

/-- If a prefix of a sorted log contains `u`, then each entry of the log with a smaller zxid precedes `u` there. -/
theorem Sorted.precedes_of_lt (sorted : Sorted H) (part : A <+: H) (known : t ∈ H) (member : u ∈ A)
    (lt : zxidOf t < zxidOf u) : Precedes t u A := by
  obtain ⟨B, C, rfl⟩ := List.append_of_mem member
  obtain ⟨D, rfl⟩ := part
  have notAfter : t ∉ C ++ D := fun after => by
    have gt := Sorted.after (A := B ++ [u]) (by simpa using sorted) after
    grind [last_concat]
  have before : t ∈ B := by grind
  exact (List.singleton_sublist.2 before).append (List.singleton_sublist.2 (.head C))

/-! ## The properties that follow from `Safe` -/

theorem Host.MayApply.of {h : Host} (state : A ∈ h.states) : h.MayApply A := ⟨A, .tail _ state, List.prefix_rfl⟩

namespace Safe
variable {w : World} (safe : Safe o w)
include safe

/-- If any server delivers `t`, then every server delivers `t` before each entry with a greater zxid. -/
theorem delivers_before : (w m).host.Delivers t → zxidOf t < zxidOf u → (w n).host.AlwaysDeliversBefore t u := by
  intro ⟨A, stateA, hasT⟩ lt B stateB hasU
  rcases safe.agreement m n A B (.of stateA) (.of stateB) with shorter | longer
  · exact (safe.order n B (.of stateB)).precedes_of_lt List.prefix_rfl (shorter.subset hasT) hasU lt
  · exact (safe.order m A (.of stateA)).precedes_of_lt longer hasT hasU lt

theorem totalOrder : (w m).host.OnceDeliversBefore t u → (w n).host.AlwaysDeliversBefore t u :=
  fun ⟨A, state, before⟩ =>
    safe.delivers_before ⟨A, state, before.subset (.head _)⟩ ((safe.order m A (.of state)).lt_of_precedes before)

theorem globalPrimaryOrder (earlier : epochOf t < epochOf u) (delivers : (w n).host.Delivers t) :
    (w n).host.AlwaysDeliversBefore t u :=
  safe.delivers_before delivers (Zxid.lt_iff.2 (.inl earlier))

/-- The server with the longer state has delivered both entries. -/
theorem deliveryAgreement :
    (w m).host.Delivers t → (w n).host.Delivers u → (w m).host.Delivers u ∨ (w n).host.Delivers t := by
  intro ⟨A, stateA, hasT⟩ ⟨B, stateB, hasU⟩
  rcases safe.agreement m n A B (.of stateA) (.of stateB) with shorter | longer
  · exact .inr ⟨B, stateB, shorter.subset hasT⟩
  · exact .inl ⟨A, stateA, longer.subset hasU⟩

end Safe

/-! ## The properties that concern broadcasts -/

namespace Inv
variable {g : Ghost} {cs : Int → Memory}

section
variable {w : Int → Host} (inv : Inv o g w cs)
include inv

theorem onePrimaryPerEpoch (first : t ∈ (w m).broadcasts) (second : u ∈ (w n).broadcasts)
    (same : epochOf t = epochOf u) : m = n := by
  rw [← ((inv.hosts m).leads first).leader, same, ((inv.hosts n).leads second).leader]

/-- The epoch history has the primary's broadcasts in their order. -/
theorem precedes_in_history (same : epochOf t = epochOf u) (before : Precedes t u (w m).broadcasts) :
    Precedes t u (g.history (epochOf u)) := by
  rw [(inv.hosts m).broadcasts _ ((inv.hosts m).leads (before.subset (by simp)))]
  exact List.sublist_append_of_sublist_right (by simpa [same] using before.filter (epochOf · = epochOf u))

theorem zxidsIncrease (same : epochOf t = epochOf u) (before : Precedes t u (w m).broadcasts) : zxidOf t < zxidOf u :=
  (inv.ghost.sorted _).lt_of_precedes (inv.precedes_in_history same before)

theorem integrity : (w m).Delivers t → t ∈ o.history ∨ ∃ n, t ∈ (w n).broadcasts
  | ⟨_, state, member⟩ =>
    have ⟨_, part⟩ := inv.ghost.committed_history (inv.committed state)
    inv.broadcast (part.subset member)

/-- `t` precedes `u` in the epoch history, and a state that contains `u` agrees with that history up to `u`. -/
theorem localPrimaryOrder (same : epochOf t = epochOf u) (before : Precedes t u (w m).broadcasts) :
    (w n).AlwaysDeliversBefore t u := by
  intro A state member
  have ⟨_, within⟩ := inv.ghost.committed_history (inv.committed state)
  have ⟨P, upToEntry, part⟩ := inv.ghost.upTo_entry within member
  have known := (inv.precedes_in_history same before).subset (.head _)
  have inPrefix := (inv.ghost.sorted _).precedes_of_lt part known (by simp) (inv.zxidsIncrease same before)
  exact List.Sublist.trans inPrefix upToEntry.sublist

/-- A primary proposes only while its state is chosen in its own epoch. Such a state lacks no committed entry of an
earlier epoch. -/
theorem primaryIntegrity {proposal} (recorded : proposal ∈ (w m).proposals)
    (earlier : epochOf t < epochOf proposal.entry) : (w n).Delivers t → t ∈ proposal.state := by
  intro ⟨A, state, member⟩
  have ⟨leads, chosen, _⟩ := (inv.hosts m).proposals proposal recorded
  exact inv.ghost.chosen_complete leads.started chosen (inv.committed state) member earlier

end

/-- A safe world that satisfies the invariant has all the delivery properties. -/
theorem deliveryProperties {w : World} (inv : Inv o g (fun n => (w n).host) cs)
    (safe : Safe o w) : DeliveryProperties o w where
  integrity _ _ := inv.integrity
  totalOrder _ _ _ _ := safe.totalOrder
  agreement _ _ _ _ := safe.deliveryAgreement
  localPrimaryOrder _ _ _ _ := inv.localPrimaryOrder
  globalPrimaryOrder _ _ _ := safe.globalPrimaryOrder
  primaryIntegrity _ _ _ _ := inv.primaryIntegrity
  onePrimaryPerEpoch _ _ _ first _ := inv.onePrimaryPerEpoch first
  zxidsIncrease _ _ _ := inv.zxidsIncrease

end Inv
end Ensemble
