import Source.Sequences
/-! The operations of history.ts, in terms of the list of entries in memory. -/

namespace Source
open Core
variable {h a b z entry : V} {l : List V}

/-! ## Ascending logs -/

@[simp] theorem mem_upTo : entry ∈ logUpTo z l ↔ entry ∈ l ∧ entry.zxid ≼ z := by simp [logUpTo]
@[simp] theorem mem_after : entry ∈ logAfter z l ↔ entry ∈ l ∧ z ≺ entry.zxid := by simp [logAfter]

/-- A zxid splits an ascending log into a prefix and a suffix. -/
theorem Ascending.split (ascending : Ascending l) (z) : logUpTo z l ++ logAfter z l = l := by
  induction ascending with
  | nil => rfl
  | @cons first l least _ ih =>
    by_cases late : z ≺ first.get "zxid"
    · have all : ∀ entry ∈ first :: l, z ≺ entry.zxid := by grind [Before]
      rw [logUpTo, logAfter, List.filter_eq_nil_iff.2 (by simpa using all), List.filter_eq_self.2 (by simpa using all)]
      rfl
    · simpa [logUpTo, logAfter, late] using ih

theorem Ascending.take (ascending : Ascending l) (z) : l.take (logUpTo z l).length = logUpTo z l := by
  simpa only [ascending.split] using List.take_left (l₁ := logUpTo z l) (l₂ := logAfter z l)

/-- The prefix up to `a` and the range from `a` to `b` form the prefix up to `b`. -/
theorem Ascending.join (ascending : Ascending l) (le : a ≼ b) :
    logUpTo a l ++ logAfter a (logUpTo b l) = logUpTo b l := by
  have nested : logUpTo a (logUpTo b l) = logUpTo a l := by
    simp only [logUpTo, List.filter_filter]
    exact List.filter_congr (by grind [Before])
  exact nested ▸ Ascending.split (ascending.filter _) a

/-! ## Histories -/

/-- The history `h` has the entries `l` in memory. -/
structure Window (h : V) (l : List V) : Prop where
  holds : Holds (h.get "entries") l
  ascending : Ascending l
  small : l.length < 2 ^ 31
  defined : V.undefined ∉ l

theorem Window.indexAfter (window : Window h l) (z) : History.indexAfter h z = (logUpTo z l).length := by
  have ⟨holds, _, small, defined⟩ : Window h (logUpTo z l ++ logAfter z l) := by rwa [window.ascending.split]
  unfold History.indexAfter
  apply holds.lowerBound_append small defined <;> simp [isAfter_eq]

theorem Window.between (window : Window h l) (le : a ≼ b) : History.between h a b = logAfter a (logUpTo b l) := by
  simp only [History.between, window.indexAfter, window.holds.slice, Int.toNat_natCast, window.ascending.take]
  simpa only [window.ascending.join le] using List.drop_left (l₁ := logUpTo a l) (l₂ := logAfter a (logUpTo b l))

theorem Window.truncate (window : Window h l) (z) : Holds ((History.truncate h z).get "entries") (logUpTo z l) := by
  simpa [History.truncate, window.indexAfter, window.ascending.take] using window.holds.take (logUpTo z l).length

theorem Window.contains (window : Window h l) (found : History.contains h z) :
    Same z (h.get "base") ∨ ∃ entry ∈ l, Same z (entry.get "zxid") := by
  simp [History.contains, equals_iff, History.zxidBefore, window.holds.at] at found
  split at found
  · exact .inl found
  · exact .inr ⟨_, (index_mem ..).resolve_left fun _ => by simp_all, found⟩

theorem Window.nextUndelivered (window : Window h l) :
    History.nextUndelivered h = .undefined ∨ History.nextUndelivered h ∈ l := by
  simpa only [History.nextUndelivered, window.holds.at] using index_mem ..

theorem Window.undeliveredUpTo (window : Window h l) (mem : entry ∈ History.undeliveredUpTo h z) :
    entry ∈ logUpTo z l := by
  simp only [History.undeliveredUpTo, window.indexAfter, window.holds.slice_start, Int.toNat_natCast,
    window.ascending.take] at mem
  split at mem
  · have next := window.nextUndelivered
    grind [mem_upTo, isUndefined_not, equals_iff, Same, Before]
  · exact List.mem_of_mem_drop mem

/-- Delivery only evicts a prefix of the entries. -/
theorem Window.deliver (window : Window h l) (count size) : ∃ n, Window (History.deliver h count size) (l.drop n) := by
  have evict {next : V} n (holds : Holds (next.get "entries") (l.drop n)) : ∃ n, Window next (l.drop n) :=
    ⟨n, holds, window.ascending.drop, by have := window.small; grind, mt List.mem_of_mem_drop window.defined⟩
  simp only [History.deliver]
  split
  · exact evict 0 (by simpa using window.holds)
  · exact evict _ (by simpa using window.holds.drop ((h.get "delivered").int + count - size))

end Source
