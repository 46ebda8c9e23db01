/-!
# ZAB stays safe while its voters change

This file is the model and the claim. Proof.lean proves the claim, and Witness.lean shows a run. The model is at the
level of Ensemble/Protocol/Ghost.lean: it has promises, ACKs and disks, but no connections and no code.
**Only reading ties it to src/core.**

It has any number of servers, crashes, lost disks, and a synchronization that can stop at any point. A crash needs no
step, because a server's fields are what is durable, and a crashed leader simply takes no more steps.

The guards that cite a clause RECFG are all that reconfiguration adds. spec/clauses/reconfiguration.md explains them,
and Ensemble/Statement.lean explains how to read Lean.
-/
namespace Reconfiguration

/-- A transaction. A reconfiguration carries the new configuration. -/
structure Entry (Config : Type) where
  value : Nat
  config : Option Config

/-- What does not change in a run. Servers are numbers. -/
structure Setting where
  Config : Type
  IsVoter : Config → Nat → Prop
  /-- `IsQuorum c p`: all members of some quorum of `c` satisfy `p`. -/
  IsQuorum : Config → (Nat → Prop) → Prop
  /-- The last zxid of a log. Any function will do, because `Step.propose` demands that it increases. -/
  lastZxid : List (Entry Config) → Nat
  /-- The voters in each server's zoo.cfg. They may differ from server to server. -/
  file : Nat → Config
  /-- The first voters. No server knows them, so no guard mentions them. -/
  founders : Config

variable (S : Setting)

abbrev Log := List (Entry S.Config)

/-- Each quorum of `c` has a server in common with each quorum of `d`. -/
def Overlap (c d : S.Config) : Prop := ∀ p q, S.IsQuorum c p → S.IsQuorum d q → ∃ n, p n ∧ q n

/-- The assumptions. -/
structure Setting.IsValid : Prop where
  mono : ∀ {c} {p q : Nat → Prop}, S.IsQuorum c p → (∀ n, p n → q n) → S.IsQuorum c q
  overlap : ∀ c, Overlap S c c
  /-- Each zoo.cfg lists some server that has the founders' zoo.cfg. Otherwise it describes another ensemble. -/
  listsFounder : ∀ n, ∃ v, S.IsVoter (S.file n) v ∧ S.file v = S.founders

/-- **RECFG-3.** A server's configuration is the last one in its log, committed or not. Without one, it is its
zoo.cfg. -/
def configOf (file : S.Config) (log : Log S) : S.Config := log.foldl (fun c x => x.config.getD c) file

def HasConfig (log : Log S) : Prop := ∃ x ∈ log, x.config ≠ none

/-- One attempt of a server to lead an epoch, with its zoo.cfg, its currentEpoch and its log at that time. -/
structure Candidate where
  (attempt epoch current : Nat)
  file : S.Config
  log : Log S

/-- The memory of the leader of one epoch. `winner.log` is the initial history, and `floor` the committed prefix. -/
structure Epoch where
  (started established : Prop)
  winner : Candidate S
  (history floor : Log S)

structure Server where
  /-- False for a new server, and after a lost disk. -/
  complete : Bool
  (accepted current : Nat)
  log : Log S
  /-- The snapshot that has repaired the server. -/
  snapshot : Log S
  -- The remaining fields record the past, so a lost disk does not erase them.
  /-- The server has sent this candidate an ACKEPOCH that counts. -/
  voted : Candidate S → Prop
  /-- `acked e L`: the server has acknowledged `L` in epoch `e`, and the leader has not discarded that ACK. -/
  acked : Nat → Log S → Prop
  /-- The entries that existed when the server last lost its disk. -/
  old : Entry S.Config → Prop

structure World where
  server : Nat → Server S
  epoch : Nat → Epoch S
  stands : Candidate S → Prop

def put {α} (all : Nat → α) (n : Nat) (new : α) : Nat → α := fun m => if m = n then new else all m

/-- All servers are empty and incomplete. Epoch 0 counts as established, with an empty history. -/
def initial : World S where
  server _ := ⟨false, 0, 0, [], [], fun _ => False, fun _ _ => False, fun _ => False⟩
  epoch e := ⟨e = 0, e = 0, ⟨0, 0, 0, S.founders, []⟩, [], []⟩
  stands _ := False

variable {S}

