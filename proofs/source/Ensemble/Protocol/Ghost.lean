import Ensemble.Properties
import Ensemble.Protocol.Logs
/-!
# Why ZAB is safe

This file has the argument of the protocol, without messages and without the core. A `Ghost` records facts that no
single server knows: the history of each epoch, and all promises, acknowledgements and commits so far. `Ghost.Ok` is
the invariant of these facts. It implies that all committed logs are prefixes of one another.

The facts change in six ways, and each preserves the invariant. The hard case is the start of an epoch. The new
leader's quorum intersects every quorum that may still commit a log in an earlier epoch. The server in the intersection
is not ahead of the new leader, so the new leader has that log too.

`Q p` means that all members of some quorum satisfy `p`. `g` is the ghost state and `g'` a later one. `n`, `m` and `l`
are servers, `e` and `f` are epochs, `d` is a disk and `x` an entry. The other capital letters are logs.
-/

namespace Ensemble

/-- All that the proof needs to know about quorums. -/
structure IsQuorumSystem (Q : (Int → Prop) → Prop) : Prop where
  mono : ∀ {p q : Int → Prop}, Q p → (∀ n, p n → q n) → Q q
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
  /-- `vote n e l`: server `n` has given its one new promise of epoch `e` to server `l`. -/
  vote : Int → Int → Int → Prop
  /-- `holds n e L`: server `n` has acknowledged `L` in epoch `e`, and the leader has not discarded that ACK. -/
  holds : Int → Int → Log → Prop
  /-- `chosen e L`: the leader of epoch `e` has raised its floor to `L`. -/
  chosen : Int → Log → Prop

