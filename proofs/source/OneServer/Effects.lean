import OneServer.Statement
import Source.Values
/-! How the monitor moves through a list of effects. -/

namespace Source.OneServer
variable {m : Monitor} {disk : Disk} {effect write start entry : V} {l rest writes : List V} {Q R : Monitor → Prop}

/-! ## Logs and disks -/

attribute [simp] V.writes V.sends

@[simp] theorem endOf_nil : endOf start [] = start := rfl
@[simp] theorem endOf_cons : endOf start (entry :: l) = endOf entry.zxid l := rfl
@[simp] theorem endOf_append : endOf start (l ++ rest) = endOf (endOf start l) rest := List.foldl_append

theorem endOf_same {a b : V} (same : Same a b) : Same (endOf a l) (endOf b l) := by
  cases l
  · exact same
  · exact ⟨rfl, rfl⟩

/-- The zxids of the entries increase strictly from `start`. -/
def Extends (start : V) : List V → Prop
  | [] => True
  | entry :: later => start ≺ entry.zxid ∧ Extends entry.zxid later

@[simp] theorem extends_nil : Extends start [] := trivial

theorem extends_append : Extends start (l ++ rest) ↔ Extends start l ∧ Extends (endOf start l) rest := by
  induction l generalizing start <;> simp [Extends, and_assoc, *]

theorem Extends.before_end (sorted : Extends start l) : start ≼ endOf start l ∧ (l ≠ [] → start ≺ endOf start l) := by
  induction l generalizing start with
  | nil => simp [Before]
  | cons entry l ih => grind [Before, endOf_cons, (ih sorted.2).1, sorted.1]

theorem Extends.ascending (sorted : Extends start l) :
    Ascending l ∧ ∀ entry ∈ l, start ≺ entry.zxid ∧ entry.zxid ≼ endOf start l := by
  induction l generalizing start with
  | nil => simp [Ascending]
  | cons first l ih =>
    have ⟨ascending, later⟩ := ih sorted.2
    refine ⟨.cons (fun _ member => (later _ member).1) ascending, ?_⟩
    refine List.forall_mem_cons.2 ⟨⟨sorted.1, sorted.2.before_end.1⟩, fun _ member => ⟨?_, (later _ member).2⟩⟩
    grind only [Before, sorted.1, (later _ member).1]

theorem extends_of_ascending (sorted : Ascending l) (later : ∀ entry ∈ l, start ≺ entry.zxid) : Extends start l := by
  induction l generalizing start with
  | nil => trivial
  | cons entry l ih => exact ⟨later _ (by simp), ih (List.pairwise_cons.1 sorted).2 (List.pairwise_cons.1 sorted).1⟩

/-- The disk after these writes. -/
def writeAll (disk : Disk) (writes : List V) : Disk := writes.foldl Disk.write disk

@[simp] theorem written_eq : m.written = writeAll m.durable m.pending := rfl
@[simp] theorem writeAll_nil : writeAll disk [] = disk := rfl
@[simp] theorem writeAll_cons : writeAll disk (write :: writes) = writeAll (disk.write write) writes := rfl
@[simp] theorem writeAll_append : writeAll disk (writes ++ l) = writeAll (writeAll disk writes) l := List.foldl_append

/-! ## Effects -/

/-- The monitor allows the effects, and `Q` holds afterwards. -/
def Runs (m : Monitor) (effects : List V) (Q : Monitor → Prop) : Prop :=
  m.Allows effects ∧ Q (effects.foldl Monitor.onEffect m)

@[simp] theorem runs_nil : Runs m [] Q ↔ Q m := by simp [Runs, Monitor.Allows]

@[simp] theorem runs_cons : Runs m (effect :: l) Q ↔ EffectRules m effect ∧ Runs (m.onEffect effect) l Q := by
  simp [Runs, Monitor.Allows, and_assoc]

@[simp] theorem runs_append : Runs m (l ++ rest) Q ↔ Runs m l (Runs · rest Q) := by
  induction l generalizing m <;> simp [*]

@[simp] theorem runs_ite {c} [Decidable c] : Runs m (ite c l rest) Q ↔ (c → Runs m l Q) ∧ (¬c → Runs m rest Q) := by
  split <;> simp [*]

