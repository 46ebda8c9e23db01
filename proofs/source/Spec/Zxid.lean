/-! Zxids and their order, for Model.lean. Zxids are ordered by epoch, and then by counter. -/

namespace Model

@[ext] structure Zxid where
  (epoch counter : Int)
  deriving DecidableEq

instance : LE Zxid := ⟨fun a b => a.epoch < b.epoch ∨ a.epoch = b.epoch ∧ a.counter ≤ b.counter⟩
instance : LT Zxid := ⟨fun a b => ¬b ≤ a⟩
instance (a b : Zxid) : Decidable (a ≤ b) := inferInstanceAs (Decidable (_ ∨ _))
instance (a b : Zxid) : Decidable (a < b) := inferInstanceAs (Decidable ¬_)

theorem Zxid.le_def {a b : Zxid} : a ≤ b ↔ a.epoch < b.epoch ∨ a.epoch = b.epoch ∧ a.counter ≤ b.counter := .rfl
theorem Zxid.lt_def {a b : Zxid} : a < b ↔ ¬b ≤ a := .rfl

instance : Std.LawfulOrderLT Zxid := ⟨by simp only [Zxid.lt_def, Zxid.le_def]; omega⟩
instance : Std.IsLinearOrder Zxid := by
  refine { le_refl := ?_, le_trans := ?_, le_antisymm := ?_, le_total := ?_ } <;>
    simp only [Zxid.le_def, Zxid.ext_iff] <;> intros <;> (try simp) <;> omega

@[grind] def Zxid.max (a b : Zxid) : Zxid := if a < b then b else a

theorem Zxid.epochs (a b : Zxid) : (a ≤ b → a.epoch ≤ b.epoch) ∧ (a.epoch < b.epoch → a ≤ b) := by
  rw [Zxid.le_def]; omega
grind_pattern Zxid.epochs => a ≤ b

end Model
