import Source.Js
/-!
# The vocabulary of the proofs

Every JavaScript value has the type `V`. This file lets a proof read its fields as TypeScript does:
`peer.role.ownAck` stands for `(peer.get "role").get "ownAck"`. It also defines the order of zxids.
-/

/-- `fields% a b` defines `v.a` as `v.get "a"`, and likewise `v.b`. With `via V.int`, they are read as numbers. -/
syntax "fields% " ident+ (" via " term)? : command
macro_rules
  | `(fields% $names* $[via $convert]?) => do
    let accessors ← names.mapM fun name => do
      let field ← `(V.get v $(Lean.quote (name.getId.toString false)))
      let value ← convert.elim (pure field) fun convert => `($convert $field)
      `(@[simp] abbrev $(Lean.mkIdent (`V ++ name.getId)) (v : V) := $value)
    return Lean.mkNullNode accessors

fields% base batch become committed committedZxid configuration entries entry history lastSeen ownAck phase role stage
  state zxid
fields% counter epoch id leader length weight via V.int
fields% kind type via V.str
fields% groups members via V.list

namespace Source

/-- Zxids are ordered by epoch, then by counter. `a ≺ b` reads "a is before b", and `a ≼ b` "a is at most b". -/
def Before (a b : V) : Prop := a.epoch < b.epoch ∨ (a.epoch = b.epoch ∧ a.counter < b.counter)
infix:50 " ≺ " => Before
notation:50 a:51 " ≼ " b:51 => ¬b ≺ a

/-- The two zxids are equal. -/
def Same (a b : V) : Prop := a.epoch = b.epoch ∧ a.counter = b.counter

instance (a b : V) : Decidable (a ≺ b) := by unfold Before; infer_instance
instance (a b : V) : Decidable (Same a b) := by unfold Same; infer_instance

end Source