/-- The moves of the server `n`, which is now `s`. -/
inductive ServerStep (w : World S) (n : Nat) (s : Server S) : Server S → Prop
  /-- **RECFG-9.** The first start: every voter in the server's zoo.cfg has reported the same voters. The last two
  guards stand for the survivor: a server that has lost its disk does not get blank votes from all of them. -/
  | found :
    (∀ v, S.IsVoter (S.file n) v → S.file v = S.file n) → (∀ c, ¬s.voted c) → (∀ e L, ¬s.acked e L) →
    ServerStep w n s { s with complete := true, accepted := 0, current := 0, log := [], snapshot := [] }
  /-- A promise that does not count, for example because the server is ahead of the candidate. -/
  | promise e : s.accepted ≤ e → ServerStep w n s { s with accepted := e }
  /-- A new promise of a server that is not ahead. The server does not look at any configuration. -/
  | vote c :
    s.complete → w.stands c → s.accepted < c.epoch →
    (s.current < c.current ∨ s.current = c.current ∧ S.lastZxid s.log ≤ S.lastZxid c.log) →
    ServerStep w n s { s with accepted := c.epoch, voted := fun d => s.voted d ∨ d = c }
  /-- The server logs any part of a DIFF, or of the later proposals. -/
  | append log :
    (w.epoch s.accepted).started → s.log <+: log → log <+: (w.epoch s.accepted).history →
    ServerStep w n s { s with log }
  /-- SNAP, TRUNC, or a part of a TRUNC. It keeps the initial history, the snapshot, and each ACK that still counts. -/
  | replace log :
    (w.epoch s.accepted).started → (w.epoch s.accepted).winner.log <+: log →
    (log <+: (w.epoch s.accepted).history ∨ log <+: s.log) → s.snapshot <+: log →
    (∀ L, s.acked s.accepted L → L <+: log) →
    ServerStep w n s { s with log }
  /-- NEWLEADER: the server has the initial history, and writes currentEpoch. -/
  | adopt :
    (w.epoch s.accepted).started → (w.epoch s.accepted).winner.log <+: s.log → s.log <+: (w.epoch s.accepted).history →
    ServerStep w n s { s with current := s.accepted }
  | ack L :
    s.complete → s.current = s.accepted → L <+: s.log →
    ServerStep w n s { s with acked := fun e P => s.acked e P ∨ e = s.current ∧ P = L }
  /-- The server reconnects, and the leader of `e` discards its ACKs of uncommitted entries (BCAST-3). -/
  | reconnect e :
    ServerStep w n s { s with acked := fun f L => s.acked f L ∧ (f = e → L <+: (w.epoch e).floor) }
  /-- Any server can lose its disk at any time. All that it has sent can still count. -/
  | lose :
    ServerStep w n s { s with complete := false, old := fun x => ∃ e, (w.epoch e).started ∧ x ∈ (w.epoch e).history }
  /-- **RECFG-10.** Every other server becomes complete through the fence, whatever its role. It gets a committed
  snapshot that has a configuration, and an entry `x` that this leader has proposed after the loss. -/
  | repair e snapshot log x :
    s.complete = false → (w.epoch e).established → snapshot <+: (w.epoch e).floor → HasConfig S snapshot →
    x ∈ snapshot → x ∉ (w.epoch e).winner.log → ¬s.old x → snapshot <+: log → log <+: (w.epoch e).history →
    ServerStep w n s { s with complete := true, accepted := e, current := e, log, snapshot }

/-- The moves of the leader of epoch `e`, whose memory is now `l`. A leader need not be a voter. -/
inductive LeaderStep (w : World S) (e : Nat) (l : Epoch S) : Epoch S → Prop
  /-- The candidate has a quorum of the configuration in its own log, and uses it once. It does not know whether another
  server has started the epoch. -/
  | start c :
    w.stands c → c.epoch = e → (l.started → l.winner ≠ c) →
    S.IsQuorum (configOf S c.file c.log) (fun n => (w.server n).voted c) →
    LeaderStep w e l ⟨True, False, c, c.log, c.log⟩
  /-- A quorum of the latest configuration commits a log. The first commit is that of NEWLEADER. -/
  | commit L :
    l.started → l.floor <+: L → L <+: l.history →
    S.IsQuorum (configOf S l.winner.file l.history) (fun n => (w.server n).acked e L) →
    LeaderStep w e l { l with floor := L, established := True }
  /-- **RECFG-1.** An established leader proposes a configuration only if no other is pending, and if its quorums
  overlap those of the present one. -/
  | propose x :
    l.established → S.lastZxid l.history < S.lastZxid (l.history ++ [x]) →
    (∀ next, x.config = some next →
      (∃ pending, l.history = l.floor ++ pending ∧ ¬HasConfig S pending) ∧
      Overlap S (configOf S l.winner.file l.history) next) →
    LeaderStep w e l { l with history := l.history ++ [x] }

inductive Step (w : World S) : World S → Prop
  /-- Any complete server may try to lead any later epoch. So the election is arbitrary. -/
  | stand n attempt epoch :
    (w.server n).complete → (w.server n).accepted < epoch →
    Step w { w with
      stands := fun c => w.stands c ∨ c = ⟨attempt, epoch, (w.server n).current, S.file n, (w.server n).log⟩ }
  | server n next : ServerStep w n (w.server n) next → Step w { w with server := put w.server n next }
  | leader e next : LeaderStep w e (w.epoch e) next → Step w { w with epoch := put w.epoch e next }

inductive Run (w : World S) : World S → Prop
  | refl : Run w w
  | step {before after} : Run w before → Step before after → Run w after

/-- **The claim.** Take any two moments. No epoch gets a second leader, and of the logs that any two leaders have
committed, one is a prefix of the other. -/
def IsSafe : Prop := ∀ S : Setting, S.IsValid → ∀ w later, Run (initial S) w → Run w later → ∀ e f,
  ((w.epoch e).started → (later.epoch e).winner = (w.epoch e).winner) ∧
  ((w.epoch e).established → (later.epoch f).established →
    (w.epoch e).floor <+: (later.epoch f).floor ∨ (later.epoch f).floor <+: (w.epoch e).floor)

/-! ## Configurations that meet RECFG-1 -/

open Classical in
/-- More than half of the voters satisfy `p`. -/
def IsMajority (voters : List Nat) (p : Nat → Prop) : Prop := voters.length < 2 * voters.countP fun n => decide (p n)

/-- Majorities overlap if the voters are the same, or if one voter is added or removed. -/
def OneVoterOverlaps : Prop := ∀ voters v p q, IsMajority voters p →
  (IsMajority voters q ∨ IsMajority (v :: voters) q) → ∃ n, p n ∧ q n

end Reconfiguration
