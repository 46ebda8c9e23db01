import Ensemble.Properties
import Ensemble.Protocol.Logs
import Ensemble.Quorums
/-!
# Why ZAB is safe

This file has the argument of the protocol, without messages and without the core. A `Ghost` records facts that no
single server knows: the history of each epoch, and all promises, acknowledgements and commits so far. `Ghost.Ok` is
the invariant of these facts. It implies that all committed logs are prefixes of one another.

The invariant only records which quorum has elected each leader, and which quorum stands behind each commit. From these
records, `Ghost.Ok.winner` shows that a candidate with a quorum lacks no commit. Take the *first* commit that it might
lack. The candidate has everything before it, so its voters and those of that commit are at most one change apart. The
two quorums therefore share a server, which has acknowledged the commit, and is not ahead of the candidate.

A server that loses its disk changes no fact, but its disk no longer backs them. `Ghost.Ok.repair` shows that it backs
them again after the fence of epoch `e`: the server has acknowledged nothing after `e`, and each of its votes for a
later epoch went to a candidate that can no longer win.

In this folder, a *vote* is a promise in ACKEPOCH, not a vote of the election.

`o` is the origin, `g` the ghost state and `g'` a later one. `n`, `m` and `l` are servers, `e`, `f` and `t` are epochs,
`d` is a disk and `x` an entry. Capital letters are logs.
-/

namespace Ensemble

theorem HasQuorum.mono {quorums p q} (quorum : HasQuorum quorums p) (weaker : ∀ n, p n → q n) : HasQuorum quorums q :=
  quorum.imp fun _ => And.imp_right fun all n member => weaker n (all n member)

theorem Overlap.symm {a b} (overlap : Overlap a b) : Overlap b a :=
  fun p q first second => (overlap q p second first).imp fun _ => And.symm

theorem Overlap.meet {a b p q} (overlap : Overlap a b) : HasQuorum a p → HasQuorum b q → ∃ n, p n ∧ q n
  | ⟨_, first, allFirst⟩, ⟨_, second, allSecond⟩ =>
    (overlap _ _ first second).imp fun n => And.imp (allFirst n) (allSecond n)

/-- The true quorums of a log. They do not depend on any zoo.cfg. -/
abbrev Origin.after (o : Origin) (log : Log) : V := quorumsAfter o.quorums log

/-- The facts about the past that exist only in the proof. -/
structure Ghost where
  /-- A leader has started the epoch. Until then, both its histories are that of the origin. -/
  started : Int → Prop
  leader : Int → Int
  /-- The epoch history: the initial history, and then the leader's proposals. -/
  history : Int → Log
  /-- The initial history: the leader's log when it started the epoch. -/
  initial : Int → Log
  /-- The disk of each server after its last new promise. It is a *candidate* with that disk,
  whether or not it tries to lead. -/
  candidate : Int → Option Disk
  /-- `vote n l d`: server `n` has given its one new promise of `d.acceptedEpoch` to the candidate `l` with the disk
  `d`, and was not ahead of it. -/
  vote : Int → Int → Disk → Prop
  /-- `holds n e L`: server `n` has acknowledged `L` in epoch `e`, and the leader has not discarded that ACK. -/
  holds : Int → Int → Log → Prop
  /-- `chosen e L`: the leader of epoch `e` has raised its floor to `L`. -/
  chosen : Int → Log → Prop
  /-- `predates x n`: the entry `x` existed when server `n` last voted or acknowledged. -/
  predates : V → Int → Prop
  /-- `fresh k x`: the leader has proposed `x` after it received ACKEPOCH on the connection `k`. -/
  fresh : Connection → V → Prop

