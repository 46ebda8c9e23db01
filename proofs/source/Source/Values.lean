import Source.Core
import Source.Notation
/-! Rewriting rules for JavaScript values, induction over recursive functions, and the comparisons of zxid.ts. -/

namespace Source
open Core
variable {v w x a b : V} {k j : String} {c : Prop} [Decidable c]

noncomputable instance : DecidableEq V := fun _ _ => Classical.propDecidable _

/-! ## Reading a field -/

@[simp] theorem get_set : (v.set k x).get j = if j = k then x else v.get j := by
  simp only [V.get, V.set, V.fields, List.lookup]
  split <;> simp_all

@[simp] theorem get_without {keys} (kept : k ∉ keys) : (v.without keys).get k = v.get k := by
  show ((v.fields.filter _).lookup k).getD _ = (v.fields.lookup k).getD _
  induction v.fields <;> grind [List.lookup]

@[simp] theorem get_nothing : V.empty.get k = .undefined ∧ V.undefined.get k = .undefined := ⟨rfl, rfl⟩
@[simp] theorem merge_set : v.merge (w.set k x) = (v.merge w).set k x := (rfl)
@[simp] theorem get_merge : (v.merge .empty).get k = v.get k := (rfl)

/-! ## Conditions move outward -/

@[simp] theorem get_ite : (ite c a b).get k = ite c (a.get k) (b.get k) := by split <;> rfl
@[simp] theorem merge_ite : v.merge (ite c a b) = ite c (v.merge a) (v.merge b) := by split <;> rfl
@[simp] theorem list_ite : (ite c a b).list = ite c a.list b.list := by split <;> rfl
@[simp] theorem str_ite : (ite c a b).str = ite c a.str b.str := by split <;> rfl
@[simp] theorem spread_ite : Js.spread (ite c a b) = ite c (Js.spread a) (Js.spread b) := by split <;> rfl

/-! ## Conversions -/

@[simp] theorem spread_array {l} : Js.spread (.array l) = l := (rfl)
@[simp] theorem int_number {n} : (V.number n).int = n := (rfl)
@[simp] theorem bool_boolean {p} : (V.boolean p).bool = p := (rfl)
@[simp] theorem str_string : (V.string k).str = k := (rfl)
@[simp] theorem list_array {l} : (V.array l).list = l := (rfl)
@[simp] theorem of_undefined : V.undefined.str = "" ∧ V.undefined.list = [] := ⟨rfl, rfl⟩
@[simp] theorem isUndefined_iff : v.isUndefined = true ↔ v = .undefined := by cases v <;> simp [V.isUndefined]
@[simp] theorem isUndefined_not : v.isUndefined = false ↔ v ≠ .undefined := by cases v <;> simp [V.isUndefined]
@[simp] theorem set_defined : v.set k x ≠ .undefined := by simp [V.set]
attribute [simp] Js.orElse

/-- A recursive function has a property if its body preserves the property of the recursive calls. -/
theorem fix_induction {α β} {limit : α → β} {body n} (P : (α → β) → Prop) (base : P limit)
    (step : ∀ f, P f → P (body f)) : P (Js.fix limit body n) := by
  induction n with
  | zero => exact base
  | succ n ih => exact step _ ih

/-! ## Zxids -/

theorem isAfter_eq : Zxid.isAfter a b = decide (b ≺ a) := by
  simp only [Zxid.isAfter, Zxid.difference]
  grind [Before]

theorem isBefore_eq : Zxid.isBefore a b = decide (a ≺ b) := by
  simp only [Zxid.isBefore, Zxid.difference]
  grind [Before]

theorem equals_iff : Zxid.equals a b = true ↔ Same a b := by simp [Zxid.equals, Same]

end Source
