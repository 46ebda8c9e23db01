import Ensemble.Statement
/-! Zxids form a linear order, so `grind` can reason about them. The proof about the specification uses them too. -/

namespace Ensemble.Zxid
variable {a b z : Zxid}

theorem lt_iff : a < b ↔ a.epoch < b.epoch ∨ (a.epoch = b.epoch ∧ a.counter < b.counter) := Iff.rfl
theorem le_iff : a ≤ b ↔ a.epoch < b.epoch ∨ (a.epoch = b.epoch ∧ a.counter ≤ b.counter) := Iff.rfl
theorem eq_iff : a = b ↔ a.epoch = b.epoch ∧ a.counter = b.counter := by cases a; cases b; simp

instance : Std.IsLinearOrder Zxid where
  le_refl _ := by simp [le_iff]
  le_trans _ _ _ := by simp only [le_iff]; omega
  le_antisymm _ _ := by simp only [le_iff, eq_iff]; omega
  le_total _ _ := by simp only [le_iff]; omega

instance : Std.LawfulOrderLT Zxid := ⟨fun _ _ => by simp only [le_iff, lt_iff]; omega⟩

@[simp] theorem le_refl : a ≤ a := by grind
theorem le_trans (first : a ≤ b) (second : b ≤ z) : a ≤ z := Std.le_trans first second
theorem epochs (a b : Zxid) : (a ≤ b → a.epoch ≤ b.epoch) ∧ (a.epoch < b.epoch → a ≤ b) := by rw [le_iff]; omega

/-- The later of two zxids. -/
def max (a b : Zxid) : Zxid := if a < b then b else a

end Ensemble.Zxid