variable {o : Origin} {g g' : Ghost} {n m l e f t : Int} {K L A B : Log} {d : Disk} {x : V}

/-- Server `n` has started epoch `e`. -/
abbrev Ghost.Leads (g : Ghost) (n e : Int) : Prop := g.started e ∧ g.leader e = n

theorem Ghost.Leads.started (leads : g.Leads n e) : g.started e := leads.left
theorem Ghost.Leads.leader (leads : g.Leads n e) : g.leader e = n := leads.right

/-- The epoch has started, or is that of the origin. -/
def Ghost.Exists (o : Origin) (g : Ghost) (e : Int) : Prop := g.started e ∨ e = o.epoch

def Ghost.IsEstablished (g : Ghost) (e : Int) : Prop := ∃ L, g.chosen e L

/-- The log has all that the epochs before `f` have committed. -/
def Ghost.IsComplete (g : Ghost) (log : Log) (f : Int) : Prop := ∀ e L, g.chosen e L → e < f → L <+: log

theorem Ghost.IsComplete.earlier (complete : g.IsComplete L f) (le : e ≤ f) : g.IsComplete L e :=
  fun t F chosen earlier => complete t F chosen (Int.lt_of_lt_of_le earlier le)

/-- A vote of server `n` in epoch `f` has counted, or still may. The server may forget all its other promises. -/
def Ghost.IsBound (g : Ghost) (n f : Int) : Prop := ∃ l d, g.vote n l d ∧ g.IsComplete d.log f ∧ d.acceptedEpoch = f

/-- Each epoch after `e` that has started, up to `bound`, has started with `L`. -/
def Ghost.Alive (o : Origin) (g : Ghost) (e : Int) (L : Log) (bound : Int) : Prop :=
  o.epoch ≤ e ∧ ∀ f, g.started f → e < f → f ≤ bound → L <+: g.initial f

theorem Ghost.Alive.earlier (alive : g.Alive o e L f) (le : t ≤ f) : g.Alive o e L t :=
  ⟨alive.left, fun k started later within => alive.right k started later (Int.le_trans within le)⟩

theorem Ghost.Alive.kept (alive : g.Alive o e L f) (started : g.started f) (later : e < f) : L <+: g.initial f :=
  alive.right f started later (Int.le_refl f)

/-- The candidate is not behind an ACK of `L` in the earlier epoch `e`, unless an epoch in between has dropped `L`. -/
def Ghost.Covers (o : Origin) (g : Ghost) (d : Disk) (e : Int) (L : Log) : Prop :=
  e < d.acceptedEpoch → g.Alive o e L (d.acceptedEpoch - 1) → IsNotAhead d e (last L)

/-- The log is a prefix of a chosen log. Every state of a state machine is committed. -/
def Ghost.Committed (g : Ghost) (L : Log) : Prop := ∃ e F, g.chosen e F ∧ L <+: F

theorem Ghost.Committed.prefix (part : A <+: B) : g.Committed B → g.Committed A
  | ⟨e, F, chosen, within⟩ => ⟨e, F, chosen, part.trans within⟩

/-- The log ends between the last commit of epoch `e` and its last proposal. -/
def Ghost.IsInWindow (g : Ghost) (e : Int) (L : Log) : Prop :=
  g.initial e <+: L ∧ L <+: g.history e ∧ ∀ F, g.chosen e F → F <+: L

/-- Server `n` has acknowledged `L`. Each candidate with its vote covers that ACK, or lacks an earlier commit: one of an
earlier epoch, or `K`. The second case occurs if the server has lost its disk, and so forgotten the vote. -/
def Ghost.Supports (o : Origin) (g : Ghost) (e : Int) (K L : Log) (n : Int) : Prop :=
  g.holds n e L ∧ ∀ l d, g.vote n l d → g.IsComplete d.log e → K <+: d.log → g.Covers o d e L

/-- A quorum of the leader's history at that time, `H`, stands behind the commit of `L`. That commit is the first of
its epoch, or it follows the commit of `K`, and the voters have changed at most once since `K`. -/
def Ghost.IsCertified (o : Origin) (g : Ghost) (e : Int) (L : Log) : Prop :=
  ∃ K H, L <+: H ∧ H <+: g.history e ∧ HasQuorum (o.after H) (g.Supports o e K L) ∧
    (K = [] ∧ H = g.initial e ∨
      g.chosen e K ∧ K.length < L.length ∧ ∀ Y, K <+: Y → Y <+: H → Overlap (o.after Y) (o.after H))

/-- The candidate `l` has its own vote, and those of a quorum of the voters in its own log. -/
def Ghost.HasWon (o : Origin) (g : Ghost) (l : Int) (d : Disk) : Prop :=
  g.vote l l d ∧ HasQuorum (o.after d.log) (g.vote · l d)

/-- An epoch up to `f` has committed a reconfiguration. -/
def Ghost.HasNamedVoters (g : Ghost) (f : Int) : Prop := ∃ e F, g.chosen e F ∧ F.any isReconfiguration ∧ e ≤ f

/-- The log on the disk comes from epoch `e`. This epoch is later than currentEpoch if the server has begun to
synchronize with a leader, and has not yet adopted that leader's epoch. -/
structure Ghost.IsSource (o : Origin) (g : Ghost) (d : Disk) (e : Int) : Prop where
  epoch : d.loss = none → g.Exists o e ∧ d.currentEpoch ≤ e ∧ e ≤ d.acceptedEpoch
  log : d.log <+: g.history e

/-- The log on the disk fits its epochs. -/
structure Ghost.Fits (o : Origin) (g : Ghost) (d : Disk) : Prop where
  nonneg : 0 ≤ d.currentEpoch
  current_le_accepted : d.currentEpoch ≤ d.acceptedEpoch
  logged : ∀ x ∈ d.log, epochOf x ≤ d.acceptedEpoch
  source : ∃ e, g.IsSource o d e
  original : d.loss = none → o.history <+: d.log
  /-- The disk has each log from before its currentEpoch that no epoch has dropped. -/
  older : d.loss = none → ∀ e L, g.Alive o e L d.acceptedEpoch → e < d.currentEpoch → L <+: d.log

/-- The invariant of the ghost facts. -/
structure Ghost.Ok (o : Origin) (g : Ghost) : Prop where
  valid : o.IsValid
  genesis : g.chosen o.epoch o.history
  later : ∀ e, g.started e → o.epoch < e
  blank : ∀ e, ¬g.started e → g.history e = o.history
  original : ∀ e, o.history <+: g.initial e
  initial : ∀ e, g.initial e <+: g.history e
  /-- The initial history consists of exactly those entries of the epoch history that come from earlier epochs. -/
  inherited : ∀ e x, g.started e → (x ∈ g.initial e ↔ x ∈ g.history e ∧ epochOf x < e)
  sorted : ∀ e, Sorted (g.history e)
  bounded : ∀ e x, o.epoch ≤ e → x ∈ g.history e → epochOf x ≤ e
  /-- In every history, an entry follows the same entries as in the epoch that created it. -/
  origin : ∀ e P x, P ++ [x] <+: g.history e → P ++ [x] <+: g.history (epochOf x)
  entries : ∀ e, ∀ x ∈ g.history e,
    (x ∈ o.history ∨ 0 < (zxidOf x).counter) ∧ (isReconfiguration x → AreValid (quorumsOf x))
  /-- Only an established leader proposes. -/
  idle : ∀ e, g.IsEstablished e ∨ g.history e = g.initial e
  /-- This is all that the two guards of RECFG-1 are for. -/
  window : ∀ {e A B}, g.IsInWindow e A → g.IsInWindow e B → Overlap (o.after A) (o.after B)
  /-- A candidate's log comes from before the epoch that it has just promised. -/
  candidates : ∀ {l d}, g.candidate l = some d ∨ (∃ n, g.vote n l d) →
    d.loss = none ∧ g.Fits o { d with acceptedEpoch := d.acceptedEpoch - 1 }
  /-- A server votes once per epoch, apart from votes that can no longer count. -/
  once : ∀ {n l d l' d'}, g.vote n l d → g.IsComplete d.log d.acceptedEpoch →
    g.vote n l' d' → g.IsComplete d'.log d'.acceptedEpoch → d.acceptedEpoch = d'.acceptedEpoch → l = l'
  /-- A candidate that lacks no commit up to epoch `e` covers the ACKs of its voters in that epoch. -/
  covers : ∀ {n l d e L}, g.holds n e L → g.vote n l d → g.IsComplete d.log (e + 1) → g.Covers o d e L
  elected : ∀ e, g.started e → ∃ d, d.acceptedEpoch = e ∧ d.log = g.initial e ∧ g.HasWon o (g.leader e) d
  certified : ∀ {e L}, g.chosen e L → g.started e → g.IsCertified o e L
  predates_history : ∀ {x n}, g.predates x n → ∃ e, x ∈ g.history e
  vote_predates : ∀ {n l d x}, g.vote n l d → x ∈ d.log → g.predates x n
  holds_predates : ∀ {n e L x}, g.holds n e L → x ∈ g.initial e → g.predates x n
  holds_started : ∀ {n e L}, g.holds n e L → g.started e
  holds_history : ∀ {n e L}, g.holds n e L → L <+: g.history e
  /-- An ACK covers all earlier entries. -/
  holds_prefix : ∀ {n e L P}, g.holds n e L → P <+: L → g.holds n e P
  chosen_exists : ∀ {e L}, g.chosen e L → g.Exists o e
  chosen_initial : ∀ {e L}, g.chosen e L → g.initial e <+: L
  chosen_history : ∀ {e L}, g.chosen e L → L <+: g.history e

/-- What a move of server `n` can do to the ghost facts. All facts persist except for `holds`. The server adds
only facts about itself and about the epochs that it leads. -/
structure Ghost.Le (n : Int) (g g' : Ghost) : Prop where
  started : ∀ e, g.started e → g'.started e
  leader : ∀ e, g.started e → g'.leader e = g.leader e
  initial : ∀ e, g.started e → g'.initial e = g.initial e
  history : ∀ e, g.history e <+: g'.history e
  candidate : ∀ l, l ≠ n → g'.candidate l = g.candidate l
  vote : ∀ m l d, g.vote m l d → g'.vote m l d
  fresh : ∀ k x, g.fresh k x → g'.fresh k x
  chosen : ∀ e L, g.chosen e L → g'.chosen e L
  newStarted : ∀ e, g'.started e → g.started e ∨ g'.leader e = n
  newHistory : ∀ e, g.started e → g.leader e ≠ n → g'.history e = g.history e
  newVote : ∀ m l d, g'.vote m l d → g.vote m l d ∨ m = n
  newPredates : ∀ x m, g'.predates x m → g.predates x m ∨ m = n
  newHolds : ∀ m e L, g'.holds m e L → g.holds m e L ∨ m = n
  newChosen : ∀ e L, g'.chosen e L → g.chosen e L ∨ g.leader e = n

theorem Ghost.Le.refl : Ghost.Le n g g := by constructor <;> simp +contextual

theorem Ghost.Le.leads (le : Ghost.Le n g g') (leads : g.Leads m e) : g'.Leads m e :=
  ⟨le.started e leads.started, (le.leader e leads.started).trans leads.leader⟩

namespace Ghost.Le
variable (le : Ghost.Le n g g')
include le

theorem alive : g'.Alive o e L f → g.Alive o e L f :=
  And.imp_right fun kept t started => le.initial t started ▸ kept t (le.started t started)

theorem covers (covers : g.Covers o d e L) : g'.Covers o d e L := fun earlier => covers earlier ∘ le.alive

theorem committed : g.Committed L → g'.Committed L
  | ⟨e, F, chosen, part⟩ => ⟨e, F, le.chosen _ _ chosen, part⟩

theorem named : g.HasNamedVoters f → g'.HasNamedVoters f
  | ⟨e, F, chosen, rest⟩ => ⟨e, F, le.chosen _ _ chosen, rest⟩

theorem complete (complete : g'.IsComplete L f) : g.IsComplete L f := fun e F => complete e F ∘ le.chosen e F

theorem fits (fits : g.Fits o d) : g'.Fits o d :=
  { fits with
    source := fits.source.imp fun e source =>
      ⟨fun intact => (source.epoch intact).imp_left (.imp_left (le.started e)), source.log.trans (le.history e)⟩
    older := fun intact e L alive => fits.older intact e L (le.alive alive) }

/-- A commit stays certified if its ACKs remain, and if each new vote respects them. -/
theorem certified (started : g.started e) (old : g.IsCertified o e L)
    (holds : ∀ m, g.holds m e L → g'.holds m e L := by exact fun _ => id)
    (votes : ∀ m l d, g.holds m e L → g'.vote m l d → g.vote m l d ∨ g.Covers o d e L := by exact fun _ _ _ _ => .inl) :
    g'.IsCertified o e L := by
  have ⟨K, H, lower, upper, quorum, previous⟩ := old
  refine ⟨K, H, lower, upper.trans (le.history e), quorum.mono fun m ⟨acked, respects⟩ => ⟨holds m acked, ?_⟩,
    le.initial e started ▸ previous.imp_right (.imp_left (le.chosen e K))⟩
  exact fun l d vote complete part =>
    le.covers ((votes m l d acked vote).elim (respects l d · (le.complete complete) part) id)

end Ghost.Le

/-! ## Consequences of the invariant -/

/-- The log lacks no commit before epoch `f`, and comes from the last established epoch before `f`. -/
structure Ghost.IsLatest (g : Ghost) (log : Log) (f : Int) : Prop where
  complete : g.IsComplete log f
  source : ∃ t, t < f ∧ g.IsEstablished t ∧ log <+: g.history t ∧ ∀ e, g.IsEstablished e → e < f → e ≤ t

/-- Each epoch before `f` has started with such a log. This is the hypothesis of the induction in `winner`. -/
def Ghost.IsSafeBefore (g : Ghost) (f : Int) : Prop := ∀ e, e < f → g.started e → g.IsLatest (g.initial e) e

namespace Ghost.Ok
variable (ok : g.Ok o)
include ok

/-- Two prefixes of an epoch history are ordered by their last zxids. -/
theorem prefix_of_le (left : A <+: g.history e) (right : B <+: g.history e) (le : last A ≤ last B) : A <+: B :=
  (ok.sorted e).prefix_of_le left right le

/-- Log matching: two prefixes of any epoch histories are equal if they end with the same zxid. -/
theorem matching (left : A <+: g.history e) (right : B <+: g.history f) (same : last A = last B) : A = B := by
  rcases log_cases A with rfl | ⟨A, x, rfl⟩
  · exact (List.prefix_nil.1 (ok.prefix_of_le right List.nil_prefix (by simp [← same]))).symm
  rcases log_cases B with rfl | ⟨B, y, rfl⟩
  · exact List.prefix_nil.1 (ok.prefix_of_le left List.nil_prefix (by rw [same]; simp))
  have left := ok.origin _ _ _ left
  have right := ok.origin _ _ _ right
  rw [epochOf, ← show zxidOf x = zxidOf y by simpa using same] at right
  exact prefix_antisymm (ok.prefix_of_le left right (by rw [same]; simp))
    (ok.prefix_of_le right left (by rw [same]; simp))

theorem exists_le : g.Exists o e → o.epoch ≤ e := by have := ok.later e; grind [Ghost.Exists]

/-- Each entry is in the history of its own epoch, after the same entries. -/
theorem upTo_entry (part : A <+: g.history e) (member : x ∈ A) :
    ∃ P, P ++ [x] <+: A ∧ P ++ [x] <+: g.history (epochOf x) := by
  obtain ⟨P, C, rfl⟩ := List.append_of_mem member
  have upToEntry : P ++ [x] <+: P ++ x :: C := ⟨C, by simp⟩
  exact ⟨P, upToEntry, ok.origin e P x (upToEntry.trans part)⟩

/-- No leader proposes a zxid with the counter 0. -/
theorem counter_zero (part : A <+: g.history e) (zero : (last A).counter = 0) :
    ∃ P, P <+: o.history ∧ last P = last A := by
  rcases log_cases A with rfl | ⟨A, x, rfl⟩
  · exact ⟨[], List.nil_prefix, rfl⟩
  have old := (ok.entries e x (part.subset (by simp))).left.resolve_right (by simp at zero; omega)
  have ⟨P, C, split⟩ := List.append_of_mem old
  exact ⟨P ++ [x], ⟨C, by simp [split]⟩, by simp⟩

theorem areValid (part : A <+: g.history e) : AreValid (o.after A) :=
  ok.valid.quorums.after fun x member => (ok.entries e x (part.subset member)).right

/-- Two logs of an established epoch have overlapping quorums if neither lacks a commit of that epoch. -/
theorem overlap (established : g.IsEstablished t) (earlier : t < f)
    (first : A <+: g.history t ∧ g.IsComplete A f) (second : B <+: g.history t ∧ g.IsComplete B f) :
    Overlap (o.after A) (o.after B) :=
  have ⟨F, chosen⟩ := established
  have inWindow {L} : L <+: g.history t ∧ g.IsComplete L f → g.IsInWindow t L := fun ⟨part, complete⟩ =>
    ⟨(ok.chosen_initial chosen).trans (complete t F chosen earlier), part, fun F chosen => complete t F chosen earlier⟩
  ok.window (inWindow first) (inWindow second)

/-! ### The winner of an epoch lacks no commit -/

/-- An epoch history has all commits up to its epoch. -/
theorem chosen_le_of (safe : g.IsSafeBefore f) (below : t < f) (known : g.Exists o t) (chosen : g.chosen e L)
    (le : e ≤ t) : L <+: g.history t := by
  obtain earlier | rfl := Int.lt_or_eq_of_le le
  · have started := known.resolve_right (by have := ok.exists_le (ok.chosen_exists chosen); omega)
    exact ((safe t below started).complete e L chosen earlier).trans (ok.initial t)
  · exact ok.chosen_history chosen

/-- An epoch history comes from the last established epoch up to its own. -/
theorem history_source (safe : g.IsSafeBefore f) (below : t < f) (known : g.Exists o t) :
    ∃ m, m ≤ t ∧ g.IsEstablished m ∧ g.history t <+: g.history m ∧ ∀ e, g.IsEstablished e → e ≤ t → e ≤ m := by
  by_cases established : g.IsEstablished t
  · exact ⟨t, Int.le_refl t, established, List.prefix_rfl, fun _ _ => id⟩
  have started := known.resolve_right fun same => established (same ▸ ⟨_, ok.genesis⟩)
  have ⟨m, earlier, last, part, highest⟩ := (safe t below started).source
  exact ⟨m, by omega, last, (ok.idle t).resolve_left established ▸ part, by grind⟩

/-- A candidate has a commit if it has all earlier ones, and the vote of a server that supports this one. -/
theorem supported (safe : g.IsSafeBefore d.acceptedEpoch) (chosen : g.chosen e L) (earlier : e < d.acceptedEpoch)
    (complete : g.IsComplete d.log e) (previous : K <+: d.log) :
    (∃ n, g.vote n l d ∧ g.Supports o e K L n) → e ≤ d.currentEpoch ∧ L <+: d.log := by
  intro ⟨n, vote, _, respects⟩
  have ⟨intact, fits⟩ := ok.candidates (.inr ⟨n, vote⟩)
  have alive : g.Alive o e L (d.acceptedEpoch - 1) := ⟨ok.exists_le (ok.chosen_exists chosen),
    fun f started later within => (safe f (by omega) started).complete e L chosen later⟩
  obtain older | ⟨rfl, shorter⟩ := respects l d vote complete previous earlier alive
  · exact ⟨Int.le_of_lt older, fits.older intact e L alive older⟩
  have ⟨t, source⟩ := fits.source
  have ⟨known, lower, upper⟩ := source.epoch intact
  exact ⟨Int.le_refl _,
    ok.prefix_of_le (ok.chosen_le_of safe (Int.lt_of_le_sub_one upper) known chosen lower) source.log shorter⟩

/-- A winner with a log from epoch `t` has the commits of epoch `e`, if it has those of all earlier epochs. -/
theorem has_commits (safe : g.IsSafeBefore d.acceptedEpoch) (won : g.HasWon o l d) (known : g.Exists o t)
    (range : d.currentEpoch ≤ t ∧ t < d.acceptedEpoch) (source : d.log <+: g.history t)
    (started : g.started e) (earlier : e < d.acceptedEpoch)
    (before : ∀ m F, g.chosen m F → m < e → m ≤ t ∧ F <+: d.log) (chosen : g.chosen e L) : e ≤ t ∧ L <+: d.log := by
  induction size : L.length using Nat.strongRecOn generalizing L with | ind _ ih => ?_
  have complete : g.IsComplete d.log e := fun m F chosen lt => (before m F chosen lt).right
  have ⟨K, H, lower, _, quorum, previous⟩ := ok.certified chosen started
  have meets (has : K <+: d.log) (overlap : Overlap (o.after d.log) (o.after H)) : e ≤ t ∧ L <+: d.log :=
    (ok.supported safe chosen earlier complete has (overlap.meet won.right quorum)).imp_left (Int.le_trans · range.1)
  have compare (le : e ≤ t) := List.prefix_or_prefix_of_prefix (ok.chosen_le_of safe range.2 known chosen le) source
  obtain ⟨rfl, rfl⟩ | ⟨chosenBefore, shorter, near⟩ := previous
  -- The first commit is the initial history. A log without it lies in the same window, of the previous epoch `m`.
  · have latest := safe e earlier started
    have ⟨m, lt, established, part, highest⟩ := latest.source
    have inWindow (inside : d.log <+: g.history m) :=
      meets List.nil_prefix (ok.overlap established lt ⟨inside, complete⟩ ⟨part, latest.complete⟩)
    by_cases le : e ≤ t
    · exact (compare le).elim (⟨le, ·⟩) fun short => inWindow ((short.trans lower).trans part)
    have ⟨top, _, alsoEstablished, within, alsoHighest⟩ := ok.history_source safe range.2 known
    obtain rfl : top = m := Int.le_antisymm (highest top alsoEstablished (by omega))
      (alsoHighest m established (established.elim fun F chosen => (before m F chosen lt).left))
    exact inWindow (source.trans within)
  -- A log without a later commit ends between that commit and the previous one.
  · have ⟨le, has⟩ := ih _ (size ▸ shorter) chosenBefore rfl
    exact (compare le).elim (⟨le, ·⟩) fun short => meets has (near _ has (short.trans lower))

/-- **The central lemma.** A candidate that has a quorum of its own voters lacks no commit. -/
theorem winner (won : g.HasWon o l d) : g.IsLatest d.log d.acceptedEpoch := by
  induction size : (d.acceptedEpoch - o.epoch).toNat using Nat.strongRecOn generalizing l d with | ind _ ih => ?_
  have safe : g.IsSafeBefore d.acceptedEpoch := fun e earlier started => by
    obtain ⟨other, rfl, log, won⟩ := ok.elected e started
    exact log ▸ ih _ (by have := ok.later _ started; omega) won rfl
  have ⟨intact, fits⟩ := ok.candidates (.inr ⟨l, won.left⟩)
  have ⟨t, source⟩ := fits.source
  have ⟨known, lower, upper⟩ := source.epoch intact
  replace upper : t < d.acceptedEpoch := Int.lt_of_le_sub_one upper
  have all (e L) (chosen : g.chosen e L) (earlier : e < d.acceptedEpoch) : e ≤ t ∧ L <+: d.log := by
    induction age : (e - o.epoch).toNat using Nat.strongRecOn generalizing e L with | ind _ before => ?_
    by_cases started : g.started e
    · refine ok.has_commits safe won known ⟨lower, upper⟩ source.log started earlier (fun m F old lt => ?_) chosen
      exact before _ (by have := ok.later e started; omega) m F old (by omega) rfl
    · exact ⟨(ok.chosen_exists chosen).resolve_left started ▸ ok.exists_le known,
        (ok.blank e started ▸ ok.chosen_history chosen).trans (fits.original intact)⟩
  have ⟨top, _, established, within, highest⟩ := ok.history_source safe upper known
  exact ⟨fun e L chosen earlier => (all e L chosen earlier).right, top, by omega, established, source.log.trans within,
    fun e ⟨L, chosen⟩ earlier => highest e ⟨L, chosen⟩ (all e L chosen earlier).left⟩

theorem latest (started : g.started e) : g.IsLatest (g.initial e) e := by
  obtain ⟨d, rfl, log, won⟩ := ok.elected e started
  exact log ▸ ok.winner won

/-- An epoch has one winner. Two winners would have logs in the same window, so their quorums would share a voter. -/
theorem unique (won : g.HasWon o l d) (started : g.started d.acceptedEpoch) : g.leader d.acceptedEpoch = l := by
  have ⟨other, same, _, alsoWon⟩ := ok.elected _ started
  have ⟨complete, t, earlier, established, part, highest⟩ := ok.winner won
  have ⟨alsoComplete, m, _, _, alsoPart, _⟩ := ok.winner alsoWon
  obtain rfl : m = t := by grind
  have ⟨_, first, second⟩ :=
    (ok.overlap established earlier ⟨alsoPart, same ▸ alsoComplete⟩ ⟨part, complete⟩).meet alsoWon.right won.right
  exact ok.once first alsoComplete second complete same

/-- A leader is bound by its vote for itself, so it cannot start its epoch again. -/
theorem bound (leads : g.Leads n e) : g.IsBound n e := by
  obtain ⟨d, rfl, _, won⟩ := ok.elected e leads.started
  exact ⟨n, d, leads.leader ▸ won.left, (ok.winner won).complete, rfl⟩

/-! ### Committed logs -/

theorem chosen_alive (chosen : g.chosen e L) : g.Alive o e L f :=
  ⟨ok.exists_le (ok.chosen_exists chosen), fun _ started later _ => (ok.latest started).complete e L chosen later⟩

/-- A chosen log is a prefix of the history of its own epoch and of all later ones. -/
theorem chosen_le (chosen : g.chosen e L) (known : g.Exists o f) (le : e ≤ f) : L <+: g.history f :=
  ok.chosen_le_of (fun _ _ => ok.latest) (Int.lt_succ f) known chosen le

theorem committed_history : g.Committed A → ∃ e, A <+: g.history e
  | ⟨e, _, chosen, part⟩ => ⟨e, part.trans (ok.chosen_history chosen)⟩

/-- Of any two committed logs, one is a prefix of the other, because the later epoch's history contains both. -/
theorem agreement : g.Committed A → g.Committed B → A <+: B ∨ B <+: A
  | ⟨e, _, chosenA, partA⟩, ⟨f, _, chosenB, partB⟩ => by
    have known : g.Exists o (max e f) := by
      have := ok.chosen_exists chosenA
      have := ok.chosen_exists chosenB
      grind
    exact List.prefix_or_prefix_of_prefix (partA.trans (ok.chosen_le chosenA known (by omega)))
      (partB.trans (ok.chosen_le chosenB known (by omega)))

/-- No later epoch revives an older entry that the established leader of `e` has left out. -/
theorem sealed (established : g.IsEstablished e) (le : e ≤ f) (member : x ∈ g.history f) (older : epochOf x < e) :
    x ∈ g.history e := by
  induction age : (f - e).toNat using Nat.strongRecOn generalizing f with | ind _ ih => ?_
  obtain later | rfl := Int.lt_or_eq_of_le le
  case inr => exact member
  by_cases started : g.started f
  · have ⟨t, earlier, _, part, highest⟩ := (ok.latest started).source
    have inherited := (ok.inherited f x started).2 ⟨member, by omega⟩
    exact ih _ (by omega) (highest e established later) (part.subset inherited) rfl
  · exact ((ok.original e).trans (ok.initial e)).subset (ok.blank f started ▸ member)

/-- A log that is chosen in epoch `e` contains every entry of an earlier epoch that ever commits. -/
theorem chosen_complete (started : g.started e) (chosen : g.chosen e L) (committed : g.Committed A) (member : x ∈ A)
    (older : epochOf x < e) : x ∈ L := by
  have ⟨f, F, other, part⟩ := committed
  have known : x ∈ g.history e := by
    rcases Int.le_total f e with earlier | later
    · exact (part.trans (ok.chosen_le other (.inl started) earlier)).subset member
    · exact ok.sealed ⟨L, chosen⟩ later ((part.trans (ok.chosen_history other)).subset member) older
  exact (ok.chosen_initial chosen).subset ((ok.inherited e x started).2 ⟨known, older⟩)

/-- Why the fence works. Epoch `e` has committed an entry `x` that did not exist when server `n` last voted or
acknowledged. Every later epoch and every candidate that can win one has `x`, so `n` has supported none of them. -/
theorem repair {F} (chosen : g.chosen e F) (member : x ∈ F) (fresh : ¬g.predates x n) :
    (∀ l d, g.vote n l d → ¬g.IsComplete d.log (e + 1)) ∧ ∀ f L, g.holds n f L → f ≤ e :=
  ⟨fun _ _ vote complete => fresh (ok.vote_predates vote ((complete e F chosen (Int.lt_succ e)).subset member)),
    fun _ _ holds => Int.not_lt.1 fun later =>
      fresh (ok.holds_predates holds (((ok.chosen_alive chosen).kept (ok.holds_started holds) later).subset member))⟩

end Ghost.Ok

/-! ## Disks -/

/-- The disk backs the votes and the ACKs of server `n`. -/
structure Ghost.Backs (o : Origin) (g : Ghost) (n : Int) (d : Disk) : Prop where
  /-- A server votes only after its promise is durable. It forgets only votes for candidates that lack a commit. -/
  votes : ∀ l other, g.vote n l other → g.IsComplete other.log (d.currentEpoch + 1) →
    other.acceptedEpoch ≤ d.acceptedEpoch
  /-- A server acknowledges in epoch `e` only after it has durably adopted `e`. -/
  adopted : ∀ e L, g.holds n e L → e ≤ d.currentEpoch
  /-- The disk has each log that the server has acknowledged, and that no epoch has dropped. -/
  keeps : ∀ e L, g.Alive o e L d.acceptedEpoch → g.holds n e L → L <+: d.log

/-- The zoo.cfg lists other voters than the founders, so the server must never decide by it. -/
def Origin.IsJoiner (o : Origin) (config : V) : Prop := AllowsReconfiguration config ∧ ¬o.IsListedIn config

theorem names_mono (part : A <+: B) (names : A.any isReconfiguration) : B.any isReconfiguration := by
  obtain ⟨_, rfl⟩ := part
  rw [List.any_append, names, Bool.true_or]

/-- The invariant of a disk. It holds for every disk that a crash of server `n` can leave, so the proof needs no
argument when a write becomes durable. -/
structure DiskOk (o : Origin) (g : Ghost) (n : Int) (config : V) (d : Disk) : Prop extends g.Fits o d where
  backs : d.loss = none → g.Backs o n d
  /-- A joiner's log names the voters, and so does the log of every leader that it can still follow. -/
  named : o.IsJoiner config → d.loss = none → d.log.any isReconfiguration ∧ g.HasNamedVoters d.acceptedEpoch

/-- The invariant also covers an interrupted truncation. The longer log shows where the remaining entries come from, and
the shorter log has all that the disk must keep. -/
theorem DiskOk.between {config} (shorter : DiskOk o g n config { d with log := A })
    (longer : DiskOk o g n config { d with log := B }) (lower : A <+: d.log) (upper : d.log <+: B) :
    DiskOk o g n config d :=
  { shorter with
    logged := fun x member => longer.logged x (upper.subset member)
    source := longer.source.imp fun _ source => { source with log := upper.trans source.log }
    original := fun intact => (shorter.original intact).trans lower
    older := fun intact e L alive earlier => (shorter.older intact e L alive earlier).trans lower
    named := fun joiner intact => (shorter.named joiner intact).imp_left (names_mono lower)
    backs := fun intact =>
      have backs := shorter.backs intact
      { backs with keeps := fun e L alive holds => (backs.keeps e L alive holds).trans lower } }

/-- A disk stays valid if its server raises acceptedEpoch. -/
theorem DiskOk.promise {config} (ok : DiskOk o g n config d) (later : d.acceptedEpoch ≤ f) :
    DiskOk o g n config { d with acceptedEpoch := f } :=
  have raise {e} (le : e ≤ d.acceptedEpoch) := Int.le_trans le later
  { ok with
    current_le_accepted := raise ok.current_le_accepted
    logged := fun x member => raise (ok.logged x member)
    source := ok.source.imp fun _ source =>
      ⟨fun intact => (source.epoch intact).imp_right (.imp_right raise), source.log⟩
    older := fun intact e L alive => ok.older intact e L (alive.earlier later)
    named := fun joiner intact =>
      (ok.named joiner intact).imp_right fun ⟨e, F, chosen, names, le⟩ => ⟨e, F, chosen, names, raise le⟩
    backs := fun intact =>
      have backs := ok.backs intact
      ⟨fun l other vote => raise ∘ backs.votes l other vote, backs.adopted,
        fun e L alive => backs.keeps e L (alive.earlier later)⟩ }

/-- A disk stays valid if it backs each new vote and each new ACK of its server. -/
theorem DiskOk.mono {config} (ok : DiskOk o g m config d) (le : Ghost.Le n g g')
    (votes : ∀ l other, g'.vote m l other → g.vote m l other ∨ other.acceptedEpoch ≤ d.acceptedEpoch := by
      exact fun _ _ => .inl)
    (holds : ∀ e L, g'.holds m e L → g.holds m e L ∨ d.currentEpoch = e ∧ L <+: d.log := by exact fun _ _ => .inl) :
    DiskOk o g' m config d where
  toFits := le.fits ok.toFits
  named joiner intact := (ok.named joiner intact).imp_right le.named
  backs intact :=
    have old := ok.backs intact
    { votes := fun l other new complete => (votes l other new).elim (old.votes l other · (le.complete complete)) id
      adopted := fun e L new => (holds e L new).elim (old.adopted e L) (by omega)
      keeps := fun e L alive new => (holds e L new).elim (old.keeps e L (le.alive alive)) And.right }

/-! ## The seven changes of the ghost facts -/

/-- Server `n` makes a new promise, after which it has the disk `d`. -/
@[simp] def Ghost.withCandidate (g : Ghost) (n : Int) (d : Disk) : Ghost :=
  { g with candidate := fun l => if l = n then some d else g.candidate l }

/-- `predates` after server `n` has voted or acknowledged. -/
@[simp] def Ghost.predatesAfter (g : Ghost) (n : Int) (x : V) (m : Int) : Prop :=
  g.predates x m ∨ m = n ∧ ∃ e, x ∈ g.history e

/-- Server `n` votes for the candidate `l` with the disk `d`. -/
@[simp] def Ghost.withVote (g : Ghost) (n l : Int) (d : Disk) : Ghost :=
  { g with vote := fun m k other => g.vote m k other ∨ m = n ∧ k = l ∧ other = d, predates := g.predatesAfter n }

/-- The candidate `n` starts its epoch with the log on its disk `d`. -/
@[simp] def Ghost.withStart (g : Ghost) (n : Int) (d : Disk) : Ghost :=
  { g with
    started := fun f => g.started f ∨ f = d.acceptedEpoch
    leader := fun f => if f = d.acceptedEpoch then n else g.leader f
    history := fun f => if f = d.acceptedEpoch then d.log else g.history f
    initial := fun f => if f = d.acceptedEpoch then d.log else g.initial f }

/-- The leader of epoch `e` proposes `x`, which is fresh on the connections that have `reported`. -/
@[simp] def Ghost.withProposal (g : Ghost) (e : Int) (x : V) (reported : Connection → Prop) : Ghost :=
  { g with
    history := fun f => if f = e then g.history e ++ [x] else g.history f
    fresh := fun k y => g.fresh k y ∨ y = x ∧ reported k }

/-- Server `n` acknowledges `L` in epoch `e`. -/
@[simp] def Ghost.withAck (g : Ghost) (n e : Int) (L : Log) : Ghost :=
  { g with holds := fun m f P => g.holds m f P ∨ m = n ∧ f = e ∧ P <+: L, predates := g.predatesAfter n }

/-- The leader of epoch `e` discards the ACKs of server `n` beyond `floor`. It does so when `n` reconnects, because the
new synchronization may truncate those entries. -/
@[simp] def Ghost.withoutAcks (g : Ghost) (n e : Int) (floor : Log) : Ghost :=
  { g with holds := fun m f P => g.holds m f P ∧ (m = n → f = e → P <+: floor) }

/-- The leader of epoch `e` commits `L`. -/
@[simp] def Ghost.withChosen (g : Ghost) (e : Int) (L : Log) : Ghost :=
  { g with chosen := fun f P => g.chosen f P ∨ f = e ∧ P = L }

/-- Server `n` may change the ghost facts from `g` to `g'`, and `g'` satisfies the invariant. -/
structure Ghost.Step (o : Origin) (n : Int) (g g' : Ghost) : Prop where
  le : Ghost.Le n g g'
  ok : g'.Ok o

namespace Ghost.Ok
variable (ok : g.Ok o)
include ok

theorem stay : Ghost.Step o n g g := ⟨.refl, ok⟩

/-- No server has voted or acknowledged since an entry that does not exist yet. -/
theorem isNew (later : last (g.history (epochOf x)) < zxidOf x) : ¬g.predates x m := fun predates => by
  have ⟨e, member⟩ := ok.predates_history predates
  have ⟨_, _, known⟩ := ok.upTo_entry List.prefix_rfl member
  exact Std.not_le.2 later ((ok.sorted _).le_last (known.subset (by simp)))

/-- RECFG-1. A proposal keeps the quorums of its window overlapping. It is plain, or no other change is pending. -/
theorem window_proposal (chosen : g.chosen e K) (inWindow : g.IsInWindow e A)
    (change : isReconfiguration x → (∀ y ∈ g.history e, isReconfiguration y → zxidOf y ≤ last K) ∧
      Overlap (o.after (g.history e)) (quorumsOf x)) : Overlap (o.after A) (o.after (g.history e ++ [x])) := by
  by_cases reconfigures : isReconfiguration x
  · have ⟨single, overlap⟩ := change reconfigures
    have ⟨_, ⟨B, split⟩, committed⟩ := inWindow
    have sorted := split ▸ ok.sorted e
    have plain (y) (member : y ∈ B) : ¬isReconfiguration y := fun pending => Std.not_le.2 (sorted.after member) <|
      Zxid.le_trans (single y (by simp [← split, member]) pending)
        ((sorted.prefix (List.prefix_append ..)).last_le (committed K chosen))
    rw [← split, Origin.after, quorumsAfter, lastReconfiguration_plain plain] at overlap
    simpa [Origin.after, quorumsAfter, lastReconfiguration_concat, reconfigures] using overlap
  · simpa [Origin.after, quorumsAfter, lastReconfiguration_concat, reconfigures] using
      ok.window inWindow ⟨ok.initial e, List.prefix_rfl, fun _ => ok.chosen_history⟩

/-- A leader that has committed `K` may propose an entry of its own epoch that comes after its whole history. -/
theorem propose (reported) (leads : g.Leads n e) (chosen : g.chosen e K) (later : last (g.history e) < zxidOf x)
    (epoch : epochOf x = e) (valid : 0 < (zxidOf x).counter ∧ (isReconfiguration x → AreValid (quorumsOf x)))
    (change : isReconfiguration x → (∀ y ∈ g.history e, isReconfiguration y → zxidOf y ≤ last K) ∧
      Overlap (o.after (g.history e)) (quorumsOf x)) : Ghost.Step o n g (g.withProposal e x reported) := by
  have near {A} inWindow := ok.window_proposal (A := A) chosen inWindow change
  clear change
  have le : Ghost.Le n g (g.withProposal e x reported) := by constructor <;> simp <;> grind [List.prefix_append]
  have prefixes {f P} (part : P <+: (g.withProposal e x reported).history f) :
      P <+: g.history f ∨ f = e ∧ P = g.history e ++ [x] := by
    by_cases same : f = e <;> simpa [same, List.prefix_concat_iff, or_comm] using part
  refine ⟨le, { ok with
    blank := by have := ok.blank; simp; grind
    initial := fun f => (ok.initial f).trans (le.history f)
    inherited := by have := ok.inherited; simp; grind
    sorted := by have := ok.sorted; have := (ok.sorted e).concat later; simp; grind
    bounded := by have := ok.bounded; simp; grind
    entries := by have := ok.entries; simp; grind
    idle := by have := ok.idle; simp [IsEstablished] at this ⊢; grind
    holds_history := fun holds => (ok.holds_history holds).trans (le.history _)
    chosen_history := fun chosen => (ok.chosen_history chosen).trans (le.history _)
    candidates := fun known => (ok.candidates known).imp_right le.fits
    certified := fun chosen started => le.certified started (ok.certified chosen started)
    predates_history := fun predates => (ok.predates_history predates).imp fun f => ((le.history f).subset ·)
    origin := fun f P y known => ?origin
    window := @fun f A B ⟨lowerA, upperA, commitsA⟩ ⟨lowerB, upperB, commitsB⟩ => ?window }⟩
  case origin =>
    obtain old | ⟨_, same⟩ := prefixes known
    · exact (ok.origin _ _ _ old).trans (le.history _)
    · obtain ⟨rfl, rfl⟩ : P = g.history e ∧ y = x := by simpa using same
      simp [epoch]
  case window =>
    obtain oldA | ⟨same, rfl⟩ := prefixes upperA <;> obtain oldB | ⟨same, rfl⟩ := prefixes upperB
    · exact ok.window ⟨lowerA, oldA, commitsA⟩ ⟨lowerB, oldB, commitsB⟩
    · exact near (same ▸ ⟨lowerA, oldA, commitsA⟩)
    · exact (near (same ▸ ⟨lowerB, oldB, commitsB⟩)).symm
    · exact (ok.valid.quorums.after (by have := ok.entries e; simp; grind)).intersect

/-- A quorum of the latest voters certifies a new commit. `K` is the previous commit of the epoch, if there is one. -/
theorem certify (floor : ∀ F, g.chosen e F → F <+: K ∧ g.chosen e K) (more : K <+: L) (part : L <+: g.history e)
    (new : ¬g.chosen e L) (quorum : HasQuorum (o.after (g.history e)) (g.holds · e L)) : g.IsCertified o e L := by
  have supported (P) (all : ∀ F, g.chosen e F → F <+: P) := quorum.mono (q := g.Supports o e P L) fun _ holds =>
    ⟨holds, fun _ _ vote complete has => ok.covers holds vote fun t F chosen le =>
      if same : t = e then (all F (same ▸ chosen)).trans has else complete t F chosen (by omega)⟩
  by_cases established : g.IsEstablished e
  · have chosen := established.elim fun F old => (floor F old).right
    refine ⟨K, _, part, List.prefix_rfl, supported K (floor · · |>.left),
      .inr ⟨chosen, Nat.not_le.1 fun long => new (more.eq_of_length_le long ▸ chosen), fun Y lower upper => ?_⟩⟩
    exact ok.window ⟨(ok.chosen_initial chosen).trans lower, upper, fun F old => (floor F old).left.trans lower⟩
      ⟨ok.initial e, List.prefix_rfl, fun _ => ok.chosen_history⟩
  · exact ⟨[], _, part, List.prefix_rfl, supported [] fun F old => absurd ⟨F, old⟩ established,
      .inl ⟨rfl, (ok.idle e).resolve_left established⟩⟩

/-- A leader may commit a certified log that includes the initial history. -/
theorem choose (leads : g.Leads n e) (whole : g.initial e <+: L) (part : L <+: g.history e)
    (certified : ¬g.chosen e L → g.IsCertified o e L) : Ghost.Step o n g (g.withChosen e L) := by
  have le : Ghost.Le n g (g.withChosen e L) := by constructor <;> simp <;> grind
  have inWindow {f A} : (g.withChosen e L).IsInWindow f A → g.IsInWindow f A :=
    .imp_right (.imp_right fun all F => all F ∘ .inl)
  exact ⟨le, { ok with
    genesis := .inl ok.genesis
    idle := fun f => (ok.idle f).imp_left (.imp fun _ => .inl)
    window := fun first second => ok.window (inWindow first) (inWindow second)
    candidates := fun known => (ok.candidates known).imp_right le.fits
    once := fun vote complete other alsoComplete => ok.once vote (le.complete complete) other (le.complete alsoComplete)
    covers := fun holds vote complete => ok.covers holds vote (le.complete complete)
    certified := fun chosen (started : g.started _) =>
      le.certified started (by have := @ok.certified; simp only [withChosen] at chosen; grind)
    chosen_exists := fun | .inl old => ok.chosen_exists old | .inr ⟨epoch, _⟩ => .inl (epoch ▸ leads.started)
    chosen_initial := fun | .inl old => ok.chosen_initial old | .inr ⟨epoch, log⟩ => by rwa [epoch, log]
    chosen_history := fun | .inl old => ok.chosen_history old | .inr ⟨epoch, log⟩ => by rwa [epoch, log] }⟩

/-- A server whose disk is not lost may become a candidate. -/
theorem stand (intact : d.loss = none) (fits : g.Fits o { d with acceptedEpoch := d.acceptedEpoch - 1 }) :
    Ghost.Step o n g (g.withCandidate n d) := by
  have le : Ghost.Le n g (g.withCandidate n d) := by constructor <;> simp <;> grind
  refine ⟨le, { ok with candidates := @fun l other known => .imp_right le.fits ?_ }⟩
  have := @ok.candidates l other
  simp only [withCandidate] at known
  grind

/-- A server that is not bound in an epoch may vote for a candidate that covers its ACKs. -/
theorem vote (candidate : g.candidate l = some d) (first : ¬g.IsBound n d.acceptedEpoch)
    (behind : ∀ e L, g.holds n e L → g.Covers o d e L) : Ghost.Step o n g (g.withVote n l d) := by
  have le : Ghost.Le n g (g.withVote n l d) := by constructor <;> simp <;> grind
  have ⟨origin, source⟩ := (ok.candidates (.inl candidate)).right.source
  simp only [IsBound] at first
  exact ⟨le, { ok with
    candidates := @fun k other known => (@ok.candidates k other (by simp at known; grind)).imp_right le.fits
    once := fun vote (complete : g.IsComplete _ _) other (alsoComplete : g.IsComplete _ _) => by
      have := @ok.once
      simp only [withVote] at vote other
      grind
    covers := fun (holds : g.holds ..) vote complete =>
      le.covers (vote.elim (ok.covers holds · complete) (by grind))
    elected := fun e started =>
      have ⟨winner, epoch, log, own, quorum⟩ := ok.elected e started
      ⟨winner, epoch, log, .inl own, quorum.mono fun _ => .inl⟩
    certified := fun chosen started => le.certified started (ok.certified chosen started) (votes := by simp; grind)
    predates_history := fun predates => predates.elim ok.predates_history And.right
    vote_predates := fun vote member => vote.imp (ok.vote_predates · member) fun ⟨server, _, disk⟩ =>
      ⟨server, origin, source.log.subset (disk ▸ member)⟩
    holds_predates := fun holds member => .inl (ok.holds_predates holds member) }⟩

/-- A candidate's epoch is later than that of the origin, so it has no commit before it starts. -/
theorem unchosen (won : g.HasWon o n d) (new : ¬g.started d.acceptedEpoch) :
    o.epoch < d.acceptedEpoch ∧ ∀ L, ¬g.chosen d.acceptedEpoch L := by
  have ⟨_, _, ⟨_, chosen⟩, _⟩ := (ok.winner won).source
  have := ok.exists_le (ok.chosen_exists chosen)
  exact ⟨by omega, fun _ chosen => (ok.chosen_exists chosen).elim new (by omega)⟩

/-- The winner of an epoch may start it, with its own log as the initial history. -/
theorem start (won : g.HasWon o n d) (new : ¬g.started d.acceptedEpoch) : Ghost.Step o n g (g.withStart n d) := by
  have ⟨later, unchosen⟩ := ok.unchosen won new
  have ⟨intact, fits⟩ := ok.candidates (.inr ⟨n, won.left⟩)
  have original : o.history <+: d.log := fits.original intact
  have blank := ok.blank _ new
  have le : Ghost.Le n g (g.withStart n d) := by constructor <;> simp <;> grind
  have ⟨origin, _, (source : d.log <+: _)⟩ := fits.source
  have older (x) (member : x ∈ d.log) : epochOf x < d.acceptedEpoch := Int.lt_of_le_sub_one (fits.logged x member)
  have other {e L} (chosen : g.chosen e L) : e ≠ d.acceptedEpoch := fun same => unchosen L (same ▸ chosen)
  refine ⟨le, { ok with
    later := by have := ok.later; simp; grind
    blank := by have := ok.blank; simp; grind
    original := by have := ok.original; simp; grind
    initial := by have := ok.initial; simp; grind
    inherited := by have := ok.inherited; simp; grind
    sorted := by have := ok.sorted; have := (ok.sorted _).prefix source; simp; grind
    bounded := by have := ok.bounded; simp; grind
    entries := by have := ok.entries; have := source.subset; simp; grind
    idle := fun e => (ok.idle e).imp_right fun same => by simp [same]
    holds_started := fun holds => .inl (ok.holds_started holds)
    holds_history := fun holds => (ok.holds_history holds).trans (le.history _)
    chosen_exists := fun chosen => (ok.chosen_exists chosen).imp_left .inl
    chosen_initial := fun chosen => by simpa [other chosen] using ok.chosen_initial chosen
    chosen_history := fun chosen => (ok.chosen_history chosen).trans (le.history _)
    candidates := fun known => (ok.candidates known).imp_right le.fits
    covers := fun holds vote complete => le.covers (ok.covers holds vote complete)
    certified := fun chosen started =>
      have old := started.resolve_right (other chosen)
      le.certified old (ok.certified chosen old)
    elected := fun
      | e, .inl old => by rw [le.initial e old, le.leader e old]; exact ok.elected e old
      | _, .inr rfl => ⟨d, rfl, by simp, by simpa [HasWon] using won⟩
    predates_history := fun predates => (ok.predates_history predates).imp fun f => ((le.history f).subset ·)
    holds_predates := fun holds member => ok.holds_predates holds (le.initial _ (ok.holds_started holds) ▸ member)
    origin := fun e P x known => .trans ?origin (le.history _)
    window := @fun e A B first second => ?window }⟩
  case origin =>
    simp only [withStart] at known
    split at known
    · exact ok.origin _ _ _ (known.trans source)
    · exact ok.origin _ _ _ known
  case window =>
    by_cases same : e = d.acceptedEpoch <;> simp only [IsInWindow, withStart, same, if_true, if_false] at first second
    · rw [prefix_antisymm first.2.1 first.1, prefix_antisymm second.2.1 second.1]
      exact (ok.areValid source).intersect
    · exact ok.window first second

/-- A server may acknowledge a prefix of an epoch history unless it is bound in a later epoch. -/
theorem ack (free : ∀ l d, g.vote n l d → g.IsComplete d.log (e + 1) → d.acceptedEpoch ≤ e) (started : g.started e)
    (log : L <+: g.history e) : Ghost.Step o n g (g.withAck n e L) := by
  have le : Ghost.Le n g (g.withAck n e L) := by constructor <;> simp <;> grind
  exact ⟨le, { ok with
    candidates := fun known => (ok.candidates known).imp_right le.fits
    covers := fun holds (vote : g.vote ..) (complete : g.IsComplete _ _) earlier =>
      ok.covers (holds.resolve_right (by grind)) vote complete earlier
    certified := fun chosen started => le.certified started (ok.certified chosen started) fun _ => .inl
    predates_history := fun predates => predates.elim ok.predates_history And.right
    vote_predates := fun vote member => .inl (ok.vote_predates vote member)
    holds_predates := fun holds member =>
      holds.imp (ok.holds_predates · member) fun ⟨server, _⟩ => ⟨server, _, (ok.initial _).subset member⟩
    holds_started := fun | .inl old => ok.holds_started old | .inr ⟨_, same, _⟩ => same ▸ started
    holds_history := fun
      | .inl old => ok.holds_history old
      | .inr ⟨_, same, part⟩ => by rw [same]; exact part.trans log
    holds_prefix := fun holds shorter =>
      holds.imp (ok.holds_prefix · shorter) fun ⟨server, epoch, part⟩ => ⟨server, epoch, shorter.trans part⟩ }⟩

/-- A leader may discard the ACKs of server `m` beyond `L`, if it has committed nothing beyond `L`. -/
theorem discard (m) (floor : ∀ P, g.chosen e P → P <+: L) : Ghost.Step o n g (g.withoutAcks m e L) := by
  have le : Ghost.Le n g (g.withoutAcks m e L) := by constructor <;> simp <;> grind
  exact ⟨le, { ok with
    candidates := fun known => (ok.candidates known).imp_right le.fits
    covers := fun holds => ok.covers holds.left
    certified := fun chosen started =>
      le.certified started (ok.certified chosen started) fun _ holds => ⟨holds, fun _ same => floor _ (same ▸ chosen)⟩
    holds_predates := fun ⟨old, _⟩ => ok.holds_predates old
    holds_started := fun ⟨old, _⟩ => ok.holds_started old
    holds_history := fun ⟨old, _⟩ => ok.holds_history old
    holds_prefix := fun ⟨old, below⟩ shorter =>
      ⟨ok.holds_prefix old shorter, fun server epoch => shorter.trans (below server epoch)⟩ }⟩

end Ghost.Ok
end Ensemble
