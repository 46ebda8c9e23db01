import Ensemble.Properties
import Ensemble.Protocol.Logs
/-!
# Why ZAB is safe

This file has the argument of the protocol, without messages and without the core. A `Ghost` records facts that no
single server knows: the history of each epoch, and all promises, acknowledgements and commits so far. `Ghost.Ok` is
the invariant of these facts. It implies that all committed logs are prefixes of one another.

The facts change in seven ways, and each preserves the invariant. The hard case is the start of an epoch. The new
leader's quorum intersects every quorum that may still commit a log in an earlier epoch. The server in the intersection
is not ahead of the new leader, so the new leader has that log too.

A server that loses its disk changes no fact, but its disk no longer backs them. `Ghost.Ok.repair` shows that it backs
them again after the fence of epoch `e`: the server has acknowledged nothing after `e`, and each of its votes for a
later epoch went to a candidate that can no longer win.

In this folder, a *vote* is a promise in ACKEPOCH, not a vote of the election.

`Q p` means that all members of some quorum satisfy `p`. `g` is the ghost state and `g'` a later one. `n`, `m` and `l`
are servers, `e` and `f` are epochs, `d` is a disk and `x` an entry. The other capital letters are logs.
-/

namespace Ensemble

/-- All that the proof needs to know about quorums. -/
structure IsQuorumSystem (Q : QuorumSystem) : Prop where
  mono : ∀ {p q : Int → Prop}, Q p → (∀ n, p n → q n) → Q q
  /-- Only voters count. -/
  voters : ∀ {p : Int → Prop}, Q p → Q fun n => Q.IsVoter n ∧ p n
  /-- Any two quorums intersect. -/
  meet : ∀ {p q : Int → Prop}, Q p → Q q → ∃ n, p n ∧ q n

/-- The facts about the past that exist only in the proof. -/
structure Ghost where
  /-- A leader has started the epoch. Epoch 0 counts as started, with an empty history. -/
  started : Int → Prop
  leader : Int → Int
  /-- The epoch history: the initial history, and then the leader's proposals. -/
  history : Int → Log
  /-- The initial history: the leader's log when it started the epoch. -/
  initial : Int → Log
  /-- The disk of each server after its last new promise, until it starts that epoch. It is a *candidate* with that
  disk, whether or not it tries to lead. -/
  candidate : Int → Option Disk
  /-- `vote n l d`: server `n` has given its one new promise of `d.acceptedEpoch` to the candidate `l` with the disk
  `d`, and was not ahead of it. The candidate has not used that vote yet. -/
  vote : Int → Int → Disk → Prop
  /-- `counted n e`: epoch `e` has started with the vote of server `n`. -/
  counted : Int → Int → Prop
  /-- `holds n e L`: server `n` has acknowledged `L` in epoch `e`, and the leader has not discarded that ACK. -/
  holds : Int → Int → Log → Prop
  /-- `chosen e L`: the leader of epoch `e` has raised its floor to `L`. -/
  chosen : Int → Log → Prop
  /-- `predates x n`: the entry `x` existed when server `n` last voted or acknowledged. -/
  predates : V → Int → Prop
  /-- `fresh k x`: the leader has proposed `x` after it received ACKEPOCH on the connection `k`. -/
  fresh : Connection → V → Prop