/-- The monitor `later`, with those fields of `m` that no effect changes. -/
scoped macro "since(" m:term ", " later:term ")" : term =>
  `({ ($later : Monitor) with durable := ($m).durable, synced := ($m).synced, isPlausible := ($m).isPlausible })

theorem Runs.weaken (runs : Runs m l Q) (weaker : ∀ later : Monitor, Q since(m, later) → R since(m, later)) :
    Runs m l R := by
  induction l generalizing m with
  | nil => exact runs_nil.2 (weaker m (runs_nil.1 runs))
  | cons effect l ih =>
    refine runs_cons.2 ⟨(runs_cons.1 runs).1, ih (runs_cons.1 runs).2 ?_⟩
    unfold Monitor.onEffect
    (repeat' split) <;> exact weaker

/-- The effect changes the monitor, or some rule mentions it. -/
@[simp] def IsWatched (effect : V) : Prop :=
  effect.kind ∈ ["Persist", "Deliver", "InstallSnapshot"] ∨
    effect.message.type ∈ ["LEADERINFO", "ACKEPOCH", "NEWLEADER", "ACK"]

instance : Decidable (IsWatched effect) := by unfold IsWatched; infer_instance

/-- The effects that matter to the monitor. Most handlers have none. -/
def watched (effects : List V) : List V := effects.filter (IsWatched ·)

@[simp] theorem watched_nil : watched [] = [] := rfl
@[simp] theorem watched_append : watched (l ++ rest) = watched l ++ watched rest := List.filter_append ..
@[simp] theorem watched_ite {c} [Decidable c] : watched (ite c l rest) = ite c (watched l) (watched rest) :=
  apply_ite ..

@[simp] theorem watched_cons : watched (effect :: l) = if IsWatched effect then effect :: watched l else watched l := by
  simp only [watched, List.filter_cons, decide_eq_true_eq]

@[simp] theorem watched_flatMap {f : V → List V} : watched (l.flatMap f) = l.flatMap fun x => watched (f x) :=
  List.filter_flatMap

@[simp] theorem watched_map {f : V → V} : watched (l.map f) = l.flatMap fun x => watched [f x] := by
  rw [List.map_eq_flatMap, watched_flatMap]

@[simp] theorem flatMap_nothing : l.flatMap (fun _ => ([] : List V)) = [] := by simp

/-- The monitor allows and ignores all other effects. -/
theorem runs_watched : Runs m (watched l) Q ↔ Runs m l Q := by
  induction l generalizing m with
  | nil => rfl
  | cons effect l ih =>
    rw [watched_cons]
    split <;> rename_i watch
    · simp [ih]
    have allowed : EffectRules m effect := by constructor <;> simp_all
    simp_all [Monitor.onEffect]

/-- A message for each element of a list. -/
theorem Runs.send_each {f : V → V} (sends : ∀ x, (f x).kind = "Send" ∧ ¬(f x).sends "ACKEPOCH")
    (each : ∀ x ∈ l, EffectRules m (f x)) (post : Q m) : Runs m (l.flatMap fun x => [f x]) Q := by
  induction l <;> simp_all [Monitor.onEffect]

/-- A delivery for each element of a list. -/
theorem Runs.deliver_each {f : V → V}
    (delivers : ∀ x, (f x).kind = "Deliver" ∧ (f x).entry = x ∧ (f x).message.type = "")
    (deliveryInOrder : m.isPlausible → Extends m.delivered l) (post : Q { m with delivered := endOf m.delivered l }) :
    Runs m (l.flatMap fun x => [f x]) Q := by
  induction l generalizing m with
  | nil => simpa
  | cons entry l ih =>
    simp only [V.kind, V.entry, V.type, V.message] at delivers
    refine runs_cons.2 ⟨by constructor <;> simp_all [Extends], ?_⟩
    rw [show m.onEffect (f entry) = { m with delivered := entry.zxid } by simp [Monitor.onEffect, delivers]]
    exact ih (fun plausible => (deliveryInOrder plausible).2) post

end Source.OneServer
