import Lean.LabelAttribute
import Lean.Meta.Tactic.Simp.RegisterCommand
/-! The two attributes of Path.lean. Lean requires a separate module for them. -/

/-- Marks a function of the core that has lemmas, or whose result does not matter. `simp` does not unfold it. -/
register_label_attr folded

/-- Marks a definition of the proof that the tactic `path` unfolds. -/
register_simp_attr path_simp