variable {Q : (Int → Prop) → Prop} {g g' : Ghost} {n m e f : Int} {L A B : Log} {d : Disk} {x : V}

/-- Server `n` has started epoch `e`. -/
abbrev Ghost.Leads (g : Ghost) (n e : Int) : Prop := g.started e ∧ g.leader e = n

theorem Ghost.Leads.started (leads : g.Leads n e) : g.started e := leads.left
theorem Ghost.Leads.leader (leads : g.Leads n e) : g.leader e = n := leads.right

/-- Server `n` has promised a later epoch than `e`, so it acknowledges nothing more in `e`. -/
def Ghost.Left (g : Ghost) (n e : Int) : Prop := ∃ f l, e < f ∧ g.vote n f l

/-- A quorum has acknowledged `L` in epoch `e`, or still may. -/
def Ghost.Alive (Q : (Int → Prop) → Prop) (g : Ghost) (e : Int) (L : Log) : Prop :=
  0 ≤ e ∧ Q fun n => g.holds n e L ∨ ¬g.Left n e

/-- The log is empty, or it is a prefix of a chosen log. Every state of a state machine is committed. -/
def Ghost.Committed (g : Ghost) (L : Log) : Prop := L = [] ∨ ∃ e F, g.chosen e F ∧ L <+: F

theorem Ghost.Committed.prefix (part : A <+: B) : g.Committed B → g.Committed A
  | .inl empty => .inl (List.prefix_nil.1 (empty ▸ part))
  | .inr ⟨e, F, chosen, within⟩ => .inr ⟨e, F, chosen, part.trans within⟩

/-- The invariant of the ghost facts. -/
structure Ghost.Ok (Q : (Int → Prop) → Prop) (g : Ghost) : Prop where
  nonneg : ∀ e, g.started e → 0 ≤ e
  blank : ∀ e, ¬g.started e → g.history e = []
  initial : ∀ e, g.initial e <+: g.history e
  /-- The initial history consists of exactly those entries of the epoch history that come from earlier epochs. -/
  inherited : ∀ e x, x ∈ g.initial e ↔ x ∈ g.history e ∧ epochOf x < e
  sorted : ∀ e, Sorted (g.history e)
  bounded : ∀ e, 0 ≤ e → (last (g.history e)).epoch ≤ e
  /-- In every history, an entry follows the same entries as in the epoch that created it. -/
  origin : ∀ e P x, P ++ [x] <+: g.history e → P ++ [x] <+: g.history (epochOf x)
  counters : ∀ e, ∀ x ∈ g.history e, 0 < (zxidOf x).counter
  /-- A server votes once per epoch. -/
  once : ∀ n e l l', g.vote n e l → g.vote n e l' → l = l'
  /-- The leader of an epoch has its own vote, and the votes of a quorum. -/
  elected : ∀ e, g.started e → e ≠ 0 → g.vote (g.leader e) e (g.leader e) ∧ Q (g.vote · e (g.leader e))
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

/-- What a move of server `n` can do to the ghost facts. All facts persist except for `holds`, and the server adds
only facts about itself and about the epochs that it leads. -/
structure Ghost.Le (n : Int) (g g' : Ghost) : Prop where
  started : ∀ e, g.started e → g'.started e
  leader : ∀ e, g.started e → g'.leader e = g.leader e
  initial : ∀ e, g.started e → g'.initial e = g.initial e
  history : ∀ e, g.history e <+: g'.history e
  vote : ∀ m e l, g.vote m e l → g'.vote m e l
  chosen : ∀ e L, g.chosen e L → g'.chosen e L
  newStarted : ∀ e, g'.started e → g.started e ∨ g'.leader e = n
  newHistory : ∀ e, g.started e → g.leader e ≠ n → g'.history e = g.history e
  newVote : ∀ m e l, g'.vote m e l → g.vote m e l ∨ m = n
  newHolds : ∀ m e L, g'.holds m e L → g.holds m e L ∨ m = n ∧ ¬g.Left n e
  newChosen : ∀ e L, g'.chosen e L → g.chosen e L ∨ g.leader e = n

theorem Ghost.Le.refl : Ghost.Le n g g := by constructor <;> simp +contextual

theorem Ghost.Le.leads (le : Ghost.Le n g g') (leads : g.Leads m e) : g'.Leads m e :=
  ⟨le.started e leads.started, (le.leader e leads.started).trans leads.leader⟩

/-- A log that can no longer commit never becomes alive again. -/
theorem Ghost.Le.alive (q : IsQuorumSystem Q) (le : Ghost.Le n g g') : g'.Alive Q e L → g.Alive Q e L :=
  And.imp_right fun quorum => q.mono quorum fun m => by
    have := le.newHolds m e L
    have := le.vote m
    grind [Ghost.Left]

theorem Ghost.Le.committed (le : Ghost.Le n g g') : g.Committed L → g'.Committed L :=
  Or.imp_right fun ⟨e, F, chosen, part⟩ => ⟨e, F, le.chosen _ _ chosen, part⟩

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
  · have := ok.counters e x (part.subset (by simp))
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

end Ghost.Ok

/-! ## Disks and reports -/

/-- The log on the disk comes from epoch `e`. This epoch is later than currentEpoch if the server has begun to
synchronize with a leader, and has not yet adopted that leader's epoch. -/
structure Ghost.IsSource (g : Ghost) (d : Disk) (e : Int) : Prop where
  started : g.started e
  current_le : d.currentEpoch ≤ e
  le_accepted : e ≤ d.acceptedEpoch
  log : d.log <+: g.history e

/-- The invariant of a disk. It holds for every disk that a crash of server `n` can leave, so the proof needs no
argument when a write becomes durable. -/
structure DiskOk (Q : (Int → Prop) → Prop) (g : Ghost) (n : Int) (d : Disk) : Prop where
  nonneg : 0 ≤ d.currentEpoch
  source : ∃ e, g.IsSource d e
  /-- A server votes only after its promise is durable. -/
  votes : ∀ e l, g.vote n e l → e ≤ d.acceptedEpoch
  /-- A server acknowledges in epoch `e` only after it has durably adopted `e`. -/
  adopted : ∀ e L, g.holds n e L → e ≤ d.currentEpoch
  /-- The disk has each log that may still commit, if the server has acknowledged it or has adopted a later epoch. -/
  keeps : ∀ e L, g.Alive Q e L → g.holds n e L ∨ e < d.currentEpoch → L <+: d.log

theorem DiskOk.current_le_accepted (ok : DiskOk Q g n d) : d.currentEpoch ≤ d.acceptedEpoch :=
  ok.source.elim fun _ source => Int.le_trans source.current_le source.le_accepted

/-- The invariant also covers an interrupted truncation. The longer log shows where the remaining entries come from, and
the shorter log has all that the disk must keep. -/
theorem DiskOk.between (shorter : DiskOk Q g n { d with log := A }) (longer : DiskOk Q g n { d with log := B })
    (lower : A <+: d.log) (upper : d.log <+: B) : DiskOk Q g n d :=
  { shorter with
    source := longer.source.imp fun _ source => { source with log := upper.trans source.log }
    keeps := fun e L alive reason => (shorter.keeps e L alive reason).trans lower }

/-- A disk stays valid if it backs each new vote and each new ACK of its server. -/
theorem DiskOk.mono (q : IsQuorumSystem Q) (ok : DiskOk Q g m d) (le : Ghost.Le n g g')
    (votes : ∀ e l, g'.vote m e l → g.vote m e l ∨ e ≤ d.acceptedEpoch := by exact fun _ _ => .inl)
    (holds : ∀ e L, g'.holds m e L → g.holds m e L ∨ d.currentEpoch = e ∧ L <+: d.log := by exact fun _ _ => .inl) :
    DiskOk Q g' m d where
  nonneg := ok.nonneg
  source := ok.source.imp fun e source =>
    { source with started := le.started e source.started, log := source.log.trans (le.history e) }
  votes e l vote := (votes e l vote).elim (ok.votes e l) id
  adopted e L new := (holds e L new).elim (ok.adopted e L) (by omega)
  keeps e L alive := by
    have := ok.keeps e L (le.alive q alive)
    have := holds e L
    grind

/-- The meaning of an ACKEPOCH that counts toward a quorum. Server `n` has voted for `l` in epoch `f`. The reported
currentEpoch and zxid cover each log that `n` has acknowledged in an earlier epoch, and that may still commit. -/
structure Report (Q : (Int → Prop) → Prop) (g : Ghost) (n f l current : Int) (zxid : Zxid) : Prop where
  vote : g.vote n f l
  covers : ∀ e L, e < f → g.holds n e L → g.Alive Q e L → e ≤ current ∧ last L ≤ zxid

/-- A report stays true, because its sender acknowledges nothing more in earlier epochs. -/
theorem Report.mono {l current zxid} (q : IsQuorumSystem Q) (le : Ghost.Le n g g')
    (report : Report Q g m f l current zxid) : Report Q g' m f l current zxid where
  vote := le.vote _ _ _ report.vote
  covers e L earlier holds alive :=
    have old := (le.newHolds _ _ _ holds).resolve_right fun ⟨same, stays⟩ => stays ⟨f, l, earlier, same ▸ report.vote⟩
    report.covers e L earlier old (le.alive q alive)

/-- Server `n` with the disk `d` has won epoch `f`: a quorum has voted for it, and no member of the quorum is ahead. -/
structure Ghost.HasWon (Q : (Int → Prop) → Prop) (g : Ghost) (n f : Int) (d : Disk) : Prop where
  own : g.vote n f n
  quorum : Q fun m => m = n ∨ ∃ current zxid, Report Q g m f n current zxid ∧ IsNotAhead d current zxid

/-- Leader completeness. If `L` may still commit in an earlier epoch `e`, then the winner's log contains `L`, and that
log comes from epoch `e` or a later one. -/
theorem Ghost.HasWon.complete {origin} (won : g.HasWon Q n f d) (ok : g.Ok Q) (q : IsQuorumSystem Q)
    (disk : DiskOk Q g n d) (source : g.IsSource d origin) (alive : g.Alive Q e L) (earlier : e < f) :
    e ≤ origin ∧ L <+: d.log := by
  have recent := source.current_le
  have ⟨nonneg, supporters⟩ := alive
  obtain ⟨m, acked, rfl | ⟨current, zxid, report, own, claimed, behind⟩⟩ := q.meet supporters won.quorum
  -- The winner itself has acknowledged `L`.
  · have holds := acked.resolve_right fun stays => stays ⟨f, m, earlier, won.own⟩
    exact ⟨Int.le_trans (disk.adopted e L holds) recent, disk.keeps e L alive (.inl holds)⟩
  -- Another server has acknowledged `L`, and is not ahead of the winner.
  have holds := acked.resolve_right fun stays => stays ⟨f, n, earlier, report.vote⟩
  have ⟨adopted, reaches⟩ := report.covers e L earlier holds alive
  have logEpoch := ok.last_epoch_le source.log (ok.nonneg _ source.started)
  have le : e ≤ origin := by omega
  refine ⟨le, ?_⟩
  by_cases later : e < d.currentEpoch
  · exact disk.keeps e L alive (.inr later)
  have ackedEpoch := ok.last_epoch_le (ok.holds_history holds) nonneg
  refine ok.prefix_of_le (ok.alive_history alive holds source.started le) source.log ?_
  simp only [Zxid.le_iff] at reaches behind ⊢
  omega

/-! ## The six changes of the ghost facts -/

/-- Server `n` votes for `l` in epoch `e`. -/
@[simp] def Ghost.withVote (g : Ghost) (n e l : Int) : Ghost :=
  { g with vote := fun m f k => g.vote m f k ∨ m = n ∧ f = e ∧ k = l }

/-- Server `n` starts epoch `e` with the initial history `L`. -/
@[simp] def Ghost.withStart (g : Ghost) (n e : Int) (L : Log) : Ghost :=
  { g with
    started := fun f => g.started f ∨ f = e
    leader := fun f => if f = e then n else g.leader f
    history := fun f => if f = e then L else g.history f
    initial := fun f => if f = e then L else g.initial f }

/-- The leader of epoch `e` proposes `x`. -/
@[simp] def Ghost.withProposal (g : Ghost) (e : Int) (x : V) : Ghost :=
  { g with history := fun f => if f = e then g.history e ++ [x] else g.history f }

/-- Server `n` acknowledges `L` in epoch `e`. -/
@[simp] def Ghost.withAck (g : Ghost) (n e : Int) (L : Log) : Ghost :=
  { g with holds := fun m f P => g.holds m f P ∨ m = n ∧ f = e ∧ P <+: L }

/-- The leader of epoch `e` discards the ACKs of server `n` beyond `floor`. It does so when `n` reconnects, because the
new synchronization may truncate those entries. -/
@[simp] def Ghost.withoutAcks (g : Ghost) (n e : Int) (floor : Log) : Ghost :=
  { g with holds := fun m f P => g.holds m f P ∧ (m = n → f = e → P <+: floor) }

/-- The leader of epoch `e` commits `L`. -/
@[simp] def Ghost.withChosen (g : Ghost) (e : Int) (L : Log) : Ghost :=
  { g with chosen := fun f P => g.chosen f P ∨ f = e ∧ P = L }

/-- Server `n` may change the ghost facts from `g` to `g'`, and `g'` satisfies the invariant. -/
structure Ghost.Step (Q : (Int → Prop) → Prop) (n : Int) (g g' : Ghost) : Prop where
  le : Ghost.Le n g g'
  ok : g'.Ok Q

namespace Ghost.Ok
variable (ok : g.Ok Q) (q : IsQuorumSystem Q)
include ok

theorem stay : Ghost.Step Q n g g := ⟨.refl, ok⟩

/-- A leader may propose an entry of its own epoch that comes after its whole history. -/
theorem propose (leads : g.Leads n e) (later : last (g.history e) < zxidOf x) (epoch : epochOf x = e)
    (counter : 0 < (zxidOf x).counter) : Ghost.Step Q n g (g.withProposal e x) := by
  have le : Ghost.Le n g (g.withProposal e x) := by constructor <;> simp <;> grind [List.prefix_append]
  refine ⟨le, { ok with
    blank := by have := ok.blank; simp; grind
    initial := fun f => (ok.initial f).trans (le.history f)
    inherited := by have := ok.inherited; simp; grind
    sorted := by have := ok.sorted; have := (ok.sorted e).concat later; simp; grind
    bounded := by have := ok.bounded; simp; grind [last_concat, epochOf]
    counters := by have := ok.counters; simp; grind
    holds_history := fun holds => (ok.holds_history holds).trans (le.history _)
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
    Ghost.Step Q n g (g.withChosen e L) where
  le := by constructor <;> simp <;> grind
  ok := { ok with
    chosen_initial := fun | .inl old => ok.chosen_initial old | .inr ⟨epoch, log⟩ => by rwa [epoch, log]
    chosen_quorum := fun | .inl old => ok.chosen_quorum old | .inr ⟨epoch, log⟩ => by rwa [epoch, log] }

include q

/-- A server may vote in an epoch in which it has not voted yet. -/
theorem vote (l) (first : ∀ l, ¬g.vote n e l) : Ghost.Step Q n g (g.withVote n e l) := by
  have le : Ghost.Le n g (g.withVote n e l) := by constructor <;> simp <;> grind
  exact ⟨le, { ok with
    once := by have := ok.once; simp; grind
    elected := fun f started positive => (ok.elected f started positive).imp .inl (q.mono · fun _ => .inl)
    kept := fun e f L alive => ok.kept e f L (le.alive q alive)
    sealed := fun e f L alive => ok.sealed e f L (le.alive q alive) }⟩

/-- An epoch starts only once, because two quorums of votes would share a voter. -/
theorem unstarted (positive : e ≠ 0) (first : ∀ l, ¬g.vote n e l) (quorum : Q fun m => m = n ∨ g.vote m e n) :
    ¬g.started e := fun started => by
  have ⟨own, rival⟩ := ok.elected e started positive
  have ⟨m, forUs, forRival⟩ := q.meet quorum rival
  have := ok.once m e
  grind

/-- The winner of an epoch may start it, with its own log as the initial history. -/
theorem start (new : ¬g.started f) (disk : DiskOk Q g n d) (promised : d.acceptedEpoch = f) (won : g.HasWon Q n f d) :
    Ghost.Step Q n g (g.withStart n f d.log) := by
  have blank := ok.blank f new
  have le : Ghost.Le n g (g.withStart n f d.log) := by constructor <;> simp <;> grind
  have ⟨origin, source⟩ := disk.source
  have nonneg := ok.nonneg _ source.started
  have earlier : origin < f := by have := source.started; have := source.le_accepted; grind
  have older (x) (member : x ∈ d.log) : epochOf x < f :=
    Int.lt_of_le_of_lt (ok.epoch_le (source.log.subset member)) earlier
  have complete (e L) := won.complete (e := e) (L := L) ok q disk source
  refine ⟨le, { ok with
    nonneg := by have := ok.nonneg; simp; grind
    blank := by have := ok.blank; simp; grind
    initial := by have := ok.initial; simp; grind
    inherited := by have := ok.inherited; simp; grind
    sorted := by have := ok.sorted; have := (ok.sorted _).prefix source.log; simp; grind
    bounded := by have := ok.bounded; have := ok.last_epoch_le source.log nonneg; simp; grind
    counters := by have := ok.counters; have := source.log.subset; simp; grind
    holds_started := fun holds => .inl (ok.holds_started holds)
    holds_history := fun holds => (ok.holds_history holds).trans (le.history _)
    chosen_initial := fun chosen => le.initial _ (ok.chosen_started q chosen) ▸ ok.chosen_initial chosen
    origin := fun e P x known => .trans ?origin (le.history _)
    elected := fun e started positive => ?elected
    kept := fun e k L alive => by have := ok.kept e k L alive; have := complete e L alive; simp; grind
    sealed := fun e k L alive started later x member old => (le.history e).subset ?sealed }⟩
  case origin =>
    simp only [withStart] at known
    split at known
    · exact ok.origin _ _ _ (known.trans source.log)
    · exact ok.origin _ _ _ known
  case elected =>
    by_cases same : e = f
    · simpa [same] using
        ⟨won.own, q.mono won.quorum fun | _, .inl rfl => won.own | _, .inr ⟨_, _, report, _⟩ => report.vote⟩
    · simpa [same] using ok.elected e (started.resolve_right same) positive
  case sealed =>
    by_cases same : k = f
    · have ⟨recent, _⟩ := complete e L alive (same ▸ later)
      exact ok.sealed_history alive recent (source.log.subset (by simpa [same] using member)) old
    · exact ok.sealed e k L alive (started.resolve_right same) later x (by simpa [same] using member) old

/-- A server may acknowledge a prefix of an epoch history until it promises a later epoch. -/
theorem ack (stays : ¬g.Left n e) (started : g.started e) (log : L <+: g.history e) :
    Ghost.Step Q n g (g.withAck n e L) := by
  have le : Ghost.Le n g (g.withAck n e L) := by constructor <;> simp <;> grind
  exact ⟨le, { ok with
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
