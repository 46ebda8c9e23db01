import Reconfiguration.Statement
/-!
# The proof

The invariant only records what has happened: which quorum elected each leader, and which quorum blocks each log that
stops short of a commit. `Inv.good` derives safety from those records, by induction on the epoch. It never compares two
configurations that are more than one change apart, because it looks only at the *first* commit that a candidate lacks.

`g` gives the epochs, `s` is a server, `l` a leader's memory and `c` a candidate. Capital letters are logs.
-/
namespace Reconfiguration
variable {S : Setting} {g g' : Nat → Epoch S} {w : World S} {c : Candidate S} {s : Server S} {A B L K : Log S}

/-! ## Logs -/

theorem antisymm (left : A <+: B) (right : B <+: A) : A = B := left.eq_of_length_le right.length_le

theorem configOf_append {file} : configOf S file (A ++ B) = configOf S (configOf S file A) B := List.foldl_append ..

theorem configOf_plain {file} (plain : ¬HasConfig S A) : configOf S file A = file := by
  induction A with
  | nil => rfl
  | cons x A ih =>
    have head : x.config = none := Classical.byContradiction fun h => plain ⟨x, .head _, h⟩
    simpa [configOf, head] using ih fun ⟨y, member, h⟩ => plain ⟨y, .tail _ member, h⟩

/-- A server whose log has a configuration does not use its zoo.cfg. -/
theorem configOf_file {file other} (has : HasConfig S A) : configOf S file A = configOf S other A := by
  obtain ⟨x, member, h⟩ := has
  obtain ⟨before, after, rfl⟩ := List.append_of_mem member
  obtain ⟨next, h⟩ := Option.ne_none_iff_exists'.1 h
  simp [configOf, h]

theorem HasConfig.mono (part : A <+: B) : HasConfig S A → HasConfig S B :=
  fun ⟨x, member, h⟩ => ⟨x, part.subset member, h⟩

theorem Overlap.symm {c d} (h : Overlap S c d) : Overlap S d c :=
  fun p q hp hq => (h q p hq hp).imp fun _ => And.symm

/-- The true configuration of a log. -/
abbrev cfg (L : Log S) := configOf S S.founders L

def Sorted (H : Log S) : Prop := ∀ A B, A <+: B → B <+: H → A = B ∨ S.lastZxid A < S.lastZxid B

/-! ## The invariant -/

structure Le (g g' : Nat → Epoch S) : Prop where
  started : ∀ {e}, (g e).started → (g' e).started
  winner : ∀ {e}, (g e).started → (g' e).winner = (g e).winner
  history : ∀ {e}, (g e).started → (g e).history <+: (g' e).history
  floor : ∀ {e}, (g e).started → (g e).floor <+: (g' e).floor
  established : ∀ {e}, (g e).started → (g e).established → (g' e).established

theorem Le.refl : Le g g := ⟨id, fun _ => rfl, fun _ => List.prefix_rfl, fun _ => List.prefix_rfl, fun _ => id⟩

theorem Le.trans {last} (a : Le g g') (b : Le g' last) : Le g last :=
  ⟨fun h => b.started (a.started h), fun h => (b.winner (a.started h)).trans (a.winner h),
    fun h => (a.history h).trans (b.history (a.started h)), fun h => (a.floor h).trans (b.floor (a.started h)),
    fun h est => b.established (a.started h) (a.established h est)⟩

/-- The log has the initial history of one epoch in the range, and is a prefix of the history of one. -/
def Fits (g : Nat → Epoch S) (current bound : Nat) (L : Log S) : Prop :=
  (∃ b, (g b).started ∧ current ≤ b ∧ b < bound ∧ (g b).winner.log <+: L) ∧
  (∃ t, (g t).started ∧ current ≤ t ∧ t < bound ∧ L <+: (g t).history)

/-- An epoch after `e` has started without `L`. -/
def Dropped (g : Nat → Epoch S) (e bound : Nat) (L : Log S) : Prop :=
  ∃ t, (g t).started ∧ e < t ∧ t < bound ∧ ¬L <+: (g t).winner.log

/-- The candidate is not behind an ACK of `L` in epoch `e`, unless `L` is dropped. -/
def Covers (g : Nat → Epoch S) (c : Candidate S) (e : Nat) (L : Log S) : Prop :=
  e < c.current ∨ (e = c.current ∧ S.lastZxid L ≤ S.lastZxid c.log) ∨ Dropped g e c.epoch L

/-- The candidate lacks a fresh entry that was committed before epoch `e` had the floor `K`. A server may forget its
promise to such a candidate. -/
def Excuse (g : Nat → Epoch S) (c : Candidate S) (e : Nat) (K : Log S) : Prop :=
  ∃ t F, (g t).started ∧ (g t).established ∧ F <+: (g t).floor ∧ ¬F <+: (g t).winner.log ∧ ¬F <+: c.log ∧
    (t < e ∨ t = e ∧ F <+: K)

def Doomed (g : Nat → Epoch S) (c : Candidate S) : Prop :=
  ∃ e, e < c.epoch ∧ (g e).started ∧ (g e).established ∧ ¬(g e).floor <+: c.log

/-- The server has acknowledged `L`, and its votes respect that ACK. -/
def Backs (g : Nat → Epoch S) (s : Server S) (e : Nat) (L K : Log S) : Prop :=
  s.acked e L ∧ ∀ c, s.voted c → e < c.epoch → Covers g c e L ∨ Excuse g c e K

theorem Fits.mono {a b b'} (le : Le g g') (more : b ≤ b') : Fits g a b L → Fits g' a b' L
  | ⟨⟨x, sx, lx, ux, hx⟩, ⟨y, sy, ly, uy, hy⟩⟩ =>
    ⟨⟨x, le.started sx, lx, by omega, le.winner sx ▸ hx⟩, ⟨y, le.started sy, ly, by omega, hy.trans (le.history sy)⟩⟩

theorem Dropped.mono {e b b'} (le : Le g g') (more : b ≤ b') : Dropped g e b L → Dropped g' e b' L
  | ⟨t, st, lower, upper, h⟩ => ⟨t, le.started st, lower, by omega, le.winner st ▸ h⟩

theorem Excuse.mono {e e' K'} (le : Le g g') (later : e < e' ∨ e = e' ∧ ((g e).started → K <+: K')) :
    Excuse g c e K → Excuse g' c e' K'
  | ⟨t, F, st, est, floor, fresh, lacks, h⟩ =>
    ⟨t, F, le.started st, le.established st est, floor.trans (le.floor st), le.winner st ▸ fresh, lacks, by
      rcases h with h | ⟨rfl, h⟩ <;> rcases later with l | ⟨rfl, l⟩
      · exact .inl (by omega)
      · exact .inl h
      · exact .inl l
      · exact .inr ⟨rfl, h.trans (l st)⟩⟩

theorem Doomed.mono (le : Le g g') : Doomed g c → Doomed g' c
  | ⟨e, lt, st, est, h⟩ => ⟨e, lt, le.started st, le.established st est, fun p => h ((le.floor st).trans p)⟩

theorem Backs.mono {e K'} (le : Le g g') (more : (g e).started → K <+: K') (h : Backs g s e L K) : Backs g' s e L K' :=
  ⟨h.1, fun c voted lt => (h.2 c voted lt).imp
    (Or.imp_right (Or.imp_right (Dropped.mono le (Nat.le_refl _)))) (Excuse.mono le (.inr ⟨rfl, more⟩))⟩

/-- The disk of a complete server backs its promises and ACKs. -/
structure DiskOk (g : Nat → Epoch S) (n : Nat) (s : Server S) : Prop where
  fits : Fits g s.current (s.accepted + 1) s.log
  acks : ∀ e L, s.acked e L → e ≤ s.current ∧ (e = s.current → L <+: s.log ∨ Dropped g e (s.accepted + 1) L)
  votes : ∀ c, s.voted c → c.epoch ≤ s.accepted ∨ Excuse g c s.current (g s.current).floor
  snapshot : s.snapshot <+: s.log
  file : S.file n = S.founders ∨ HasConfig S s.snapshot

structure ServerOk (g : Nat → Epoch S) (stands : Candidate S → Prop) (n : Nat) (s : Server S) : Prop where
  voted : ∀ c, s.voted c → stands c
  once : ∀ c d, s.voted c → s.voted d → c.epoch = d.epoch → c = d ∨ Doomed g c ∨ Doomed g d
  acked : ∀ e L, s.acked e L → (g e).started ∧ L <+: (g e).history ∧ Backs g s e L (g e).floor
  disk : s.complete = true → DiskOk g n s
  lost : s.complete = false → (∀ c, s.voted c → ∀ x ∈ c.log, s.old x) ∧
    ∀ e L, s.acked e L → ∀ x, x ∈ L ∨ x ∈ (g e).winner.log → s.old x

structure EpochOk (g : Nat → Epoch S) (server : Nat → Server S) (stands : Candidate S → Prop) (e : Nat) (l : Epoch S) :
    Prop where
  initial : l.winner.log <+: l.floor
  floor : l.floor <+: l.history
  idle : ¬l.established → l.history = l.winner.log
  sorted : Sorted l.history
  file : ∀ X, l.winner.log <+: X → configOf S l.winner.file X = cfg X
  genesis : e = 0 → l.winner.log = []
  /-- This is all that RECFG-1 is for. -/
  window : ∀ A B, l.floor <+: A → A <+: l.history → l.floor <+: B → B <+: l.history → Overlap S (cfg A) (cfg B)
  elected : e ≠ 0 →
    stands l.winner ∧ l.winner.epoch = e ∧ S.IsQuorum (cfg l.winner.log) fun n => (server n).voted l.winner
  adopted : e ≠ 0 → l.established →
    S.IsQuorum (cfg l.winner.log) fun n => Backs g (server n) e l.winner.log l.winner.log
  /-- A log that stops short of the floor is behind a quorum that overlaps its own. -/
  blocks : ∀ Y, l.winner.log <+: Y → Y <+: l.floor → Y ≠ l.floor → ∃ L d, L <+: l.floor ∧ ¬L <+: Y ∧
    Overlap S (cfg Y) d ∧ S.IsQuorum d fun n => Backs g (server n) e L Y

structure Inv (w : World S) : Prop where
  genesis : (w.epoch 0).established
  started : ∀ {e}, (w.epoch e).established → (w.epoch e).started
  stands : ∀ c, w.stands c → Fits w.epoch c.current c.epoch c.log ∧ (c.file = S.founders ∨ HasConfig S c.log)
  servers : ∀ n, ServerOk w.epoch w.stands n (w.server n)
  epochs : ∀ {e}, (w.epoch e).started → EpochOk w.epoch w.server w.stands e (w.epoch e)

/-! ## The invariant implies safety -/

/-- `I` has every earlier commit, and is a prefix of the history of the last established epoch before `f`. -/
structure Good (g : Nat → Epoch S) (f : Nat) (I : Log S) : Prop where
  kept : ∀ e, e < f → (g e).established → (g e).floor <+: I
  near : ∃ m, m < f ∧ (g m).established ∧ I <+: (g m).history ∧ ∀ e, m < e → e < f → ¬(g e).established

/-- The central lemma. A candidate that has a quorum of its own configuration lacks no commit. -/
theorem Inv.good (inv : Inv w) (f : Nat) : ∀ c, c.epoch = f → w.stands c →
    S.IsQuorum (cfg c.log) (fun n => (w.server n).voted c) → Good w.epoch f c.log := by
  induction f using Nat.strongRecOn with | ind f ih => ?_
  intro c same stands quorum
  subst same
  obtain ⟨⟨⟨b, sb, lb, ub, base⟩, ⟨t, st, lt, ut, source⟩⟩, -⟩ := inv.stands c stands
  have earlier : ∀ e, e ≠ 0 → e < c.epoch → (w.epoch e).started → Good w.epoch e (w.epoch e).winner.log :=
    fun e pos below started =>
      have ⟨a, b, q⟩ := (inv.epochs started).elected pos
      ih e below _ b a q
  -- Every commit up to the candidate's source is in the history of that source.
  have inSource : ∀ e, e ≤ t → (w.epoch e).established → (w.epoch e).floor <+: (w.epoch t).history := by
    intro e le est
    have ok := inv.epochs st
    by_cases eq : e = t
    · exact eq ▸ ok.floor
    · exact ((earlier t (by omega) ut st).kept e (by omega) est).trans (ok.initial.trans ok.floor)
  obtain ⟨top, topLe, topEst, inTop, topLast⟩ : ∃ m, m ≤ t ∧ (w.epoch m).established ∧ c.log <+: (w.epoch m).history ∧
      ∀ e, m < e → e ≤ t → ¬(w.epoch e).established := by
    by_cases est : (w.epoch t).established
    · exact ⟨t, Nat.le_refl _, est, source, fun _ _ _ => by omega⟩
    · have ⟨m, below, mEst, part, last⟩ := (earlier t (fun zero => est (zero ▸ inv.genesis)) ut st).near
      refine ⟨m, by omega, mEst, source.trans ((inv.epochs st).idle est ▸ part), fun e lower upper => ?_⟩
      by_cases eq : e = t
      · exact eq ▸ est
      · exact last e lower (by omega)
  have main : ∀ e, e < c.epoch → (w.epoch e).established → e ≤ t ∧ (w.epoch e).floor <+: c.log := by
    intro e
    induction e using Nat.strongRecOn with | ind e before => ?_
    intro below est
    have ok := inv.epochs (inv.started est)
    by_cases old : e < c.current
    · exact ⟨by omega, ((earlier b (by omega) ub sb).kept e (by omega) est).trans base⟩
    -- A server that has both acknowledged a commit and voted shows that the candidate has that commit.
    have witness : ∀ n L K, L <+: (w.epoch e).floor → (K <+: (w.epoch e).winner.log ∨ K <+: c.log) →
        (w.server n).voted c → Backs w.epoch (w.server n) e L K → e ≤ t ∧ L <+: c.log := by
      intro n L K committed early voted backs
      rcases backs.2 c voted below with
        (h | ⟨eq, le⟩ | ⟨u, su, lower, upper, h⟩) | ⟨u, F, _, uEst, floor, fresh, lacks, h⟩
      · exact absurd h old
      · have part := committed.trans (inSource e (by omega) est)
        refine ⟨by omega, (List.prefix_or_prefix_of_prefix part source).elim id fun short => ?_⟩
        rcases (inv.epochs st).sorted _ _ short part with eq | lt
        · exact eq ▸ List.prefix_rfl
        · omega
      · exact absurd (committed.trans ((earlier u (by omega) upper su).kept e lower est)) h
      · rcases h with h | ⟨rfl, h⟩
        · exact absurd (floor.trans (before u h (by omega) uEst).2) lacks
        · exact early.elim (fun k => absurd (h.trans k) fresh) fun k => absurd (h.trans k) lacks
    -- The candidate has the initial history of `e`. Otherwise both lie in the window of the previous established epoch.
    have ⟨le, initial⟩ : e ≤ t ∧ (w.epoch e).winner.log <+: c.log := by
      by_cases zero : e = 0
      · exact ⟨by omega, ok.genesis zero ▸ List.nil_prefix⟩
      have good := earlier e zero below (inv.started est)
      have ⟨m, mLt, mEst, part, last⟩ := good.near
      have ⟨mLe, mFloor⟩ := before m mLt (by omega) mEst
      have near (inside : c.log <+: (w.epoch m).history) : e ≤ t ∧ (w.epoch e).winner.log <+: c.log :=
        have ⟨n, voted, backs⟩ := (inv.epochs (inv.started mEst)).window _ _ mFloor inside (good.kept m mLt mEst) part
          _ _ quorum (ok.adopted zero est)
        witness n _ _ ok.initial (.inl List.prefix_rfl) voted backs
      by_cases le : e ≤ t
      · exact (List.prefix_or_prefix_of_prefix (ok.initial.trans (inSource e le est)) source).elim
          (fun h => ⟨le, h⟩) fun h => near (h.trans part)
      · have : ¬top < m := fun h => topLast m h mLe mEst
        have : ¬m < top := fun h => last top h (by omega) topEst
        exact near ((by omega : top = m) ▸ inTop)
    -- It has the later commits of `e` too, or the first one that it lacks would block it.
    refine ⟨le, (List.prefix_or_prefix_of_prefix (inSource e le est) source).elim id fun short => ?_⟩
    by_cases eq : c.log = (w.epoch e).floor
    · exact eq ▸ List.prefix_rfl
    have ⟨L, d, committed, lacks, overlap, acks⟩ := ok.blocks _ initial short eq
    have ⟨n, voted, backs⟩ := overlap _ _ quorum acks
    exact absurd (witness n _ _ committed (.inr List.prefix_rfl) voted backs).2 lacks
  exact ⟨fun e below est => (main e below est).2,
    top, by omega, topEst, inTop, fun e lower below est => topLast e lower (main e below est).1 est⟩

theorem Inv.good_winner (inv : Inv w) {e} (started : (w.epoch e).started) (pos : e ≠ 0) :
    Good w.epoch e (w.epoch e).winner.log :=
  have ⟨a, b, q⟩ := (inv.epochs started).elected pos
  inv.good e _ b a q

/-- Two candidates cannot both have a quorum for one epoch, although their configurations may differ. -/
theorem Inv.unique (inv : Inv w) (stands : w.stands c)
    (quorum : S.IsQuorum (cfg c.log) fun n => (w.server n).voted c) (started : (w.epoch c.epoch).started) :
    (w.epoch c.epoch).winner = c := by
  have mine := inv.good _ c rfl stands quorum
  have ⟨m, mLt, mEst, mPart, mLast⟩ := mine.near
  have theirs := inv.good_winner started (by omega)
  have ⟨k, kLt, kEst, kPart, kLast⟩ := theirs.near
  have : ¬m < k := fun h => mLast k h kLt kEst
  have : ¬k < m := fun h => kLast m h mLt mEst
  obtain rfl : k = m := by omega
  have ⟨_, same, other⟩ := (inv.epochs started).elected (by omega)
  have ⟨n, first, second⟩ := (inv.epochs (inv.started mEst)).window _ _
    (theirs.kept k kLt kEst) kPart (mine.kept k mLt mEst) mPart _ _ other quorum
  rcases (inv.servers n).once _ _ first second same with h | ⟨e, lt, _, est, h⟩ | ⟨e, lt, _, est, h⟩
  · exact h
  · exact absurd (theirs.kept e (by omega) est) h
  · exact absurd (mine.kept e lt est) h

/-! ## Each step preserves the invariant -/

theorem ServerOk.mono {stands stands' : Candidate S → Prop} {n} (le : Le g g') (more : ∀ c, stands c → stands' c)
    (ok : ServerOk g stands n s) : ServerOk g' stands' n s where
  voted c h := more c (ok.voted c h)
  once c d hc hd same := (ok.once c d hc hd same).imp_right (Or.imp (Doomed.mono le) (Doomed.mono le))
  acked e L h :=
    have ⟨started, part, backs⟩ := ok.acked e L h
    ⟨le.started started, part.trans (le.history started), backs.mono le le.floor⟩
  disk complete :=
    have d := ok.disk complete
    { d with
      fits := d.fits.mono le (Nat.le_refl _)
      acks := fun e L h => (d.acks e L h).imp_right fun k eq => (k eq).imp_right (Dropped.mono le (Nat.le_refl _))
      votes := fun c h => (d.votes c h).imp_right (Excuse.mono le (.inr ⟨rfl, le.floor⟩)) }
  lost lost := ⟨(ok.lost lost).1, fun e L h => le.winner (ok.acked e L h).1 ▸ (ok.lost lost).2 e L h⟩

theorem EpochOk.mono {server server' : Nat → Server S} {stands stands' : Candidate S → Prop} {e l} (valid : S.IsValid)
    (more : ∀ c, stands c → stands' c) (votes : ∀ n c, (server n).voted c → (server' n).voted c)
    (backs : ∀ n L K, L <+: l.floor → Backs g (server n) e L K → Backs g' (server' n) e L K)
    (ok : EpochOk g server stands e l) : EpochOk g' server' stands' e l :=
  { ok with
    elected := fun pos =>
      have ⟨a, b, q⟩ := ok.elected pos
      ⟨more _ a, b, valid.mono q fun n => votes n _⟩
    adopted := fun pos est => valid.mono (ok.adopted pos est) fun n => backs n _ _ ok.initial
    blocks := fun Y a b c =>
      have ⟨L, d, committed, lacks, overlap, q⟩ := ok.blocks Y a b c
      ⟨L, d, committed, lacks, overlap, valid.mono q fun n => backs n _ _ committed⟩ }

/-- What a server's move must preserve: its own invariant, its votes, and its backing of commits. -/
def Keeps (w : World S) (n : Nat) (s next : Server S) : Prop :=
  ServerOk w.epoch w.stands n next ∧ (∀ c, s.voted c → next.voted c) ∧
    ∀ e L K, L <+: (w.epoch e).floor → Backs w.epoch s e L K → Backs w.epoch next e L K

/-- A move that sends nothing must only restore what the disk backs. -/
theorem ServerOk.silent {n complete accepted current log snapshot old} (ok : ServerOk w.epoch w.stands n s)
    (disk : complete = true → DiskOk w.epoch n { s with complete, accepted, current, log, snapshot, old })
    (lost : complete = false → (∀ c, s.voted c → ∀ x ∈ c.log, old x) ∧
      ∀ e L, s.acked e L → ∀ x, x ∈ L ∨ x ∈ (w.epoch e).winner.log → old x) :
    Keeps w n s { s with complete, accepted, current, log, snapshot, old } :=
  ⟨⟨ok.voted, ok.once, ok.acked, disk, lost⟩, fun _ => id, fun _ _ _ _ => id⟩

theorem DiskOk.le {n} (d : DiskOk g n s) : s.current ≤ s.accepted := by
  have ⟨_, _, _, _, _⟩ := d.fits.1
  omega

theorem DiskOk.promise {n e} (d : DiskOk g n s) (le : s.accepted ≤ e) : DiskOk g n { s with accepted := e } :=
  { snapshot := d.snapshot, file := d.file
    fits := d.fits.mono .refl (Nat.succ_le_succ le)
    acks := fun f L h => (d.acks f L h).imp_right fun k eq =>
      (k eq).imp_right (Dropped.mono .refl (Nat.succ_le_succ le))
    votes := fun c h => (d.votes c h).imp_left fun k => Nat.le_trans k le }

theorem Inv.serverStep {n next} (valid : S.IsValid) (inv : Inv w) (ok : ServerOk w.epoch w.stands n s)
    (step : ServerStep w n s next) : Keeps w n s next := by
  cases step with
  | found same noVote noAck =>
    have started := inv.started inv.genesis
    have ⟨v, listed, founder⟩ := valid.listsFounder n
    exact ok.silent (fun _ => ⟨
      ⟨⟨0, started, Nat.le_refl _, Nat.one_pos, (inv.epochs started).genesis rfl ▸ List.prefix_rfl⟩,
        ⟨0, started, Nat.le_refl _, Nat.one_pos, List.nil_prefix⟩⟩,
      fun e L h => absurd h (noAck e L), fun c h => absurd h (noVote c), List.prefix_rfl,
      .inl ((same v listed).symm.trans founder)⟩) nofun
  | promise e le => exact ok.silent (fun complete => (ok.disk complete).promise le) ok.lost
  | vote c complete stands new behind =>
    have d := ok.disk complete
    have doomed : ∀ k, s.voted k → k.epoch = c.epoch → Doomed w.epoch k := by
      intro k voted same
      rcases d.votes k voted with h | ⟨t, F, st, est, floor, _, lacks, h⟩
      · omega
      · exact ⟨t, by have := d.le; omega, st, est, fun p => lacks (floor.trans p)⟩
    have backs : ∀ e L K, Backs w.epoch s e L K →
        Backs w.epoch { s with accepted := c.epoch, voted := fun d => s.voted d ∨ d = c } e L K := by
      refine fun e L K h => ⟨h.1, fun k voted => ?_⟩
      rcases voted with old | rfl
      · exact h.2 k old
      have ⟨le, kept⟩ := d.acks e L h.1
      refine fun _ => .inl ?_
      by_cases lt : e < k.current
      · exact .inl lt
      rcases kept (by omega) with part | dropped
      · have ⟨t, st, _, _, source⟩ := d.fits.2
        refine .inr (.inl ⟨by omega, ?_⟩)
        rcases (inv.epochs st).sorted _ _ part source with rfl | _ <;> omega
      · exact .inr (.inr (dropped.mono .refl new))
    have p := d.promise (Nat.le_of_lt new)
    refine ⟨⟨?_, ?_, ?_, fun _ => ⟨p.fits, p.acks, ?_, p.snapshot, p.file⟩, fun lost => ?_⟩,
      fun _ => .inl, fun e L K _ => backs e L K⟩
    · rintro k (old | rfl)
      · exact ok.voted k old
      · exact stands
    · rintro a b (ha | rfl) (hb | rfl) same
      · exact ok.once a b ha hb same
      · exact .inr (.inl (doomed a ha same))
      · exact .inr (.inr (doomed b hb same.symm))
      · exact .inl rfl
    · exact fun e L h => (ok.acked e L h).imp_right (And.imp_right (backs e L _))
    · rintro k (old | rfl)
      · exact p.votes k old
      · exact .inl (Nat.le_refl _)
    · exact absurd (complete.symm.trans lost) nofun
  | append log started more part =>
    refine ok.silent (fun complete => ?_) ok.lost
    have d := ok.disk complete
    have ⟨b, sb, lb, ub, base⟩ := d.fits.1
    exact ⟨⟨⟨b, sb, lb, ub, base.trans more⟩, ⟨_, started, d.le, Nat.lt_succ_self _, part⟩⟩,
      fun e L h => (d.acks e L h).imp_right fun k eq => (k eq).imp_left (·.trans more),
      d.votes, d.snapshot.trans more, d.file⟩
  | replace log started base part snapshot keeps =>
    refine ok.silent (fun complete => ?_) ok.lost
    have d := ok.disk complete
    have ⟨t, st, lt, ut, source⟩ := d.fits.2
    refine ⟨⟨⟨_, started, d.le, Nat.lt_succ_self _, base⟩, part.elim
      (fun h => ⟨_, started, d.le, Nat.lt_succ_self _, h⟩) fun h => ⟨t, st, lt, ut, h.trans source⟩⟩,
      fun e L h => ⟨(d.acks e L h).1, fun (eq : e = s.current) => ?_⟩, d.votes, snapshot, d.file⟩
    by_cases same : e = s.accepted
    · exact .inl (keeps L (same ▸ h))
    by_cases inside : L <+: (w.epoch s.accepted).winner.log
    · exact .inl (inside.trans base)
    · exact .inr ⟨_, started, by have := d.le; omega, Nat.lt_succ_self _, inside⟩
  | adopt started base part =>
    refine ok.silent (fun complete => ?_) ok.lost
    have d := ok.disk complete
    have := d.le
    refine ⟨⟨⟨_, started, Nat.le_refl _, Nat.lt_succ_self _, base⟩,
      ⟨_, started, Nat.le_refl _, Nat.lt_succ_self _, part⟩⟩,
      fun e L h => ?_, fun c h => (d.votes c h).imp_right (Excuse.mono .refl ?_), d.snapshot, d.file⟩
    · have ⟨le, kept⟩ := d.acks e L h
      exact ⟨Nat.le_trans le d.le, fun (eq : e = s.accepted) => kept (by omega)⟩
    · by_cases same : s.current = s.accepted
      · exact .inr ⟨same, fun _ => same ▸ List.prefix_rfl⟩
      · exact .inl (show s.current < s.accepted by omega)
  | ack L complete same part =>
    have d := ok.disk complete
    refine ⟨⟨ok.voted, ok.once, ?_, fun _ => ⟨d.fits, ?_, d.votes, d.snapshot, d.file⟩,
      fun lost => absurd (complete.symm.trans lost) nofun⟩, fun _ => id, fun _ _ _ _ h => ⟨.inl h.1, h.2⟩⟩
    · rintro e P (old | ⟨rfl, rfl⟩)
      · exact (ok.acked e P old).imp_right (And.imp_right fun h => ⟨.inl h.1, h.2⟩)
      have ⟨t, st, _, _, source⟩ := d.fits.2
      obtain rfl : t = s.current := by omega
      exact ⟨st, part.trans source, .inr ⟨rfl, rfl⟩, fun c voted lt => .inr ((d.votes c voted).resolve_left (by omega))⟩
    · rintro e P (old | ⟨rfl, rfl⟩)
      · exact d.acks e P old
      · exact ⟨Nat.le_refl _, fun _ => .inl part⟩
  | reconnect e =>
    exact ⟨⟨ok.voted, ok.once, fun f L h => (ok.acked f L h.1).imp_right (And.imp_right fun b => ⟨h, b.2⟩),
      fun complete =>
        have d := ok.disk complete
        ⟨d.fits, fun f L h => d.acks f L h.1, d.votes, d.snapshot, d.file⟩,
      fun lost => ⟨(ok.lost lost).1, fun f L h => (ok.lost lost).2 f L h.1⟩⟩,
      fun _ => id, fun f L K committed h => ⟨⟨h.1, fun eq => eq ▸ committed⟩, h.2⟩⟩
  | lose =>
    refine ok.silent nofun fun _ => ⟨fun c voted x member => ?_, fun e L h x member => ?_⟩
    · have ⟨t, st, _, _, source⟩ := (inv.stands c (ok.voted c voted)).1.2
      exact ⟨t, st, source.subset member⟩
    · have ⟨started, part, _⟩ := ok.acked e L h
      have l := inv.epochs started
      exact ⟨e, started, member.elim (part.subset ·) ((l.initial.trans l.floor).subset ·)⟩
  | repair e snapshot log x lost est committed has member own fresh part source =>
    have started := inv.started est
    have l := inv.epochs started
    have ⟨oldVotes, oldAcks⟩ := ok.lost lost
    -- Each prefix of the history that lacks the fresh entry is in the new log.
    have within : ∀ L, L <+: (w.epoch e).history → x ∉ L → L <+: log := fun L inside lacks =>
      (List.prefix_or_prefix_of_prefix inside (committed.trans l.floor)).elim (·.trans part)
        fun h => absurd (h.subset member) lacks
    refine ok.silent (fun _ => ⟨
      ⟨⟨e, started, Nat.le_refl _, Nat.lt_succ_self _, within _ (l.initial.trans l.floor) own⟩,
        ⟨e, started, Nat.le_refl _, Nat.lt_succ_self _, source⟩⟩, fun f L h => ?_,
      fun c voted => .inr ⟨e, snapshot, started, est, committed, fun h => own (h.subset member),
        fun h => fresh (oldVotes c voted x (h.subset member)), .inr ⟨rfl, committed⟩⟩, part, .inr has⟩) nofun
    have ⟨fStarted, inside, _⟩ := ok.acked f L h
    refine ⟨Nat.le_of_not_lt fun (lt : e < f) => ?_, fun (eq : f = e) => ?_⟩
    · exact fresh (oldAcks f L h x (.inr
        ((committed.trans ((inv.good_winner fStarted (by omega)).kept e lt est)).subset member)))
    · exact .inl (within L (eq ▸ inside) fun k => fresh (oldAcks f L h x (.inl k)))

theorem le_put {e next} (keeps : (g e).started → next.started ∧ next.winner = (g e).winner ∧
    (g e).history <+: next.history ∧ (g e).floor <+: next.floor ∧ ((g e).established → next.established)) :
    Le g (put g e next) := by
  constructor <;> intro f started <;> by_cases same : f = e <;> simp_all [put]

theorem Inv.leaderStep {e next} (valid : S.IsValid) (inv : Inv w) (step : LeaderStep w e (w.epoch e) next) :
    Le w.epoch (put w.epoch e next) ∧ next.started ∧ EpochOk w.epoch w.server w.stands e next := by
  cases step with
  | start c stands same unused quorum =>
    subst same
    have ⟨⟨_, t, st, _, below, source⟩, known⟩ := inv.stands c stands
    have file : ∀ X, c.log <+: X → configOf S c.file X = cfg X := fun X part =>
      known.elim (fun h => h ▸ rfl) fun h => configOf_file (h.mono part)
    rw [file _ List.prefix_rfl] at quorum
    refine ⟨le_put fun started => absurd (inv.unique stands quorum started) (unused started), trivial,
      List.prefix_rfl, List.prefix_rfl, fun _ => rfl,
      fun A B a b => (inv.epochs st).sorted A B a (b.trans source), file,
      fun _ => by omega, fun A B a a' b b' => ?_, fun _ => ⟨stands, rfl, quorum⟩, fun _ h => h.elim,
      fun Y a b ne => absurd (antisymm b a) ne⟩
    rw [antisymm a' a, antisymm b' b]
    exact valid.overlap _
  | commit L started more part quorum =>
    have ok := inv.epochs started
    rw [ok.file _ (ok.initial.trans ok.floor)] at quorum
    have backed {K} (after : (w.epoch e).floor <+: K) :
        S.IsQuorum (cfg (w.epoch e).history) fun n => Backs w.epoch (w.server n) e L K :=
      valid.mono quorum fun n h => ((inv.servers n).acked e L h).2.2.mono .refl fun _ => after
    refine ⟨le_put fun _ => ⟨started, rfl, List.prefix_rfl, more, fun _ => trivial⟩, started,
      ok.initial.trans more, part, fun h => absurd trivial h, ok.sorted, ok.file, ok.genesis,
      fun A B a a' b b' => ok.window A B (more.trans a) a' (more.trans b) b', ok.elected, fun pos _ => ?_,
      fun Y base (short : Y <+: L) (ne : Y ≠ L) => ?_⟩
    · by_cases est : (w.epoch e).established
      · exact ok.adopted pos est
      have idle := ok.idle est
      have same : L = (w.epoch e).winner.log := antisymm (idle ▸ part) (ok.initial.trans more)
      have all := backed (idle ▸ ok.floor : _ <+: (w.epoch e).winner.log)
      rwa [idle, same] at all
    · by_cases after : (w.epoch e).floor <+: Y
      · exact ⟨L, _, List.prefix_rfl, fun h => ne (antisymm short h),
          ok.window _ _ after (short.trans part) ok.floor List.prefix_rfl, backed after⟩
      have ⟨P, d, committed, rest⟩ := ok.blocks Y base
        ((List.prefix_or_prefix_of_prefix short more).resolve_right after) fun h => after (h ▸ List.prefix_rfl)
      exact ⟨P, d, committed.trans more, rest⟩
  | propose x est next rule =>
    have started := inv.started est
    have ok := inv.epochs started
    rw [ok.file _ (ok.initial.trans ok.floor)] at rule
    have fresh : ∀ A, (w.epoch e).floor <+: A → A <+: (w.epoch e).history →
        Overlap S (cfg A) (cfg ((w.epoch e).history ++ [x])) := by
      intro A lower upper
      have last : cfg ((w.epoch e).history ++ [x]) = x.config.getD (cfg (w.epoch e).history) := configOf_append
      rw [last]
      cases h : x.config with
      | none => exact ok.window _ _ lower upper ok.floor List.prefix_rfl
      | some d =>
        have ⟨⟨pending, split, plain⟩, overlap⟩ := rule d h
        obtain ⟨some, rfl⟩ := lower
        rw [split] at upper overlap
        have part := (List.prefix_append_right_inj _).1 upper
        simp only [cfg, configOf_append, configOf_plain plain, configOf_plain fun k => plain (k.mono part)] at overlap ⊢
        exact overlap
    refine ⟨le_put fun _ => ⟨started, rfl, List.prefix_append .., List.prefix_rfl, id⟩, started,
      ok.initial, ok.floor.trans (List.prefix_append ..), fun h => absurd est h, fun A B a b => ?_, ok.file, ok.genesis,
      fun A B a a' b b' => ?_, ok.elected, ok.adopted, ok.blocks⟩
    · rcases List.prefix_concat_iff.1 b with rfl | b
      · rcases List.prefix_concat_iff.1 a with h | a
        · exact .inl h
        · rcases ok.sorted _ _ a List.prefix_rfl with rfl | _
          · exact .inr next
          · exact .inr (by omega)
      · exact ok.sorted A B a b
    · rcases List.prefix_concat_iff.1 a' with rfl | a' <;> rcases List.prefix_concat_iff.1 b' with rfl | b'
      · exact valid.overlap _
      · exact (fresh B b b').symm
      · exact fresh A a a'
      · exact ok.window A B a a' b b'

theorem Inv.step {after} (valid : S.IsValid) (inv : Inv w) (step : Step w after) :
    Inv after ∧ Le w.epoch after.epoch := by
  cases step with
  | stand n attempt epoch complete new =>
    have d := (inv.servers n).disk complete
    refine ⟨⟨inv.genesis, inv.started, ?_, fun m => (inv.servers m).mono .refl fun _ => .inl,
      fun h => (inv.epochs h).mono valid (fun _ => .inl) (fun _ _ => id) fun _ _ _ _ => id⟩, .refl⟩
    rintro c (old | rfl)
    · exact inv.stands c old
    · exact ⟨d.fits.mono .refl new, d.file.imp_right (·.mono d.snapshot)⟩
  | server n next step =>
    have ⟨ok, votes, backs⟩ := inv.serverStep valid (inv.servers n) step
    refine ⟨⟨inv.genesis, inv.started, inv.stands, fun m => ?_,
      fun h => (inv.epochs h).mono valid (fun _ => id) (fun m => ?_) fun m => ?_⟩, .refl⟩ <;>
      by_cases same : m = n <;> simp only [put, same, if_true, if_false]
    · exact ok
    · exact inv.servers m
    · exact votes
    · exact fun _ => id
    · exact backs _
    · exact fun _ _ _ => id
  | leader e next step =>
    have ⟨le, started, ok⟩ := inv.leaderStep valid step
    have lift {f l} : EpochOk w.epoch w.server w.stands f l → EpochOk (put w.epoch e next) w.server w.stands f l :=
      EpochOk.mono valid (fun _ => id) (fun _ _ => id) fun _ _ _ _ => Backs.mono le fun _ => List.prefix_rfl
    refine ⟨⟨le.established (inv.started inv.genesis) inv.genesis, fun {f} => ?_,
      fun c h => (inv.stands c h).imp_left (Fits.mono le (Nat.le_refl _)),
      fun n => (inv.servers n).mono le fun _ => id, fun {f} h => lift ?_⟩, le⟩
    · by_cases same : f = e <;> simp only [put, same, if_true, if_false]
      · exact fun _ => started
      · exact inv.started
    · by_cases same : f = e <;> simp only [put, same, if_true, if_false] at h ⊢
      · exact ok
      · exact inv.epochs h

theorem Inv.initial (valid : S.IsValid) : Inv (initial S) where
  genesis := rfl
  started := id
  stands := nofun
  servers _ := ⟨nofun, nofun, nofun, nofun, fun _ => ⟨nofun, nofun⟩⟩
  epochs zero := ⟨List.prefix_rfl, List.prefix_rfl, fun _ => rfl,
    fun _ _ a b => .inl (antisymm a (b.trans List.nil_prefix)), fun _ _ => rfl, fun _ => rfl,
    fun A B _ a _ b => by rw [List.prefix_nil.1 a, List.prefix_nil.1 b]; exact valid.overlap _,
    fun h => absurd zero h, fun h => absurd zero h, fun _ a b ne => absurd (antisymm b a) ne⟩

theorem Inv.run {later} (valid : S.IsValid) (inv : Inv w) (run : Run w later) : Inv later ∧ Le w.epoch later.epoch := by
  induction run with
  | refl => exact ⟨inv, .refl⟩
  | step _ step ih => exact (ih.1.step valid step).imp_right ih.2.trans

/-! ## The theorems -/

theorem isSafe : IsSafe := by
  intro S valid w later first second e f
  have ⟨before, _⟩ := (Inv.initial valid).run valid first
  have ⟨inv, le⟩ := before.run valid second
  refine ⟨le.winner, fun old est => ?_⟩
  have grown := le.floor (before.started old)
  have old := le.established (before.started old) old
  have ordered {a b} (lt : a < b) (ha : (later.epoch a).established) (hb : (later.epoch b).established) :=
    ((inv.good_winner (inv.started hb) (by omega)).kept a lt ha).trans (inv.epochs (inv.started hb)).initial
  rcases Nat.lt_trichotomy e f with lt | rfl | lt
  · exact .inl (grown.trans (ordered lt old est))
  · exact .inl grown
  · exact List.prefix_or_prefix_of_prefix grown (ordered lt est old)

theorem count_disjoint (p q : Nat → Bool) (apart : ∀ n, p n → ¬q n) (voters : List Nat) :
    voters.countP p + voters.countP q ≤ voters.length := by
  induction voters with
  | nil => simp
  | cons n _ ih =>
    have := apart n
    simp only [List.countP_cons, List.length_cons]
    grind

open Classical in
theorem oneVoterOverlaps : OneVoterOverlaps := by
  intro voters v p q first second
  refine byContradiction fun none => ?_
  have := count_disjoint (fun n => decide (p n)) (fun n => decide (q n))
    (fun n a b => none ⟨n, of_decide_eq_true a, of_decide_eq_true b⟩) voters
  simp only [IsMajority, List.countP_cons, List.length_cons] at first second
  split at second <;> omega

end Reconfiguration