variable {Q : QuorumSystem} {g g' : Ghost} {n m l e f : Int} {L A B : Log} {d : Disk} {x : V}

/-- Server `n` has started epoch `e`. -/
abbrev Ghost.Leads (g : Ghost) (n e : Int) : Prop := g.started e ∧ g.leader e = n

theorem Ghost.Leads.started (leads : g.Leads n e) : g.started e := leads.left
theorem Ghost.Leads.leader (leads : g.Leads n e) : g.leader e = n := leads.right

/-- A later epoch than `e` has counted the vote of server `n`, so `n` acknowledges nothing more in `e`. -/
def Ghost.Left (g : Ghost) (n e : Int) : Prop := ∃ f, e < f ∧ g.counted n f

/-- An earlier epoch `e` has committed `L`, which is ahead of the candidate's disk. -/
def Ghost.Misses (g : Ghost) (d : Disk) (e : Int) (L : Log) : Prop :=
  g.chosen e L ∧ e < d.acceptedEpoch ∧ ¬IsNotAhead d e (last L)

/-- The candidate misses no commit, so it may still win. -/
def Ghost.IsViable (g : Ghost) (d : Disk) : Prop := ∀ e L, ¬g.Misses d e L

/-- A vote of server `n` in epoch `f` has counted, or still may. The server may forget all its other promises. -/
def Ghost.IsBound (g : Ghost) (n f : Int) : Prop :=
  g.counted n f ∨ ∃ l d, g.vote n l d ∧ g.IsViable d ∧ d.acceptedEpoch = f

/-- A quorum has acknowledged `L` in epoch `e`, or still may. -/
def Ghost.Alive (Q : QuorumSystem) (g : Ghost) (e : Int) (L : Log) : Prop :=
  0 ≤ e ∧ Q fun n => g.holds n e L ∨ ¬g.Left n e

/-- The log is empty, or it is a prefix of a chosen log. Every state of a state machine is committed. -/
def Ghost.Committed (g : Ghost) (L : Log) : Prop := L = [] ∨ ∃ e F, g.chosen e F ∧ L <+: F

theorem Ghost.Committed.prefix (part : A <+: B) : g.Committed B → g.Committed A
  | .inl empty => .inl (List.prefix_nil.1 (empty ▸ part))
  | .inr ⟨e, F, chosen, within⟩ => .inr ⟨e, F, chosen, part.trans within⟩

/-- The log on the disk comes from epoch `e`. This epoch is later than currentEpoch if the server has begun to
synchronize with a leader, and has not yet adopted that leader's epoch. -/
structure Ghost.IsSource (g : Ghost) (d : Disk) (e : Int) : Prop where
  started : g.started e
  current_le : d.loss = none → d.currentEpoch ≤ e
  le_accepted : e ≤ d.acceptedEpoch
  log : d.log <+: g.history e

/-- The log on the disk fits its epochs. -/
structure Ghost.Fits (Q : QuorumSystem) (g : Ghost) (d : Disk) : Prop where
  nonneg : 0 ≤ d.currentEpoch
  current_le_accepted : d.currentEpoch ≤ d.acceptedEpoch
  source : ∃ e, g.IsSource d e
  /-- The disk has each log that may still commit before its currentEpoch. -/
  older : d.loss = none → ∀ e L, g.Alive Q e L → e < d.currentEpoch → L <+: d.log

/-- The invariant of the ghost facts. -/
structure Ghost.Ok (Q : QuorumSystem) (g : Ghost) : Prop where
  genesis : g.started 0
  nonneg : ∀ e, g.started e → 0 ≤ e
  blank : ∀ e, ¬g.started e → g.history e = []
  initial : ∀ e, g.initial e <+: g.history e
  /-- The initial history consists of exactly those entries of the epoch history that come from earlier epochs. -/
  inherited : ∀ e x, x ∈ g.initial e ↔ x ∈ g.history e ∧ epochOf x < e
  sorted : ∀ e, Sorted (g.history e)
  bounded : ∀ e, 0 ≤ e → (last (g.history e)).epoch ≤ e
  /-- In every history, an entry follows the same entries as in the epoch that created it. -/
  origin : ∀ e P x, P ++ [x] <+: g.history e → P ++ [x] <+: g.history (epochOf x)
  entries : ∀ e, ∀ x ∈ g.history e, 0 < (zxidOf x).counter ∧ Q.IsKeptBy x
  candidates : ∀ {l d}, g.candidate l = some d ∨ (∃ n, g.vote n l d) → d.loss = none ∧ g.Fits Q d
  /-- A server votes once per epoch, apart from votes that can no longer count. -/
  once : ∀ {n l d l' d'}, g.vote n l d → g.IsViable d → g.vote n l' d' → g.IsViable d' →
    d.acceptedEpoch = d'.acceptedEpoch → l = l'
  unused : ∀ {n l d}, g.vote n l d → g.IsViable d → ¬g.counted n d.acceptedEpoch
  /-- The voter has acknowledged nothing that is ahead of a viable candidate and may still commit. -/
  covers : ∀ {n l d e L}, g.Alive Q e L → g.holds n e L → g.vote n l d → g.IsViable d → e < d.acceptedEpoch →
    IsNotAhead d e (last L)
  /-- A candidate that is not viable gets no vote from the quorum of the first commit that it has missed. -/
  blocked : ∀ l d, ¬g.IsViable d → ∃ e L, g.Misses d e L ∧ Q fun n => g.holds n e L ∧ ¬g.vote n l d
  /-- An epoch starts with the votes of a quorum. -/
  elected : ∀ e, g.started e → e ≠ 0 → Q (g.counted · e)
  counted_started : ∀ {n e}, g.counted n e → g.started e
  predates_history : ∀ {x n}, g.predates x n → ∃ e, x ∈ g.history e
  vote_predates : ∀ {n l d x}, g.vote n l d → x ∈ d.log → g.predates x n
  counted_predates : ∀ {n e x}, g.counted n e → x ∈ g.initial e → g.predates x n
  holds_predates : ∀ {n e L x}, g.holds n e L → x ∈ g.initial e → g.predates x n
  holds_started : ∀ {n e L}, g.holds n e L → g.started e
  holds_history : ∀ {n e L}, g.holds n e L → L <+: g.history e
  /-- An ACK covers all earlier entries. -/
  holds_prefix : ∀ {n e L P}, g.holds n e L → P <+: L → g.holds n e P
  chosen_initial : ∀ {e L}, g.chosen e L → g.initial e <+: L
  chosen_quorum : ∀ {e L}, g.chosen e L → Q (g.holds · e L)
  /-- The central fact: every later epoch starts with each log that may still commit. -/
  kept : ∀ e f L, g.Alive Q e L → g.started f → e < f → L <+: g.initial f
  /-- If epoch `e` may still commit, no later epoch revives an older entry that the leader of `e` has left out. -/
  sealed : ∀ e f L, g.Alive Q e L → g.started f → e < f → ∀ x ∈ g.initial f, epochOf x < e → x ∈ g.history e

/-- What a move of server `n` can do to the ghost facts. All facts persist except for `holds` and the votes that
`n` uses. The server adds only facts about itself and about the epochs that it leads. -/
structure Ghost.Le (n : Int) (g g' : Ghost) : Prop where
  started : ∀ e, g.started e → g'.started e
  leader : ∀ e, g.started e → g'.leader e = g.leader e
  initial : ∀ e, g.started e → g'.initial e = g.initial e
  history : ∀ e, g.history e <+: g'.history e
  candidate : ∀ l, l ≠ n → g'.candidate l = g.candidate l
  vote : ∀ m l d, g.vote m l d → g'.candidate l = some d → g'.vote m l d
  counted : ∀ m e, g.counted m e → g'.counted m e
  fresh : ∀ k x, g.fresh k x → g'.fresh k x
  chosen : ∀ e L, g.chosen e L → g'.chosen e L
  newStarted : ∀ e, g'.started e → g.started e ∨ g'.leader e = n
  newHistory : ∀ e, g.started e → g.leader e ≠ n → g'.history e = g.history e
  newVote : ∀ m l d, g'.vote m l d → g.vote m l d ∨ m = n
  newCounted : ∀ m e, g'.counted m e → g.counted m e ∨ g.IsBound m e
  newPredates : ∀ x m, g'.predates x m → g.predates x m ∨ m = n
  newHolds : ∀ m e L, g'.holds m e L → g.holds m e L ∨ m = n ∧ ¬g.Left n e
  newChosen : ∀ e L, g'.chosen e L → g.chosen e L ∨ g.leader e = n

theorem Ghost.Le.refl : Ghost.Le n g g := by constructor <;> simp +contextual

theorem Ghost.Le.leads (le : Ghost.Le n g g') (leads : g.Leads m e) : g'.Leads m e :=
  ⟨le.started e leads.started, (le.leader e leads.started).trans leads.leader⟩

/-- A log that can no longer commit never becomes alive again. -/
theorem Ghost.Le.alive (q : IsQuorumSystem Q) (le : Ghost.Le n g g') : g'.Alive Q e L → g.Alive Q e L :=
  And.imp_right fun quorum => q.mono quorum fun m => by
    have := le.newHolds m e L
    have := le.counted m
    grind [Ghost.Left]

theorem Ghost.Le.committed (le : Ghost.Le n g g') : g.Committed L → g'.Committed L :=
  Or.imp_right fun ⟨e, F, chosen, part⟩ => ⟨e, F, le.chosen _ _ chosen, part⟩

theorem Ghost.Le.viable (le : Ghost.Le n g g') (viable : g'.IsViable d) : g.IsViable d :=
  fun e L misses => viable e L (misses.imp_left (le.chosen e L))

/-- A server becomes bound only through a new vote. -/
theorem Ghost.Le.bound (le : Ghost.Le n g g') :
    g'.IsBound m f → g.IsBound m f ∨ ∃ l d, g'.vote m l d ∧ ¬g.vote m l d ∧ d.acceptedEpoch = f
  | .inl counted => .inl ((le.newCounted m f counted).elim .inl id)
  | .inr ⟨l, d, vote, viable, epoch⟩ => (Classical.em (g.vote m l d)).imp
    (fun old => .inr ⟨l, d, old, le.viable viable, epoch⟩) fun new => ⟨l, d, vote, new, epoch⟩

theorem Ghost.Le.fits (q : IsQuorumSystem Q) (le : Ghost.Le n g g') (fits : g.Fits Q d) : g'.Fits Q d :=
  { fits with
    source := fits.source.imp fun e source =>
      { source with started := le.started e source.started, log := source.log.trans (le.history e) }
    older := fun intact e L alive => fits.older intact e L (le.alive q alive) }

/-! ## Consequences of the invariant -/

namespace Ghost.Ok
variable (ok : g.Ok Q) (q : IsQuorumSystem Q)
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

theorem last_epoch_le (part : A <+: g.history e) (nonneg : 0 ≤ e) : (last A).epoch ≤ e := by
  have := ok.bounded e nonneg
  have := Zxid.le_iff.1 ((ok.sorted e).last_le part)
  omega

theorem started_of_mem (member : x ∈ g.history e) : g.started e :=
  Classical.byContradiction fun new => by simp [ok.blank e new] at member

theorem epoch_le (member : x ∈ g.history e) : epochOf x ≤ e := by
  have := ok.bounded e (ok.nonneg e (ok.started_of_mem member))
  have := Zxid.le_iff.1 ((ok.sorted e).le_last member)
  grind [epochOf]

theorem isLast (part : A <+: g.history e) : (last A).IsLast := by
  rcases log_cases A with rfl | ⟨A, x, rfl⟩
  · exact fun _ => Int.le_refl _
  · have ⟨_, _⟩ := ok.entries e x (part.subset (by simp))
    simp only [Zxid.IsLast, last_concat]
    omega

/-- A log that may still commit in epoch `e` is a prefix of the history of that epoch and of all later ones. -/
theorem alive_history (alive : g.Alive Q e L) (holds : g.holds n e L) (started : g.started f) (le : e ≤ f) :
    L <+: g.history f := by
  by_cases same : e = f
  · exact same ▸ ok.holds_history holds
  · exact (ok.kept e f L alive started (by omega)).trans (ok.initial f)

/-- This extends `sealed` to the whole history of epoch `f`, which may also be `e` itself. -/
theorem sealed_history (alive : g.Alive Q e L) (le : e ≤ f) (member : x ∈ g.history f) (older : epochOf x < e) :
    x ∈ g.history e := by
  by_cases same : e = f
  · exact same ▸ member
  · have inherited := (ok.inherited f x).2 ⟨member, by omega⟩
    exact ok.sealed e f L alive (ok.started_of_mem member) (by omega) x inherited older

include q

theorem chosen_holds (chosen : g.chosen e L) : ∃ n, g.holds n e L :=
  (q.meet (ok.chosen_quorum chosen) (ok.chosen_quorum chosen)).imp fun _ => And.left

theorem chosen_started (chosen : g.chosen e L) : g.started e :=
  (ok.chosen_holds q chosen).elim fun _ => ok.holds_started

theorem chosen_history (chosen : g.chosen e L) : L <+: g.history e :=
  (ok.chosen_holds q chosen).elim fun _ => ok.holds_history

theorem chosen_alive (chosen : g.chosen e L) : g.Alive Q e L :=
  ⟨ok.nonneg e (ok.chosen_started q chosen), q.mono (ok.chosen_quorum chosen) fun _ => .inl⟩

/-- A chosen log is a prefix of the history of its own epoch and of all later ones. -/
theorem chosen_le (chosen : g.chosen e L) (started : g.started f) (le : e ≤ f) : L <+: g.history f :=
  (ok.chosen_holds q chosen).elim fun _ holds => ok.alive_history (ok.chosen_alive q chosen) holds started le

theorem committed_history : g.Committed A → ∃ e, A <+: g.history e
  | .inl empty => ⟨0, empty ▸ List.nil_prefix⟩
  | .inr ⟨e, _, chosen, part⟩ => ⟨e, part.trans (ok.chosen_history q chosen)⟩

/-- Of any two committed logs, one is a prefix of the other, because the later epoch's history contains both. -/
theorem agreement : g.Committed A → g.Committed B → A <+: B ∨ B <+: A
  | .inl empty, _ => .inl (empty ▸ List.nil_prefix)
  | _, .inl empty => .inr (empty ▸ List.nil_prefix)
  | .inr ⟨e, _, chosenA, partA⟩, .inr ⟨f, _, chosenB, partB⟩ => by
    have started : g.started (max e f) := by
      have := ok.chosen_started q chosenA
      have := ok.chosen_started q chosenB
      grind
    exact List.prefix_or_prefix_of_prefix (partA.trans (ok.chosen_le q chosenA started (by omega)))
      (partB.trans (ok.chosen_le q chosenB started (by omega)))

/-- A log that is chosen in epoch `e` contains every entry of an earlier epoch that ever commits. -/
theorem chosen_complete (chosen : g.chosen e L) (committed : g.Committed A) (member : x ∈ A) (older : epochOf x < e) :
    x ∈ L := by
  obtain rfl | ⟨f, F, other, part⟩ := committed
  · cases member
  have known : x ∈ g.history e := by
    rcases Int.le_total f e with earlier | later
    · exact (part.trans (ok.chosen_le q other (ok.chosen_started q chosen) earlier)).subset member
    · have member := (part.trans (ok.chosen_history q other)).subset member
      exact ok.sealed_history (ok.chosen_alive q chosen) later member older
  exact (ok.chosen_initial chosen).subset ((ok.inherited e x).2 ⟨known, older⟩)

omit q in
/-- Leader completeness. If `L` may still commit in epoch `e` and is not ahead of a disk, then that disk contains
`L`. -/
theorem complete (intact : d.loss = none) (fits : g.Fits Q d) (alive : g.Alive Q e L) (holds : g.holds m e L) :
    IsNotAhead d e (last L) → L <+: d.log
  | .inl earlier => fits.older intact e L alive earlier
  | .inr ⟨same, shorter⟩ =>
    have ⟨_, source⟩ := fits.source
    ok.prefix_of_le (ok.alive_history alive holds source.started (same ▸ source.current_le intact)) source.log shorter

/-- Why the fence works. Epoch `e` has committed an entry `x` that did not exist when server `n` last voted or
acknowledged. Every later epoch and every viable candidate for one has `x`, so `n` has supported none of them. -/
theorem repair {F} (chosen : g.chosen e F) (member : x ∈ F) (fresh : ¬g.predates x n) :
    (∀ f, g.IsBound n f → f ≤ e) ∧ ∀ f L, g.holds n f L → f ≤ e := by
  have alive := ok.chosen_alive q chosen
  have inherits {f} started later := (ok.kept e f F alive started later).subset member
  refine ⟨fun f bound => Int.not_lt.1 fun later => fresh ?_, fun f L holds => Int.not_lt.1 fun later =>
    fresh (ok.holds_predates holds (inherits (ok.holds_started holds) later))⟩
  obtain counted | ⟨l, d, vote, viable, rfl⟩ := bound
  · exact ok.counted_predates counted (inherits (ok.counted_started counted) later)
  have ⟨intact, fits⟩ := ok.candidates (.inr ⟨n, vote⟩)
  have ⟨_, holds⟩ := ok.chosen_holds q chosen
  have behind := Classical.byContradiction fun ahead => viable e F ⟨chosen, later, ahead⟩
  exact ok.vote_predates vote ((ok.complete intact fits alive holds behind).subset member)

end Ghost.Ok

/-! ## Disks -/

/-- The disk backs the votes and the ACKs of server `n`. -/
structure Ghost.Backs (Q : QuorumSystem) (g : Ghost) (n : Int) (d : Disk) : Prop where
  /-- A server votes only after its promise is durable. -/
  votes : ∀ e, g.IsBound n e → e ≤ d.acceptedEpoch
  /-- A server acknowledges in epoch `e` only after it has durably adopted `e`. -/
  adopted : ∀ e L, g.holds n e L → e ≤ d.currentEpoch
  /-- The disk has each log that the server has acknowledged, and that may still commit. -/
  keeps : ∀ e L, g.Alive Q e L → g.holds n e L → L <+: d.log

/-- The invariant of a disk. It holds for every disk that a crash of server `n` can leave, so the proof needs no
argument when a write becomes durable. -/
structure DiskOk (Q : QuorumSystem) (g : Ghost) (n : Int) (d : Disk) : Prop extends g.Fits Q d where
  backs : Q.IsVoter n → d.loss = none → g.Backs Q n d

/-- The invariant also covers an interrupted truncation. The longer log shows where the remaining entries come from, and
the shorter log has all that the disk must keep. -/
theorem DiskOk.between (shorter : DiskOk Q g n { d with log := A }) (longer : DiskOk Q g n { d with log := B })
    (lower : A <+: d.log) (upper : d.log <+: B) : DiskOk Q g n d :=
  { shorter with
    source := longer.source.imp fun _ source => { source with log := upper.trans source.log }
    older := fun intact e L alive earlier => (shorter.older intact e L alive earlier).trans lower
    backs := fun voter intact =>
      have backs := shorter.backs voter intact
      { backs with keeps := fun e L alive holds => (backs.keeps e L alive holds).trans lower } }

/-- A disk stays valid if it backs each new vote and each new ACK of its server. -/
theorem DiskOk.mono (q : IsQuorumSystem Q) (ok : DiskOk Q g m d) (le : Ghost.Le n g g')
    (votes : ∀ l other, g'.vote m l other → g.vote m l other ∨ other.acceptedEpoch ≤ d.acceptedEpoch := by
      exact fun _ _ => .inl)
    (holds : ∀ e L, g'.holds m e L → g.holds m e L ∨ d.currentEpoch = e ∧ L <+: d.log := by exact fun _ _ => .inl) :
    DiskOk Q g' m d :=
  ⟨le.fits q ok.toFits, fun voter intact =>
    have old := ok.backs voter intact
    { votes := fun e bound => (le.bound bound).elim (old.votes e) (by grind)
      adopted := fun e L new => (holds e L new).elim (old.adopted e L) (by omega)
      keeps := fun e L alive new => (holds e L new).elim (old.keeps e L (le.alive q alive)) And.right }⟩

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

/-- The candidate `n` uses its votes, and starts its epoch with the log on its disk `d`. -/
@[simp] def Ghost.withStart (g : Ghost) (n : Int) (d : Disk) : Ghost :=
  { g with
    started := fun f => g.started f ∨ f = d.acceptedEpoch
    leader := fun f => if f = d.acceptedEpoch then n else g.leader f
    history := fun f => if f = d.acceptedEpoch then d.log else g.history f
    initial := fun f => if f = d.acceptedEpoch then d.log else g.initial f
    candidate := fun l => if l = n then none else g.candidate l
    vote := fun m l other => g.vote m l other ∧ l ≠ n
    counted := fun m f => g.counted m f ∨ f = d.acceptedEpoch ∧ g.vote m n d }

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
structure Ghost.Step (Q : QuorumSystem) (n : Int) (g g' : Ghost) : Prop where
  le : Ghost.Le n g g'
  ok : g'.Ok Q

namespace Ghost.Ok
variable (ok : g.Ok Q) (q : IsQuorumSystem Q)
include ok

theorem stay : Ghost.Step Q n g g := ⟨.refl, ok⟩

/-- No server has voted or acknowledged since an entry that does not exist yet. -/
theorem isNew (later : last (g.history (epochOf x)) < zxidOf x) : ¬g.predates x m := fun predates => by
  have ⟨e, member⟩ := ok.predates_history predates
  have ⟨A, B, split⟩ := List.append_of_mem member
  have known := (ok.origin e A x ⟨B, by simp [split]⟩).subset (show x ∈ _ by simp)
  exact Std.not_le.2 later ((ok.sorted _).le_last known)

include q

/-- A leader may propose an entry of its own epoch that comes after its whole history. -/
theorem propose (reported) (leads : g.Leads n e) (later : last (g.history e) < zxidOf x) (epoch : epochOf x = e)
    (valid : 0 < (zxidOf x).counter ∧ Q.IsKeptBy x) : Ghost.Step Q n g (g.withProposal e x reported) := by
  have le : Ghost.Le n g (g.withProposal e x reported) := by constructor <;> simp <;> grind [List.prefix_append]
  refine ⟨le, { ok with
    blank := by have := ok.blank; simp; grind
    initial := fun f => (ok.initial f).trans (le.history f)
    inherited := by have := ok.inherited; simp; grind
    sorted := by have := ok.sorted; have := (ok.sorted e).concat later; simp; grind
    bounded := by have := ok.bounded; simp; grind [last_concat, epochOf]
    entries := by have := ok.entries; simp; grind
    holds_history := fun holds => (ok.holds_history holds).trans (le.history _)
    candidates := fun known => (ok.candidates known).imp_right (le.fits q)
    predates_history := fun predates => (ok.predates_history predates).imp fun f => ((le.history f).subset ·)
    sealed := fun e f L alive started earlier y member older =>
      (le.history e).subset (ok.sealed e f L alive started earlier y member older)
    origin := fun f P y known => ?origin }⟩
  simp only [withProposal] at known
  split at known
  · rcases List.prefix_concat_iff.1 known with same | old
    · obtain ⟨rfl, rfl⟩ : P = g.history e ∧ y = x := by simpa using same
      simp [epoch]
    · exact (ok.origin _ _ _ old).trans (le.history _)
  · exact (ok.origin _ _ _ known).trans (le.history _)

/-- A leader may commit a log that a quorum has acknowledged, and that includes the initial history. -/
theorem choose (leads : g.Leads n e) (whole : g.initial e <+: L) (quorum : Q (g.holds · e L)) :
    Ghost.Step Q n g (g.withChosen e L) := by
  have le : Ghost.Le n g (g.withChosen e L) := by constructor <;> simp <;> grind
  refine ⟨le, { ok with
    candidates := fun known => (ok.candidates known).imp_right (le.fits q)
    once := fun vote viable other alsoViable => ok.once vote (le.viable viable) other (le.viable alsoViable)
    unused := fun vote viable => ok.unused vote (le.viable viable)
    covers := fun alive holds vote viable => ok.covers alive holds vote (le.viable viable)
    chosen_initial := fun | .inl old => ok.chosen_initial old | .inr ⟨epoch, log⟩ => by rwa [epoch, log]
    chosen_quorum := fun | .inl old => ok.chosen_quorum old | .inr ⟨epoch, log⟩ => by rwa [epoch, log]
    blocked := fun l d doomed => ?_ }⟩
  by_cases viable : g.IsViable d
  -- This is the first commit that the candidate misses, so `covers` still holds for its voters.
  · have ⟨earlier, ahead⟩ : e < d.acceptedEpoch ∧ ¬IsNotAhead d e (last L) := by
      simp only [IsViable, Misses, withChosen] at viable doomed
      grind
    have alive : g.Alive Q e L := ⟨ok.nonneg e leads.started, q.mono quorum fun _ => .inl⟩
    exact ⟨e, L, ⟨.inr ⟨rfl, rfl⟩, earlier, ahead⟩, q.mono quorum fun _ holds =>
      ⟨holds, fun vote => ahead (ok.covers alive holds vote viable earlier)⟩⟩
  · have ⟨f, F, misses, against⟩ := ok.blocked l d viable
    exact ⟨f, F, misses.imp_left .inl, against⟩

/-- A server whose disk is not lost may become a candidate. -/
theorem stand (intact : d.loss = none) (fits : g.Fits Q d) : Ghost.Step Q n g (g.withCandidate n d) := by
  have le : Ghost.Le n g (g.withCandidate n d) := by constructor <;> simp <;> grind
  refine ⟨le, { ok with candidates := @fun l other known => .imp_right (le.fits q) ?_ }⟩
  have := @ok.candidates l other
  simp only [withCandidate] at known
  grind

/-- A server that is not bound in an epoch may vote for a candidate, if none of its ACKs is ahead of that candidate. -/
theorem vote (candidate : g.candidate l = some d) (first : ¬g.IsBound n d.acceptedEpoch)
    (behind : ∀ e L, g.Alive Q e L → g.holds n e L → IsNotAhead d e (last L)) :
    Ghost.Step Q n g (g.withVote n l d) := by
  have le : Ghost.Le n g (g.withVote n l d) := by constructor <;> simp <;> grind
  have ⟨origin, source⟩ := (ok.candidates (.inl candidate)).right.source
  simp only [IsBound] at first
  refine ⟨le, { ok with
    candidates := @fun k other known => (@ok.candidates k other (by simp at known; grind)).imp_right (le.fits q)
    once := fun vote (viable : g.IsViable _) other (alsoViable : g.IsViable _) => by
      have := @ok.once
      simp only [withVote] at vote other
      grind
    unused := fun vote (viable : g.IsViable _) => vote.elim (ok.unused · viable) (by simp; grind)
    covers := fun (alive : g.Alive ..) (holds : g.holds ..) vote => vote.elim (ok.covers alive holds) (by grind)
    predates_history := fun predates => predates.elim ok.predates_history And.right
    vote_predates := fun vote member => vote.imp (ok.vote_predates · member) fun ⟨server, _, disk⟩ =>
      ⟨server, origin, source.log.subset (disk ▸ member)⟩
    counted_predates := fun counted member => .inl (ok.counted_predates counted member)
    holds_predates := fun holds member => .inl (ok.holds_predates holds member)
    blocked := fun k other doomed => ?_ }⟩
  have ⟨e, L, ⟨chosen, earlier, ahead⟩, against⟩ := ok.blocked k other doomed
  have := behind e L (ok.chosen_alive q chosen)
  exact ⟨e, L, ⟨chosen, earlier, ahead⟩, q.mono against (by simp; grind)⟩

/-- A candidate with a quorum of votes is viable. Its epoch is new, because two quorums of votes would share a voter. -/
theorem wins (positive : 0 < d.acceptedEpoch) (won : Q (g.vote · n d)) :
    g.IsViable d ∧ ¬g.started d.acceptedEpoch := by
  have viable : g.IsViable d := Classical.byContradiction fun doomed =>
    have ⟨_, _, _, against⟩ := ok.blocked n d doomed
    have ⟨_, vote, _, noVote⟩ := q.meet won against
    noVote vote
  refine ⟨viable, fun started => ?_⟩
  have ⟨_, vote, counted⟩ := q.meet won (ok.elected _ started (by omega))
  exact ok.unused vote viable counted

/-- The winner of an epoch may start it, with its own log as the initial history. -/
theorem start (positive : 0 < d.acceptedEpoch) (won : Q (g.vote · n d)) : Ghost.Step Q n g (g.withStart n d) := by
  have ⟨viable, new⟩ := ok.wins q positive won
  have ⟨intact, fits⟩ := ok.candidates (.inr ((q.meet won won).imp fun _ => And.left))
  have blank := ok.blank _ new
  have le : Ghost.Le n g (g.withStart n d) := by constructor <;> simp [IsBound] <;> grind
  have ⟨origin, source⟩ := fits.source
  have nonneg := ok.nonneg _ source.started
  have earlier : origin < d.acceptedEpoch := by have := source.started; have := source.le_accepted; grind
  have older (x) (member : x ∈ d.log) : epochOf x < d.acceptedEpoch :=
    Int.lt_of_le_of_lt (ok.epoch_le (source.log.subset member)) earlier
  -- The voters have now left all earlier epochs. So one of them has acknowledged each log that may still commit.
  have complete (e L) (alive : (g.withStart n d).Alive Q e L) (earlier : e < d.acceptedEpoch) :
      e ≤ origin ∧ L <+: d.log := by
    have ⟨m, acked, vote⟩ := q.meet alive.right won
    have holds := acked.resolve_right fun stays => stays ⟨_, earlier, .inr ⟨rfl, vote⟩⟩
    have behind := ok.covers (le.alive q alive) holds vote viable earlier
    exact ⟨by have := source.current_le intact; grind [IsNotAhead],
      ok.complete intact fits (le.alive q alive) holds behind⟩
  refine ⟨le, { ok with
    genesis := .inl ok.genesis
    nonneg := by have := ok.nonneg; simp; grind
    blank := by have := ok.blank; simp; grind
    initial := by have := ok.initial; simp; grind
    inherited := by have := ok.inherited; simp; grind
    sorted := by have := ok.sorted; have := (ok.sorted _).prefix source.log; simp; grind
    bounded := by have := ok.bounded; have := ok.last_epoch_le source.log nonneg; simp; grind
    entries := by have := ok.entries; have := source.log.subset; simp; grind
    holds_started := fun holds => .inl (ok.holds_started holds)
    holds_history := fun holds => (ok.holds_history holds).trans (le.history _)
    chosen_initial := fun chosen => le.initial _ (ok.chosen_started q chosen) ▸ ok.chosen_initial chosen
    origin := fun e P x known => .trans ?origin (le.history _)
    candidates := @fun l other known => (@ok.candidates l other (by simp at known; grind)).imp_right (le.fits q)
    once := fun vote viable other => ok.once vote.left viable other.left
    unused := fun ⟨vote, rival⟩ alsoViable counted => counted.elim (ok.unused vote alsoViable) fun ⟨same, used⟩ =>
      rival (ok.once vote alsoViable used viable same)
    covers := fun alive holds vote => ok.covers (le.alive q alive) holds vote.left
    blocked := fun l other doomed =>
      have ⟨e, L, misses, against⟩ := ok.blocked l other doomed
      ⟨e, L, misses, q.mono against fun _ => And.imp_right (· ∘ And.left)⟩
    elected := fun e started positive => started.elim (fun old => q.mono (ok.elected e old positive) fun _ => .inl)
      fun same => q.mono won fun _ vote => .inr ⟨same, vote⟩
    counted_started := Or.imp ok.counted_started And.left
    predates_history := fun predates => (ok.predates_history predates).imp fun f => ((le.history f).subset ·)
    vote_predates := fun vote => ok.vote_predates vote.left
    counted_predates := fun
      | .inl old, member => ok.counted_predates old (le.initial _ (ok.counted_started old) ▸ member)
      | .inr ⟨same, vote⟩, member => ok.vote_predates vote (by simpa [same] using member)
    holds_predates := fun holds member => ok.holds_predates holds (le.initial _ (ok.holds_started holds) ▸ member)
    kept := fun e k L alive => by have := ok.kept e k L (le.alive q alive); have := complete e L alive; simp; grind
    sealed := fun e k L alive started later x member old => (le.history e).subset ?sealed }⟩
  case origin =>
    simp only [withStart] at known
    split at known
    · exact ok.origin _ _ _ (known.trans source.log)
    · exact ok.origin _ _ _ known
  case sealed =>
    by_cases same : k = d.acceptedEpoch
    · have ⟨recent, _⟩ := complete e L alive (same ▸ later)
      exact ok.sealed_history (le.alive q alive) recent (source.log.subset (by simpa [same] using member)) old
    · exact ok.sealed e k L (le.alive q alive) (started.resolve_right same) later x (by simpa [same] using member) old

/-- A server may acknowledge a prefix of an epoch history unless it is bound in a later epoch. -/
theorem ack (free : ∀ f, g.IsBound n f → f ≤ e) (started : g.started e) (log : L <+: g.history e) :
    Ghost.Step Q n g (g.withAck n e L) := by
  have stays : ¬g.Left n e := fun ⟨f, later, counted⟩ => Int.not_le.2 later (free f (.inl counted))
  have le : Ghost.Le n g (g.withAck n e L) := by constructor <;> simp <;> grind
  exact ⟨le, { ok with
    candidates := fun known => (ok.candidates known).imp_right (le.fits q)
    covers := fun alive holds vote viable earlier =>
      have old := holds.resolve_right fun ⟨server, epoch, _⟩ =>
        Int.not_le.2 earlier (epoch ▸ free _ (.inr ⟨_, _, server ▸ vote, viable, rfl⟩))
      ok.covers (le.alive q alive) old vote viable earlier
    blocked := fun l d doomed =>
      have ⟨f, F, misses, against⟩ := ok.blocked l d doomed
      ⟨f, F, misses, q.mono against fun _ => And.imp_left .inl⟩
    predates_history := fun predates => predates.elim ok.predates_history And.right
    vote_predates := fun vote member => .inl (ok.vote_predates vote member)
    counted_predates := fun counted member => .inl (ok.counted_predates counted member)
    holds_predates := fun holds member =>
      holds.imp (ok.holds_predates · member) fun ⟨server, _⟩ => ⟨server, _, (ok.initial _).subset member⟩
    holds_started := fun | .inl old => ok.holds_started old | .inr ⟨_, same, _⟩ => same ▸ started
    holds_history := fun
      | .inl old => ok.holds_history old
      | .inr ⟨_, same, part⟩ => by rw [same]; exact part.trans log
    holds_prefix := fun holds shorter =>
      holds.imp (ok.holds_prefix · shorter) fun ⟨server, epoch, part⟩ => ⟨server, epoch, shorter.trans part⟩
    chosen_quorum := fun chosen => q.mono (ok.chosen_quorum chosen) fun _ => .inl
    kept := fun e f L alive => ok.kept e f L (le.alive q alive)
    sealed := fun e f L alive => ok.sealed e f L (le.alive q alive) }⟩

/-- A leader may discard the ACKs of server `m` beyond `L`, if it has committed nothing beyond `L`. -/
theorem discard (m) (floor : ∀ P, g.chosen e P → P <+: L) : Ghost.Step Q n g (g.withoutAcks m e L) := by
  have le : Ghost.Le n g (g.withoutAcks m e L) := by constructor <;> simp <;> grind
  exact ⟨le, { ok with
    candidates := fun known => (ok.candidates known).imp_right (le.fits q)
    covers := fun alive holds => ok.covers (le.alive q alive) holds.left
    blocked := fun l d doomed =>
      have ⟨f, F, misses, against⟩ := ok.blocked l d doomed
      ⟨f, F, misses, q.mono against fun _ => And.imp_left fun holds =>
        ⟨holds, fun _ same => floor _ (same ▸ misses.left)⟩⟩
    holds_predates := fun ⟨old, _⟩ => ok.holds_predates old
    holds_started := fun ⟨old, _⟩ => ok.holds_started old
    holds_history := fun ⟨old, _⟩ => ok.holds_history old
    holds_prefix := fun ⟨old, below⟩ shorter =>
      ⟨ok.holds_prefix old shorter, fun server epoch => shorter.trans (below server epoch)⟩
    chosen_quorum := fun chosen =>
      q.mono (ok.chosen_quorum chosen) fun _ holds => ⟨holds, fun _ same => floor _ (same ▸ chosen)⟩
    kept := fun e f L alive => ok.kept e f L (le.alive q alive)
    sealed := fun e f L alive => ok.sealed e f L (le.alive q alive) }⟩

end Ghost.Ok
end Ensemble
