import Source.Sequences
/-! The binary search of history.ts, in terms of the list of entries in memory. -/

namespace Source
open Core
variable {h z entry : V} {l : List V}

/-! ## Ascending logs -/

/-- The entries of the log up to and including the zxid. -/
def logUpTo (zxid : V) (log : List V) : List V := log.filter fun entry => entry.zxid ≼ zxid

/-- The entries of the log after the zxid. -/
def logAfter (zxid : V) (log : List V) : List V := log.filter fun entry => zxid ≺ entry.zxid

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

end Source
