import Ensemble.Statement
/-!
# The theorem: replaying the log over a fuzzy snapshot gives the exact tree

Apache ZooKeeper keeps applying transactions while it writes a snapshot, so it copies each znode at a different moment.
For example, it copies `/a`, applies "set `/a`" and "set `/b`", and then copies `/b`. This *fuzzy* snapshot has the old
`/a` and the new `/b`, a tree that never existed. A server that loads it replays the log from the moment at which the
snapshot began, so it applies "set `/b`" a second time. **It still ends with exactly the tree that the writer had.**

**The theorem assumes** that a leader has checked each record against the exact tree (`Prepared`), and that the log spans
the whole time in which the snapshot was written (`IsFuzzySnapshot`).

**The rules for one znode are translated** from src/service/znode.ts. Their names begin with `Znode`.
**The tree and `apply` are a model** of tree.ts and apply.ts in src/service, and are not translated from the source.
Only tests compare the model with those files, and check that a leader's log is `Prepared`. proofs/README.md lists what
the model omits, such as old creates that do not name the parent's cversion.

Ensemble/Statement.lean explains how to read Lean, and defines `Zxid`. For the claim alone, read `IsExact` at the end.
-/

namespace Replay
open Ensemble (Zxid)
open Service

/-! ## 1. Trees -/

/-- `/a/b` is `["a", "b"]`. So `top <+: path` says that `path` is `top` or lies below it. -/
abbrev Path := List String

/-- The znode at each path, if there is one. A znode is the JavaScript object `{ data, acl, stat }`. -/
abbrev Tree := Path → Option V

/-- Applies a rule to the znode at `target`, if there is one. `map` leaves an absent value absent. -/
def update (tree : Tree) (target : Path) (rule : V → V) : Tree :=
  fun path => if path = target then (tree path).map rule else tree path

/-- Puts a znode at `target`. -/
def insert (tree : Tree) (target : Path) (znode : V) : Tree :=
  fun path => if path = target then some znode else tree path

/-- Removes the znode at `target`, and all znodes below it. -/
def remove (tree : Tree) (target : Path) : Tree :=
  fun path => if target <+: path then none else tree path

/-- All that a snapshot stores of a znode: its data, its ACL, and the nine fields of its stat. -/
structure Content where
  (data czxid mzxid ctimeMs mtimeMs version aversion ephemeralOwner : V)
  acl : List V
  /-- The number of children that were ever created. -/
  cversion : Int
  /-- The zxid of the last creation or deletion of a child. -/
  pzxid : Zxid

def Content.of (znode : V) : Content :=
  let stat := (znode.get "stat").get
  { data := znode.get "data", acl := (znode.get "acl").list
    czxid := stat "czxid", mzxid := stat "mzxid", pzxid := .of (stat "pzxid")
    ctimeMs := stat "ctimeMs", mtimeMs := stat "mtimeMs", ephemeralOwner := stat "ephemeralOwner"
    version := stat "version", cversion := (stat "cversion").int, aversion := stat "aversion" }

/-- The content of the znode at a path, or `none` if the tree has no znode there. -/
def read (tree : Tree) (path : Path) : Option Content := (tree path).map .of

/-! ## 2. The log -/

/--
One logged change. It holds the result of a request, such as the new version. A multi or a closeSession is a series of
records with the same zxid, so a snapshot may contain only a part of it.
-/
inductive Record where
  /-- `znode` is the new znode, and `cversion` is the parent's count after this create. -/
  | create (parent : Path) (name : String) (znode zxid : V) (cversion : Int)
  | delete (parent : Path) (name : String) (zxid : V)
  | setData (path : Path) (data zxid : V) (timeMs version : Int)
  | setAcl (path : Path) (acl : List V) (aversion : Int)

/--
Applies a record, like `perform` in apply.ts. Normal operation and replay both use it. During replay, a parent may be
missing, a create may find an existing znode, and a delete may find none, or one with children.
-/
def apply (tree : Tree) : Record → Tree
  | .create parent name znode zxid cversion =>
    if (tree parent).isNone then tree else
      let path := parent ++ [name]
      let counted := update tree parent (Znode.withChildCreated · zxid cversion)
      if (tree path).isNone then insert counted path znode
      else update counted path (Znode.createdAgain · (znode.get "acl").list)
  | .delete parent name zxid =>
    if (tree parent).isNone then tree
    else remove (update tree parent (Znode.withChildDeleted · zxid)) (parent ++ [name])
  | .setData path data zxid timeMs version => update tree path (Znode.withData · data zxid timeMs version)
  | .setAcl path acl aversion => update tree path (Znode.withAcl · acl aversion)

/-- Applies the records in order. -/
def replay (tree : Tree) (log : List Record) : Tree := log.foldl apply tree

/-! ## 3. The two assumptions -/

/--
A create or a delete needs its parent to exist, and other records need the znode itself. A leader checks that in
prepare.ts. Its zxids never decrease, so a create is not older than the last change of its parent's children.
-/
def Fits (tree : Tree) : Record → Prop
  | .create parent _ _ zxid _ => ∃ content, read tree parent = some content ∧ content.pzxid ≤ .of zxid
  | .delete parent _ _ => (read tree parent).isSome
  | .setData path _ _ _ _ | .setAcl path _ _ => (read tree path).isSome

/-- **Assumption 1.** Each record of the log fits the exact tree before it. -/
def Prepared (tree : Tree) : List Record → Prop
  | [] => True
  | record :: later => Fits tree record ∧ Prepared (apply tree record) later

/-- The record gives an ACL to the znode at the path. -/
def SetsAcl (path : Path) : Record → Prop
  | .create parent name _ _ _ => path = parent ++ [name]
  | .setAcl target _ _ => path = target
  | _ => False

/-- Both znodes are absent, or they differ at most in their ACLs. -/
abbrev IsSameExceptAcl (copy original : Option Content) : Prop := ∃ acl, copy = original.map ({ · with acl })

/--
**Assumption 2.** The snapshot has copied each path at some moment, that is, after some prefix of the log. The moments
of different paths need not be related. The log must therefore reach the last record that the snapshot contains.

Apache ZooKeeper writes a table of all ACLs before the znodes, so the snapshot may lack an ACL that was set later. The
copy of such a znode may have any ACL.
-/
def IsFuzzySnapshot (start : Tree) (log : List Record) (snapshot : Tree) : Prop :=
  ∀ path, ∃ applied, applied <+: log ∧
    let original := read (replay start applied) path
    read snapshot path = original ∨
    ((∃ record ∈ applied, SetsAcl path record) ∧ IsSameExceptAcl (read snapshot path) original)

/-! ## 4. The theorem -/

/--
`start` is the exact tree at the moment when the snapshot began, and `log` has the records after that moment. Replay
over the snapshot gives the same znodes with the same contents as replay over `start` (SM-2, SM-4).

The snapshot may also be the final tree, so replaying a log twice is the same as replaying it once (SM-1).
-/
def IsExact : Prop :=
  ∀ (start snapshot : Tree) (log : List Record), Prepared start log → IsFuzzySnapshot start log snapshot →
    ∀ path, read (replay snapshot log) path = read (replay start log) path

end Replay
